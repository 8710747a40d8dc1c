import type { NodeId } from "#base/ids.ts";
import type { Calls } from "./calls.ts";

/**
 * Something that each node can be asked about itself, for operators. Question and answer cross as JSON: there
 * are few of them, and they must hold nothing that JSON cannot. An answer that takes time is a promise.
 */
export class NodeQuestion<Question, Answer> {
  readonly #calls: Calls;
  readonly #method: string;
  readonly #answer: (question: Question) => Answer;

  constructor(calls: Calls, method: string, answer: (question: Question) => Answer) {
    this.#calls = calls;
    this.#method = method;
    this.#answer = answer;
    calls.handle(method, (_from, payload) =>
      Promise.resolve(payload).then(async (bytes) => encode(await answer(decode(bytes)))),
    );
  }

  /** This node's own answer. */
  local(question: Question): Answer {
    return this.#answer(question);
  }

  /** Asks another node. Rejects if it does not answer in time. */
  async of(node: NodeId, question: Question, timeoutMs: number): Promise<Awaited<Answer>> {
    const answer = await this.#calls.call(node, this.#method, encode(question), { timeoutMs });
    return decode<Awaited<Answer>>(answer);
  }
}

function encode(value: unknown): Uint8Array {
  return Buffer.from(JSON.stringify(value));
}

/**
 * A node of another release may leave out a part of what the type says; it is undefined then. When a known part gets
 * another meaning, the question gets another name.
 */
function decode<Value>(bytes: Uint8Array): Value {
  return JSON.parse(Buffer.from(bytes).toString()) as Value;
}
