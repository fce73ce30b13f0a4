/** When a disk counts as nearly full. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { statfsSync } from 'node:fs';
import { test } from 'node:test';
import { shortageOf } from '../../../src/agent/shell/disk-watch.js';
import { diskSpace } from '../../../src/platform/system/disk-space.js';

const MB = 2 ** 20;
const disk = (blocks, bavail, files = 0, ffree = 0) =>
  diskSpace('', { blocks, bfree: bavail, bavail, frsize: MB, files, ffree });
const isNearlyFull = (...given) => shortageOf(...given) !== null;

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

test('shares are those of df: without reserved blocks, and of inodes if they are limited', () => {
  const counts = { blocks: 100, bfree: 40, bavail: 20, bsize: MB, frsize: 4096, files: 0, ffree: 0 };

  assert.equal(diskSpace('', counts).freeBytes, 20 * 4096);
  assert.equal(diskSpace('', counts).usedShare, 0.75);
  assert.equal(diskSpace('', { ...counts, files: 10, ffree: 1 }).usedShare, 0.9);
  assert.equal(diskSpace('', { ...counts, files: 10, ffree: 2 ** 64 }).usedShare, 0.75);
});

test(
  'the size counts fragments where Node does not report them',
  { skip: process.platform !== 'linux' && 'needs Linux' },
  () => {
    const asVirtiofs = { ...statfsSync('/'), type: 0x65735546, bsize: MB, frsize: undefined, device: -1 };
    const [, kib] = /\n\S+ +(\d+)/.exec(execFileSync('df', ['-Pk', '/'], { encoding: 'utf8' }));

    assert.equal(diskSpace('/', asVirtiofs).totalBytes, kib * 1024);
  },
);
