import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { datumAt, TextBuilder } from "./column.ts";

test("a column of texts gives back what it was given, and has equal stored texts once", () => {
  for (let seed = 0; seed < 40; seed++) {
    const random = new SimRandom(seed);
    // Texts of zeros have one hash, whatever their length.
    const letters = random.pick([
      ["a", "b"],
      ["\0", "a"],
      [..."0123456789"],
      ["a", "é", "𝄞", "\ufeff"],
    ]);
    const lengthMax = random.pick([3, 14, 60]);
    const texts = Array.from({ length: random.pick([0, 50, 5_000]) }, () => {
      const length = random.integer(lengthMax + 1);
      return random.chance(0.05)
        ? null
        : Array.from({ length }, () => random.pick(letters)).join("");
    });
    const isMixed = seed % 2 === 0;
    const builder = new TextBuilder();
    for (const text of texts) {
      const row = Buffer.from(`<${text}>`);
      if (text === null || (isMixed && random.chance(0.2))) builder.datum(text);
      else builder.bytes(row, 1, row.length - 1);
    }
    const column = builder.finish();
    expect(JSON.stringify(texts.map((_, row) => datumAt(column, row)))).toBe(JSON.stringify(texts));
    if (!isMixed) expect(column).toHaveProperty("dictionary.length", new Set(texts).size);
  }
});
