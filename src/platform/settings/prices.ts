/** Prices of resources: of one unit for an hour, or of one GB of `mem` or `disk`. */
import { rejectValue, type ValueType } from './setting.js';

export type Prices = ReadonlyMap<string, number>;

const HINT = "write 'cpus:0.04;mem:0.005;gpus:2.5', without a currency";

const MAX_PRICES = 100;
const MAX_PRICE = 1e12;

/** A price under such a name would silently apply to nothing. */
const MEANT: ReadonlyMap<string, string> = new Map(
  Object.entries({ cpus: ['cpu', 'cores'], mem: ['memory', 'ram'], gpus: ['gpu'], disk: ['disks'] }).flatMap(
    ([name, others]) => [name, ...others].map((other) => [other, name] as const),
  ),
);

function pairsOf(value: unknown, source: string): (readonly [name: string, price: string])[] {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
    const entries: [unknown, unknown][] = value instanceof Map ? [...value] : Object.entries(value);
    return entries.map(([name, price]) => [String(name), String(price)]);
  }
  if (typeof value !== 'string') return rejectValue(source, value, 'it is not a list of prices', HINT);
  if (/\d,\d/.test(value)) return rejectValue(source, value, 'a number has a comma', 'write 0.04, not 0,04');
  return value
    .split(/[;,]/)
    .filter((part) => part.trim() !== '')
    .map((part) => {
      const [name = '', price, more] = part.split(/[:=]/).map((word) => word.trim());
      if (name !== '' && price !== undefined && more === undefined) return [name, price];
      return rejectValue(source, part, 'it is not a resource with a price', HINT);
    });
}

/** `cpus:0.04;mem:0.005`; in a file also a JSON object. */
export const PRICES: ValueType<Prices> = {
  form: '<name:price;…>',
  read(value, source) {
    const pairs = pairsOf(value, source);
    if (pairs.length === 0) rejectValue(source, value, 'it has no price', HINT);
    if (pairs.length > MAX_PRICES) rejectValue(source, value, 'it has too many prices', `give at most ${MAX_PRICES}`);
    const prices = new Map<string, number>();
    for (const [name, text] of pairs) {
      const meant = MEANT.get(name.toLowerCase()) ?? name;
      if (meant !== name) rejectValue(source, name, 'there is no such resource', `write ${meant}`);
      if (prices.has(name)) rejectValue(source, name, 'it has two prices', 'remove one of them');
      const price = /^(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : NaN;
      if (!(price <= MAX_PRICE)) rejectValue(source, text, `the price of ${name} is not from 0 to 1e12`, HINT);
      prices.set(name, price);
    }
    return prices;
  },
  print: (prices) => [...prices].map(([name, price]) => `${name}:${price}`).join(';'),
};
