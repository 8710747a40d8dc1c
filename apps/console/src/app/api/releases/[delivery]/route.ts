import { getConsole } from "../../../../server/console.ts";
import { createContext } from "../../../../server/context.ts";
import { receivePart } from "../../../../server/upgrades/receive-part.ts";

export const dynamic = "force-dynamic";

/** The parts of a release that an admin sends, one after another. */
export async function POST(
  request: Request,
  { params }: { params: Promise<{ delivery: string }> },
): Promise<Response> {
  const { delivery } = await params;
  const { findPerson, releases } = await createContext(request.headers, () => undefined);
  const { url } = (await getConsole()).configuration;
  return receivePart(request, delivery, { findPerson, releases, url });
}
