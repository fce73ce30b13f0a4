/**
 * Results that are computed once for an object, and live as long as it does. They are in a private field of the object,
 * which no copy, comparison or encoding sees. A WeakMap with an entry for each job paused a master for half a second
 * whenever V8 rehashed it.
 */

/** A constructor that returns an object makes that the `this` of a subclass, which then adds its fields to it. */
class Existing {
  constructor(object: object) {
    return object;
  }
}

class WithResults extends Existing {
  readonly #results: unknown[] = [];

  static of(object: object): unknown[] {
    return #results in object ? object.#results : new WithResults(object).#results;
  }
}

let functions = 0;

/** Computes a function of an immutable object once. A result of undefined is computed again. */
export function cached<K extends object, V>(compute: (key: K) => V): (key: K) => V {
  const slot = functions++;
  return (key) => {
    const results = WithResults.of(key);
    if (results[slot] === undefined) results[slot] = compute(key);
    return results[slot] as V;
  };
}
