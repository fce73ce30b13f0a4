/** Plays in which a released version breaks a law: the first five 0.3.0, the last 0.5.0, the others 0.4.0. */
import { createRandom } from '../../../src/base/random.js';
import { type Kind, MEM_PER_CPU, type Member, type Play } from './play.js';
import { memberOf, withStream } from './random-play.js';

export const CLUSTER = { seed: 1, agentCpus: 4, taskMem: 32, firstOffers: 8, minMs: 0, roles: {} };

export function member(
  kind: Kind,
  jobs: [atMs: number, count: number, lengthMs: number][],
  more: Partial<Member> = {},
): Member {
  return {
    name: kind,
    kind,
    role: kind,
    cpus: 1,
    work: jobs.map(([atMs, count, lengthMs]) => ({ atMs, count, lengthMs })),
    ...more,
  };
}

const ENDLESS = {
  work: Array.from({ length: 300 }, (_, i) => ({ atMs: 100, count: 5, lengthMs: 2000 + ((i * 1237) % 3000) })),
};

function mix(counts: Partial<Record<Kind, number>>): Kind[] {
  return Object.entries(counts).flatMap(([kind, count]) => Array(count).fill(kind));
}

export const KNOWN_PLAYS: Record<string, Play> = {
  'demand-behind-a-holder': {
    ...CLUSTER,
    agents: 1,
    members: [member('silent', []), member('demand', [[2000, 1, 500]])],
  },
  'gathering-beside-jobs': {
    ...CLUSTER,
    agents: 1,
    roles: { gathering: { weight: 10 } },
    members: [
      member('jobs', [
        [100, 1, 4000],
        [101, 1, 19_000],
        [102, 10, 60_000],
      ]),
      member('gathering', [[1000, 1, 5000]], { cpus: 2 }),
    ],
  },
  'replicas-after-one-task': {
    ...CLUSTER,
    agents: 6,
    members: [
      member('spreading', [
        [2500, 1, 60_000],
        [5000, 4, 60_000],
      ]),
    ],
  },
  'ten-agents-in-one-event': {
    ...CLUSTER,
    agents: 12,
    members: [member('together', [[3900, 10, 500]], { changes: { holdMs: 1200 } })],
  },
  'reviving-after-each-task': {
    ...CLUSTER,
    agents: 30,
    agentCpus: 1,
    minMs: 40_000,
    isSaturated: true,
    members: [
      member('reviving', [], { ...ENDLESS, changes: { holdMs: 900, refuseSeconds: 5 } }),
      member('plain', [], { ...ENDLESS, changes: { holdMs: 900 } }),
    ],
  },
  'hundreds-of-plain-frameworks': {
    ...CLUSTER,
    agents: 1100,
    members: withStream(mix({ plain: 300 }), { fromMs: 12_000, spanMs: 8000, cpus: 150, jobTasks: 1 }, createRandom(1)),
  },
  'busy-beside-two-pools': {
    ...CLUSTER,
    agents: 60,
    taskMem: MEM_PER_CPU,
    members: withStream(
      mix({ plain: 10, filtering: 5, spreading: 5, pooling: 2 }),
      { fromMs: 100, spanMs: 25_000, cpus: 192, jobTasks: 4 },
      createRandom(1),
    ),
  },
  'late-subscriber-beside-a-holder': {
    ...CLUSTER,
    agents: 8,
    members: [member('pooling', []), member('plain', [[2000, 1, 500]], { subscribeAtMs: 2000 })],
  },
  'gpus-for-a-holder': {
    ...CLUSTER,
    agents: 36,
    gpuAgents: 4,
    members: [
      member('pooling', [[3000, 40, 1000]], { gpus: 1, changes: { refuseSeconds: 0 } }),
      member('ideal', [[2000, 1, 100]]),
    ],
  },
  'service-beside-an-idle-pool': {
    ...CLUSTER,
    agents: 5,
    members: [member('pooling', []), member('jobs', [[2000, 16, 600_000]])],
  },
  'slow-framework-wants-all-agents': {
    ...CLUSTER,
    agents: 1000,
    agentCpus: 1,
    taskMem: MEM_PER_CPU,
    members: [member('ideal', [[100, 1, 100]]), member('slow', [[2000, 1000, 600_000]], { changes: { holdMs: 1200 } })],
  },
  'weight-against-quick-answers': {
    ...CLUSTER,
    agents: 160,
    agentCpus: 1,
    taskMem: MEM_PER_CPU,
    minMs: 30_000,
    isSaturated: true,
    roles: { slow: { weight: 3 } },
    members: [
      member('slow', [[5200, 160, 600_000]], { changes: { holdMs: 700 } }),
      member('ideal', [[5250, 160, 600_000]]),
    ],
  },
  'more-frameworks-than-agents': {
    ...CLUSTER,
    agents: 20,
    minMs: 60_000,
    members: mix({ plain: 80 }).map((kind, i) => ({ ...memberOf(kind, i), role: 'ci', subscribeAtMs: 100 })),
  },
  'launch-on-a-rescinded-offer': {
    ...CLUSTER,
    agents: 1,
    members: [member('stale', [[14_000, 4, 500]]), member('plain', [[2000, 1, 500]], { subscribeAtMs: 2000 })],
  },
};
