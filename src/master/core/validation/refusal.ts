/**
 * The result type of validators, and formatting helpers. A validator returns null or an error message. Frameworks may
 * match on these messages, so they are identical to those of Mesos 1.11 (src/master/validation.cpp and
 * src/common/validation.cpp). Numbers are formatted as by C++ streams, and sets as by Mesos' `stringify`.
 */
import { MeteError } from '../../../base/errors.js';
import { printBytes } from '../../../base/size.js';
import { faultText } from '../../../protocol/messages/invalid-call.js';

/** Why input is rejected, in Mesos' words; null if it is valid. */
export type Refusal = string | null;

/** Runs a check, and turns a thrown MeteError into a refusal. Used for rules that Mesos does not have. */
export function refusalOf(check: () => void, print: (error: MeteError) => string = faultText): Refusal {
  try {
    check();
    return null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return print(error);
  }
}

/** Formats a double with `digits` significant digits like C++ streams: no trailing zeros, exponents of two digits. */
export function printDouble(value: number, digits = 6): string {
  if (Number.isNaN(value)) return 'nan';
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : '-inf';
  if (value === 0) return Object.is(value, -0) ? '-0' : '0';
  const [mantissa = '', exponentText = '0'] = value.toExponential(digits - 1).split('e');
  const exponent = Number(exponentText);
  if (exponent >= -4 && exponent < digits) return withoutZeros(value.toFixed(digits - 1 - exponent));
  const size = String(Math.abs(exponent)).padStart(2, '0');
  return `${withoutZeros(mantissa)}e${exponent < 0 ? '-' : '+'}${size}`;
}

function withoutZeros(text: string): string {
  return text.includes('.') ? text.replace(/\.?0+$/, '') : text;
}

/** Formats a scalar amount, rounded to thousandths, with at most 15 significant digits. */
export function printAmount(value: number): string {
  return printDouble(Number.isFinite(value) ? Math.round(value * 1000) / 1000 : value, 15);
}

/** Formats a set as `{ a, b }`. */
export function printSet(items: Iterable<string>): string {
  const list = [...items];
  return list.length === 0 ? '{  }' : `{ ${list.join(', ')} }`;
}

/** Formats megabytes in the largest unit that gives a whole number: `32MB`, `1GB`. */
export function printMegabytes(megabytes: number): string {
  return printBytes(Math.floor(megabytes * 1024 * 1024));
}

/** Deep equality of messages; unset and undefined fields are equal. */
export function equalMessages(a: unknown, b: unknown): boolean {
  if (a === b) return true;
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false;
  if (Array.isArray(a)) return Array.isArray(b) && equalLists(a, b);
  if (a instanceof Uint8Array) return b instanceof Uint8Array && equalLists(a, b);
  if (Array.isArray(b) || b instanceof Uint8Array) return false;
  const left = a as Readonly<Record<string, unknown>>;
  const right = b as Readonly<Record<string, unknown>>;
  for (const key in left) if (!equalMessages(left[key], right[key])) return false;
  for (const key in right) if (right[key] !== undefined && left[key] === undefined) return false;
  return true;
}

function equalLists(a: ArrayLike<unknown>, b: ArrayLike<unknown>): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!equalMessages(a[i], b[i])) return false;
  return true;
}
