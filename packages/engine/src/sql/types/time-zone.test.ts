import { expect, onTestFinished, test, vi } from "vitest";
import { dayFromCivil } from "./calendar.ts";
import { getTimeZone } from "./time-zone.ts";

test("Intl is not asked again for each time around a change of the clocks", () => {
  const zone = getTimeZone("Europe/Berlin");
  const midnight = dayFromCivil(2024, 3, 31) * 86_400;
  const readings = (second: number) =>
    [midnight + second, midnight + 4 * 3600 + second].flatMap((at) => [
      zone.offsetAtLocal(at),
      zone.abbreviationAt(at),
    ]);
  readings(0);
  const asked = vi.spyOn(Intl.DateTimeFormat.prototype, "formatToParts");
  onTestFinished(() => asked.mockRestore());
  expect(readings(1)).toEqual([3600, "CET", 7200, "CEST"]);
  expect(asked).not.toHaveBeenCalled();
});

test.each([
  "Europe/Kyiv",
  "US/Eastern",
  "America/Nuuk",
  "NZ-CHAT",
  "Mexico/BajaNorte",
  "EST5EDT",
  "PRC",
])("%s has that name in whatever case it is asked for", (name) => {
  expect(getTimeZone(name.toLowerCase()).name).toBe(name);
});
