import { threadMain } from "@holo-fusion/engine/node/thread-main";

await threadMain();
