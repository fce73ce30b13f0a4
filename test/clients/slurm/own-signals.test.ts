/** srun passes on only the signals that its tasks do not have already. */
import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { test } from 'node:test';
import { onOwnSignals } from '../../../src/clients/slurm/own-signals.js';

test('a signal that the witness has got too is not passed on, whichever gets it first', async (context) => {
  const witnesses: ChildProcess[] = [];
  subscribe('child_process', (message) => witnesses.push((message as { process: ChildProcess }).process));
  let nowMs = 0;
  const timers: (() => void)[] = [];
  context.mock.method(performance, 'now', () => nowMs);
  context.mock.method(globalThis, 'setTimeout', (expire: () => void) => ({ unref: () => timers.push(expire) }));
  const forwarded: string[] = [];
  onOwnSignals((signal) => forwarded.push(signal));
  const hitWitness = async (signal: NodeJS.Signals): Promise<void> => {
    const witness = witnesses.at(-1)!;
    witness.ref();
    witness.kill(signal);
    await once(witness, 'exit');
  };
  const settle = async (): Promise<string[]> => {
    nowMs += 10_000;
    for (const expire of timers.splice(0)) expire();
    await new Promise((done) => setImmediate(done));
    return forwarded.splice(0);
  };
  await hitWitness('SIGHUP');
  process.emit('SIGHUP', 'SIGHUP');
  process.emit('SIGALRM', 'SIGALRM');
  assert.deepEqual(await settle(), ['SIGALRM']);
  process.emit('SIGALRM', 'SIGALRM');
  await hitWitness('SIGALRM');
  assert.deepEqual(await settle(), []);
  process.emit('SIGHUP', 'SIGHUP');
  assert.deepEqual(await settle(), ['SIGHUP']);
});
