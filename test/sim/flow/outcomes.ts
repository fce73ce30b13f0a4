/** The parts of the laws that judge a whole play: by itself, or beside the same play under Mesos' flow. */
import { earnedOffers, INTERVAL_MS, LATELY_MS, longestWaitMs, sweepMs, WHOLE_EVENT, WHOLE_EVENT_MS } from './bounds.js';
import type { Client, Ledger } from './ledger.js';
import type { Play } from './play.js';
import { isHolder, type Report } from './watchers.js';

/** Mesos' flow is performed only if a check needs it. */
type Check = (ledger: Ledger, report: Report, mesos: () => Ledger) => void;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);

function sizesIn({ events }: Client, fromMs: number, toMs = Infinity): number[] {
  return events.filter(({ atMs }) => atMs >= fromMs && atMs < toMs).map(({ size }) => size);
}

/** The longest time until a job was wholly launched. One that never was counts until `endMs`. */
function longestWait({ member, launches }: Client, endMs: number): number {
  let tasks = 0;
  return Math.max(0, ...member.work.map(({ atMs, count }) => (launches[(tasks += count) - 1] ?? endMs) - atMs));
}

/** Law 1. */
const workGetsDone: Check = (ledger, report, mesos) => {
  const { play, clients } = ledger;
  if (play.isSaturated) return;

  for (const [i, client] of clients.entries()) {
    const waitMs = longestWait(client, play.endMs);
    if (waitMs <= longestWaitMs(play, client.member, 0) || client.rescinds.length > 0) continue;

    // Law 4 hands declined agents to a holder that wants them, and takes them back only for a client that asks.
    const wants = (other: Client) => other.revives.length + other.launches.length > 0;
    const isHeldByOthers = clients.some((other) => other !== client && isHolder(other) && wants(other));
    const hasNeverAsked = !client.statesDemand && client.revives.length === 0;
    const mostFree = Math.max(...[...ledger.agents.values()].map((agent) => ledger.freeCpus(agent)));
    const isNothingFree = Math.min(mostFree, ledger.cpusBelowLimit(client)) < client.member.cpus;
    if (isHeldByOthers && hasNeverAsked && isNothingFree) continue;

    // Law 4 keeps the last tenth from a gatherer until a minute after the others were active.
    const needsTenth = client.member.work.some(({ count }) => count > play.agents - Math.floor(play.agents / 10));
    const keptMs = client.member.kind === 'gathering' && needsTenth && clients.length > 1 ? LATELY_MS.most : 0;

    // Another order of launches may put the client behind the tasks of each other one.
    const others = clients.filter((other) => other !== client);
    const turnsMs = sum(others.map(({ member }) => Math.max(0, ...member.work.map(({ lengthMs }) => lengthMs))));
    const mesosMs = longestWait(mesos().clients[i], Infinity);
    if (waitMs > longestWaitMs(play, client.member, mesosMs) + turnsMs + keptMs) {
      report('1-long-wait', client, `waits ${waitMs} ms; under Mesos ${mesosMs} ms`);
    }
  }
};

/** The time after which no task runs, and no client asks for offers. */
function quietFromMs({ clients }: Ledger): number {
  const ends = clients.flatMap(({ member, launches, revives }) => [
    revives.at(-1) ?? 0,
    ...member.work.map(({ lengthMs }) => (launches.at(-1) ?? 0) + lengthMs),
  ]);
  return Math.max(...ends) + INTERVAL_MS;
}

/** Law 2: an event that recurs under Mesos comes here, too. */
const eventsGrow: Check = (ledger, report, mesos) => {
  const { play, clients } = ledger;
  const fromMs = quietFromMs(ledger);
  const halfMs = (play.endMs - fromMs) / 2;
  if (2 * halfMs < WHOLE_EVENT_MS + 2 * sweepMs(play) || clients.some(isHolder)) return;

  for (const [i, client] of clients.entries()) {
    const largest = Math.max(0, ...sizesIn(client, fromMs));
    if (client.isSuppressed || client.statesDemand || largest >= Math.min(play.agents, WHOLE_EVENT)) continue;

    const halves = [fromMs, fromMs + halfMs].map((atMs) =>
      Math.max(0, ...sizesIn(mesos().clients[i], atMs, atMs + halfMs)),
    );
    const refused = [...client.refusals.values()].filter(({ atMs, untilMs }) => atMs < fromMs && untilMs > play.endMs);
    const expected = Math.min(...halves, ledger.agents.size - refused.length);
    if (largest < expected)
      report('2-split-events', client, `sees ${largest} agents together after ${fromMs}; under Mesos ${expected}`);
  }
};

/** Law 3, from several times until the end. Each client may also get the events of law 2, at doubling intervals. */
const budgetHolds: Check = (ledger, report) => {
  const { play } = ledger;
  const clients = ledger.clients.filter(({ statesDemand }) => !statesDemand);
  const { byUse, byAsking } = earnedOffers(play);
  // Law 4 hands agents on to a client that waits, whatever the budget.
  if (ledger.clients.some((client) => client.statesDemand && ledger.asks(client))) return;

  for (const fromMs of [0, play.endMs / 2]) {
    const seconds = (play.endMs - fromMs) / 1000;
    const count = (times: number[]) => times.filter((atMs) => atMs >= fromMs / 2).length;
    const earned = sum(
      ledger.clients.map(({ accepts, revives }) => byUse * count(accepts) + byAsking * count([0, ...revives])),
    );
    const wholeEvents = Math.log2(play.endMs / Math.max(INTERVAL_MS, fromMs - quietFromMs(ledger))) + 1;
    const allowed = play.offerBudget * (seconds + 1) + earned + clients.length * wholeEvents * play.agents;

    const made = sum(clients.flatMap((client) => sizesIn(client, fromMs)));
    if (made > allowed)
      report(
        '3-over-budget',
        clients[0],
        `and the others get ${made} offers after ${fromMs}; ${Math.round(allowed)} are allowed`,
      );
  }
};

/** Law 3: a cluster within the budget. The span may cut off one round of offers. */
const smallClustersAreUnpaced: Check = (ledger, report, mesos) => {
  const { play, clients } = ledger;
  const fromMs = play.endMs / 2;
  if (sweepMs(play) > INTERVAL_MS || quietFromMs(ledger) > fromMs || clients.some(isHolder)) return;
  if (clients.every(({ isSuppressed, statesDemand }) => isSuppressed || statesDemand) || quietFromMs(mesos()) > fromMs)
    return;
  if (clients.some(({ isSuppressed }, i) => isSuppressed !== mesos().clients[i].isSuppressed)) return;

  const [made, expected] = [ledger, mesos()].map((one) =>
    sum(one.clients.flatMap((client) => sizesIn(client, fromMs))),
  );
  if (made + clients.length * play.agents < 0.95 * expected) {
    report('3-few-offers', clients[0], `and the others get ${made} offers after ${fromMs}; under Mesos ${expected}`);
  }
};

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

/** Law 5, over the second half. Offers are of whole agents, so each other client may have one too many. */
const sharesAreFair: Check = ({ play, clients }, report) => {
  if (!play.isSaturated) return;

  const fair = fairCpus(play);
  const means = clients.map(({ heldCpus }) => (2 * sum(heldCpus.slice(heldCpus.length / 2))) / heldCpus.length);
  // What a client leaves idle with its own filters is not taken from it.
  const taken = sum(means.map((mean, i) => Math.max(0, mean - fair[i])));
  for (const [i, client] of clients.entries()) {
    const refuses = client.member.changes?.tasksPerOffer !== undefined && client.member.kind === 'plain';
    if (
      refuses ||
      Math.min(taken, fair[i] - means[i]) <= Math.max(0.2 * fair[i], (clients.length - 1) * play.agentCpus)
    )
      continue;

    report('5-unfair-share', client, `has ${means[i].toFixed(1)} cpus; DRF gives it ${fair[i]}`);
  }
};

export const OUTCOMES = [workGetsDone, eventsGrow, budgetHolds, smallClustersAreUnpaced, sharesAreFair];
