/** Copies entries of the registry, without those that are no longer valid. */
import { MeteError } from '../../base/errors.js';

/**
 * Copies the entries of `from` into `to`. If `check` throws a MeteError for an entry, the entry is skipped and the
 * error's message is added to `rejected`.
 */
export function fill<K, V>(
  to: Map<K, V>,
  from: ReadonlyMap<K, V>,
  rejected: string[] = [],
  check: (value: V, key: K) => void = () => undefined,
): void {
  for (const [key, value] of from) {
    try {
      check(value, key);
      to.set(key, value);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      rejected.push(error.message);
    }
  }
}
