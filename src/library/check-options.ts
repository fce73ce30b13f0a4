/** Checks of the options that programs pass to the library. JavaScript has no compiler that finds a wrong name. */
import { closestName } from '../base/closest-name.js';
import { invalid } from '../base/errors.js';

/** Names of other libraries, and of other parts of mete. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ['attempts', 'retries'], ['maxRetries', 'retries'], ['memory', 'memMb'], ['memoryMb', 'memMb'], ['mem', 'memMb'],
  ['abortSignal', 'signal'], ['maxQueue', 'maxWaiting'], ['retryDelay', 'backoff'],
]);

/** Throws MeteError INVALID_ARGUMENT unless `options` is an object that sets only these names. */
export function checkNames(options: object, names: readonly string[]): void {
  if (typeof options !== 'object' || options === null) {
    throw invalid('options', options, 'it is not an object', `give an object with some of ${names.join(', ')}`);
  }
  for (const name in options) {
    if (names.includes(name) || options[name as keyof object] === undefined) continue;
    const meant = names.find((known) => known === OTHER_NAMES.get(name)) ?? closestName(name, names);
    const hint = meant === null ? `use ${names.join(', ')}` : `did you mean ${meant}?`;
    throw invalid('option', name, 'there is no such option', hint);
  }
}
