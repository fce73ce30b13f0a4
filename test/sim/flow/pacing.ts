/** Checks of the number and size of events. */
import { fits, sum } from './amount.js';
import {
  budgetOf,
  earnedOffers,
  equalPart,
  INTERVAL_MS,
  longestWaitMs,
  REOFFER_MS,
  sweepMs,
  WHOLE_EVENT,
  WHOLE_EVENT_MS,
} from './bounds.js';
import type { Check, Exemption } from './check.js';
import { isBoundByQuota } from './entitlements.js';
import type { Agent, Client, Ledger, Offer } from './ledger.js';

function sizesIn({ events }: Client, fromMs: number, toMs = Infinity): number[] {
  return events.filter(({ atMs }) => atMs >= fromMs && atMs < toMs).map(({ size }) => size);
}

/** The time after which no task runs, and no client asks for offers. */
function quietFromMs({ clients, tasks, changedMs, nowMs }: Ledger): number {
  const asked = clients.map(({ revives, member }) => revives.at(-1) ?? member.subscribeAtMs ?? 0);
  return Math.max(tasks.size > 0 ? nowMs : changedMs, ...asked) + INTERVAL_MS;
}

function hasHolders({ clients }: Ledger): boolean {
  return clients.some(({ isHolder }) => isHolder);
}

/** The free agents that nothing keeps from a client: no filter, quota, waiting demand, or share of a slower client. */
function agentsFor(ledger: Ledger, client: Client): Agent[] {
  const { nowMs, agents, clients } = ledger;
  const others = clients.filter((other) => other !== client && !other.isSuppressed);
  if (others.some(({ offers }) => offers.size > 0) || ledger.accepted.size > 0) return [];
  if (isBoundByQuota(ledger, client) || ledger.isDemanded) return [];

  // A declined agent goes to the others before it comes back.
  const turnMs = others.length > 0 ? WHOLE_EVENT_MS : INTERVAL_MS;
  return agents.filter((agent) => {
    if (agent.offers.size > 0 || agent.returnedMs === nowMs || agent.unused.cpus < 1 || !client.mayGet(agent))
      return false;

    const refusal = client.refusals.get(agent);
    return refusal === undefined || Math.max(refusal.untilMs, refusal.atMs + turnMs) < nowMs;
  });
}

const filtersHold: Check = ({ ledger, report }) => {
  function check(offer: Offer): void {
    const { client, agent } = offer;
    const refusal = client.refusals.get(agent);
    if (!refusal?.declined || refusal.untilMs <= ledger.nowMs || !fits(offer, refusal.declined)) return;

    if (!client.statesDemand)
      report('filter-ignored', client, `gets ${agent.name}, which it declined at ${refusal.atMs}`);
  }

  return { step: ({ events }) => events.forEach((event) => event.forEach(check)) };
};

/** An event may be small if it only hands on what has just come back. */
const eventsAreWhole: Check = ({ ledger, report, exempt }) => {
  const { firstOffers, reservedFor } = ledger.play;

  function reasonForSmall(event: Offer[]): Exemption | undefined {
    const { client } = event[0];
    const { agents, clients, play, nowMs } = ledger;
    const hasAsked = client.revives.at(-1) > (client.events.at(-2)?.atMs ?? 0);
    if (!hasAsked && event.length >= equalPart(play)) return 'many-clients';
    if (!hasAsked && client.offers.size > event.length && event.length >= agents.length / clients.length)
      return 'holding';

    const split = [...client.offers].filter(
      ({ agent, madeMs }) => madeMs < nowMs && client.refusals.get(agent)?.untilMs > nowMs,
    );
    return event.length + split.length >= firstOffers ? 'partly-declined' : undefined;
  }

  function check(event: Offer[]): void {
    const { client } = event[0];
    const isSmall = event.length < firstOffers;
    if (client.statesDemand || (!isSmall && reservedFor !== client.member.role)) return;
    if (event.every(({ agent }) => ledger.nowMs - agent.returnedMs <= REOFFER_MS)) return;

    const left = agentsFor(ledger, client);
    if (isSmall && left.length > 0) {
      const reason = reasonForSmall(event);
      if (reason !== undefined) exempt(reason, client);
      else report('small-event', client, `gets ${event.length} agents, although ${left[0].name} is free, too`);
    }
    if (left.some((agent) => agent.reservedFor !== undefined)) {
      report('reserved-last', client, 'gets other agents before its reserved one');
    }
  }

  return { step: ({ events }) => events.forEach(check) };
};

/** On a quiet cluster, an event that recurs under Mesos' flow comes here, too. */
const eventsGrow: Check = ({ ledger, report, underMesos }) => ({
  end() {
    const { play, clients, agents } = ledger;
    const fromMs = quietFromMs(ledger);
    const halfMs = (play.minMs - fromMs) / 2;
    if (2 * halfMs < WHOLE_EVENT_MS + 2 * sweepMs(play) || hasHolders(ledger)) return;

    for (const [i, client] of clients.entries()) {
      const largest = Math.max(0, ...sizesIn(client, fromMs));
      const refused = [...client.refusals.values()].filter(
        ({ atMs, untilMs }) => atMs < fromMs && untilMs > play.minMs,
      );
      const possible = Math.min(play.agents, WHOLE_EVENT, agents.length - refused.length);
      if (client.isSuppressed || client.statesDemand || largest >= possible) continue;

      const largestFrom = (mesos: Ledger, atMs: number) =>
        Math.max(0, ...sizesIn(mesos.clients[i], atMs, atMs + halfMs));
      const recurring = (mesos: Ledger) => Math.min(largestFrom(mesos, fromMs), largestFrom(mesos, fromMs + halfMs));
      const expected = underMesos(recurring, (size) => size <= largest);
      if (largest < expected) {
        report('split-events', client, `sees ${largest} agents together after ${fromMs}; under Mesos ${expected}`);
      }
    }
  },
});

/** With the default budget, on a cluster that is at least half unused, plain frameworks keep getting events. */
const eventsKeepComing: Check = ({ ledger, report, underMesos }) => {
  const { play, clients } = ledger;
  let wasBusy = false;

  function longestGapMs({ member, events }: Client, endMs: number): number {
    const times = [member.subscribeAtMs ?? 0, ...events.map(({ atMs }) => atMs), endMs];
    return times.slice(1).reduce((most, atMs, i) => Math.max(most, atMs - times[i]), 0);
  }

  return {
    sample() {
      wasBusy ||= 2 * sum(clients.map(({ used }) => used.cpus)) > ledger.size.cpus;
    },
    end() {
      if (wasBusy || play.offerBudget !== undefined || hasHolders(ledger)) return;

      for (const [i, client] of clients.entries()) {
        const gapMs = longestGapMs(client, ledger.nowMs);
        const isEnough = (mesosMs: number) => gapMs <= longestWaitMs(mesosMs);
        if (!['plain', 'eager'].includes(client.member.kind) || isBoundByQuota(ledger, client) || isEnough(0)) continue;

        const mesosMs = underMesos((mesos) => longestGapMs(mesos.clients[i], mesos.nowMs), isEnough);
        if (!isEnough(mesosMs))
          report('rare-events', client, `has had no offer for ${gapMs} ms; under Mesos ${mesosMs} ms`);
      }
    },
  };
};

/** Over the whole play, and its second half. Each client may also get all agents together, at doubling intervals. */
const budgetHolds: Check = ({ ledger, report }) => ({
  end() {
    const { play, nowMs } = ledger;
    const clients = ledger.clients.filter(({ statesDemand }) => !statesDemand);
    const { byUse, byAsking } = earnedOffers(play);
    // Declined agents move on towards stated demand, whatever the budget.
    if (ledger.isDemanded) return;

    for (const fromMs of [0, nowMs / 2]) {
      const count = (times: number[]) => times.filter((atMs) => atMs >= fromMs / 2).length;
      const earned = ledger.clients.map(
        ({ accepts, revives, member }) =>
          byUse * count(accepts) + byAsking * count([member.subscribeAtMs ?? 0, ...revives]),
      );
      const wholeEvents = Math.log2(nowMs / Math.max(INTERVAL_MS, fromMs - quietFromMs(ledger))) + 1;
      const paid = (budgetOf(play) * (nowMs - fromMs + INTERVAL_MS)) / 1000;
      const allowed = Math.round(paid + sum(earned) + clients.length * wholeEvents * play.agents);

      const made = sum(clients.flatMap((client) => sizesIn(client, fromMs)));
      if (made > allowed) {
        report('over-budget', clients[0], `and the others get ${made} offers after ${fromMs}; ${allowed} are allowed`);
      }
    }
  },
});

/** Over the quiet second half of a play, which may cut off one round of offers. */
const smallClustersAreUnpaced: Check = ({ ledger, report, underMesos }) => ({
  end() {
    const { play, clients } = ledger;
    const fromMs = play.minMs / 2;
    if (sweepMs(play) > INTERVAL_MS || quietFromMs(ledger) > fromMs || hasHolders(ledger)) return;
    if (clients.every(({ isSuppressed, statesDemand }) => isSuppressed || statesDemand)) return;

    const offersOf = (run: Ledger) => sum(run.clients.flatMap((client) => sizesIn(client, fromMs, play.minMs)));
    const isComparable = (mesos: Ledger) =>
      quietFromMs(mesos) <= fromMs &&
      clients.every(({ isSuppressed }, i) => isSuppressed === mesos.clients[i].isSuppressed);
    const made = offersOf(ledger);
    const isEnough = (count: number) => made + clients.length * play.agents >= 0.95 * count;
    const expected = underMesos((mesos) => (isComparable(mesos) ? offersOf(mesos) : 0), isEnough);
    if (!isEnough(expected)) {
      report('few-offers', clients[0], `and the others get ${made} offers after ${fromMs}; under Mesos ${expected}`);
    }
  },
});

export const PACING_CHECKS = [
  filtersHold,
  eventsAreWhole,
  eventsGrow,
  eventsKeepComing,
  budgetHolds,
  smallClustersAreUnpaced,
];
