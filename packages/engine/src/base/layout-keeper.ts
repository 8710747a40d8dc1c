/** V8 settles the size of a class's instances when it makes the seventh. */
const settlingInstances = 7;

/**
 * Makes a function for the constructor of a class to call with each instance. It is for classes with many fields whose
 * instances come and go with statements or sessions.
 *
 * V8 gives instances as much room as the earlier ones have used. If a full collection has just taken all of those, it gives
 * none, for the life of the process. Instances with more than fifteen fields then become hash tables, which take microseconds to
 * make, and slow down every method. So the latest instance is kept alive until the size is settled.
 */
export function layoutKeeper(): (instance: object) => void {
  const kept: object[] = [];
  let madeCount = 0;
  return (instance) => {
    if (madeCount === settlingInstances) return;
    if (++madeCount < settlingInstances) kept[0] = instance;
    else kept.length = 0;
  };
}
