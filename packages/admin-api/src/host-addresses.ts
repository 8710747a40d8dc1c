import dns from "node:dns";

/** A peer that is down is dialled twice a second, and one that is up gets two connections at once. */
const freshMs = 1_000;
/** Who knows earlier addresses waits so long for the present ones. */
const refreshWaitMs = 200;

interface Host {
  known: { readonly addresses: readonly string[]; readonly atMs: number } | undefined;
  lookup: Promise<readonly string[]> | undefined;
}

/** The names of nodes and agents, and so as many as the cluster has had machines. */
const hosts = new Map<string, Host>();

/**
 * The IP addresses of a host, as the system finds them. Where the name service is slow or fails, these are the last ones that it gave.
 *
 * A lookup takes 5 s when the first name server is down, which is longer than an attempt to connect. It cannot be cancelled, and occupies
 * one of the threads that also write to disk. So a name has one lookup at a time, whose answer serves later attempts.
 */
export async function addressesOf(name: string): Promise<readonly string[]> {
  const host = hosts.getOrInsertComputed(name, () => ({ known: undefined, lookup: undefined }));
  const { known } = host;
  if (known !== undefined && performance.now() - known.atMs < freshMs) return known.addresses;
  host.lookup ??= lookUp(name, host);
  if (known === undefined) return await host.lookup;
  const late = Promise.withResolvers<readonly string[]>();
  const timer = setTimeout(late.resolve, refreshWaitMs, known.addresses);
  try {
    return await Promise.race([host.lookup, late.promise]);
  } catch {
    return known.addresses;
  } finally {
    clearTimeout(timer);
  }
}

async function lookUp(name: string, host: Host): Promise<readonly string[]> {
  try {
    const found = await dns.promises.lookup(name, { all: true });
    const addresses = [...new Set(found.map(({ address }) => address))];
    host.known = { addresses, atMs: performance.now() };
    return addresses;
  } catch (error) {
    const code = error instanceof Error && "code" in error ? String(error.code) : "";
    const problem =
      code === "ENOTFOUND"
        ? `the name ${name} is not known`
        : `the name service gave no answer for ${name}: ${code}`;
    throw new Error(problem, { cause: error });
  } finally {
    host.lookup = undefined;
  }
}
