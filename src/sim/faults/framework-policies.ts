/**
 * Offer policies of model frameworks. greedy: launches as many tasks as fit, at once. picky: uses only large offers and
 * declines others with a long filter. holder: keeps offers for some time, then merges those of one agent. churning:
 * short tasks, many killed early, suppresses and revives. manual: does nothing by itself.
 */
import type { Resource } from '../../protocol/messages/common.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { AgentId, ExecutorId, TaskId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, TaskInfo } from '../../protocol/messages/task.js';
import { nextRound, useOffers } from './demanding-policy.js';
import { accept, call, type FrameworkEffects, type FrameworkModelState, type PolicyName } from './framework-state.js';
import { ENDINGS, KILL_MANNERS, behaviorLabels, type TaskBehavior } from '../cluster/task-behavior.js';

interface Policy {
  offers(state: FrameworkModelState, at: number, effects: FrameworkEffects): void;
  timer(state: FrameworkModelState, at: number, timer: string, effects: FrameworkEffects): void;
}

export interface Amounts {
  readonly cpus: number;
  readonly mem: number;
}

const EXECUTOR_NEED: Amounts = { cpus: 0.1, mem: 32 };

/** Called after new offers, and whenever offers should be reconsidered. */
export function actOnOffers(state: FrameworkModelState, at: number, effects: FrameworkEffects): void {
  if (state.config.policy === 'manual') return;
  if (!state.launching || state.left <= 0) decline(state, at, [...state.offers.values()], effects);
  else POLICIES[state.config.policy].offers(state, at, effects);
}

/** Called for timers of the policy, and with 'subscribed' after each subscription. */
export function actOnTimer(state: FrameworkModelState, at: number, timer: string, effects: FrameworkEffects): void {
  POLICIES[state.config.policy].timer(state, at, timer, effects);
}

export function amountsOf(resources: readonly Resource[] | undefined): Amounts {
  const sum = (name: string): number =>
    (resources ?? []).reduce((total, { name: own, scalar }) => total + (own === name ? (scalar ?? 0) : 0), 0);
  return { cpus: sum('cpus'), mem: sum('mem') };
}

export function scalars(amounts: Amounts): Resource[] {
  return [
    { name: 'cpus', type: 'SCALAR', scalar: amounts.cpus },
    { name: 'mem', type: 'SCALAR', scalar: amounts.mem },
  ];
}

function decline(
  state: FrameworkModelState,
  at: number,
  offers: readonly OfferMessage[],
  effects: FrameworkEffects,
  refuseSeconds?: number,
): void {
  if (offers.length === 0) return;
  const filters = refuseSeconds === undefined ? {} : { filters: { refuseSeconds } };
  call(state, at, { type: 'DECLINE', offerIds: offers.map((offer) => offer.id), ...filters }, effects);
}

/** Launches as many tasks of the backlog as fit into the offers of one agent. */
function fill(
  state: FrameworkModelState,
  at: number,
  offers: readonly OfferMessage[],
  effects: FrameworkEffects,
): void {
  const { random } = state;
  const { agentId } = offers[0]!;
  const offered = offers.map((offer) => amountsOf(offer.resources)).reduce(add);
  const shared = random.chance(0.5);
  let left = shared ? subtract(offered, EXECUTOR_NEED) : offered;
  const tasks: TaskInfo[] = [];
  for (let wanted = random.whole(1, 4); wanted > 0 && state.left > 0; wanted--) {
    const need: Amounts = { cpus: random.whole(1, 4) / 2, mem: random.whole(1, 8) * 64 };
    if (need.cpus > left.cpus || need.mem > left.mem) continue;
    left = subtract(left, need);
    state.left--;
    tasks.push(makeTask(state, agentId, need, shared, state.launched + tasks.length));
  }
  if (tasks.length === 0) decline(state, at, offers, effects);
  else call(state, at, accept(offers, tasks, random.chance(0.5) ? random.whole(0, 10) : undefined), effects);
}

function makeTask(state: FrameworkModelState, agentId: AgentId, need: Amounts, shared: boolean, n: number): TaskInfo {
  const { name } = state.config;
  return {
    name: `${name}-${n}`,
    taskId: `${name}-${n}` as TaskId,
    agentId,
    resources: scalars(need),
    labels: behaviorLabels(randomPlay(state)),
    ...(shared ? { executor: sharedExecutor(name) } : { command: { value: 'sleep' } }),
  };
}

/** The shared executor of a framework; one per agent. */
export function sharedExecutor(name: string): ExecutorInfo {
  return {
    executorId: `${name}-x` as ExecutorId,
    type: 'CUSTOM',
    name: `executor of ${name}`,
    command: { shell: false, value: 'mete', arguments: ['mete', 'executor'] },
    resources: scalars(EXECUTOR_NEED),
  };
}

function randomPlay(state: FrameworkModelState): TaskBehavior {
  const { random } = state;
  const end = random.chance(0.7) ? 'finish' : random.pick(ENDINGS);
  const kill = random.chance(0.7) ? 'obey' : random.pick(KILL_MANNERS);
  return { forMs: random.chance(0.2) ? 0 : random.whole(1, 20_000), end, kill };
}

function byAgent(state: FrameworkModelState): OfferMessage[][] {
  const keyOf = (offer: OfferMessage): string => `${offer.agentId} ${offer.allocationInfo?.role ?? ''}`;
  return [...Map.groupBy(state.offers.values(), keyOf).values()];
}

function fillAll(state: FrameworkModelState, at: number, effects: FrameworkEffects): void {
  for (const offers of byAgent(state)) fill(state, at, offers, effects);
}

function add(a: Amounts, b: Amounts): Amounts {
  return { cpus: a.cpus + b.cpus, mem: a.mem + b.mem };
}

function subtract(a: Amounts, b: Amounts): Amounts {
  return { cpus: a.cpus - b.cpus, mem: a.mem - b.mem };
}

/** Schedules early kills for some of the tasks just launched, partly before they can run. */
function drawKills(state: FrameworkModelState, at: number, effects: FrameworkEffects): void {
  const { random } = state;
  for (const record of state.tasks.values()) {
    if (record.launchedMs !== at || !random.chance(0.5)) continue;
    effects.push({ type: 'SetTimer', timer: `kill ${record.id}`, atMs: at + random.whole(0, 3000) });
  }
}

function killOne(state: FrameworkModelState, at: number, timer: string, effects: FrameworkEffects): void {
  const record = state.tasks.get(timer.slice('kill '.length) as TaskId);
  if (record === undefined) return;
  const named = state.random.chance(0.5) ? { agentId: record.agentId } : {};
  call(state, at, { type: 'KILL', taskId: record.id, ...named }, effects);
}

const noAction = (): void => undefined;

const POLICIES: Readonly<Record<PolicyName, Policy>> = {
  manual: { offers: noAction, timer: noAction },
  demanding: { offers: useOffers, timer: nextRound },
  greedy: { offers: fillAll, timer: noAction },
  picky: {
    offers(state, at, effects) {
      for (const offers of byAgent(state)) {
        const offered = offers.map((offer) => amountsOf(offer.resources)).reduce(add);
        if (offered.cpus >= 2) fill(state, at, offers, effects);
        else decline(state, at, offers, effects, state.random.whole(5, 60));
      }
    },
    timer: noAction,
  },
  holder: {
    offers(state, at, effects) {
      effects.push({ type: 'SetTimer', timer: 'held', atMs: at + state.random.whole(100, 30_000) });
    },
    timer(state, at, timer, effects) {
      if (timer === 'held') fillAll(state, at, effects);
    },
  },
  churning: {
    offers(state, at, effects) {
      fillAll(state, at, effects);
      drawKills(state, at, effects);
    },
    timer(state, at, timer, effects) {
      if (timer.startsWith('kill ')) {
        killOne(state, at, timer, effects);
        return;
      }
      if (timer === 'mood') call(state, at, { type: state.random.chance(0.5) ? 'SUPPRESS' : 'REVIVE' }, effects);
      if (!state.launching) return;
      effects.push({ type: 'SetTimer', timer: 'mood', atMs: at + state.random.whole(1000, 20_000) });
    },
  },
};
