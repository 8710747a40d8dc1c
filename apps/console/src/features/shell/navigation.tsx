"use client";

import { useQueryStates } from "nuqs";
import { Icon } from "@holo-fusion/ui/icon";
import { NavCount, NavGroup, navLinkStyle } from "@holo-fusion/ui/nav";
import { useClusterView } from "../live/live.tsx";
import { placeOfProblem } from "../../cluster/places-of-problems.ts";
import type { Problem } from "../../cluster/problems.ts";
import { UpgradeMark } from "../upgrade/upgrade-mark.tsx";
import { Link } from "./link.tsx";
import { pageGroups } from "./pages.ts";
import { sharedParameters } from "./search-parameters.ts";

/** Links to the pages there are, with the number of problems each would show. */
export function Navigation({
  path,
  collapsible = false,
  onNavigate,
}: {
  path: string;
  /** Icons only on narrow screens. */
  collapsible?: boolean;
  onNavigate?: () => void;
}) {
  const { problems } = useClusterView();
  const [{ tz }] = useQueryStates(sharedParameters);
  const query = tz === "UTC" ? "" : `?tz=${encodeURIComponent(tz)}`;
  return pageGroups.map((group) => (
    <NavGroup key={group.title} title={group.title} collapsible={collapsible}>
      {group.pages.map((page) => (
        <li key={page.path}>
          <Link
            href={`${page.path}${query}`}
            title={page.title}
            aria-current={page.path === path ? "page" : undefined}
            className={navLinkStyle(page.path === path || path.startsWith(`${page.path}/`))}
            {...(onNavigate === undefined ? {} : { onClick: onNavigate })}
          >
            <Icon name={page.icon} />
            <span className={collapsible ? "max-large:sr-only" : ""}>{page.title}</span>
            <span className={collapsible ? "ml-auto max-large:hidden" : "ml-auto"}>
              {page.path === "/upgrades" && <UpgradeMark />}
              <NavCount {...countOf(problems.filter((problem) => isShownAt(page.path, problem)))} />
            </span>
          </Link>
        </li>
      ))}
    </NavGroup>
  ));
}

function countOf(problems: readonly Problem[]): { tone: "warn" | "crit"; count: number } {
  return {
    tone: problems.some((problem) => problem.tone === "crit") ? "crit" : "warn",
    count: problems.length,
  };
}

/** Whether a page is where that problem is looked into; Situation shows them all. */
function isShownAt(path: string, problem: Problem): boolean {
  if (path === "/") return true;
  const place = placeOfProblem(problem);
  return place === path || place.startsWith(`${path}?`) || place.startsWith(`${path}/`);
}
