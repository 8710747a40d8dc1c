import { useSearchParams } from "next/navigation";
import { boardNames, boards, type BoardName } from "../../cluster/boards.ts";
import { Link } from "../shell/link.tsx";

/** The boards side by side; time and nodes go along from one to the next. */
export function BoardLinks({ board }: { board: BoardName }) {
  const query = useSearchParams().toString();
  return (
    <nav aria-label="Boards" className="min-w-0 max-w-full">
      <ul className="flex flex-wrap gap-1">
        {boardNames.map((name) => (
          <li key={name}>
            <Link
              href={`/metrics/${name}${query === "" ? "" : `?${query}`}`}
              aria-current={name === board ? "page" : undefined}
              className="inline-flex h-8 items-center rounded-2 px-2.5 font-medium whitespace-nowrap text-ink-2 no-underline hover:bg-hover hover:text-ink hover:no-underline aria-[current]:bg-ink aria-[current]:text-ink-inverse small:h-7"
            >
              {boards[name].title}
            </Link>
          </li>
        ))}
      </ul>
    </nav>
  );
}
