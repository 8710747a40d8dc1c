"use client";

/**
 * The frame around the pages failed. Every page loads this file, and would load the shared components a second time
 * with it, so it uses none.
 */
export default function FrameError({ error }: { error: Error & { digest?: string } }) {
  return (
    <main role="alert" className="m-auto grid max-w-[560px] gap-3 p-8">
      <h1 className="text-verdict font-semibold">The console could not be shown</h1>
      <p className="text-ink-2">
        {error.digest === undefined
          ? "It failed in this browser, whose developer tools show the cause"
          : `Its server has the cause in its log, under ${error.digest}`}
        . The cluster is not affected. Reload the page to try again.
      </p>
    </main>
  );
}
