import "server-only";
import { partBytesMax } from "../../cluster/release-delivery.ts";
import { isSameOrigin, otherSiteRefusal } from "../same-origin.ts";
import type { Person } from "../sign-in.ts";
import type { ReleaseService } from "./release-service.ts";

/** Takes one part of a release's archive, and reads nothing of it for who may not send any. */
export async function receivePart(
  request: Request,
  delivery: string,
  {
    findPerson,
    releases,
    url,
  }: {
    readonly findPerson: () => Promise<Person | undefined>;
    readonly releases: Pick<ReleaseService, "take">;
    /** The address that people type, behind a proxy. */
    readonly url?: string | undefined;
  },
): Promise<Response> {
  if (!isSameOrigin(request, url)) return refused(403, otherSiteRefusal);
  const person = await findPerson();
  if (person === undefined) return refused(401, "Sign in to send a release");
  if (person.role !== "admin") return refused(403, "This needs the role admin");
  const length = Number(request.headers.get("content-length") ?? Number.NaN);
  if (!Number.isInteger(length)) return refused(411, "The part does not say how long it is");
  if (length > partBytesMax) return refused(413, `A part has ${partBytesMax} bytes at most`);
  const at = Number(new URL(request.url).searchParams.get("at") ?? Number.NaN);
  if (!Number.isInteger(at) || at < 0) return refused(400, "The part does not say where it begins");
  const bytes = new Uint8Array(await request.arrayBuffer());
  return Response.json(await releases.take({ delivery, at, bytes }, person));
}

const refused = (status: number, error: string) => Response.json({ error }, { status });
