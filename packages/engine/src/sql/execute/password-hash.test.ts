import { encodeBase64, hashSync } from "bcryptjs";
import fc from "fast-check";
import { expect, test } from "vitest";
import { allSteps } from "#sql/types/steps.ts";
import { hashPassword } from "./password-hash.ts";

test("gives the hashes of bcryptjs, also where a password is longer than what counts", () => {
  const passwords = fc.oneof(
    fc.string({ unit: "binary", maxLength: 30 }),
    fc.nat(8).map((more) => `${"x".repeat(66 + more)}😀é`),
  );
  const salts = fc.uint8Array({ minLength: 17, maxLength: 17 });
  fc.assert(
    fc.property(passwords, salts, (password, bytes) => {
      // The last of a salt's 22 digits has bits to spare, which need not be zero.
      const salt = `$2a$04$${encodeBase64(bytes, 17).slice(0, 22)}`;
      expect(allSteps(hashPassword(password, salt))).toBe(hashSync(password, salt));
    }),
    { numRuns: 20 },
  );
});

test("takes a step for each repetition", () => {
  expect([...hashPassword("", `$2a$06$${".".repeat(22)}`)].length).toBeGreaterThanOrEqual(64);
});
