/** Checks of the options that programs pass to the library. JavaScript has no compiler that finds a wrong name. */
import { closestName } from '../base/closest-name.js';
import { invalid } from '../base/errors.js';

/** Names of other libraries, and of other parts of mete. */
const OTHER_NAMES: ReadonlyMap<string, string> = new Map([
  ['attempts', 'retries'],
  ['maxRetries', 'retries'],
  ['memory', 'memMb'],
  ['memoryMb', 'memMb'],
  ['mem', 'memMb'],
  ['abortSignal', 'signal'],
  ['maxQueue', 'maxWaiting'],
  ['retryDelay', 'backoff'],
]);

/** Signals and listeners are used later, where a wrong one would fail obscurely or not at all. */
function checkKind(name: string, value: unknown): void {
  if (value === null) return;
  if (name === 'signal' && typeof (value as AbortSignal).throwIfAborted !== 'function') {
    throw invalid(name, value, 'it is not an AbortSignal', 'give the signal of an AbortController');
  }
  if (/^on[A-Z]/.test(name) && typeof value !== 'function') {
    throw invalid(name, value, 'it is not a function', 'pass a function, not its result');
  }
}

/** Throws MeteError INVALID_ARGUMENT unless `options` is an object that sets only these names. */
export function checkNames(options: object, names: readonly string[]): void {
  if (typeof options !== 'object' || options === null) {
    throw invalid('options', options, 'it is not an object', `give an object with some of ${names.join(', ')}`);
  }
  for (const name in options) {
    const value: unknown = options[name as keyof object];
    if (value === undefined) continue;
    if (names.includes(name)) {
      checkKind(name, value);
      continue;
    }
    const meant = names.find((known) => known === OTHER_NAMES.get(name)) ?? closestName(name, names);
    const hint = meant === null ? `use ${names.join(', ')}` : `did you mean ${meant}?`;
    throw invalid('option', name, 'there is no such option', hint);
  }
}
