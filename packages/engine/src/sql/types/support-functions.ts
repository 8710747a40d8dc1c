import type { IoFunction } from "./io-functions.ts";
import { entriesByName } from "./postgres-functions.ts";

/** Behind each name stand its overloads, as `oid(oids of the argument types)oid of the result type`. */
const functions = `
array_subscript_handler 6179(2281)2281 array_typanalyze 3816(2281)16 big5_to_utf8 4352(23,23,2275,2281,23,16)23 bit
1683(23,23)1560 1685(1560,23,16)1560 2075(20,23)1560 bittypmodin 2919(1263)23 bittypmodout 2920(23)2275 bool 2557(23)16
3556(3802)16 bpchar 408(19)1042 668(1042,23,16)1042 860(18)1042 bpchartypmodin 2913(1263)23 bpchartypmodout 2914(23)2275
bthandler 330(2281)325 char 78(23)18 944(25)18 cidr 1715(869)650 date 1178(1184)1082 2029(1114)1082 domain_in
2597(2275,26,23)2276 domain_recv 2598(2281,26,23)2276 euc_cn_to_utf8 4360(23,23,2275,2281,23,16)23 euc_jp_to_utf8
4362(23,23,2275,2281,23,16)23 euc_kr_to_utf8 4364(23,23,2275,2281,23,16)23 float4 236(21)700 312(701)700 318(23)700
652(20)700 1745(1700)700 3453(3802)700 float8 235(21)701 311(700)701 316(23)701 482(20)701 1746(1700)701 2580(3802)701
fmgr_c_validator 2247(26)2278 fmgr_internal_validator 2246(26)2278 fmgr_sql_validator 2248(26)2278 gb18030_to_utf8
4368(23,23,2275,2281,23,16)23 gbk_to_utf8 4370(23,23,2275,2281,23,16)23 ginhandler 333(2281)325 heap_tableam_handler
3(2281)269 int2 237(701)21 238(700)21 314(23)21 714(20)21 1783(1700)21 3450(3802)21 int4 77(18)23 313(21)23 317(701)23
319(700)23 480(20)23 1684(1560)23 1744(1700)23 2558(16)23 3451(3802)23 int8 481(23)20 483(701)20 653(700)20 754(21)20
1288(26)20 1779(1700)20 2076(1560)20 3452(3802)20 interval 1200(1186,23)1186 1370(1083)1186 intervaltypmodin
2903(1263)23 intervaltypmodout 2904(23)2275 iso8859_1_to_utf8 4374(23,23,2275,2281,23,16)23 iso8859_to_utf8
4373(23,23,2275,2281,23,16)23 jsonb_subscript_handler 6098(2281)2281 koi8r_to_utf8 4355(23,23,2275,2281,23,16)23
koi8u_to_utf8 4357(23,23,2275,2281,23,16)23 money 3811(23)790 3812(20)790 3824(1700)790 name 407(25)19 409(1042)19
1400(1043)19 numeric 1703(1700,23)1700 1740(23)1700 1742(700)1700 1743(701)1700 1781(20)1700 1782(21)1700 3449(3802)1700
3823(790)1700 numerictypmodin 2917(1263)23 numerictypmodout 2918(23)2275 oid 1287(20)26 plpgsql_call_handler 13560()2280
plpgsql_inline_handler 13561(2281)2278 plpgsql_validator 13562(26)2278 raw_array_subscript_handler 6180(2281)2281
regclass 1079(25)2205 sjis_to_utf8 4378(23,23,2275,2281,23,16)23 text 2971(16)25 time 1316(1114)1083 1419(1186)1083
1968(1083,23)1083 2019(1184)1083 2046(1266)1083 timestamp 1961(1114,23)1114 2024(1082)1114 2027(1184)1114
timestamptypmodin 2905(1263)23 timestamptypmodout 2906(23)2275 timestamptz 1174(1082)1184 1967(1184,23)1184
2028(1114)1184 timestamptztypmodin 2907(1263)23 timestamptztypmodout 2908(23)2275 timetypmodin 2909(1263)23
timetypmodout 2910(23)2275 timetz 1388(1184)1266 1969(1266,23)1266 2047(1083)1266 timetztypmodin 2911(1263)23
timetztypmodout 2912(23)2275 ts_typanalyze 3688(2281)16 uhc_to_utf8 4380(23,23,2275,2281,23,16)23 utf8_to_big5
4353(23,23,2275,2281,23,16)23 utf8_to_euc_cn 4361(23,23,2275,2281,23,16)23 utf8_to_euc_jp 4363(23,23,2275,2281,23,16)23
utf8_to_euc_kr 4365(23,23,2275,2281,23,16)23 utf8_to_gb18030 4369(23,23,2275,2281,23,16)23 utf8_to_gbk
4371(23,23,2275,2281,23,16)23 utf8_to_iso8859 4372(23,23,2275,2281,23,16)23 utf8_to_iso8859_1
4375(23,23,2275,2281,23,16)23 utf8_to_koi8r 4354(23,23,2275,2281,23,16)23 utf8_to_koi8u 4356(23,23,2275,2281,23,16)23
utf8_to_sjis 4379(23,23,2275,2281,23,16)23 utf8_to_uhc 4381(23,23,2275,2281,23,16)23 utf8_to_win
4358(23,23,2275,2281,23,16)23 varbit 1687(1562,23,16)1562 varbittypmodin 2902(1263)23 varbittypmodout 2921(23)2275
varchar 669(1043,23,16)1043 1401(19)1043 varchartypmodin 2915(1263)23 varchartypmodout 2916(23)2275 win_to_utf8
4359(23,23,2275,2281,23,16)23 xid 5071(5069)28
hashhandler 331(2281)325 brinhandler 335(2281)325
`;

/**
 * The functions that PostgreSQL 15 names in the rows of casts, types, access methods, languages and conversions. The engine
 * does their work without them, but tools join these rows with pg_proc, and lose those that find no function there.
 */
export const supportFunctions: readonly IoFunction[] = Array.from(
  entriesByName(functions),
  ([name, entry]) => {
    const [oid, args = "", returnType] = entry.split(/[()]/);
    const argTypes = args === "" ? [] : args.split(",").map(Number);
    return { oid: Number(oid), name, argTypes, returnType: Number(returnType) };
  },
);

const oidsByName: ReadonlyMap<string, number> = new Map(
  supportFunctions.map(({ name, oid }) => [name, oid]),
);

/** For names without overloads; 0: there is none. */
export function supportFunctionOid(name: string): number {
  return oidsByName.get(name) ?? 0;
}
