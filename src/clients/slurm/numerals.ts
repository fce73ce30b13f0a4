/** Slurm reads numbers with strtol, so they may begin with blanks, a plus sign and zeros. */

/** The names in option tables of values that consist of numbers. */
const NUMERIC_VALUES = ['N', 'SIZE', 'SECONDS', '0|1', 'MIN[-MAX]', '[MODEL:]N', 'S:C:T'];

/** The value with each of its numbers in the plain form. A name that begins with digits stays as it is. */
export function plainNumerals(text: string): string {
  return text.replace(/(?<=^|[:,@%]|\d-)\s*\+?(\d+)(?=$|[-:,@%]|[KMGT]B?$)/gi, (_, digits: string) => {
    return digits.replace(/^0+(?=\d)/, '');
  });
}

/** `kind`: the name of the value in its table. */
export function plainValue(kind: string | undefined, text: string): string {
  return NUMERIC_VALUES.includes(kind ?? '') ? plainNumerals(text) : text;
}
