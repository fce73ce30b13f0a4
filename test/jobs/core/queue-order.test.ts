/** The order in which the waiting jobs are listed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QueueView } from '../../../src/jobs/shell/queue-view.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

test('the queue lists the waiting jobs in the order in which they start', () => {
  const on = new ControlledCluster(1);
  const whole = { restart: 'never', count: 1, resources: { cpus: 8 }, labels: ends('finish', 10_000) };
  const jobs = {
    busy: { user: 'eve' },
    ann1: {},
    ann2: {},
    bob: { user: 'bob' },
    urgent: { user: 'eve', priority: 5 },
    held: { hold: true },
  };
  for (const [name, more] of Object.entries(jobs)) {
    on.create({ ...whole, name, user: 'ann', ...more });
    on.advance(1000);
  }

  const { state } = on.cluster.jobs!;
  const all = [...state.jobs.values()].map((job) => ({ state, job }));
  const listed = new QueueView(on.cluster.master.state).inOrder(all).map(({ job }) => job.stored.spec.name);
  assert.deepEqual(listed, ['urgent', 'ann1', 'bob', 'ann2']);

  on.advance(60_000);
  assert.deepEqual(on.started(), ['busy', ...listed]);
});
