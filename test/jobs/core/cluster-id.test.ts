/** The id of a cluster keeps out the tasks and volumes of other clusters, and outlasts the loss of the registry. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conflictsIn } from '../../../src/master/core/agents/claimants.js';
import { encodeCheckpoint } from '../../../src/protocol/stored/checkpoint.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { volumeIdsIn } from '../../../src/resources/task-resources.js';
import { Machines, SETTLE_MS } from './machines.js';

const OTHER = 'other-cluster';

/** The machine `stranger` gets the disk of the second agent of another cluster, and stays off. */
function addStranger(on: Machines, hasVolume: boolean): void {
  const other = new Machines();
  other.cluster.addAgent('a2', 'cpus:8;mem:4096;disk:1000', 'at:a2');
  if (hasVolume) other.create({ role: 'db', volume: { path: 'data', size: '10MB' }, constraints: { at: 'a2' } });
  other.advance(SETTLE_MS);
  other.powerOff('a2');

  on.cluster.addAgent('stranger', 'cpus:8;mem:4096;disk:1000');
  on.cluster.crashAgent('stranger');
  for (const [key, record] of other.records('a2')) on.records('stranger').set(key, record);
  on.records('stranger').set('cluster', encodeCheckpoint({ type: 'CLUSTER', clusterId: OTHER }));
}

function loseRegistry({ cluster: { masters } }: Machines, clusterId: string | null = null): void {
  masters.crash('master');
  masters.disk.write(masters.disk.number, { ...emptyRegistry(), clusterId });
  masters.start('master');
}

const storedId = (on: Machines) => on.cluster.masters.disk.load().clusterId;

function resolve(on: Machines, keep: string, options = {}): void {
  const [{ agentId }] = conflictsIn(on.cluster.master.state.claimants);
  on.cluster.operate({ type: 'RESOLVE_AGENT', agentId, keep, ...options });
  on.advance(SETTLE_MS);
}

for (const hasAgentId of [true, false]) {
  test(`an agent with a volume of another cluster is refused until it is cleared (agent id: ${hasAgentId})`, () => {
    const on = new Machines().withDatabase();
    addStranger(on, true);
    if (!hasAgentId) on.records('stranger').delete('agent.info');
    on.boot('stranger');
    on.failOver();
    on.advance(SETTLE_MS);
    on.expect(['a1'], ['stranger']);
    assert.equal(on.agent('stranger').identity.lineage.isCopy, false, 'its own cluster would still take it');

    resolve(on, 'current', { force: true });
    on.expect(['a1']);
    const { identity, checkpointedResources } = on.agent('stranger');
    assert.deepEqual([identity.clusterId, checkpointedResources.isEmpty], [storedId(on), true]);
  });

  test(`an operator brings in an agent of another cluster with its volume (agent id: ${hasAgentId})`, () => {
    const on = new Machines();
    on.create();
    addStranger(on, true);
    if (!hasAgentId) on.records('stranger').delete('agent.info');
    on.boot('stranger');
    resolve(on, 'stranger');

    on.boot('stranger');
    const { phase, identity, checkpointedResources } = on.agent('stranger');
    assert.deepEqual([phase, identity.clusterId, checkpointedResources.isEmpty], ['RUNNING', storedId(on), false]);
    assert.notEqual(storedId(on), OTHER);
  });
}

/** The machine a1 works for the master of another registry, where it gets a second volume. It then stays off. */
function visit(on: Machines, clusterId: string): void {
  const other = new Machines();
  const move = (from: Machines, to: Machines): void => {
    for (const one of [from, to]) one.powerOff('a1');
    to.records('a1').clear();
    for (const [key, record] of from.records('a1')) to.records('a1').set(key, record);
  };

  move(on, other);
  loseRegistry(other, clusterId);
  other.boot('a1');
  if (other.agent('a1').phase !== 'RUNNING') resolve(other, 'a1');
  other.create({ name: 'guest', role: 'db', volume: { path: 'data', size: '10MB' } });
  other.advance(SETTLE_MS);
  move(other, on);
}

const volumesOf = (on: Machines) => volumeIdsIn(on.agent('a1').checkpointedResources).map((id) => id.split('.')[0]);

for (const awayMs of [0, 60_000]) {
  for (const [host, options] of [
    ['another cluster', {}],
    ['another cluster, whose id the first one takes', { takesClusterId: true }],
    ['a restored copy of its cluster', null],
  ] as const) {
    test(`an agent keeps all volumes when it returns after ${awayMs} ms from ${host}`, () => {
      const on = new Machines().withDatabase();
      visit(on, options === null ? storedId(on)! : OTHER);
      on.advance(awayMs);

      on.boot('a1', 1000);
      if (options !== null) resolve(on, on.cluster.master.state.claimants.values().next().value!.ip, options);
      on.advance(4 * SETTLE_MS);
      assert.deepEqual(volumesOf(on).sort(), ['guest', 'web']);
      on.expect(['a1']);
    });
  }
}

test('an idle agent of another cluster joins, and takes the id of this one', () => {
  const on = new Machines().withDatabase();
  const id = storedId(on);
  addStranger(on, false);
  on.boot('stranger');
  assert.deepEqual([on.agent('stranger').identity.clusterId, storedId(on)], [id, id]);
});

test('a new registry takes the id of its agents, also after a job was submitted and a new machine has joined', () => {
  const on = new Machines().withDatabase();
  const id = storedId(on);
  on.network.cut('a1', 'master');
  loseRegistry(on);
  on.cluster.addAgent('new', 'cpus:0.1;mem:32');
  on.advance(5000);
  on.create({ name: 'large', resources: { cpus: 100 } });
  assert.notEqual(storedId(on), id);

  on.network.healAll();
  on.advance(SETTLE_MS);
  on.expect(['a1']);
  assert.deepEqual([storedId(on), on.agent('new').identity.clusterId], [id, id]);
});

test('if the agents of a new registry disagree, an operator chooses the id', () => {
  const on = new Machines().withDatabase();
  const id = storedId(on);
  addStranger(on, true);
  on.network.cut('a1', 'master');
  loseRegistry(on);
  on.boot('stranger');
  on.network.healAll();
  on.advance(SETTLE_MS);
  on.expect(['a1'], ['a1']);

  const spec = { name: 'web', command: 'x', role: 'db', volume: { path: 'data', size: '10MB' } };
  assert.match(on.call({ type: 'APPLY', spec }).message, /its data may be on a1, .* an operator must decide/);

  resolve(on, 'a1', { takesClusterId: true });
  on.expect(['a1'], ['stranger']);
  assert.equal(storedId(on), id);
});

test('a rebuilt master whose new machine has begun to work starts no database empty beside that of a refused agent', () => {
  const on = new Machines().withDatabase();
  const [id, database] = [storedId(on), on.listed('web')];
  on.network.cut('a1', 'master');
  loseRegistry(on);
  on.cluster.addAgent('new', 'cpus:8;mem:4096;disk:1000');
  on.advance(5000);
  on.create({ name: 'first' });
  on.advance(SETTLE_MS);
  on.network.healAll();
  on.advance(SETTLE_MS);

  const spec = { name: 'web', command: 'x', role: 'db', volume: { path: 'data', size: '10MB' } };
  assert.match(on.call({ type: 'APPLY', spec }).message, /its data may be on a1, .* an operator must decide/);

  resolve(on, 'a1', { takesClusterId: true });
  resolve(on, 'new');
  assert.deepEqual([storedId(on), on.agent('new').identity.clusterId], [id, id]);
  assert.deepEqual([on.listed('web'), on.listed('first').length], [database, 1]);
});

test('a waiting agent of another cluster does not keep a job from its kept volume', () => {
  const on = new Machines().withDatabase();
  addStranger(on, true);
  on.boot('stranger');
  on.call({ type: 'STOP', name: 'web' });
  on.advance(SETTLE_MS);
  assert.equal(on.call({ type: 'REMOVE', name: 'web', volumes: true }).status, 200);

  on.withDatabase().expect(['a1'], ['stranger']);
});

test('a registry and agents from before cluster ids get the same id whenever they are upgraded', () => {
  const on = new Machines().withDatabase();
  const { masters } = on.cluster;
  const ids = [1, 2].map(() => {
    on.powerOff('a1');
    on.records('a1').delete('cluster');
    masters.crash('master');
    masters.disk.write(masters.disk.number, { ...masters.disk.view, clusterId: null });
    masters.start('master');
    on.boot('a1');
    return on.agent('a1').identity.clusterId;
  });

  assert.deepEqual(ids, [storedId(on), storedId(on)]);
  on.expect(['a1']);
});
