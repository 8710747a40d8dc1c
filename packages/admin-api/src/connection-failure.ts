/** The part of grpc-js's message that says why there is no connection, such as `connect ECONNREFUSED 127.0.0.1:1`. */
export function whyNotConnected(details: string): string {
  // That is how a LastingChannel gives an attempt up.
  if (details === "Channel closed before call started") return "the connection was not accepted";
  const reason = /Last error: (?:Error: )?(.+?)\.? Resolution note:/.exec(details)?.[1] ?? details;
  // With its time, each repetition would look like news.
  const timeless = reason.replace(/ \(\d{4}-[\d-]+T[\d:.]+Z\)$/, "");
  return timeless === "Failed to connect"
    ? "the other side hung up at once; it may want TLS, or another certificate"
    : timeless;
}
