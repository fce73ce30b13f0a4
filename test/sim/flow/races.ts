/** Checks of exclusive and optimistic offers, and of the launches on them. */
import { fits, nothing, total } from './amount.js';
import { EXCLUSIVE_MS, INTERVAL_MS, SAMPLE_MS } from './bounds.js';
import type { Check } from './check.js';
import {
  belowLimit,
  besideGuarantees,
  cpusWithinQuota,
  fairShare,
  heldShare,
  isBoundByQuota,
  isWithinQuota,
} from './entitlements.js';
import type { Accept, Agent, Client, Offer } from './ledger.js';

const offeredTo = ({ offered }: Client) => offered;

const launchesFit: Check = ({ ledger, report }) => ({
  step({ launched }) {
    for (const { client, agent } of launched) {
      const text = `launches on ${agent.name}`;
      if (!fits(nothing(), agent.unused) || !client.mayGet(agent)) report('allocated-twice', client, text);
      if (agent.reservedFor !== undefined) continue;

      if (belowLimit(ledger, client) < 0) report('over-limit', client, text);
      if (besideGuarantees(ledger, client) < 0) report('guarantee-taken', client, text);
    }
  },
});

const offersFit: Check = ({ ledger, report }) => {
  function check({ agent }: { agent: Agent }): void {
    const offers = [...agent.offers];
    if (fits(total(offers), agent.unused)) return;

    for (const { client } of offers) {
      if (!fits(client.offeredOn(agent), agent.unused))
        report('impossible-offer', client, `holds too much of ${agent.name}`);
    }

    const exclusive = offers.filter((offer) => ledger.isExclusive(offer));
    if (exclusive.length > 1 && !fits(total(exclusive), agent.unused)) {
      report(
        'exclusive-overlap',
        exclusive[0].client,
        `shares ${agent.name} with ${exclusive.at(-1).client.member.name}`,
      );
    }
  }

  function checkQuota({ client }: Offer): void {
    const allowed = Math.max(0, cpusWithinQuota(ledger, client));
    if (client.offered.cpus <= allowed) return;

    const { cpus } = total([...client.offers].filter(({ agent }) => agent.reservedFor === undefined));
    if (cpus > allowed) report('offers-beyond-quota', client, `holds ${cpus} cpus; quotas leave it ${allowed}`);
  }

  return {
    step({ events, launched }) {
      for (const event of events) {
        event.forEach(check);
        checkQuota(event[0]);
      }
      launched.forEach(check);
    },
  };
};

const acceptsAreAnswered: Check = ({ ledger, report, exempt }) => {
  function checkWait({ client, agent, atMs, isExclusive }: Accept): void {
    const waitMs = ledger.nowMs - atMs;
    if (waitMs <= (isExclusive ? 0 : EXCLUSIVE_MS)) return;

    report(isExclusive ? 'exclusive-lost' : 'late-answer', client, `has waited for ${agent.name} since ${atMs}`);
  }

  /** Whether the task fits beside the offers of these clients. Its own offers count as free. */
  function fitsBeside(accept: Accept, clients: readonly Client[]): boolean {
    const { client, agent } = accept;
    const others = clients.filter((other) => other !== client);
    const onAgent = total([accept, ...others.map((other) => other.offeredOn(agent))]);
    const underQuota = total([accept, ...others.map(offeredTo)]);
    return fits(onAgent, agent.unused) && isWithinQuota(ledger, client, underQuota);
  }

  function checkLoss(accept: Accept): void {
    const { client, agent, atMs, isExclusive } = accept;
    const text = `loses a task on ${agent.name}, accepted at ${atMs}`;
    if (isExclusive) return report('exclusive-lost', client, text);

    // After the longest wait, offers that may still be exclusive go first.
    if (!fitsBeside(accept, ledger.nowMs - atMs >= EXCLUSIVE_MS ? ledger.clients : [])) return;

    const holders = ledger.clients.filter((other) => other !== client && other.isHolder);
    const gathered = total([accept, ...holders.map((other) => other.offeredOn(agent))]);
    if (!fits(gathered, agent.unused)) exempt('taken-by-gathering', client);
    else if (ledger.isDemanded) exempt('kept-for-demand', client);
    else report('needless-loss', client, text);
  }

  return {
    step({ answered }) {
      for (const { accept, isLost } of answered) {
        checkWait(accept);
        if (isLost && accept.isValid) checkLoss(accept);
      }
    },
    sample: () => ledger.accepted.forEach(checkWait),
  };
};

const rescindsHaveCauses: Check = ({ ledger, report, exempt }) => ({
  step({ rescinded, answered }) {
    for (const offer of rescinded) {
      const { client, agent, madeMs } = offer;
      const lost = rescinded.filter((other) => other.client === client);

      // A framework's launch on older offers may take the resources or the quota of its own newer one.
      const own = answered.filter(({ accept, isLost }) => accept.client === client && !accept.isExclusive && !isLost);
      const onAgent = total([...agent.offers, ...lost.filter((other) => other.agent === agent)]);
      if (own.some(({ accept }) => accept.agent === agent) && !fits(onAgent, agent.unused)) continue;
      if (own.length > 0 && !isWithinQuota(ledger, client, total([...ledger.clients.map(offeredTo), ...lost])))
        continue;

      const text = `loses its offer of ${agent.name} from ${madeMs}`;
      if (ledger.isExclusive(offer)) {
        report('exclusive-lost', client, text);
        continue;
      }

      // A framework must be able to use all of its offers together: on the agent, and within its quota.
      const held = total([client.offeredOn(agent), ...lost.filter((other) => other.agent === agent)]);
      if (!fits(held, agent.unused) || !isWithinQuota(ledger, client, total([client.offered, ...lost]))) continue;

      const gathered = [...agent.offers].filter((other) => other.client !== client && other.client.isHolder);
      if (!fits(total([held, ...gathered]), agent.unused)) exempt('taken-by-gathering', client);
      else if (ledger.isDemanded) exempt('kept-for-demand', client);
      else report('needless-rescind', client, text);
    }
  },
});

/** From its SUBSCRIBE or REVIVE until it launches or holds its share, a client keeps the offers that overlap no others. */
const gatheringIsSafe: Check = ({ ledger, report, exempt }) => {
  const shares = new Map(ledger.clients.map((client) => [client, fairShare(ledger, client, ledger.clients)]));
  const endedMs = new Map<Client, number>();
  const gathered = new WeakSet<Offer>();
  const yielded = new WeakSet<Offer>();
  const outrankedMs = new Map<Client, number>();

  /** Whether DRF puts another client first, which seems to have work and has had no cpus on offer until now. */
  function isOutranked(gatherer: Client): boolean {
    return ledger.clients.some((other) => {
      const hasUsedLatest = ledger.wantsOffers(other) && other.accepts.at(-1) >= other.events.at(-1)?.atMs;
      if (other === gatherer || !(ledger.isWaiting(other) || hasUsedLatest)) return false;
      if ([...other.offers].some(({ cpus, madeMs }) => cpus > 0 && madeMs < ledger.nowMs)) return false;

      const usedShare = other.used.cpus / ledger.size.cpus;
      const rivals = ledger.clients.filter((one) => one === gatherer || one === other || ledger.wantsOffers(one));
      const levelOf = (client: Client, share: number) => share / fairShare(ledger, client, rivals);
      return levelOf(other, usedShare) < levelOf(gatherer, heldShare(ledger, gatherer));
    });
  }

  /** The master compares shares once in an interval. */
  function mustYield(gatherer: Client): boolean {
    if (isOutranked(gatherer)) outrankedMs.set(gatherer, ledger.nowMs);
    return ledger.nowMs - outrankedMs.get(gatherer) <= INTERVAL_MS + SAMPLE_MS;
  }

  return {
    sample: () => ledger.clients.filter(({ isHolder }) => isHolder).forEach(mustYield),
    step({ events, launched, rescinded }) {
      for (const { client } of launched) endedMs.set(client, ledger.nowMs);

      for (const { agent } of events.flat()) {
        if (agent.offers.size === 1 || fits(total([...agent.offers]), agent.unused)) continue;
        for (const offer of agent.offers) if (gathered.has(offer) && mustYield(offer.client)) yielded.add(offer);
      }

      for (const event of events) {
        const { client } = event[0];
        if (heldShare(ledger, client) >= shares.get(client)) endedMs.set(client, ledger.nowMs);
        if ((endedMs.get(client) ?? -1) >= (client.revives.at(-1) ?? 0)) continue;

        for (const offer of event) {
          if (offer.cpus > 0 && fits(total([...offer.agent.offers]), offer.agent.unused)) gathered.add(offer);
        }
      }

      for (const offer of rescinded) {
        const { client, agent, madeMs } = offer;
        if (!gathered.has(offer) || endedMs.get(client) >= madeMs || isBoundByQuota(ledger, client)) continue;

        if (yielded.has(offer)) exempt('smaller-share', client);
        else report('gathering-broken', client, `loses its offer of ${agent.name} from ${madeMs}`);
      }
    },
  };
};

export const RACE_CHECKS = [launchesFit, offersFit, acceptsAreAnswered, rescindsHaveCauses, gatheringIsSafe];
