/**
 * Abbreviations of the time zone database that the English locales of Intl lack, or have otherwise. A line has one, its
 * offset in hours, and the places that use it at that offset.
 */
const lines = `
SST -11 Midway Pago_Pago
HST -10 Adak
HDT -9 Adak
MST -7 Dawson Hermosillo Mazatlan Whitehorse
CST -5 Havana
CDT -4 Havana
NST -3.5 St_Johns
NDT -2.5 St_Johns
+00 0 Casablanca El_Aaiun Troll
BST 1 Guernsey Isle_of_Man Jersey
IST 1 Dublin
WAT 1 Bangui Brazzaville Douala Kinshasa Lagos Libreville Luanda Malabo Ndjamena Niamey Porto-Novo Windhoek
CAT 2 Blantyre Bujumbura Gaborone Harare Juba Khartoum Kigali Lubumbashi Lusaka Maputo Windhoek
SAST 2 Johannesburg Maseru Mbabane
IST 2 Jerusalem
IDT 3 Jerusalem
EAT 3 Addis_Ababa Antananarivo Asmara Asmera Comoro Dar_es_Salaam Djibouti Juba Kampala Khartoum Mayotte Mogadishu Nairobi
MSK 3 Kirov Moscow Simferopol Volgograd
+04 4 Dubai Muscat
PKT 5 Karachi
+0530 5.5 Colombo
WIB 7 Jakarta Pontianak
+08 8 Casey
CST 8 Macau Shanghai Taipei
HKT 8 Hong_Kong
PST 8 Manila
WITA 8 Makassar
+0845 8.75 Eucla
JST 9 Tokyo
KST 9 Pyongyang Seoul
WIT 9 Jayapura
ChST 10 Guam Saipan
+1030 10.5 Lord_Howe
+11 11 Lord_Howe
`;

/** `zone` is the name that Intl has for it. */
export function placeAbbreviation(zone: string, offsetSeconds: number): string | undefined {
  const place = zone.slice(zone.lastIndexOf("/") + 1);
  for (const line of lines.trim().split("\n")) {
    const [abbreviation, hours, ...places] = line.split(" ");
    if (Number(hours) * 3_600 === offsetSeconds && places.includes(place)) return abbreviation;
  }
  return undefined;
}
