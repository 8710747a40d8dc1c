import { fetchRequestHandler } from "@trpc/server/adapters/fetch";
import { getConsole } from "../../../../server/console.ts";
import { createContext } from "../../../../server/context.ts";
import { failureText } from "../../../../server/failure-text.ts";
import { logLine } from "../../../../server/log.ts";
import { appRouter } from "../../../../server/routers/root.ts";
import { isSameOrigin, otherSiteRefusal } from "../../../../server/same-origin.ts";

export const dynamic = "force-dynamic";

/** In tRPC's form, so that a page can show it. */
const refusal = {
  error: { message: otherSiteRefusal, code: -32_003, data: { code: "FORBIDDEN", httpStatus: 403 } },
};

async function handle(request: Request): Promise<Response> {
  const { url } = (await getConsole()).configuration;
  if (request.method === "POST" && !isSameOrigin(request, url)) {
    return Response.json(refusal, { status: 403 });
  }
  return await fetchRequestHandler({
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
