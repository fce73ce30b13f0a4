/** Running sums of resources, compared with the arithmetic of Resources. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunningSum } from '../../src/master/core/resource-sums.js';
import { ranges, scalar, set } from '../../src/resources/lot.js';
import { Resources } from '../../src/resources/resources.js';
import fc from '../property.js';

const reservations = [{ type: 'DYNAMIC', role: 'web', labels: [{ key: 'owner' }] }] as const;
const small = fc.integer({ min: 1, max: 3 });
const lot = fc.oneof(
  small.map((n) => scalar('cpus', n / 10)),
  small.map((n) => scalar('cpus', n, { reservations })),
  small.map((n) => scalar('disk', n, { reservations, disk: { persistence: { id: 'data' } }, shared: n > 2 })),
  fc.tuple(fc.nat(60), fc.nat(2)).map(([port, more]) => ranges('ports', [[port, port + more]])),
  fc.subarray(['a', 'b', 'a,b'], { minLength: 1 }).map((items) => set('licenses', items)),
);

test('a running sum equals the sum of what was added and not removed', async () => {
  const step = fc.oneof({ arbitrary: fc.array(lot), weight: 2 }, fc.nat());
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const sum = new RunningSum();
      const present: Resources[] = [];
      for (const next of steps) {
        if (typeof next !== 'number') {
          const resources = Resources.of(next);
          present.push(resources, resources);
          sum.add(resources, 2);
        } else if (present.length > 0) sum.add(present.splice(next % present.length, 1)[0]!, -1);

        const expected = Resources.of(present.flatMap(({ lots }) => lots));
        assert.ok(sum.total().equals(expected));
        assert.equal(sum.isEmpty, expected.isEmpty);
      }
    }),
    { numRuns: 40 },
  );
});
