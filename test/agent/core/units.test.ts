/** Unit tests of small parts of the agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { validateId } from '../../../src/protocol/valid-id.js';
import fc from '../../property.js';
import { createDeadlines, takeDue } from '../../../src/agent/core/deadlines.js';
import { createRandom, makeUuid, nextRandom, uuidText } from '../../../src/agent/core/random.js';
import { durationText } from '../../../src/agent/core/durations.js';

test('UUIDs have version 4 and are never repeated', () => {
  const random = createRandom(2 ** 40 + 5);
  const texts = Array.from({ length: 5_000 }, () => uuidText(makeUuid(random)));
  assert.equal(new Set(texts).size, texts.length);
  for (const text of texts) assert.match(text, /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.notDeepEqual(makeUuid(createRandom(5)), makeUuid(createRandom(2 ** 40 + 5)));
  assert.deepEqual(makeUuid(createRandom(5)), makeUuid(createRandom(5)));
});

test('random numbers are uniform', () => {
  const random = createRandom(1);
  const counts = new Array<number>(10).fill(0);
  for (let i = 0; i < 10_000; i++) counts[Math.floor(nextRandom(random) * 10)]!++;
  for (const count of counts) assert.ok(count > 850 && count < 1_150, String(count));
});

test('deadlines are returned in order', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat({ max: 50 })), (times) => {
      const heap = createDeadlines<number>();
      for (const atMs of times) heap.push({ atMs, subject: atMs });
      const taken: number[] = [];
      for (let atMs = 0; atMs <= 50; atMs += 7) {
        for (let due = takeDue(heap, atMs); due !== null; due = takeDue(heap, atMs)) taken.push(due);
        assert.ok((heap.first()?.atMs ?? Infinity) > atMs);
      }
      const left = [...heap.values()].map(({ atMs }) => atMs).sort((a, b) => a - b);
      assert.deepEqual(
        [...taken, ...left],
        times.sort((a, b) => a - b),
      );
    }),
  );
});

test('durations are formatted as in Mesos', () => {
  const texts: [number, string][] = [
    [0, '0ns'],
    [0.25, '250us'],
    [1.5, '1500us'],
    [250, '250ms'],
    [2_500, '2500ms'],
    [5_000, '5secs'],
    [90_000, '90secs'],
    [900_000, '15mins'],
    [5_400_000, '90mins'],
    [864_000_000, '10days'],
    [1_209_600_000, '2weeks'],
    [1_000.123_456_7, '1.0001234567secs'],
  ];
  for (const [ms, text] of texts) assert.equal(durationText(ms), text);
});

test('ids that are invalid in paths are rejected with the texts of Mesos', () => {
  const goodIds = ['a', 'a.b', '...', 'x'.repeat(255), 'ü'.repeat(127), 'a b:c'];
  for (const id of goodIds) assert.equal(validateId(id), null);
  const bad: [string, string][] = [
    ['', 'ID must not be empty'],
    ['x'.repeat(256), 'ID must not be greater than 255 characters'],
    // The name of a directory has at most 255 bytes.
    ['ü'.repeat(128), 'ID must not be greater than 255 characters'],
    ['..', "'..' is disallowed"],
    ['a/b', "'a/b' contains invalid characters"],
    ['a\\b', "'a\\b' contains invalid characters"],
    ['a\nb', "'a\nb' contains invalid characters"],
  ];
  for (const [id, text] of bad) assert.equal(validateId(id), text);
});
