/** What keeps the offers of a large run cheap for the garbage collector. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PlainOffer } from '../../src/allocator/offers/plain-offer.js';
import { SharedLots } from '../../src/allocator/program/shared-lots.js';
import { Resources } from '../../src/resources/resources.js';

function countingTable() {
  const counts = { unpacked: 0 };
  const table = new SharedLots((numbers, at) => {
    counts.unpacked++;
    return [numbers[at], numbers[at + 1]];
  });
  const read = (amounts: number, first: number) => {
    for (let amount = first; amount < first + amounts; amount++) {
      assert.deepEqual(table.at(Float64Array.of(amount % 3, 100 * amount), 0), [amount % 3, 100 * amount]);
    }
  };
  return { counts, read };
}

test('shared lots are right when the table overflows, and those in use replace former ones', () => {
  const { counts, read } = countingTable();
  read(100_000, 1);
  for (let round = 0; round < 20; round++) read(3000, 200_000);

  counts.unpacked = 0;
  read(3000, 200_000);
  assert.ok(counts.unpacked < 30, `${counts.unpacked} lots were unpacked again`);
});

test('a plain offer cannot be told from an object literal', () => {
  const literal = { frameworkId: 'f', role: 'r', agentId: 'a', resources: Resources.EMPTY, unavailability: null };
  const offer = new PlainOffer('f', 'r', 'a', Resources.EMPTY);
  assert.deepEqual(offer, literal);
  assert.deepEqual(Object.keys(offer), Object.keys(literal));
});
