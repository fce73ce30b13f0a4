/** Jobs of an agent that was started with `nice`. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { test } from 'node:test';
import { startTestPool } from './test-pool.js';

const skip = process.platform === 'linux' ? false : 'only Linux has priorities per thread';
const NICENESS = Math.max(10, getPriority());

/** Field 19 of proc(5), `nice`; the name before it may contain spaces. */
function nicenessOf(thread: string): number {
  const fields = readFileSync(`/proc/self/task/${thread}/stat`, 'utf8').split(') ').at(-1)!.split(' ');
  return Number(fields[16]);
}

test('the threads of modules keep a priority that is lower than their own', { skip }, async () => {
  const before = new Set(readdirSync('/proc/self/task'));
  setPriority(NICENESS);
  const { start } = await startTestPool();
  await start({ kind: 'noop' }).ended;
  const threads = readdirSync('/proc/self/task').filter((thread) => !before.has(thread));
  assert.ok(threads.length > 0);
  assert.deepEqual(new Set(threads.map(nicenessOf)), new Set([NICENESS]));
});
