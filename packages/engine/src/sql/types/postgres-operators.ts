import type { ScalarFunction } from "./function.ts";
import { entriesByName } from "./postgres-functions.ts";

/**
 * What PostgreSQL 15 says of the operators that exist here. Behind each symbol stand its overloads, as
 * `oid(oids of the operands)function:commutator:negator`. Missing numbers are 0.
 */
const operators = `
!~ 640(19,25)nameregexne:0:639 642(25,25)textregexne:0:641 1056(1042,25)bpcharregexne:0:1055 !~*
1227(19,25)nameicregexne:0:1226 1229(25,25)texticregexne:0:1228 1235(1042,25)bpcharicregexne:0:1234 !~~
1208(19,25)namenlike:0:1207 1210(25,25)textnlike:0:1209 1212(1042,25)bpcharnlike:0:1211 2017(17,17)byteanlike:0:2016
!~~* 1626(19,25)nameicnlike:0:1625 1628(25,25)texticnlike:0:1627 1630(1042,25)bpcharicnlike:0:1629 #
1793(1560,1560)bitxor:1793 1876(21,21)int2xor:1876 1882(23,23)int4xor:1882 1888(20,20)int8xor:1888 #-
3287(3802,1009)jsonb_delete_path #> 3213(3802,1009)jsonb_extract_path 3966(114,1009)json_extract_path #>>
3206(3802,1009)jsonb_extract_path_text 3967(114,1009)json_extract_path_text % 439(20,20)int8mod 529(21,21)int2mod
530(23,23)int4mod 1762(1700,1700)numeric_mod & 1791(1560,1560)bitand:1791 1874(21,21)int2and:1874
1880(23,23)int4and:1880 1886(20,20)int8and:1886 2635(869,869)inetand 3148(829,829)macaddr_and
3369(774,774)macaddr8_and && 2750(2277,2277)arrayoverlap:2750 3552(869,869)network_overlap:3552 *
514(23,23)int4mul:514 526(21,21)int2mul:526 544(21,23)int24mul:545 545(23,21)int42mul:544 589(700,700)float4mul:589
594(701,701)float8mul:594 686(20,20)int8mul:686 690(20,23)int84mul:694 694(23,20)int48mul:690 820(20,21)int82mul:824
824(21,20)int28mul:820 843(790,700)cash_mul_flt4:845 845(700,790)flt4_mul_cash:843 908(790,701)cash_mul_flt8:916
912(790,23)cash_mul_int4:917 914(790,21)cash_mul_int2:918 916(701,790)flt8_mul_cash:908 917(23,790)int4_mul_cash:912
918(21,790)int2_mul_cash:914 1119(700,701)float48mul:1129 1129(701,700)float84mul:1119 1583(1186,701)interval_mul:1584
1584(701,1186)mul_d_interval:1583 1760(1700,1700)numeric_mul:1760 3346(790,20)cash_mul_int8:3349
3349(20,790)int8_mul_cash:3346 *< 3190(2249,2249)record_image_lt:3191:3193 *<=
3192(2249,2249)record_image_le:3193:3191 *<> 3189(2249,2249)record_image_ne:3189:3188 *=
3188(2249,2249)record_image_eq:3188:3189 *> 3191(2249,2249)record_image_gt:3190:3192 *>=
3193(2249,2249)record_image_ge:3192:3190 + 550(21,21)int2pl:550 551(23,23)int4pl:551 552(21,23)int24pl:553
553(23,21)int42pl:552 586(700,700)float4pl:586 591(701,701)float8pl:591 684(20,20)int8pl:684 688(20,23)int84pl:692
692(23,20)int48pl:688 818(20,21)int82pl:822 822(21,20)int28pl:818 906(790,790)cash_pl:906
1076(1082,1186)date_pl_interval:2551 1100(1082,23)date_pli:2555 1116(700,701)float48pl:1126
1126(701,700)float84pl:1116 1327(1184,1186)timestamptz_pl_interval:2554 1337(1186,1186)interval_pl:1337
1360(1082,1083)datetime_pl:1363 1361(1082,1266)datetimetz_pl:1366 1363(1083,1082)timedate_pl:1360
1366(1266,1082)timetzdate_pl:1361 1758(1700,1700)numeric_add:1758 1800(1083,1186)time_pl_interval:1849
1802(1266,1186)timetz_pl_interval:2552 1849(1186,1083)interval_pl_time:1800 1916(20)int8up 1917(21)int2up
1918(23)int4up 1919(700)float4up 1920(701)float8up 1921(1700)numeric_uplus 2066(1114,1186)timestamp_pl_interval:2553
2551(1186,1082)interval_pl_date:1076 2552(1186,1266)interval_pl_timetz:1802 2553(1186,1114)interval_pl_timestamp:2066
2554(1186,1184)interval_pl_timestamptz:1327 2555(23,1082)integer_pl_date:1100 2637(869,20)inetpl:2638
2638(20,869)int8pl_inet:2637 5025(3220,1700)pg_lsn_pli:5026 5026(1700,3220)numeric_pl_pg_lsn:5025 - 484(20)int8um
554(21,21)int2mi 555(23,23)int4mi 556(21,23)int24mi 557(23,21)int42mi 558(23)int4um 559(21)int2um 584(700)float4um
585(701)float8um 587(700,700)float4mi 592(701,701)float8mi 685(20,20)int8mi 689(20,23)int84mi 693(23,20)int48mi
819(20,21)int82mi 823(21,20)int28mi 907(790,790)cash_mi 1077(1082,1186)date_mi_interval 1099(1082,1082)date_mi
1101(1082,23)date_mii 1117(700,701)float48mi 1127(701,700)float84mi 1328(1184,1184)timestamptz_mi
1329(1184,1186)timestamptz_mi_interval 1336(1186)interval_um 1338(1186,1186)interval_mi 1399(1083,1083)time_mi_time
1751(1700)numeric_uminus 1759(1700,1700)numeric_sub 1801(1083,1186)time_mi_interval 1803(1266,1186)timetz_mi_interval
2067(1114,1114)timestamp_mi 2068(1114,1186)timestamp_mi_interval 2639(869,20)inetmi_int8 2640(869,869)inetmi
3228(3220,3220)pg_lsn_mi 3285(3802,25)jsonb_delete 3286(3802,23)jsonb_delete 3398(3802,1009)jsonb_delete
5027(3220,1700)pg_lsn_mii -> 3211(3802,25)jsonb_object_field 3212(3802,23)jsonb_array_element
3962(114,25)json_object_field 3964(114,23)json_array_element ->> 3477(3802,25)jsonb_object_field_text
3481(3802,23)jsonb_array_element_text 3963(114,25)json_object_field_text 3965(114,23)json_array_element_text /
527(21,21)int2div 528(23,23)int4div 546(21,23)int24div 547(23,21)int42div 588(700,700)float4div 593(701,701)float8div
687(20,20)int8div 691(20,23)int84div 695(23,20)int48div 821(20,21)int82div 825(21,20)int28div
844(790,700)cash_div_flt4 909(790,701)cash_div_flt8 913(790,23)cash_div_int4 915(790,21)cash_div_int2
1118(700,701)float48div 1128(701,700)float84div 1585(1186,701)interval_div 1761(1700,1700)numeric_div
3347(790,20)cash_div_int8 3825(790,790)cash_div_cash < 37(23,20)int48lt:419:82 58(16,16)boollt:59:1695
95(21,21)int2lt:520:524 97(23,23)int4lt:521:525 255(19,25)namelttext:264:257 261(25,19)textltname:258:263
412(20,20)int8lt:413:415 418(20,23)int84lt:76:430 534(21,23)int24lt:537:542 535(23,21)int42lt:536:543
609(26,26)oidlt:610:612 622(700,700)float4lt:623:625 631(18,18)charlt:633:634 645(30,30)oidvectorlt:646:648
660(19,19)namelt:662:663 664(25,25)text_lt:666:667 672(701,701)float8lt:674:675 902(790,790)cash_lt:903:905
1058(1042,1042)bpcharlt:1060:1061 1072(2277,2277)array_lt:1073:1075 1095(1082,1082)date_lt:1097:1098
1110(1083,1083)time_lt:1112:1113 1122(700,701)float48lt:1133:1125 1132(701,700)float84lt:1123:1135
1203(869,869)network_lt:1205:1206 1222(829,829)macaddr_lt:1224:1225 1322(1184,1184)timestamptz_lt:1324:1325
1332(1186,1186)interval_lt:1334:1335 1552(1266,1266)timetz_lt:1554:1555 1754(1700,1700)numeric_lt:1756:1757
1786(1560,1560)bitlt:1787:1789 1806(1562,1562)varbitlt:1807:1809 1864(21,20)int28lt:1871:1867
1870(20,21)int82lt:1865:1873 1957(17,17)bytealt:1959:1960 2062(1114,1114)timestamp_lt:2064:2065
2345(1082,1114)date_lt_timestamp:2375:2348 2358(1082,1184)date_lt_timestamptz:2388:2361
2371(1114,1082)timestamp_lt_date:2349:2374 2384(1184,1082)timestamptz_lt_date:2362:2387
2534(1114,1184)timestamp_lt_timestamptz:2544:2537 2540(1184,1114)timestamptz_lt_timestamp:2538:2543
2799(27,27)tidlt:2800:2802 2974(2950,2950)uuid_lt:2975:2977 2990(2249,2249)record_lt:2991:2993
3224(3220,3220)pg_lsn_lt:3225:3227 3242(3802,3802)jsonb_lt:3243:3245 3364(774,774)macaddr8_lt:3366:3367
3518(3500,3500)enum_lt:3519:3521 5073(5069,5069)xid8lt:5074:5076 <-> 517(600,600)point_distance:517 <<
931(869,869)network_sub:933 1795(1560,23)bitshiftleft 1878(21,23)int2shl 1884(23,23)int4shl 1890(20,23)int8shl <<=
932(869,869)network_subeq:934 <= 80(23,20)int48le:430:76 256(19,25)nameletext:263:258 262(25,19)textlename:257:264
414(20,20)int8le:415:413 420(20,23)int84le:82:419 522(21,21)int2le:524:520 523(23,23)int4le:525:521
540(21,23)int24le:543:536 541(23,21)int42le:542:537 611(26,26)oidle:612:610 624(700,700)float4le:625:623
632(18,18)charle:634:633 647(30,30)oidvectorle:648:646 661(19,19)namele:663:662 665(25,25)text_le:667:666
673(701,701)float8le:675:674 904(790,790)cash_le:905:903 1059(1042,1042)bpcharle:1061:1060
1074(2277,2277)array_le:1075:1073 1096(1082,1082)date_le:1098:1097 1111(1083,1083)time_le:1113:1112
1124(700,701)float48le:1135:1123 1134(701,700)float84le:1125:1133 1204(869,869)network_le:1206:1205
1223(829,829)macaddr_le:1225:1224 1323(1184,1184)timestamptz_le:1325:1324 1333(1186,1186)interval_le:1335:1334
1553(1266,1266)timetz_le:1555:1554 1694(16,16)boolle:1695:59 1755(1700,1700)numeric_le:1757:1756
1788(1560,1560)bitle:1789:1787 1808(1562,1562)varbitle:1809:1807 1866(21,20)int28le:1873:1865
1872(20,21)int82le:1867:1871 1958(17,17)byteale:1960:1959 2063(1114,1114)timestamp_le:2065:2064
2346(1082,1114)date_le_timestamp:2374:2349 2359(1082,1184)date_le_timestamptz:2387:2362
2372(1114,1082)timestamp_le_date:2348:2375 2385(1184,1082)timestamptz_le_date:2361:2388
2535(1114,1184)timestamp_le_timestamptz:2543:2538 2541(1184,1114)timestamptz_le_timestamp:2537:2544
2801(27,27)tidle:2802:2800 2976(2950,2950)uuid_le:2977:2975 2992(2249,2249)record_le:2993:2991
3226(3220,3220)pg_lsn_le:3227:3225 3244(3802,3802)jsonb_le:3245:3243 3365(774,774)macaddr8_le:3367:3366
3520(3500,3500)enum_le:3521:3519 5075(5069,5069)xid8le:5076:5074 <> 36(23,20)int48ne:417:15 85(16,16)boolne:85:91
259(19,25)namenetext:265:254 265(25,19)textnename:259:260 402(27,27)tidne:402:387 411(20,20)int8ne:411:410
417(20,23)int84ne:36:416 518(23,23)int4ne:518:96 519(21,21)int2ne:519:94 531(25,25)textne:531:98
538(21,23)int24ne:539:532 539(23,21)int42ne:538:533 608(26,26)oidne:608:607 621(700,700)float4ne:621:620
630(18,18)charne:630:92 643(19,19)namene:643:93 644(30,30)oidvectorne:644:649 671(701,701)float8ne:671:670
901(790,790)cash_ne:901:900 1057(1042,1042)bpcharne:1057:1054 1071(2277,2277)array_ne:1071:1070
1094(1082,1082)date_ne:1094:1093 1109(1083,1083)time_ne:1109:1108 1121(700,701)float48ne:1131:1120
1131(701,700)float84ne:1121:1130 1202(869,869)network_ne:1202:1201 1221(829,829)macaddr_ne:1221:1220
1321(1184,1184)timestamptz_ne:1321:1320 1331(1186,1186)interval_ne:1331:1330 1551(1266,1266)timetz_ne:1551:1550
1753(1700,1700)numeric_ne:1753:1752 1785(1560,1560)bitne:1785:1784 1805(1562,1562)varbitne:1805:1804
1863(21,20)int28ne:1869:1862 1869(20,21)int82ne:1863:1868 1956(17,17)byteane:1956:1955
2061(1114,1114)timestamp_ne:2061:2060 2350(1082,1114)date_ne_timestamp:2376:2347
2363(1082,1184)date_ne_timestamptz:2389:2360 2376(1114,1082)timestamp_ne_date:2350:2373
2389(1184,1082)timestamptz_ne_date:2363:2386 2539(1114,1184)timestamp_ne_timestamptz:2545:2536
2545(1184,1114)timestamptz_ne_timestamp:2539:2542 2973(2950,2950)uuid_ne:2973:2972 2989(2249,2249)record_ne:2989:2988
3223(3220,3220)pg_lsn_ne:3223:3222 3241(3802,3802)jsonb_ne:3241:3240 3315(28,28)xidneq:3315:352
3316(28,23)xidneqint4:0:353 3363(774,774)macaddr8_ne:3363:3362 3517(3500,3500)enum_ne:3517:3516
5072(5069,5069)xid8ne:5072:5068 <@ 2752(2277,2277)arraycontained:2751 3250(3802,3802)jsonb_contained:3246 =
15(23,20)int48eq:416:36 91(16,16)booleq:91:85 92(18,18)chareq:92:630 93(19,19)nameeq:93:643 94(21,21)int2eq:94:519
96(23,23)int4eq:96:518 98(25,25)texteq:98:531 254(19,25)nameeqtext:260:259 260(25,19)texteqname:254:265
974(1033,1033)aclitemeq:974 352(28,28)xideq:352:3315 353(28,23)xideqint4:0:3316 387(27,27)tideq:387:402 410(20,20)int8eq:410:411
416(20,23)int84eq:15:417 532(21,23)int24eq:533:538 533(23,21)int42eq:532:539 607(26,26)oideq:607:608
620(700,700)float4eq:620:621 649(30,30)oidvectoreq:649:644 670(701,701)float8eq:670:671 900(790,790)cash_eq:900:901
1054(1042,1042)bpchareq:1054:1057 1070(2277,2277)array_eq:1070:1071 1093(1082,1082)date_eq:1093:1094
1108(1083,1083)time_eq:1108:1109 1120(700,701)float48eq:1130:1121 1130(701,700)float84eq:1120:1131
1201(869,869)network_eq:1201:1202 1220(829,829)macaddr_eq:1220:1221 1320(1184,1184)timestamptz_eq:1320:1321
1330(1186,1186)interval_eq:1330:1331 1550(1266,1266)timetz_eq:1550:1551 1752(1700,1700)numeric_eq:1752:1753
1784(1560,1560)biteq:1784:1785 1804(1562,1562)varbiteq:1804:1805 1862(21,20)int28eq:1868:1863
1868(20,21)int82eq:1862:1869 1955(17,17)byteaeq:1955:1956 2060(1114,1114)timestamp_eq:2060:2061
2347(1082,1114)date_eq_timestamp:2373:2350 2360(1082,1184)date_eq_timestamptz:2386:2363
2373(1114,1082)timestamp_eq_date:2347:2376 2386(1184,1082)timestamptz_eq_date:2360:2389
2536(1114,1184)timestamp_eq_timestamptz:2542:2539 2542(1184,1114)timestamptz_eq_timestamp:2536:2545
2972(2950,2950)uuid_eq:2972:2973 2988(2249,2249)record_eq:2988:2989 3222(3220,3220)pg_lsn_eq:3222:3223
3240(3802,3802)jsonb_eq:3240:3241 3362(774,774)macaddr8_eq:3362:3363 3516(3500,3500)enum_eq:3516:3517
5068(5069,5069)xid8eq:5068:5072 > 59(16,16)boolgt:58:1694 76(23,20)int48gt:418:80 258(19,25)namegttext:261:256
264(25,19)textgtname:255:262 413(20,20)int8gt:412:414 419(20,23)int84gt:37:420 520(21,21)int2gt:95:522
521(23,23)int4gt:97:523 536(21,23)int24gt:535:540 537(23,21)int42gt:534:541 610(26,26)oidgt:609:611
623(700,700)float4gt:622:624 633(18,18)chargt:631:632 646(30,30)oidvectorgt:645:647 662(19,19)namegt:660:661
666(25,25)text_gt:664:665 674(701,701)float8gt:672:673 903(790,790)cash_gt:902:904 1060(1042,1042)bpchargt:1058:1059
1073(2277,2277)array_gt:1072:1074 1097(1082,1082)date_gt:1095:1096 1112(1083,1083)time_gt:1110:1111
1123(700,701)float48gt:1132:1124 1133(701,700)float84gt:1122:1134 1205(869,869)network_gt:1203:1204
1224(829,829)macaddr_gt:1222:1223 1324(1184,1184)timestamptz_gt:1322:1323 1334(1186,1186)interval_gt:1332:1333
1554(1266,1266)timetz_gt:1552:1553 1756(1700,1700)numeric_gt:1754:1755 1787(1560,1560)bitgt:1786:1788
1807(1562,1562)varbitgt:1806:1808 1865(21,20)int28gt:1870:1866 1871(20,21)int82gt:1864:1872
1959(17,17)byteagt:1957:1958 2064(1114,1114)timestamp_gt:2062:2063 2349(1082,1114)date_gt_timestamp:2371:2346
2362(1082,1184)date_gt_timestamptz:2384:2359 2375(1114,1082)timestamp_gt_date:2345:2372
2388(1184,1082)timestamptz_gt_date:2358:2385 2538(1114,1184)timestamp_gt_timestamptz:2540:2535
2544(1184,1114)timestamptz_gt_timestamp:2534:2541 2800(27,27)tidgt:2799:2801 2975(2950,2950)uuid_gt:2974:2976
2991(2249,2249)record_gt:2990:2992 3225(3220,3220)pg_lsn_gt:3224:3226 3243(3802,3802)jsonb_gt:3242:3244
3366(774,774)macaddr8_gt:3364:3365 3519(3500,3500)enum_gt:3518:3520 5074(5069,5069)xid8gt:5073:5075 >=
82(23,20)int48ge:420:37 257(19,25)namegetext:262:255 263(25,19)textgename:256:261 415(20,20)int8ge:414:412
430(20,23)int84ge:80:418 524(21,21)int2ge:522:95 525(23,23)int4ge:523:97 542(21,23)int24ge:541:534
543(23,21)int42ge:540:535 612(26,26)oidge:611:609 625(700,700)float4ge:624:622 634(18,18)charge:632:631
648(30,30)oidvectorge:647:645 663(19,19)namege:661:660 667(25,25)text_ge:665:664 675(701,701)float8ge:673:672
905(790,790)cash_ge:904:902 1061(1042,1042)bpcharge:1059:1058 1075(2277,2277)array_ge:1074:1072
1098(1082,1082)date_ge:1096:1095 1113(1083,1083)time_ge:1111:1110 1125(700,701)float48ge:1134:1122
1135(701,700)float84ge:1124:1132 1206(869,869)network_ge:1204:1203 1225(829,829)macaddr_ge:1223:1222
1325(1184,1184)timestamptz_ge:1323:1322 1335(1186,1186)interval_ge:1333:1332 1555(1266,1266)timetz_ge:1553:1552
1695(16,16)boolge:1694:58 1757(1700,1700)numeric_ge:1755:1754 1789(1560,1560)bitge:1788:1786
1809(1562,1562)varbitge:1808:1806 1867(21,20)int28ge:1872:1864 1873(20,21)int82ge:1866:1870
1960(17,17)byteage:1958:1957 2065(1114,1114)timestamp_ge:2063:2062 2348(1082,1114)date_ge_timestamp:2372:2345
2361(1082,1184)date_ge_timestamptz:2385:2358 2374(1114,1082)timestamp_ge_date:2346:2371
2387(1184,1082)timestamptz_ge_date:2359:2384 2537(1114,1184)timestamp_ge_timestamptz:2541:2534
2543(1184,1114)timestamptz_ge_timestamp:2535:2540 2802(27,27)tidge:2801:2799 2977(2950,2950)uuid_ge:2976:2974
2993(2249,2249)record_ge:2992:2990 3227(3220,3220)pg_lsn_ge:3226:3224 3245(3802,3802)jsonb_ge:3244:3242
3367(774,774)macaddr8_ge:3365:3364 3521(3500,3500)enum_ge:3520:3518 5076(5069,5069)xid8ge:5075:5073 >>
933(869,869)network_sup:931 1796(1560,23)bitshiftright 1879(21,23)int2shr 1885(23,23)int4shr 1891(20,23)int8shr >>=
934(869,869)network_supeq:932 ? 3247(3802,25)jsonb_exists ?& 3249(3802,1009)jsonb_exists_all ?|
3248(3802,1009)jsonb_exists_any @ 473(20)int8abs 590(700)float4abs 595(701)float8abs 682(21)int2abs 773(23)int4abs
1763(1700)numeric_abs @> 2751(2277,2277)arraycontains:2752 3246(3802,3802)jsonb_contains:3250 @?
4012(3802,4072)jsonb_path_exists_opr @@ 4013(3802,4072)jsonb_path_match_opr ^ 965(701,701)dpow
1038(1700,1700)numeric_power ^@ 3877(25,25)starts_with | 1792(1560,1560)bitor:1792 1875(21,21)int2or:1875
1881(23,23)int4or:1881 1887(20,20)int8or:1887 2636(869,869)inetor 3149(829,829)macaddr_or 3370(774,774)macaddr8_or |/
596(701)dsqrt || 349(5078,5077)array_append 374(5077,5078)array_prepend 375(5078,5078)array_cat 654(25,25)textcat
1797(1562,1562)bitcat 2018(17,17)byteacat 2779(25,2776)textanycat 2780(2776,25)anytextcat 3284(3802,3802)jsonb_concat
||/ 597(701)dcbrt ~ 639(19,25)nameregexeq:0:640 641(25,25)textregexeq:0:642 1055(1042,25)bpcharregexeq:0:1056
1794(1560)bitnot 1877(21)int2not 1883(23)int4not 1889(20)int8not 2634(869)inetnot 3147(829)macaddr_not
3368(774)macaddr8_not ~* 1226(19,25)nameicregexeq:0:1227 1228(25,25)texticregexeq:0:1229
1234(1042,25)bpcharicregexeq:0:1235 ~= 510(600,600)point_eq:510:713 ~~ 1207(19,25)namelike:0:1208
1209(25,25)textlike:0:1210 1211(1042,25)bpcharlike:0:1212 2016(17,17)bytealike:0:2017 ~~* 1625(19,25)nameiclike:0:1626
1627(25,25)texticlike:0:1628 1629(1042,25)bpchariclike:0:1630
<> 3630(3614,3614)tsvector_ne:3630:3629 <> 3677(3615,3615)tsquery_ne:3677:3676 = 3629(3614,3614)tsvector_eq:3629:3630 =
3676(3615,3615)tsquery_eq:3676:3677 @@ 3636(3614,3615)ts_match_vq:3637:0 @@ 3637(3615,3614)ts_match_qv:3636:0
= 3882(3831,3831)range_eq:3882:3883 <> 3883(3831,3831)range_ne:3883:3882 < 3884(3831,3831)range_lt:3887:3886 <=
3885(3831,3831)range_le:3886:3887 >= 3886(3831,3831)range_ge:3885:3884 > 3887(3831,3831)range_gt:3884:3885 &&
3888(3831,3831)range_overlaps:3888:0 @> 3889(3831,2283)range_contains_elem:3891:0 @>
3890(3831,3831)range_contains:3892:0 <@ 3891(2283,3831)elem_contained_by_range:3889:0 <@
3892(3831,3831)range_contained_by:3890:0 << 3893(3831,3831)range_before:3894:0 >> 3894(3831,3831)range_after:3893:0 &<
3895(3831,3831)range_overleft:0:0 &> 3896(3831,3831)range_overright:0:0 -|- 3897(3831,3831)range_adjacent:3897:0 +
3898(3831,3831)range_union:3898:0 - 3899(3831,3831)range_minus:0:0 * 3900(3831,3831)range_intersect:3900:0
`;

export interface PostgresOperator {
  readonly oid: number;
  readonly name: string;
  readonly argTypes: readonly number[];
  /** The name of the function that does the operator's work. Clients can call it like any other. */
  readonly functionName: string;
  /** The operator that gives the same for swapped operands, by oid. */
  readonly commutator: number;
  /** The operator that gives the opposite. */
  readonly negator: number;
}

const bySignature: ReadonlyMap<string, PostgresOperator> = new Map(
  Array.from(entriesByName(operators), ([symbol, entry]) => {
    const [oid = "", args = "", rest = ""] = entry.split(/[()]/);
    const [functionName = "", commutator = 0, negator = 0] = rest.split(":");
    return [
      `${symbol}(${args})`,
      {
        oid: Number(oid),
        name: symbol,
        argTypes: args.split(",").map(Number),
        functionName,
        commutator: Number(commutator),
        negator: Number(negator),
      },
    ] as const;
  }),
);

export const postgresOperators: readonly PostgresOperator[] = [...bySignature.values()];

/** Undefined for an operator that an extension brings. */
export function postgresOperator({
  name,
  argTypes,
}: Pick<ScalarFunction, "name" | "argTypes">): PostgresOperator | undefined {
  return bySignature.get(`${name}(${argTypes.join(",")})`);
}

/** `int4pl(1, 2)` for `1 + 2`: the functions that do the work of these operators, under their own names. */
export function functionsOfOperators(list: readonly ScalarFunction[]): readonly ScalarFunction[] {
  return list.flatMap((operator) => {
    const known = postgresOperator(operator);
    return known === undefined ? [] : [{ ...operator, name: known.functionName }];
  });
}
