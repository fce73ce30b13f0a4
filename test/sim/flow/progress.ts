/** Checks that work starts: about as soon as under Mesos' flow, and also where that flow starves it. */
import { add, median, sum } from './amount.js';
import {
  ANSWER_MS,
  EXCLUSIVE_MS,
  GATHERING_MS,
  INTERVAL_MS,
  longestWaitMs,
  SAMPLE_MS,
  sweepMs,
  usualWaitMs,
  WHOLE_EVENT_MS,
} from './bounds.js';
import type { Check, Exemption } from './check.js';
import { cpusWithinQuota, isBoundByQuota } from './entitlements.js';
import { isBelowGuarantee } from './gatherers.js';
import type { Agent, Client, Ledger } from './ledger.js';
import { answerMsOf, behaviorOf, startsWhole } from './play.js';

/** Means and medians of fewer jobs are mostly luck. */
const MANY_JOBS = 50;

/** The time until each job was wholly launched. One that never was counts until `endMs`. */
function waitsOf({ member, launches }: Client, endMs: number): number[] {
  let tasks = 0;
  return member.work.map(({ atMs, count }) => (launches[(tasks += count) - 1] ?? endMs) - atMs);
}

function isFiltered({ nowMs }: Ledger, { refusals }: Client, agent: Agent): boolean {
  return refusals.get(agent)?.hidesTaskUntilMs >= nowMs;
}

/** Whether one of the holders has offers of the agent, or of the quota that the client needs. */
function isKeptBy(ledger: Ledger, holders: readonly Client[], client: Client): (agent: Agent) => boolean {
  const others = holders.filter((other) => other !== client);
  const hasQuota = cpusWithinQuota(ledger, client) - sum(others.map(({ offered }) => offered.cpus)) >= client.task.cpus;
  return ({ offers }) => !hasQuota || [...offers].some((offer) => others.includes(offer.client));
}

/** The holders whose guarantee lasts against a client, because it has sent neither demand nor REVIVE. */
function unaskedHolders(ledger: Ledger, gatherers: readonly Client[], client: Client): Client[] {
  const hasAsked = client.statesDemand || client.revives.length > 0;
  return hasAsked ? [] : gatherers.filter((holder) => isBelowGuarantee(ledger, holder));
}

/** Each holder in turn may keep an offer exclusive, and then its whole share. */
function holdingMs({ clients }: Ledger, client: Client): number {
  return clients.filter((other) => other !== client && other.isHolder).length * 2 * (EXCLUSIVE_MS + INTERVAL_MS);
}

/** The time in which the longest task of each member ends, one after the other. */
function longestTasksMs({ play }: Ledger): number {
  return sum(play.members.map(({ work }) => Math.max(0, ...work.map(({ lengthMs }) => lengthMs))));
}

/** A holder may gather while tasks take the rest of its share, and then for one attempt and one answer. */
function gatheringMs(ledger: Ledger, client: Client): number {
  const holders = ledger.clients.filter((other) => other !== client && other.isHolder);
  return longestTasksMs(ledger) + sum(holders.map(({ member }) => GATHERING_MS + answerMsOf(member)));
}

/**
 * A member that answers after its exclusive time may lose its offers, and then a launch. Each costs one more answer.
 * Before its first answer it looks idle, so it may also have to wait for its next attempt at gathering.
 */
function lateAnswersMs({ member }: Client): number {
  const answerMs = answerMsOf(member);
  return answerMs >= EXCLUSIVE_MS ? 2 * answerMs + GATHERING_MS : 0;
}

/** The time in which the client gets the agents that it needs. With the default budget, a few arbitrary ones take none. */
function pacingMs({ play }: Ledger, { member, statesDemand }: Client): number {
  const isChoosy = member.gpus > 0 || behaviorOf(member).usesOneAgentIn > 1 || startsWhole(member.kind);
  return !statesDemand && (isChoosy || play.offerBudget !== undefined) ? 2 * sweepMs(play) : 0;
}

/** Why the next job of a client cannot start now, whatever the master offers. */
function obstacleOf(ledger: Ledger, gatherers: readonly Client[], client: Client): Exemption | undefined {
  const isWhole = startsWhole(client.member.kind);
  const needed = isWhole ? client.nextJob.count : 1;
  const usable = ledger.agents.filter((agent) => client.canUse(agent));
  if (usable.length < needed || cpusWithinQuota(ledger, client) < needed * client.task.cpus) return 'no-room';

  const unfiltered = usable.filter((agent) => !isFiltered(ledger, client, agent));
  if (unfiltered.length < needed) return 'own-filters';
  if (!isWhole && client.isHolder && unfiltered.every((agent) => holdsPartOf(ledger, client, agent)))
    return 'own-fragments';

  const isBlockedBy = (holders: readonly Client[]) =>
    unfiltered.length - unfiltered.filter(isKeptBy(ledger, holders, client)).length < needed;
  if (isBlockedBy(unaskedHolders(ledger, gatherers, client))) return 'never-asked';
  if (isBlockedBy(gatherers)) return 'gathering';
  return isBlockedBy(ledger.clients.filter(({ isHolder }) => isHolder)) ? 'exclusive-offers' : undefined;
}

/** Whether the client's own offers leave too little of the agent, or of its quota, for a task. */
function holdsPartOf(ledger: Ledger, client: Client, agent: Agent): boolean {
  if (client.offers.size === 0) return false;

  const left = add({ ...agent.unused }, client.offeredOn(agent), -1);
  return !client.canUse(agent, left) || isBoundByQuota(ledger, client);
}

const jobsStart: Check = ({ ledger, gatherers, report, exempt, underMesos }) => {
  const { play, clients } = ledger;
  if (play.isSaturated) return {};

  const blockedMs = new Map(clients.map((client) => [client, new Map<Exemption, number>()]));
  const waitOf = (client: Client, endMs = ledger.nowMs) => Math.max(0, ...waitsOf(client, endMs));

  /** An obstacle extends the bound by the time for which it was seen. Those that a master can prolong have a cap. */
  function extensionsOf(client: Client): [Exemption, number][] {
    const { member } = client;
    const caps = {
      'no-room': longestTasksMs(ledger),
      'own-filters': 1000 * behaviorOf(member).refuseSeconds * member.work.length,
      'exclusive-offers': holdingMs(ledger, client),
      gathering: gatheringMs(ledger, client),
    };
    return [
      ...[...blockedMs.get(client)].map(([reason, ms]): [Exemption, number] => [
        reason,
        Math.min(ms, caps[reason] ?? ms),
      ]),
      ['budget', pacingMs(ledger, client)],
      ['late-answers', lateAnswersMs(client)],
      ['whole-event', member.kind === 'together' ? WHOLE_EVENT_MS : 0],
    ];
  }

  function mesosWaitOf(client: Client): number {
    const waitMs = waitOf(client, Infinity);
    const isEnough = (mesosMs: number) => waitMs <= longestWaitMs(mesosMs);
    return isEnough(0) ? 0 : underMesos((mesos) => waitOf(mesos.clients[clients.indexOf(client)], Infinity), isEnough);
  }

  function isUndecided(client: Client): boolean {
    if (client.nextJob === undefined) return false;

    const obstacle = obstacleOf(ledger, gatherers.current, client);
    if (obstacle === 'own-fragments' || obstacle === 'never-asked') return false;

    const boundMs = longestWaitMs(mesosWaitOf(client)) + sum(extensionsOf(client).map(([, ms]) => ms));
    return boundMs < Infinity && waitOf(client) <= boundMs;
  }

  function judge(client: Client): void {
    const mesosMs = mesosWaitOf(client);
    let excessMs = waitOf(client) - longestWaitMs(mesosMs);
    const used: Exemption[] = [];
    for (const [reason, ms] of extensionsOf(client).sort((a, b) => b[1] - a[1])) {
      if (excessMs > 0) used.push(reason);
      excessMs -= ms;
    }

    const isStuck = client.nextJob !== undefined;
    if (excessMs > 0) {
      report(
        'long-wait',
        client,
        `${isStuck ? 'still waits after' : 'has waited'} ${waitOf(client)} ms; under Mesos ${mesosMs} ms`,
      );
    } else if (isStuck)
      exempt(mesosMs === Infinity ? 'stuck-under-mesos' : obstacleOf(ledger, gatherers.current, client), client);
    else for (const reason of used) exempt(reason, client);
  }

  return {
    sample() {
      for (const [client, blocked] of blockedMs) {
        const reason = ledger.isWaiting(client) ? obstacleOf(ledger, gatherers.current, client) : undefined;
        if (reason !== undefined) blocked.set(reason, (blocked.get(reason) ?? 0) + SAMPLE_MS);
      }
    },
    isUndecided: () => clients.some(isUndecided),
    end: () => clients.forEach(judge),
  };
};

const usualWaitsAreShort: Check = ({ ledger, report, underMesos }) => ({
  end() {
    const { play, clients } = ledger;
    const allWaits = (run: Ledger) => run.clients.flatMap((client) => waitsOf(client, run.nowMs));
    const waits = allWaits(ledger);
    if (play.isSaturated || play.offerBudget !== undefined || waits.length < MANY_JOBS) return;

    const mean = (values: readonly number[]) => Math.round(sum(values) / values.length);
    for (const [name, figure] of Object.entries({ mean, median })) {
      const isEnough = (mesosMs: number) => figure(waits) <= usualWaitMs(mesosMs);
      const mesosMs = isEnough(0) ? 0 : underMesos((mesos) => figure(allWaits(mesos)), isEnough);
      if (isEnough(mesosMs)) continue;

      report(
        'slow-on-average',
        clients[0],
        `and the others have a ${name} wait of ${figure(waits)} ms; under Mesos ${mesosMs} ms`,
      );
    }
  },
});

interface Wait {
  readonly sinceMs: number;
  wasHeld?: boolean;
  excuse?: { reason: Exemption; atMs: number };
}

/** While an agent stays unused on which a waiting task fits, its client gets an offer that it can use. */
const noneStarves: Check = ({ ledger, gatherers, report, exempt }) => {
  const { clients, agents } = ledger;
  const waits = new Map<Client, Map<Agent, Wait>>();
  /** Whether gathering excuses a wait now. The play then goes on, until the wait or the excuse ends. */
  let isExcusing = false;

  /** A declined agent goes to each other client first: at once if this one has asked, else with the next allocation. */
  function passingMs(client: Client): number {
    const answersMs = sum(clients.map(({ longestHoldMs }) => Math.min(longestHoldMs, ANSWER_MS)));

    // A REVIVE pays for one offer of each agent. After these, an explicit budget binds.
    const sizes = client.events.filter(({ atMs }) => atMs >= client.revives.at(-1)).map(({ size }) => size);
    const isPaid = ledger.play.offerBudget === undefined || sum(sizes) < agents.length;
    const hasAsked = client.statesDemand || (client.revives.length > 0 && client.refusals.size === 0 && isPaid);
    const unaskedMs = longestWaitMs(clients.length * INTERVAL_MS) + pacingMs(ledger, client);
    return answersMs + ANSWER_MS + (hasAsked ? 2 * INTERVAL_MS : unaskedMs);
  }

  function follow(client: Client): void {
    const { nowMs } = ledger;
    const before = waits.get(client);
    const current = new Map<Agent, Wait>();
    waits.set(client, current);
    if (before === undefined) return;

    const declinedMs = passingMs(client);
    const heldMs = declinedMs + holdingMs(ledger, client);
    const gatheredMs = heldMs + gatheringMs(ledger, client);
    const isHeld = isKeptBy(
      ledger,
      clients.filter(({ isHolder }) => isHolder),
      client,
    );
    const isGathered = isKeptBy(ledger, gatherers.current, client);
    const isGuaranteed = isKeptBy(ledger, unaskedHolders(ledger, gatherers.current, client), client);
    const isDemanded = clients.some((other) => other !== client && other.statesDemand && ledger.isWaiting(other));

    for (const agent of agents) {
      if (!client.canUse(agent) || isFiltered(ledger, client, agent) || holdsPartOf(ledger, client, agent)) continue;

      const wait = before.get(agent)?.sinceMs > agent.launchedMs ? before.get(agent) : { sinceMs: nowMs };
      current.set(agent, wait);
      wait.wasHeld ||= isHeld(agent);
      const mayBeGathered = nowMs - wait.sinceMs <= gatheredMs;
      if (mayBeGathered && isGathered(agent)) wait.excuse = { reason: 'gathering', atMs: nowMs };
      else if (isGuaranteed(agent)) wait.excuse = { reason: 'never-asked', atMs: nowMs };
      else if (isDemanded && agent.unused.cpus < agent.size.cpus)
        wait.excuse = { reason: 'kept-for-demand', atMs: nowMs };

      const dueSinceMs = nowMs - (wait.wasHeld ? heldMs : declinedMs);
      if (wait.sinceMs >= dueSinceMs) continue;

      const check = wait.wasHeld ? 'starved-by-holding' : 'starved-by-declining';
      const reason = wait.excuse?.atMs >= dueSinceMs ? wait.excuse.reason : undefined;
      if (reason === undefined) report(check, client, `has waited for ${agent.name} since ${wait.sinceMs}`);
      else exempt(reason, client);
      isExcusing ||= reason === 'gathering';
    }
  }

  return {
    step({ events, launched }) {
      for (const { client } of launched) {
        waits.delete(client);
        // Any launch may take the quota for which a client has waited.
        for (const other of waits.keys()) if (isBoundByQuota(ledger, other)) waits.delete(other);
      }
      for (const event of events) {
        const { client } = event[0];
        if (event.some((offer) => client.canUse(offer.agent, offer))) waits.delete(client);
      }
    },
    isUndecided: () => isExcusing,
    sample() {
      isExcusing = false;
      const accepting = new Set([...ledger.accepted.values()].map(({ client }) => client));
      for (const client of clients) {
        const isStarving =
          ledger.isWaiting(client) && !accepting.has(client) && cpusWithinQuota(ledger, client) >= client.task.cpus;
        if (isStarving) follow(client);
        else waits.delete(client);
      }
    },
  };
};

export const PROGRESS_CHECKS = [jobsStart, usualWaitsAreShort, noneStarves];
