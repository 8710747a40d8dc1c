import { builtinOids } from "#catalog/builtin-objects.ts";
import type { NamedRow, RelationRows } from "./virtual-relation.ts";

/** PostgreSQL's encodings, each at the place of its number. */
export const encodingNames: readonly string[] = `
SQL_ASCII EUC_JP EUC_CN EUC_KR EUC_TW EUC_JIS_2004 UTF8 MULE_INTERNAL LATIN1 LATIN2 LATIN3 LATIN4 LATIN5 LATIN6 LATIN7
LATIN8 LATIN9 LATIN10 WIN1256 WIN1258 WIN866 WIN874 KOI8R WIN1251 WIN1252 ISO_8859_5 ISO_8859_6 ISO_8859_7 ISO_8859_8
WIN1250 WIN1253 WIN1254 WIN1255 WIN1257 KOI8U SJIS BIG5 GBK UHC GB18030 JOHAB SHIFT_JIS_2004
`
  .trim()
  .split(/\s+/);

/** Case and punctuation do not count; -1: there is no such encoding. */
export function encodingNumber(name: string): number {
  const word = (text: string): string => text.toUpperCase().replaceAll(/[^A-Z0-9]/g, "");
  return encodingNames.findIndex((one) => word(one) === word(name));
}

/** Between UTF-8 and the encodings of clients, as `oid:name:from:to:function`. */
const conversions = `
4452:big5_to_utf8:36:6:4352 4453:utf8_to_big5:6:36:4353 4454:utf8_to_koi8_r:6:22:4354 4455:koi8_r_to_utf8:22:6:4355
4456:utf8_to_koi8_u:6:34:4356 4457:koi8_u_to_utf8:34:6:4357 4458:utf8_to_windows_866:6:20:4358
4459:windows_866_to_utf8:20:6:4359 4460:utf8_to_windows_874:6:21:4358 4461:windows_874_to_utf8:21:6:4359
4462:utf8_to_windows_1250:6:29:4358 4463:windows_1250_to_utf8:29:6:4359 4464:utf8_to_windows_1251:6:23:4358
4465:windows_1251_to_utf8:23:6:4359 4466:utf8_to_windows_1252:6:24:4358 4467:windows_1252_to_utf8:24:6:4359
4468:utf8_to_windows_1253:6:30:4358 4469:windows_1253_to_utf8:30:6:4359 4470:utf8_to_windows_1254:6:31:4358
4471:windows_1254_to_utf8:31:6:4359 4472:utf8_to_windows_1255:6:32:4358 4473:windows_1255_to_utf8:32:6:4359
4474:utf8_to_windows_1256:6:18:4358 4475:windows_1256_to_utf8:18:6:4359 4476:utf8_to_windows_1257:6:33:4358
4477:windows_1257_to_utf8:33:6:4359 4478:utf8_to_windows_1258:6:19:4358 4479:windows_1258_to_utf8:19:6:4359
4480:euc_cn_to_utf8:2:6:4360 4481:utf8_to_euc_cn:6:2:4361 4482:euc_jp_to_utf8:1:6:4362 4483:utf8_to_euc_jp:6:1:4363
4484:euc_kr_to_utf8:3:6:4364 4485:utf8_to_euc_kr:6:3:4365 4488:gb18030_to_utf8:39:6:4368 4489:utf8_to_gb18030:6:39:4369
4490:gbk_to_utf8:37:6:4370 4491:utf8_to_gbk:6:37:4371 4492:utf8_to_iso_8859_2:6:9:4372 4493:iso_8859_2_to_utf8:9:6:4373
4494:utf8_to_iso_8859_3:6:10:4372 4495:iso_8859_3_to_utf8:10:6:4373 4496:utf8_to_iso_8859_4:6:11:4372
4497:iso_8859_4_to_utf8:11:6:4373 4498:utf8_to_iso_8859_9:6:12:4372 4499:iso_8859_9_to_utf8:12:6:4373
4500:utf8_to_iso_8859_10:6:13:4372 4501:iso_8859_10_to_utf8:13:6:4373 4502:utf8_to_iso_8859_13:6:14:4372
4503:iso_8859_13_to_utf8:14:6:4373 4504:utf8_to_iso_8859_14:6:15:4372 4505:iso_8859_14_to_utf8:15:6:4373
4506:utf8_to_iso_8859_15:6:16:4372 4507:iso_8859_15_to_utf8:16:6:4373 4508:utf8_to_iso_8859_16:6:17:4372
4509:iso_8859_16_to_utf8:17:6:4373 4510:utf8_to_iso_8859_5:6:25:4372 4511:iso_8859_5_to_utf8:25:6:4373
4512:utf8_to_iso_8859_6:6:26:4372 4513:iso_8859_6_to_utf8:26:6:4373 4514:utf8_to_iso_8859_7:6:27:4372
4515:iso_8859_7_to_utf8:27:6:4373 4516:utf8_to_iso_8859_8:6:28:4372 4517:iso_8859_8_to_utf8:28:6:4373
4518:iso_8859_1_to_utf8:8:6:4374 4519:utf8_to_iso_8859_1:6:8:4375 4522:sjis_to_utf8:35:6:4378
4523:utf8_to_sjis:6:35:4379 4524:uhc_to_utf8:38:6:4380 4525:utf8_to_uhc:6:38:4381
`;

/** Database browsers take the encodings that they know of from here, that of the database among them. */
function* conversionRows(): Generator<NamedRow> {
  for (const entry of conversions.trim().split(/\s+/)) {
    const [oid, conname = "", from, to, proc] = entry.split(":");
    yield {
      oid: Number(oid),
      conname,
      connamespace: builtinOids.pgCatalog,
      conowner: builtinOids.role,
      conforencoding: Number(from),
      contoencoding: Number(to),
      conproc: Number(proc),
      condefault: true,
    };
  }
}

export const conversionRelationRows: RelationRows = { pg_conversion: conversionRows };
