/** The task of an instance is the same whether it is made from the job, or copied from that of another index. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsOf } from '../../../src/framework/task/core/template.js';
import { workHashOf } from '../../../src/jobs/core/changed-fields.js';
import { hasTask } from '../../../src/jobs/core/state.js';
import { siblingTaskOf, taskOf, templateOf } from '../../../src/jobs/core/task.js';
import { indexOfSibling } from '../../../src/protocol/messages/indexed-tasks.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster } from './controlled-cluster.js';

/** The indices whose task is a copy of the first one's. `restarted`: an index that has had a task before. */
function copiedIndices(fields: Partial<JobSpec>, restarted = -1): number[] {
  const controlled = new ControlledCluster(1);
  controlled.apply({ name: 'array', command: 'x', ...fields });
  controlled.advance(1000);

  const job = controlled.cluster.jobs!.state.jobs.get('array')!;
  const share = { resources: needsOf(templateOf(job.stored.spec)), ports: [] };
  const made = [...job.instances.values()].filter(hasTask).map((instance) => {
    const { index, task } = instance;
    if (index === restarted) instance.ended = { taskId: task.id, agentId: task.agentId, endedMs: 0 };
    return { instance, task: taskOf(instance, share, 'master:5050', 'a1') };
  });

  return made.slice(1).flatMap(({ instance, task }) => {
    const copy = siblingTaskOf(instance, made[0]!);
    if (copy === null) return [];

    assert.deepEqual(copy, task);
    assert.equal(indexOfSibling(made[0]!.task, copy), String(instance.index), 'the master recognizes the copy');
    return [instance.index];
  });
}

test('the tasks of an array are copies of the first', () => {
  const health = { type: 'command', command: 'true' } as const;
  for (const fields of [{}, { env: { A: 'b' }, duration: '1hrs' }, { stdout: 'out-%a' }, { health }]) {
    assert.deepEqual(copiedIndices({ count: 3, ...fields }), [1, 2]);
  }
});

test('a task is no copy if other variables differ, or the job sets METE_INDEX', () => {
  assert.deepEqual(copiedIndices({ count: 3 }, 1), [2]);
  assert.deepEqual(copiedIndices({ indices: '3-5,9' }), [4, 5]);
  assert.deepEqual(copiedIndices({ count: 3, env: { METE_INDEX: 'own' } }), []);
});

test('jobs of equal size share their resources, and jobs of many sizes each get their own amounts', () => {
  const needs = (mem: number) => needsOf(templateOf({ name: 'a', command: 'x', resources: { mem } }));
  assert.equal(needs(64), needs(64));

  const sizes = Array.from({ length: 200 }, (_, at) => at);
  for (const mem of [...sizes, ...sizes.toReversed()]) assert.equal(needs(mem).amount('mem'), mem);
});

test('the hash of a description equals that in the labels of tasks from 0.4.0', () => {
  const env = { B: '1', A: '2', 10: '3', 9: '4' };
  assert.equal(workHashOf({ name: 'a', command: 'x', env, resources: { mem: 64, cpus: 2 } }), '172a3vr');
});
