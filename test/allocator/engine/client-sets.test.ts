/** The sets of clients of refusals, against counters; native/test/client_sets_test.cc does the same for C++. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClientSets } from '../../../src/allocator/engine/client-sets.js';
import { uniform } from '../../../src/base/mix32.js';

test('a client is in a set while it was added more often than removed', () => {
  const sets = new ClientSets();
  sets.reserve(4);
  const counts = [0, 1, 2, 3].map(() => new Map<number, number>());
  for (let step = 0; step < 20_000; step++) {
    const set = step % 4;
    const known = counts[set]!;
    // Sets of few and of many clients; a rare high number turns a bitset into a list again.
    const client = Math.floor(uniform(1, step) * (uniform(2, step) < 0.01 ? 100_000 : 8 ** (set + 1)));
    const count = known.get(client) ?? 0;
    const draw = uniform(3, step);
    if (draw < 0.002) {
      sets.clear(set);
      known.clear();
    } else if (draw < 0.5) {
      sets.add(set, client);
      known.set(client, count + 1);
    } else {
      sets.remove(set, client);
      known.set(client, Math.max(0, count - 1));
    }
    for (const one of step % 97 === 0 ? known.keys() : [client, client + 1]) {
      assert.equal(sets.has(set, one), (known.get(one) ?? 0) > 0, `step ${step}, client ${one}`);
    }
  }
});

test('memory grows with the members of sets, not with the numbers of clients', () => {
  for (const members of [3, 40, 700]) {
    const sets = new ClientSets();
    sets.reserve(100);
    for (let set = 0; set < 100; set++) for (let i = 0; i < members; i++) sets.add(set, (i * 7919 + set) % 1_000_000);
    assert.ok(sets.wordCount <= 100 * members * 2.1, `${sets.wordCount} words for ${members} members in each set`);
  }
});
