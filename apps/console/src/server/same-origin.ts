export const otherSiteRefusal =
  "Requests from other sites are refused. Behind a proxy, HOLO_CONSOLE_URL must be the address in the browser.";

/**
 * Browsers name the origin of every POST; one that is neither the console's `url` nor its host is another site's. A proxy need not pass the host on,
 * and nginx does not by itself.
 */
export function isSameOrigin(request: Request, url: string | undefined): boolean {
  const origin = request.headers.get("origin");
  if (origin === null) return request.headers.get("sec-fetch-site") === null;
  if (!URL.canParse(origin)) return false;
  if (url !== undefined && origin === new URL(url).origin) return true;
  const host = request.headers.get("x-forwarded-host") ?? request.headers.get("host");
  return new URL(origin).host === host;
}
