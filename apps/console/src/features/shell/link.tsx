// oxlint-disable-next-line no-restricted-imports
import NextLink from "next/link";
import type { ComponentProps } from "react";

/**
 * A link that fetches its page only when it is followed. Every page shows the present, so none can be kept, and the server would
 * else answer once for each link that comes into view: a hundred times for a table of shards.
 */
export function Link(props: Omit<ComponentProps<typeof NextLink>, "prefetch">) {
  return <NextLink {...props} prefetch={false} />;
}
