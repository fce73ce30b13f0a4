/** Jobs that wait for single instances of others, and jobs that are stopped when they can no longer start. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkJob } from '../../../src/jobs/core/check-job.js';
import { recordOf } from '../../../src/jobs/shell/job-record.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';
import { ControlledCluster, ends } from './controlled-cluster.js';

const SHORT = ends('finish', 100);

function add(on: ControlledCluster, name: string, fields: Partial<JobSpec>): void {
  on.apply({ name, command: 'x', labels: SHORT, ...fields });
}

function waitsFor(on: ControlledCluster, name: string): string | null {
  const { state } = on.cluster.jobs!;
  return recordOf({ state, job: state.jobs.get(name)! }, on.job(name)).waits_for;
}

const statesOf = (on: ControlledCluster, name: string): string[] =>
  on
    .view(name)
    .instances.toSorted((a, b) => a.index - b.index)
    .map(({ state }) => state);

test('each instance starts after the one with its index, and one without a counterpart after the whole job', () => {
  const on = new ControlledCluster();
  add(on, 'a', { count: 2, parallelism: 1, labels: ends('finish', 5000) });
  add(on, 'b', { count: 3, parallelism: 1, afterInstances: [{ job: 'a' }] });
  assert.deepEqual([on.job('b').message, waitsFor(on, 'b')], ['waits for instance 0 of job a to succeed', 'jobs']);

  on.advance(7000);
  assert.deepEqual(statesOf(on, 'b'), ['SUCCEEDED', 'WAITING', 'WAITING']);

  on.advance(7000);
  assert.equal(on.job('b').state, 'SUCCEEDED');
});

test('a gang waits for one instance as a whole', () => {
  const on = new ControlledCluster();
  add(on, 'a', { count: 3, parallelism: 1, labels: ends('finish', 5000) });
  add(on, 'b', { count: 2, gang: true, afterInstances: [{ job: 'a', index: 1, state: 'started' }] });
  on.advance(3000);
  assert.deepEqual(on.launched, ['a.0']);

  on.advance(4000);
  assert.deepEqual(on.launched.toSorted(), ['a.0', 'a.1', 'b.0', 'b.1']);
});

test('a released instance stays released for a new leader, even without its predecessor', () => {
  const on = new ControlledCluster();
  add(on, 'a', { count: 2, hold: true });
  add(on, 'b', { count: 2, hold: true, afterInstances: [{ job: 'a' }] });
  on.call({ type: 'CANCEL', name: 'a', indices: [1] });
  on.call({ type: 'RELEASE', name: 'a' });
  on.advance(2000);
  assert.equal(on.call({ type: 'REMOVE', name: 'a' }).status, 200);

  on.failOver();
  on.advance(3000);
  on.call({ type: 'RELEASE', name: 'b' });
  on.advance(3000);
  assert.deepEqual(on.launched, ['a.0', 'b.0']);
  assert.deepEqual([on.job('b').change_failure, waitsFor(on, 'b')], ['job a no longer exists', 'failed-jobs']);
});

test('stopIfUnmet ends a whole chain, and only the instances that cannot start', () => {
  const on = new ControlledCluster();
  const stopIfUnmet = true;
  add(on, 'a', { count: 2, hold: true });
  add(on, 'each', { count: 2, stopIfUnmet, afterInstances: [{ job: 'a' }] });
  add(on, 'one', { stopIfUnmet, afterInstances: [{ job: 'each', index: 1 }] });
  add(on, 'whole', { stopIfUnmet, after: { one: 'succeeded' } });
  add(on, 'patient', { after: { one: 'succeeded' } });
  add(on, 'behind', { stopIfUnmet, after: { patient: 'succeeded' } });
  on.call({ type: 'CANCEL', name: 'a', indices: [1] });
  on.call({ type: 'RELEASE', name: 'a' });
  on.advance(5000);

  assert.deepEqual(statesOf(on, 'each'), ['SUCCEEDED', 'CANCELLED']);
  const states = ['one', 'whole', 'patient', 'behind'].map((name) => on.job(name).state);
  assert.deepEqual(states, ['STOPPED', 'STOPPED', 'WAITING', 'WAITING']);
  assert.equal(on.job('one').message, 'it was stopped, since instance 1 of job each has failed');

  on.call({ type: 'RETRY', name: 'each' });
  on.advance(5000);
  assert.deepEqual(on.launched, ['a.0', 'each.0'], 'a retry does not skip the condition');

  on.call({ type: 'RETRY', name: 'a' });
  on.call({ type: 'RETRY', name: 'each' });
  on.advance(5000);
  assert.deepEqual(on.launched.slice(2), ['a.1', 'each.1']);
});

test('exactly the instances whose counterparts have succeeded run, across stops and failovers', async () => {
  const steps = fc.array(fc.tuple(fc.constantFrom('cancel', 'failover', 'stop', 'wait'), fc.nat(3), fc.nat(1500)));
  const check = (given: [string, number, number][], stopIfUnmet: boolean): void => {
    const on = new ControlledCluster(1);
    add(on, 'a', { count: 4, parallelism: 2, labels: ends('finish', 2000) });
    add(on, 'b', { count: 4, stopIfUnmet, afterInstances: [{ job: 'a' }] });
    for (const [what, index, ms] of given) {
      on.advance(ms);
      if (what === 'cancel') on.call({ type: 'CANCEL', name: 'a', indices: [index] });
      if (what === 'stop') on.call({ type: 'STOP', name: 'a' });
      if (what !== 'failover') continue;
      on.failOver();
      on.advance(1000);
    }
    on.advance(60_000);

    const succeeded = (name: string): number[] =>
      on.view(name).instances.flatMap(({ state, index }) => (state === 'SUCCEEDED' ? index : []));
    assert.deepEqual(succeeded('b'), succeeded('a'));
    assert.equal(on.job('b').waiting, stopIfUnmet ? 0 : 4 - succeeded('a').length);
  };
  await fc.assert(fc.property(steps, fc.boolean(), check), { numRuns: seedCount(40) });
});

test('unknown jobs and indices, cycles, and jobs that cannot wait so are refused', () => {
  const on = new ControlledCluster();
  add(on, 'a', { hold: true });
  add(on, 'b', { afterInstances: [{ job: 'a' }] });
  const refusalOf = (name: string, job: string, index: number): string =>
    on.call({ type: 'APPLY', spec: { name, command: 'x', afterInstances: [{ job, index }] } }).message;
  assert.match(refusalOf('c', 'nosuch', 0), /no other job nosuch/);
  assert.match(refusalOf('c', 'a', 1), /job a has no index 1/);
  assert.match(refusalOf('a', 'b', 0), /wait for each other/);

  for (const fields of [{ gang: true }, { restart: 'always' }, { schedule: '@daily' }]) {
    assert.throws(() => checkJob({ name: 'c', command: 'x', afterInstances: [{ job: 'a' }], ...fields }), /afterInst/);
  }
});
