import { onTestFinished } from "vitest";
import { BackgroundWork } from "#sql/session/schema-jobs/background-work.ts";

/** As long as a job takes to read a table of some size. */
const readMs = 500;

let isSlow = false;

/**
 * Until the test ends, each snapshot of a schema job stays open for a while. In simulated time, a job would otherwise be over before
 * anybody could write beside it, pause it, or stop its node.
 */
export function slowJobsDown(): void {
  isSlow = true;
  onTestFinished(() => {
    isSlow = false;
  });
}

// The methods are wrapped once and for good. Test files share them, and a spy that is restored late puts back what it had found.
const { prototype } = BackgroundWork;
// oxlint-disable-next-line typescript/unbound-method -- they are called with their object below
const { readPresent, newRunAt } = prototype;

prototype.readPresent = function <Result>(
  this: BackgroundWork,
  read: Parameters<typeof readPresent<Result>>[0],
) {
  const slowly: typeof read = (present) => this.pacer.sleep(readMs).then(() => read(present));
  return (readPresent<Result>).call(this, isSlow ? slowly : read);
};

prototype.newRunAt = function (this: BackgroundWork, asOf) {
  const now = () => newRunAt.call(this, asOf);
  return isSlow ? this.pacer.sleep(2 * readMs).then(now) : now();
};
