import { tracked, TRPCError } from "@trpc/server";
import { z } from "zod";
import { thin } from "../../cluster/history.ts";
import { logEndOf } from "../reader/log-end.ts";
import { signedInProcedure, router } from "../trpc.ts";

/** A stream outlives its check of the session by at most this. */
const sessionCheckMs = 30_000;
const changesMax = 200;
const eventsMax = 2_000;

export const clusterRouter = router({
  current: signedInProcedure.query(({ ctx }) => ctx.cluster.current()),

  /** Every view from now on; the id is the view's revision. A reader that was away gets the newest. */
  watch: signedInProcedure
    .input(z.object({ lastEventId: z.string().max(64).nullish() }).optional())
    .subscription(async function* ({ ctx, signal }) {
      let checkedAtMs = Date.now();
      for await (const view of ctx.cluster.views(signal ?? new AbortController().signal)) {
        if (Date.now() - checkedAtMs > sessionCheckMs) {
          checkedAtMs = Date.now();
          if ((await ctx.findPerson()) === undefined) {
            throw new TRPCError({ code: "UNAUTHORIZED", message: "The session has ended" });
          }
        }
        yield tracked(view.revision, view);
      }
    }),

  /** The last words of a node that does not answer; empty for one that does. */
  logEnd: signedInProcedure
    .input(z.object({ nodeId: z.number().int().min(1) }))
    .query(async ({ ctx, input }) => {
      const node = ctx.cluster.current().nodes.find(({ nodeId }) => nodeId === input.nodeId);
      return node === undefined ? [] : await logEndOf(node);
    }),

  /** Newest first. */
  changes: signedInProcedure
    .input(z.object({ limit: z.number().int().min(1).max(changesMax).default(20) }))
    .query(({ ctx, input }) => ctx.cluster.changes().slice(0, input.limit)),

  /** What people did to the cluster and what befell it, the latest first. */
  timeline: signedInProcedure
    .input(
      z.object({
        search: z.string().max(200).default(""),
        isByPeople: z.boolean().default(false),
        isBrief: z.boolean().default(false),
        limit: z.number().int().min(1).max(eventsMax).default(100),
      }),
    )
    .query(({ ctx, input }) => ctx.timeline.read(input)),

  /** The last quarter of an hour, oldest first, at most `points` samples. */
  history: signedInProcedure
    .input(z.object({ points: z.number().int().min(2).max(900).default(180) }))
    .query(({ ctx, input }) => thin(ctx.cluster.history(), input.points)),
});
