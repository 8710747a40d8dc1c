import type { ActionOf, JobControl } from "@holo-fusion/admin-api/action";
import { refusedDraft, type ActionHandler } from "#admin/plan-draft.ts";
import { calmBlast } from "./blast.ts";
import { startOfSentence } from "./wording.ts";

type ControlJob = ActionOf<"jobControl">;

/** In which states of a job each makes sense. */
const statesFor: Readonly<Record<JobControl, readonly string[]>> = {
  pause: ["running"],
  resume: ["paused"],
  cancel: ["running", "paused"],
};

/** Pauses, resumes or cancels a durable job. */
export const jobControlAction: ActionHandler<ControlJob> = {
  async plan(action, { snapshot, operations }) {
    const { jobId, control } = action;
    const title = startOfSentence(`${control} job ${jobId}`);
    const job = (await operations.jobs.list()).find(({ id }) => id === jobId);
    if (job === undefined) {
      return refusedDraft(action, title, {
        reason: `There is no job ${jobId}.`,
        remedy: "`holoctl jobs` lists the jobs there are.",
      });
    }
    const { description, status } = job;
    if (control === "pause" && job.keepsWritersWaiting === true) {
      return refusedDraft(action, `${title}: ${description}`, {
        reason: "Its transaction has locks that writers would go on waiting for.",
        remedy: "Let it finish, or cancel it.",
      });
    }
    return {
      action,
      title: `${title}: ${description}`,
      targets: [
        { kind: "cluster", id: 0, label: `job ${jobId}`, before: status, after: afterOf[control] },
      ],
      effects: [effects[control]],
      blastRadius: { ...calmBlast(snapshot), clientsSee: clientsSee[control] },
      requirements: [
        {
          name: `the job can be ${afterOf[control]}`,
          passed: statesFor[control].includes(status),
          detail: `Its status is ${status}.`,
          remedy: "There is nothing to do.",
        },
      ],
      inverse:
        control === "cancel"
          ? undefined
          : { kind: "jobControl", jobId, control: control === "pause" ? "resume" : "pause" },
      inverseSentence:
        control === "cancel" ? "Run the statement again." : "It can be turned round at any time.",
      command: `holoctl job --job-id ${jobId} --${control}`,
      sql: `${control.toUpperCase()} JOB ${jobId}`,
      tier: control === "cancel" ? 2 : 1,
      confirmation: `job ${jobId}`,
      observed: [description, status],
    };
  },

  async apply({ action: { jobId, control } }, { operations }) {
    await operations.jobs.control(jobId, control);
    return {
      kind: "done",
      detail: `Job ${jobId} is ${afterOf[control]} within a second.`,
      operationId: `job/${jobId}`,
    };
  },
};

const afterOf: Readonly<Record<JobControl, string>> = {
  pause: "paused",
  resume: "running",
  cancel: "cancelled",
};

const effects: Readonly<Record<JobControl, string>> = {
  pause: "The job stops where it is, and keeps what it has done.",
  resume: "The job goes on from where it was paused.",
  cancel: "The job ends, and what it has made is removed.",
};

const clientsSee: Readonly<Record<JobControl, string>> = {
  pause: "The client of its statement goes on waiting.",
  resume: "Nothing.",
  cancel: "The client of its statement gets an error (57014).",
};
