import { expect, test } from "vitest";
import { isSameOrigin } from "./same-origin.ts";

const host = "127.0.0.1:18080";
const url = "https://console.example.com:8443/";

test.each([
  [true, undefined, { origin: `http://${host}` }],
  [true, undefined, {}],
  [true, undefined, { origin: "https://a.example.com", "x-forwarded-host": "a.example.com" }],
  [true, url, { origin: "https://console.example.com:8443" }],
  [true, url, { origin: "https://console.example.com:8443", host: "console.example.com" }],
  [false, undefined, { origin: "https://console.example.com:8443" }],
  [false, url, { origin: "http://console.example.com:8443" }],
  [false, url, { origin: "https://console.example.com" }],
  [false, url, { origin: "https://other.example.com:8443" }],
  [false, url, { origin: "null" }],
  [false, url, { "sec-fetch-site": "cross-site" }],
])("is %s at the address %s for %j", (isSame, given, headers) => {
  const request = new Request(`http://${host}/`, { method: "POST", headers: { host, ...headers } });
  expect(isSameOrigin(request, given)).toBe(isSame);
});
