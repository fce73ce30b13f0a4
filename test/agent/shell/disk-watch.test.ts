/** When a disk counts as nearly full. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isNearlyFull } from '../../../src/agent/shell/disk-watch.js';

const MB = 2 ** 20;
const disk = (blocks, bavail, files = 0, ffree = 0) => ({ blocks, bavail, bsize: MB, files, ffree });

test('5% or 2 GB must be free, and a quarter more to end the pressure', () => {
  assert.equal(isNearlyFull(disk(1000, 49), false), true);
  assert.equal(isNearlyFull(disk(1000, 51), false), false);
  assert.equal(isNearlyFull(disk(1000, 62), true), true);
  assert.equal(isNearlyFull(disk(1000, 63), true), false);
  assert.equal(isNearlyFull(disk(1e6, 2047), false), true);
  assert.equal(isNearlyFull(disk(1e6, 2048), false), false);
});

test('inodes count, the limit can be set or turned off, and a disk without a size is never full', () => {
  assert.equal(isNearlyFull(disk(1000, 900, 1000, 49), false), true);
  assert.equal(isNearlyFull(disk(1000, 400), false, 500 * MB), true);
  assert.equal(isNearlyFull(disk(1000, 0, 1000, 0), false, 0), false);
  assert.equal(isNearlyFull(disk(0, 0), false, MB), false);
});
