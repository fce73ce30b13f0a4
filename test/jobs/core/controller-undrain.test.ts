/** An operator takes a drain back, and is told which host an instance waits for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { ControlledCluster } from './controlled-cluster.js';
import { shown, why } from './queue-views.js';

const WEB: JobSpec = { name: 'web', command: 'x', restart: 'always', ports: ['http'], health: { type: 'tcp' } };
const DB: JobSpec = { ...WEB, name: 'db', role: 'db', volume: { path: 'data', size: '10MB' } };
const WORK: JobSpec = { name: 'work', command: 'x' };

function draining(ms: number, ...specs: JobSpec[]) {
  const on = new ControlledCluster(1);
  for (const spec of specs) on.apply(spec);
  on.advance(10_000);

  const { agentId } = on.infos()[0];
  on.cluster.operate({ type: 'DRAIN_AGENT', agentId, maxGracePeriodMs: 30_000 });
  on.advance(ms);

  const undrain = (): void => {
    on.cluster.operate({ type: 'REACTIVATE_AGENT', agentId, cancelsDrain: true });
    on.advance(60_000);
  };
  return { on, undrain };
}

for (const ms of [6, 100, 5000]) {
  test(`a drain that is cancelled after ${ms} ms keeps its service, and fails no batch job`, () => {
    const { on, undrain } = draining(ms, WEB, WORK);
    const listed = on.listed();

    undrain();
    assert.deepEqual([on.listed(), [...on.tasks().keys()]], [listed, ['web.0', 'work.0']]);
    assert.deepEqual([on.job().state, on.job('work').state], ['RUNNING', 'RUNNING']);
  });
}

test('a batch job whose kill outlasts a cancelled drain starts again', () => {
  const { on, undrain } = draining(100, WEB, { ...WORK, killTimeout: '20secs', labels: { kill: 'slow' } });
  undrain();
  assert.deepEqual([on.job('work').state, on.launched.length], ['RUNNING', 3]);
});

test('an agent that still kills its tasks gets new ones only afterwards', () => {
  const { on, undrain } = draining(100, { ...WORK, killTimeout: '20secs', labels: { kill: 'slow' } });
  on.apply({ ...WORK, name: 'once', requeue: false });
  assert.equal(on.infos().length, 1);

  undrain();
  assert.deepEqual([...on.tasks().keys()], ['once.0', 'work.0']);
});

test('the finished drain in the snapshot of a registry kills no later task', () => {
  const { on, undrain } = draining(20_000, DB);
  const rollBack = on.backUp('snapshot');
  undrain();
  const listed = on.listed('db');

  rollBack();
  on.advance(60_000);
  assert.deepEqual([listed.length, on.listed('db')], [1, listed]);
});

test('mete why names the host of a volume, and no constraints', () => {
  const { on } = draining(20_000, DB);
  on.cluster.addAgent('a2', 'cpus:8;mem:4096;disk:1000;ports:[31000-31009]');
  on.advance(5000);
  assert.match(why(on, 'db').summary, /its agent a1 is draining/);
  assert.doesNotMatch(JSON.stringify(why(on, 'db')), /constraints/);

  on.network.cut('a1', 'master');
  on.advance(60_000);
  assert.equal(why(on, 'db').summary, 'Job db can run only on its agent a1, which is unreachable.');
  assert.match(shown(on, 'db').message, /waits for its agent a1, which is unreachable/);
  assert.doesNotMatch(JSON.stringify(shown(on, 'db')), /constraints/);
});
