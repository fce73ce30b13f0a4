/** Plays in which mete 0.3.0 breaks a law. */
import type { Kind, Member, Play } from './play.js';

const CLUSTER = { seed: 1, agentCpus: 4, taskMem: 32, firstOffers: 8, offerBudget: 1000, endMs: 120_000, roles: {} };

function member(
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
        [102, 98, 60_000],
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
    endMs: 40_000,
    isSaturated: true,
    members: [
      member('reviving', [], { ...ENDLESS, changes: { holdMs: 900, refuseSeconds: 5 } }),
      member('plain', [], { ...ENDLESS, changes: { holdMs: 900 } }),
    ],
  },
};
