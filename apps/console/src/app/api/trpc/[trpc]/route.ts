import { fetchRequestHandler } from "@trpc/server/adapters/fetch";
import { createContext } from "../../../../server/context.ts";
import { failureText } from "../../../../server/failure-text.ts";
import { logLine } from "../../../../server/log.ts";
import { appRouter } from "../../../../server/routers/root.ts";
import { isSameOrigin } from "../../../../server/same-origin.ts";

export const dynamic = "force-dynamic";

function handle(request: Request): Promise<Response> | Response {
  if (request.method === "POST" && !isSameOrigin(request)) {
    return Response.json({ error: "Requests from other sites are refused" }, { status: 403 });
  }
  return fetchRequestHandler({
    endpoint: "/api/trpc",
    req: request,
    router: appRouter,
    createContext: ({ resHeaders }) =>
      createContext(request.headers, (cookies) => {
        for (const cookie of cookies) resHeaders.append("set-cookie", cookie);
      }),
    onError({ error, path }) {
      if (error.code === "INTERNAL_SERVER_ERROR")
        logLine(`${path ?? "?"}: ${failureText(error, { withStack: true })}`);
    },
  });
}

export { handle as GET, handle as POST };
