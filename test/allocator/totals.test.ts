/** Totals of the cluster: repeated changes are counted and must give the sums of single ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MeteError } from '../../src/base/errors.js';
import { ClusterTotals } from '../../src/allocator/agents/totals.js';
import { MAX_MILLI } from '../../src/resources/amount.js';
import { NO_QUANTITIES, type Quantities } from '../../src/resources/quantities.js';

const SMALL: Quantities = new Map([
  ['cpus', 4000],
  ['mem', 1000],
]);
const GROWN: Quantities = new Map([
  ['cpus', 6000],
  ['disk', 5],
]);

test('equal agents that come, change and go add up', () => {
  const totals = new ClusterTotals();
  for (let i = 0; i < 5; i++) totals.change(NO_QUANTITIES, SMALL);
  assert.deepEqual(
    [...totals.amounts()],
    [
      ['cpus', 20_000],
      ['mem', 5000],
    ],
  );
  for (let i = 0; i < 3; i++) totals.change(SMALL, GROWN);
  totals.change(NO_QUANTITIES, SMALL);
  assert.deepEqual(
    [...totals.amounts()],
    [
      ['cpus', 30_000],
      ['mem', 3000],
      ['disk', 15],
    ],
  );
  for (let i = 0; i < 3; i++) totals.change(GROWN, NO_QUANTITIES);
  for (let i = 0; i < 3; i++) totals.change(SMALL, NO_QUANTITIES);
  assert.deepEqual([...totals.amounts()], []);
});

test('the last agent that fits is accepted, the next one is not', () => {
  const totals = new ClusterTotals();
  const third: Quantities = new Map([['mem', Math.floor(MAX_MILLI / 3)]]);
  const add = (): void => {
    totals.check('total', NO_QUANTITIES, third);
    totals.change(NO_QUANTITIES, third);
  };
  for (let i = 0; i < 3; i++) add();
  assert.throws(add, (error) => error instanceof MeteError && error.code === 'LIMIT_EXCEEDED');
  assert.equal(totals.amounts().get('mem'), 3 * Math.floor(MAX_MILLI / 3));
  assert.throws(add, MeteError, 'also after the totals were read');
});
