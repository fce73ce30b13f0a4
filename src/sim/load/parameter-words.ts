/** The parameters of a load test for people: words and units in place of keys. */
import { valueText } from '../../charts/units.js';

/** `warmUpMs` with 3000 becomes `warm up` with `3 s`. */
export function parameterInWords(key: string, value: unknown): [name: string, value: string] {
  const name = key.replace(/Ms$/, '').replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  return [name, key.endsWith('Ms') && typeof value === 'number' ? valueText(value, 'ms') : String(value)];
}
