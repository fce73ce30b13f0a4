/** The IPC channel to load workers. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { test } from 'node:test';
import { openRemoteWorker, type WorkerTask } from '../../../src/sim/load/worker-channel.js';

test('a killed worker is reported with a hint, even before its parent has noticed', async () => {
  const script = 'process.on("message", () => undefined); process.send("ready")';
  const child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  await once(child, 'message');
  const worker = openRemoteWorker(child, { worker: 0 } as WorkerTask, () => undefined);
  child.kill('SIGKILL');
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200); // it exits, unnoticed so far
  await assert.rejects(worker.sample('counts'), /it has exited; use fewer agents/);
});
