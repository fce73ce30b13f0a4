/**
 * Fault injection with random clusters, checked by the invariants of src/sim/faults/invariants.ts. A violation prints
 * its seed; METE_SEED and METE_RUNS select others.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { createPlay, type FaultType } from '../../src/sim/faults/play.js';
import { runPlay } from '../../src/sim/faults/run-play.js';
import { describeBreach, failureKind, runSeeds, shrinkPlay, traceRun } from '../../src/sim/faults/seeds.js';

const { factory: typescript } = chooseEngine('typescript');
const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? 300);

test(`[B171, B20, C67] ${RUNS} random runs, with crashing masters and agents, violate no invariant`, () => {
  const faults = new Set<FaultType>();
  const result = runSeeds({
    firstSeed: FIRST_SEED,
    runs: RUNS,
    engine: typescript,
    progress: (seed) => {
      for (const { type } of createPlay(seed).faults) faults.add(type);
    },
  });
  assert.equal(result.breach, null, result.breach === null ? '' : describeBreach(result.breach));
  if (RUNS < 300) return;
  assert.equal(faults.size, 17, 'all kinds of faults came up');
  for (const end of ['TASK_FINISHED', 'TASK_FAILED', 'TASK_KILLED', 'TASK_LOST', 'TASK_DROPPED', 'TASK_UNREACHABLE']) {
    assert.ok((result.ends[end] ?? 0) > 0, `some task ended as ${end}: ${JSON.stringify(result.ends)}`);
  }
});

/** Each of them has violated an invariant once; the first ones when no play let agents leave for good. */
const SEEDS: Readonly<Record<number, string>> = {
  880050: 'an agent is removed by the write that drains it',
  883083: 'an agent is removed by the write that deactivates it',
  885019: 'connections to the master open in another order than they were asked for',
  887115: 'the same without any fault',
  881186: 'an agent comes back that has dropped a task while it was unreachable',
  10002349: 'a framework asks a new master for a task whose end the agent has still to deliver',
  10007688: 'an agent that was marked gone comes back after the registry has forgotten it',
  10005327: 'an agent misses the end of a framework whose tasks it has never seen',
  99120502: 'an agent reregisters with an ended task that the master has removed, whose status is not delivered',
  6000288: 'an agent that is drained to be marked gone unregisters before the registry has marked it',
};

for (const [seed, what] of Object.entries(SEEDS)) {
  test(`seed ${seed} violates no invariant: ${what}`, () => {
    const play = createPlay(Number(seed));
    const faults = play.faults.filter(({ type }) => type !== 'unregister-agent' && type !== 'retire-agent');
    for (const each of [play, { ...play, faults, storeMs: 30 }]) {
      assert.equal(runPlay(each, { engine: typescript }).failure, null);
    }
  });
}

test('a run is a function of its seed', () => {
  const [first, second, other] = [11, 11, 12].map((seed) => runPlay(createPlay(seed), { engine: typescript }));
  assert.deepEqual(first, second);
  assert.notEqual(first?.digest, other?.digest);
});

test('[both engines] runs have the same digest on both engines', (t) => {
  const auto = chooseEngine('auto');
  if (auto.name !== 'native') {
    t.skip(`no native engine: ${auto.reasons.join('; ')}`);
    return;
  }
  for (let seed = 100; seed < 130; seed++) {
    const [a, b] = [typescript, auto.factory].map((engine) => runPlay(createPlay(seed), { engine }));
    assert.deepEqual(a, b, `seed ${seed}`);
  }
});

test('a run can be traced message by message', () => {
  const lines: string[] = [];
  assert.equal(
    traceRun(1, typescript, (line) => lines.push(line)),
    null,
  );
  const text = lines.join('\n');
  const parts = ['f1 -> master  SUBSCRIBE new', '*** break-link', '*** crash-master', 'TASK_FINISHED by executor'];
  for (const part of parts) {
    assert.ok(text.includes(part), part);
  }
  assert.ok(!text.includes('  PING'));
});

test('a violation is found, reported with its seed, and minimized', () => {
  const play = createPlay(15);
  const broken = { ...play, master: { ...play.master, agentPingTimeoutMs: -1 } };
  assert.throws(() => runPlay(broken, { engine: typescript }), /agentPingTimeoutMs/);
  // Frameworks that do not reconnect: the cluster cannot become quiet.
  const deaf = { ...play, frameworks: play.frameworks.map((framework) => ({ ...framework, reconnects: false })) };
  const cut = { ...deaf, faults: [{ type: 'break-link', atMs: 9000, forMs: 0, target: 0 } as const, ...play.faults] };
  const { failure } = runPlay(cut, { engine: typescript });
  assert.match(failure ?? '', /did not settle: .*is not subscribed/);
  const small = shrinkPlay(cut, failure!, typescript);
  assert.equal(small.agents.length, 0, 'agents have nothing to do with it');
  assert.ok(small.faults.length <= small.frameworks.length, JSON.stringify(small.faults));
  assert.equal(failureKind(runPlay(small, { engine: typescript }).failure ?? ''), failureKind(failure!));
});
