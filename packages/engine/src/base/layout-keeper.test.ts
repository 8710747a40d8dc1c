import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { layoutKeeper } from "./layout-keeper.ts";

setFlagsFromString("--expose-gc");
setFlagsFromString("--allow-natives-syntax");
const collect = runInNewContext("gc") as () => void;
const hasFastFields = runInNewContext("(object) => %HasFastProperties(object)") as (
  object: object,
) => boolean;

type Wide = new (keep: (instance: object) => void) => object;

/** Each is a class of its own to V8. */
function wideClass(name: string): Wide {
  const fields = Array.from({ length: 20 }, (_, at) => `#field${at};`).join("");
  return runInNewContext(`(class ${name} { ${fields} constructor(keep) { keep(this); } })`) as Wide;
}

test.each([1, 5, 6, 7, 8])(
  "a full collection after %i instances leaves later ones fast",
  (count) => {
    const [Made, keep] = [wideClass(`After${count}`), layoutKeeper()];
    const makesFast = (): boolean => hasFastFields(new Made(keep));
    for (let made = 0; made < count; made++) makesFast();
    collect();
    expect(Array.from({ length: 10 }, makesFast)).not.toContain(false);
  },
);

test("no instance is kept once the size is settled", async () => {
  const keep = layoutKeeper();
  const made = Array.from({ length: 7 }, () => {
    const instance = {};
    keep(instance);
    return new WeakRef(instance);
  });
  // A WeakRef holds its target until the turn ends.
  await new Promise((resolve) => setImmediate(resolve));
  collect();
  expect(made.filter((each) => each.deref() !== undefined)).toEqual([]);
  // It is still in use, so it was not collected along with what it keeps.
  keep({});
});
