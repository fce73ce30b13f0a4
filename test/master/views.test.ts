/** Large views are serialized in small chunks, with one pass over the cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { addSums, emptySums } from '../../src/master/core/resource-sums.js';
import { printMessage, printOffers, printRoles, viewFrameworkLists } from '../../src/master/core/views/index.js';
import { createAccess } from '../../src/platform/http/access.js';
import { SharedReads } from '../../src/platform/http/shared-reads.js';
import { createFiles, fixedRoots } from '../../src/platform/http/virtual-files.js';
import { OPERATOR_READS, type ReadContext } from '../../src/master/shell/v1/operator-reads.js';
import type { OperatorRequest } from '../../src/protocol/v1/operator-json.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { createLoggingLevel } from '../../src/platform/telemetry/logging-level.js';
import { task, World } from './harness.js';

const AGENTS = 40;

/** A framework with offers of many agents. */
function offered(): World {
  const world = new World();
  for (let i = 0; i < AGENTS; i++) world.agent();
  const framework = world.framework();
  world.settle();
  assert.equal(framework.offers().length, AGENTS);
  return world;
}

function assertSmall(pieces: readonly string[], mark: string): void {
  const counts = pieces.map((piece) => piece.split(mark).length - 1);
  assert.deepEqual([Math.max(...counts), counts.reduce((sum, count) => sum + count)], [1, AGENTS]);
}

test('[B139] a framework with many offers is serialized offer by offer, in JSON and in protobuf', () => {
  const { state } = offered();
  const lists = viewFrameworkLists(state);
  const pieces = [...printMessage(lists)];
  assertSmall(pieces, '"agent_id"');
  const { frameworks } = JSON.parse(pieces.join('')) as { frameworks: { active: boolean; offers: object[] }[] };
  assert.deepEqual([frameworks.length, frameworks[0]!.active, frameworks[0]!.offers.length], [1, true, AGENTS]);
  const [list] = lists.lists;
  assert.equal('offers' in list!.describe(0, 1)[0]!, false);
  assert.equal(list!.inside!(0).lists[0]!.size, AGENTS);
});

test('frameworks without offers are serialized one by one', () => {
  const world = new World();
  const peers = ['a', 'b', 'c'].map((name) => world.framework({ name, failoverTimeoutSeconds: 60 }));
  let text = '';
  for (const piece of printMessage(viewFrameworkLists(world.state))) {
    text += piece;
    if (text.endsWith('}')) peers.forEach((peer) => peer.close());
  }
  const { frameworks } = JSON.parse(text) as { frameworks: { connected: boolean }[] };
  assert.deepEqual(
    frameworks.map(({ connected }) => connected),
    [true, false, false],
  );
});

test('/offers is serialized offer by offer', () => {
  const pieces = [...printOffers(offered().state)];
  assertSmall(pieces, '"slave_id"');
  assert.equal((JSON.parse(pieces.join('')) as { offers: object[] }).offers.length, AGENTS);
});

test('[B136] role usage needs no pass over the tasks; /roles includes subroles', () => {
  const world = new World();
  world.agent('cpus:4;mem:4096;cpus(a/b):1');
  const roles = ['a', 'a/b', ...Array.from({ length: 10 }, (_, i) => `r${i}`)];
  const framework = world.framework({ capabilities: [{ type: 'MULTI_ROLE' }], roles: ['a/b'] });
  world.settle();
  const [offer] = framework.offers();
  framework.launch(offer!, task('t', offer!, 'cpus:1;mem:64'));
  world.operator({ type: 'UPDATE_WEIGHTS', weights: roles.map((role) => ({ role, weight: 2 })) });
  const { tasks } = world.state.frameworks.get(framework.id)!;
  assert.equal(tasks.size, 1);
  let walks = 0;
  tasks.values = () => {
    walks++;
    return Map.prototype.values.call(tasks) as ReturnType<typeof tasks.values>;
  };
  const shown = JSON.parse([...printRoles(world.state)].join('')) as { roles: Record<string, unknown>[] };
  assert.equal(walks, 0);
  const uses = shown.roles.map(({ name, allocated, reserved }) => [name, allocated, reserved]);
  const held = [{ cpus: 1, mem: 64 }, { cpus: 1 }];
  const expected = roles.map((role) => [role, ...(role.startsWith('a') ? held : [{}, {}])]);
  assert.deepEqual(uses, expected);
  const context: ReadContext = {
    state: world.state,
    access: createAccess({}),
    sharedReads: new SharedReads(),
    metrics: () => assert.fail('roles need no metrics'),
    files: createFiles(fixedRoots(new Map())),
    level: createLoggingLevel(() => undefined),
  };
  const pieces = OPERATOR_READS.GET_ROLES!(context, null, { type: 'GET_ROLES' } as OperatorRequest) as Iterable<string>;
  const read = JSON.parse([...pieces].join('')) as { get_roles: { roles: { name: string; resources?: object[] }[] } };
  assert.equal(walks, 0);
  const holding = read.get_roles.roles.filter(({ resources = [] }) => resources.length > 0);
  assert.deepEqual(
    holding.map(({ name }) => name),
    ['a/b'],
  );
});

test('equal disks count one by one in the metrics of the cluster', () => {
  const disk = { name: 'disk', type: 'SCALAR', scalar: { value: 10 }, disk: { source: { type: 'MOUNT' } } };
  const sums = emptySums();
  addSums(sums, parseResources(JSON.stringify([disk, disk])), 1);
  assert.deepEqual([...sums.nonRevocable], [['disk', 20_000]]);
});
