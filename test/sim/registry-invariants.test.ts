/** The invariants of the registry, and its simulated disk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { applyToRegistry, emptyRegistry, type RegistryOperation } from '../../src/protocol/stored/registry.js';
import type { AgentId } from '../../src/protocol/schema/schema.js';
import { createPlay, type Play } from '../../src/sim/faults/play.js';
import { runPlay } from '../../src/sim/faults/run-play.js';
import { missingOnDisk } from '../../src/sim/faults/operator-play.js';
import { DiskRegistrar, RegistryDisk } from '../../src/sim/cluster/registry-disk.js';
import { checkAdmissions, checkRegistry } from '../../src/sim/faults/registry-invariants.js';
import { runScript } from '../../src/sim/scenarios/script.js';

const engine = chooseEngine('typescript').factory;
const SCRIPT = 'agent a1 cpus:1;mem:512\nweight ads=2\nadvance 3s\n';

function weights(weight: number): RegistryOperation {
  return { type: 'UPDATE_WEIGHTS', weights: [{ role: 'ads', weight }] };
}

test('a leader whose state differs from the registry violates an invariant', () => {
  const { cluster } = runScript(SCRIPT, { engine }).scenario;
  const { state } = cluster.master;
  const { view } = cluster.masters.disk;
  assert.deepEqual(checkRegistry(state, view), []);
  state.weights.set('ads', 3);
  assert.deepEqual(checkRegistry(state, view), ['weights: the master has ads,3, the disk ads,2']);
  state.weights.set('ads', 2);
  view.agents.clear();
  assert.match(checkRegistry(state, view)[0] ?? '', /^admitted agents: the master has M-S0, the disk none/);
  const response = { type: 'AGENT_REGISTERED', agentId: 'M-S0' as AgentId, masterId: 'M', totalPingTimeoutSeconds: 1 };
  const effects = [{ type: 'Send', link: 1, message: response }];
  assert.deepEqual(
    checkAdmissions(effects, () => view),
    ['M-S0 is admitted but not on disk'],
  );
});

test('an acknowledged operator call must have been written; a later operation of the same write may replace it', () => {
  const agentId = 'M-S0' as AgentId;
  const call = { type: 'DEACTIVATE_AGENT', agentId } as const;
  const removal = { type: 'REMOVE_AGENT', agentId } as const;
  const missing = (...written: RegistryOperation[]): string | null => missingOnDisk(call, emptyRegistry(), written);
  assert.equal(missing(), 'M-S0 is not deactivated on disk');
  assert.equal(missing(removal), 'M-S0 is not deactivated on disk');
  assert.equal(missing({ ...call, agentId: 'M-S1' as AgentId }), 'M-S0 is not deactivated on disk');
  assert.equal(missing(call, removal), null);
  const weigh = { type: 'UPDATE_WEIGHTS', weights: [{ role: 'ads', weight: 2 }] } as const;
  assert.equal(missingOnDisk(weigh, emptyRegistry(), [weights(3)]), 'the weight of ads is not on disk');
  assert.equal(missingOnDisk(weigh, emptyRegistry(), [weights(2), weights(3)]), null);
});

test('random runs find a disk that loses acknowledged writes', () => {
  class Forgetful extends RegistryDisk {
    override write(...[expected, registry, fate]: Parameters<RegistryDisk['write']>): number | null {
      const forgets = expected % 4 === 3 && fate === undefined;
      return super.write(expected, forgets ? emptyRegistry() : registry, fate);
    }
  }
  const play: Play = { ...createPlay(1), faults: [] };
  assert.equal(runPlay(play, { engine }).failure, null);
  assert.match(runPlay(play, { engine, disk: new Forgetful() }).failure ?? '', /admitted/);
});

test('a torn or lost write leaves the previous version; only one master can write', () => {
  const disk = new RegistryDisk();
  const waiting: (() => void)[] = [];
  let conflicts = 0;
  const open = (): DiskRegistrar =>
    new DiskRegistrar({
      disk,
      soon: (callback) => {
        callback();
      },
      later: (callback) => void waiting.push(callback),
      onConflict: () => conflicts++,
    });
  const answers: boolean[] = [];
  const first = open();
  first.store([weights(2)], (ok) => answers.push(ok));
  assert.deepEqual([answers, disk.view.weights.size], [[], 0]);
  waiting.shift()!();
  assert.deepEqual([answers, disk.view.weights.get('ads')], [[true], 2]);
  for (const [fate, expected] of [
    ['torn', 2],
    ['lost', 2],
    ['made', 3],
  ] as const) {
    const ends = open();
    ends.store([weights(3)], () => answers.push(false));
    ends.end(fate);
    waiting.shift()!();
    assert.deepEqual([answers, disk.view.weights.get('ads')], [[true], expected], fate);
  }
  first.store([weights(9)], () => answers.push(false));
  waiting.shift()!();
  assert.deepEqual([conflicts, answers, disk.view.weights.get('ads')], [1, [true], 3]);
  const registry = emptyRegistry();
  applyToRegistry(registry, weights(4));
  assert.equal(disk.write(disk.number - 1, registry), null);
});
