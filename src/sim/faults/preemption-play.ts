/** Random fault injection with preemption: a play whose master preempts, and whose frameworks give it cause. */
import { createRandom } from '../../base/random.js';
import { createPlay, type Fault, type Play } from './play.js';

/** Numbers for which `operatorCall` guarantees resources to `ads` and `eng`. */
const QUOTA_CALLS = [8, 1];

/** Faults come in half the time and last half as long: a preemption takes seconds, and needs a leader. */
function faster(fault: Fault): Fault {
  return { ...fault, atMs: fault.atMs >> 1, forMs: fault.forMs >> 1 };
}

export function createPreemptionPlay(seed: number): Play {
  const play = createPlay(seed);
  const random = createRandom(seed).split('preemption');
  const preemption = {
    waitMs: random.pick([0, 0, 2000]),
    noticeMs: random.pick([0, 1000, 3000]),
    gracePeriodMs: random.pick([0, 3000]),
    minRuntimeMs: random.pick([0, 0, 2000]),
    fairShare: random.pick([0, 0.5, 1]),
    maxLoss: random.pick([1, 100]),
  };
  const quotas = QUOTA_CALLS.filter(() => random.chance(0.3)).map((target): Fault => {
    return { type: 'operate', atMs: random.whole(0, 20_000), forMs: 0, target };
  });
  const reoffer = random.chance(0.5) ? { reofferIntervalMs: 5 } : {};
  // Most short intervals pass without an offer, and only cost time.
  const allocator = { ...play.master.allocator!, allocationIntervalMs: random.chance(0.15) ? 100 : 1000 };
  const share = Math.ceil((3 * play.agents.length) / play.frameworks.length);
  return {
    ...play,
    chaosMs: 10_000 + play.chaosMs / 2,
    // Small agents are soon full.
    agents: play.agents.map((agent) => ({ ...agent, resources: `cpus:2;mem:1024` })),
    frameworks: play.frameworks.map((framework, n) => {
      if (n > 0 && random.chance(0.2)) return framework;
      return { ...framework, policy: 'demanding', backlog: share + random.whole(2, 5) };
    }),
    faults: [...play.faults.map(faster), ...quotas],
    master: { ...play.master, allocator, preemption, ...reoffer },
  };
}
