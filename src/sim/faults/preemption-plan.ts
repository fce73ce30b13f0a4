/** Random fault injection with preemption: a plan whose master preempts, and whose frameworks give it cause. */
import { createRandom } from '../../base/random.js';
import { createPlan, type Fault, type Plan } from './plan.js';

/** Numbers for which `operatorCall` guarantees resources to `ads` and `eng`. */
const QUOTA_CALLS = [8, 1];

/** Faults come in half the time and last half as long: a preemption takes seconds, and needs a leader. */
function faster(fault: Fault): Fault {
  return { ...fault, atMs: fault.atMs >> 1, forMs: fault.forMs >> 1 };
}

export function createPreemptionPlan(seed: number): Plan {
  const plan = createPlan(seed);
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
  const allocator = { ...plan.master.allocator!, allocationIntervalMs: random.chance(0.15) ? 100 : 1000 };
  const share = Math.ceil((3 * plan.agents.length) / plan.frameworks.length);
  return {
    ...plan,
    chaosMs: 10_000 + plan.chaosMs / 2,
    // Small agents are soon full.
    agents: plan.agents.map((agent) => ({ ...agent, resources: `cpus:2;mem:1024` })),
    frameworks: plan.frameworks.map((framework, n) => {
      if (n > 0 && random.chance(0.2)) return framework;
      return { ...framework, policy: 'demanding', backlog: share + random.whole(2, 5) };
    }),
    faults: [...plan.faults.map(faster), ...quotas],
    master: { ...plan.master, allocator, preemption, ...reoffer },
  };
}
