/** Checks that shares come out as DRF says, where every member has more work than it can do. */
import { sum, total } from './amount.js';
import { ANSWER_MS } from './bounds.js';
import type { Check } from './check.js';
import type { Play } from './play.js';

const TOLERANCE = 0.15;

/** The cpus of each member if they are given one by one: for guarantees first, then to the lowest weighted share. */
function fairCpus({ agents, agentCpus, members, roles }: Play): number[] {
  const shares = members.map(({ role }) => ({
    weight: 1,
    limit: Infinity,
    ...roles[role],
    cpus: roles[role]?.guarantee ?? 0,
  }));
  for (let left = agents * agentCpus - sum(shares.map(({ cpus }) => cpus)); left > 0; left--) {
    const [next] = shares
      .filter(({ cpus, limit }) => cpus < limit)
      .sort((a, b) => a.cpus / a.weight - b.cpus / b.weight);
    if (next !== undefined) next.cpus++;
  }
  return shares.map(({ cpus }) => cpus);
}

/** Over the second half. Offers are of whole agents, so each other client may have one too many. */
export const sharesAreFair: Check = ({ ledger, report, exempt }) => {
  const { play, clients } = ledger;
  if (!play.isSaturated) return {};

  const samples = clients.map((): number[] => []);
  return {
    sample() {
      if (2 * ledger.nowMs <= play.minMs) return;

      for (const [i, { used, offers }] of clients.entries()) {
        const unanswered = [...offers].filter(({ madeMs }) => ledger.nowMs - madeMs <= ANSWER_MS);
        samples[i].push(used.cpus + total(unanswered).cpus);
      }
    },
    end() {
      const fair = fairCpus(play);
      const means = samples.map((cpus) => sum(cpus) / cpus.length);
      const arrivals = play.members.map(({ work }) => work[0]);
      for (const [i, client] of clients.entries()) {
        // Tasks are not preempted, so a client has no right to the cpus of earlier ones that outlast the play.
        const yields = arrivals.map(({ atMs, lengthMs }) => lengthMs < play.minMs || atMs > arrivals[i].atMs);
        const taken = sum(means.map((mean, j) => (yields[j] ? Math.max(0, mean - fair[j]) : 0)));
        const tolerated = Math.max(TOLERANCE * fair[i], (clients.length - 1) * play.agentCpus);
        if (Math.min(taken, fair[i] - means[i]) <= tolerated) continue;

        const { kind, changes } = client.member;
        if (kind === 'plain' && changes?.tasksPerOffer < play.agentCpus) exempt('own-filters', client);
        else report('unfair-share', client, `has ${means[i].toFixed(1)} cpus; DRF gives it ${fair[i]}`);
      }
    },
  };
};
