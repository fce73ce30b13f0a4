/**
 * Law 12 of docs/run/queue.md, with the settings of `mete master --preemption`: the same work preempts equally as arrays
 * and as single jobs, and as the reference says. METE_SEED and METE_RUNS select other plays.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRandom } from '../../src/base/random.js';
import { PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { checkMaster } from '../../src/sim/faults/invariants.js';
import { ControlledCluster, ends } from '../jobs/core/controlled-cluster.js';
import { preempt } from '../oracle/preemption.js';
import { REAL_SETTINGS } from './real-settings.js';

const FIRST_SEED = Number(process.env['METE_SEED'] ?? 1);
const RUNS = Number(process.env['METE_RUNS'] ?? 12);

/** Tasks that fill the agents, and groups of more urgent ones. A `plain` play has only what the reference knows. */
function playOf(seed) {
  const random = createRandom(seed);
  const agents = random.whole(1, 3);
  const isPlain = seed % 2 === 0;

  const running = [];
  for (let n = 1; n <= agents; n++) {
    for (let free = isPlain ? 8 : random.pick([6, 7, 8]); free > 0; free -= running.at(-1).cpus) {
      running.push({
        name: `low${running.length}`,
        agent: `a${n}`,
        cpus: Math.min(free, random.pick([1, 2, 2, 4, 8])),
        priority: random.pick([0, 0, 1]),
        isPreemptible: random.chance(0.85),
        isService: random.chance(0.2),
        pauseMs: random.whole(300, 3000),
      });
    }
  }

  // With the smallest first, no two agents have a surplus for the same task, between which any choice would be right.
  const sizes = Array.from({ length: random.whole(1, 3) }, () => random.pick([1, 1, 2, 3, 4]));
  const waiting = (isPlain ? sizes.sort() : sizes).map((cpus, at) => {
    const more = {
      user: random.pick(['ann', 'bob']),
      priority: random.pick([1, 5, 5]),
      ...(random.chance(0.5) ? { labels: ends('finish', random.whole(3000, 9000)) } : {}),
      ...(random.chance(0.3) ? { duration: '2hrs' } : {}),
      ...(random.chance(0.3) ? { ports: ['http'] } : {}),
    };
    return { cpus, count: random.pick([1, 2, 3, 8, 20]), priority: 9 - at, ...(isPlain ? {} : more) };
  });
  return { agents, isPlain, running, waiting };
}

function run({ agents, running, waiting }, form) {
  const on = new ControlledCluster(agents, [], { ...REAL_SETTINGS, preemption: PREEMPTION_DEFAULTS });
  on.advance(2000);
  for (const task of running) {
    const { name, agent: hostname, cpus, priority, isPreemptible: preemptible, isService, pauseMs } = task;
    const restart = isService ? 'always' : 'never';
    task.startMs = on.world.nowMs;
    on.create({ name, restart, priority, preemptible, resources: { cpus, mem: 1 }, constraints: { hostname } });
    on.advance(pauseMs);
  }

  const first = on.infos();
  const specs = waiting.flatMap(({ cpus, count, ...fields }, at) => {
    const spec = { ...fields, command: 'x', restart: 'never', resources: { cpus, mem: 1 } };
    if (form === 'arrays') return [{ ...spec, name: `g${at}`, count }];
    return Array.from({ length: count }, (_, n) => ({ ...spec, name: `g${at}-${n}` }));
  });
  on.applyAll(specs);

  const { state } = on.cluster.master;
  on.advance(38_000);
  const [{ deadlineMs } = { deadlineMs: 0 }] = state.preemption.running;
  on.advance(10_000);
  assert.deepEqual(checkMaster(state), []);

  const left = new Set(on.infos().map(({ taskId }) => taskId));
  const victims = first.filter(({ taskId }) => !left.has(taskId)).map(({ name }) => name);
  const starts = waiting.map((_, at) => on.launched.filter((name) => name.startsWith(`g${at}`)).length);
  return { victims: victims.sort(), starts, chosenMs: deadlineMs - PREEMPTION_DEFAULTS.noticeMs };
}

test(`in ${RUNS} random plays, arrays, single jobs and the reference preempt the same tasks`, () => {
  const failures = [];
  let preempted = 0;
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed++) {
    const play = playOf(seed);
    const arrays = run(play, 'arrays');
    const singles = run(play, 'single jobs');
    const compare = (what, found, expected) => {
      if (found.join() !== expected.join()) failures.push(`seed ${seed}: ${what} ${found} instead of ${expected}`);
    };

    preempted += arrays.victims.length;
    compare('single jobs preempt', singles.victims, arrays.victims);
    if (!play.isPlain) continue;

    const { victims, starts } = preempt(play.running, play.waiting, arrays.chosenMs);
    compare('arrays preempt', arrays.victims, victims.map(({ name }) => `${name}.0`).sort());
    compare('arrays start', arrays.starts, starts);
    compare('single jobs start', singles.starts, starts);
  }

  assert.deepEqual(failures, []);
  assert.ok(preempted > 0);
});
