import { SqlError } from "#base/errors.ts";

export function messageTooLong(bytesMax: number): SqlError {
  return new SqlError("program_limit_exceeded", "statement is too long", {
    detail: `A message may have at most ${bytesMax} bytes.`,
  });
}

export function noRoomForMessage(): SqlError {
  return new SqlError("out_of_memory", "out of memory", {
    detail: "The node has no memory for another long message.",
    hint: "Try again when others have ended, or send fewer long values at a time.",
  });
}
