import { Link } from "../shell/link.tsx";

/** Where the page of a shard stands. */
export function Breadcrumbs({ rangeId }: { rangeId: number }) {
  return (
    <nav aria-label="Breadcrumbs" className="mb-2 flex items-center gap-2 text-small text-ink-2">
      <Link href="/shards">Shards</Link>
      <span aria-hidden="true">›</span>
      <span aria-current="page">{rangeId}</span>
    </nav>
  );
}
