/** Times of ISO 8601 with a zone, such as `2030-01-31T22:00:00Z`, for modules that may not use `Date`. */

const TIME = /^(\d{4})-(\d\d)-(\d\d)T([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d(?:\.\d{1,9})?))?(?:Z|([+-]\d\d):([0-5]\d))$/;

const leapYearsUntil = (year: number): number => Math.floor(year / 4) - Math.floor(year / 100) + Math.floor(year / 400);

/** Milliseconds since 1970; null if the text is not such a time. */
export function parseIsoTime(text: string): number | null {
  const found = TIME.exec(text);
  if (found === null) return null;
  const [year = 0, month = 0, day = 0, hours = 0, minutes = 0, seconds = 0, zoneHours = 0, zoneMinutes = 0] = found
    .slice(1)
    .map((part) => Number(part ?? 0));
  const february = 28 + leapYearsUntil(year) - leapYearsUntil(year - 1);
  const lengths = [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31];
  if (day < 1 || day > (lengths[month - 1] ?? 0)) return null;
  const daysOfYears = 365 * (year - 1970) + leapYearsUntil(year - 1) - leapYearsUntil(1969);
  const days = lengths.slice(0, month - 1).reduce((sum, length) => sum + length, daysOfYears + day - 1);
  const offset = 60 * zoneHours + (found[7]?.startsWith('-') === true ? -zoneMinutes : zoneMinutes);
  return Math.round(1000 * (86_400 * days + 3600 * hours + 60 * (minutes - offset) + seconds));
}
