/** Integers in queries, read like Mesos' `numify`: decimal or hexadecimal, with a sign, within the range of a type. */

/** The integer, or null if the text is not one or is out of range. `bits` is the size of the signed type. */
export function numify(text: string, bits: 32 | 64 = 32): number | null {
  const [, sign = '', digits = ''] = /^([+-]?)(\d+|0[xX][\da-fA-F]+)$/.exec(text) ?? [];
  // `numify` rejects `+0x1`.
  if (digits === '' || (sign === '+' && /x/i.test(digits))) return null;
  const value = BigInt(digits) * (sign === '-' ? -1n : 1n);
  return value === BigInt.asIntN(bits, value) ? Number(value) : null;
}
