/**
 * Parses sizes as people write them: `512MB`, `64MiB`, `64m`, `1.5G`, `800 kB`. As in Mesos, each unit is 1024 times
 * the one before.
 */
export const MIB = 2 ** 20;

const SIZE = /^(\d+(?:\.\d*)?|\.\d+)\s*(?:([kmgtp])i?b?|(b))?$/i;
const UNITS = 'kmgtp';

/** The resources that are sizes. Their amounts are in MB. */
const SIZED: ReadonlySet<string> = new Set(['mem', 'disk']);

/** Bytes; NaN if the text is not a size. `plainBytes`: what a number without a unit counts. */
export function parseSize(text: string, plainBytes = 1): number {
  const [, amount, unit = '', suffix = ''] = SIZE.exec(text.trim()) ?? [];
  if (amount === undefined) return NaN;
  if (unit === '') return Number(amount) * (suffix === '' ? plainBytes : 1);
  return Number(amount) * 1024 ** (UNITS.indexOf(unit.toLowerCase()) + 1);
}

/** The amount of a resource with a unit, such as `1G` of mem, in MB; NaN if it is not a size. */
export function parseSizedAmount(name: string, text: string): number {
  return SIZED.has(name) ? parseSize(text, MIB) / MIB : NaN;
}

const BYTE_UNITS = ['B', 'KB', 'MB', 'GB', 'TB'];

/** Prints bytes in the largest unit that gives an integer: `512MB`. */
export function printBytes(count: number): string {
  let amount = count;
  let unit = 0;
  while (amount > 0 && amount % 1024 === 0 && unit < BYTE_UNITS.length - 1) {
    amount /= 1024;
    unit++;
  }
  return `${amount}${BYTE_UNITS[unit]!}`;
}

/** Prints bytes with at most one decimal, for people: `190.7MB`. */
export function printRoundBytes(count: number): string {
  const unit = Math.min(BYTE_UNITS.length - 1, Math.floor(Math.log2(Math.max(1, count)) / 10));
  return `${Number((count / 1024 ** unit).toFixed(1))}${BYTE_UNITS[unit]!}`;
}
