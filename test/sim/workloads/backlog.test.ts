/** The backlog of tasks that wait for offers: equal tasks are counted, also lost ones. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addLostTask, addToBacklog, createBacklog } from '../../../src/sim/workloads/model/backlog.js';

const need = { cpus: 1, mem: 32, gpus: 0 };
const batch = { atMs: 0, framework: 0, job: 7, count: 100, need, lengthMs: 1000 };

test('tasks of a job that are lost together stay one batch', () => {
  const backlog = createBacklog();
  addToBacklog(backlog, batch);
  for (let i = 0; i < 40; i++) addLostTask(backlog, batch, 500);
  for (let i = 0; i < 3; i++) addLostTask(backlog, { ...batch, lostMs: 500 }, 900);
  addLostTask(backlog, { ...batch, job: 8 }, 900);
  const batches = backlog.waiting.map(({ batch: { job, lostMs }, left }) => [job, lostMs, left]);
  assert.deepEqual(batches, [
    [7, undefined, 100],
    [7, 500, 40],
    [7, 900, 3],
    [8, 900, 1],
  ]);
  assert.equal(backlog.count, 144);
});
