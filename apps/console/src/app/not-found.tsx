/** Its link is a plain one, because a page of another version should be loaded anew. */
export default function NotFound() {
  return (
    <main className="m-auto grid max-w-[560px] gap-3 p-8">
      <h1 className="text-verdict font-semibold">There is no page at this address</h1>
      <p className="text-ink-2">
        The link may be of another version of the console. <a href="/">Open Situation</a>
      </p>
    </main>
  );
}
