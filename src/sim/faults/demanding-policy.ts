/**
 * The policy `demanding` of model frameworks, for runs with preemption: jobs with priorities, some of them gangs or
 * protected, wait with stated demand. A job is launched again, with the same task names, if it was preempted.
 */
import { createRandom } from '../../base/random.js';
import type { Label } from '../../protocol/messages/common.js';
import type { DemandRequestMessage } from '../../protocol/messages/demand.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import { PREEMPTION_LABELS } from '../../protocol/messages/preemption-labels.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import {
  accept,
  call,
  type FrameworkEffects,
  type FrameworkModelConfig,
  type FrameworkModelState,
} from './framework-state.js';
import { KILL_MANNERS, behaviorLabels } from '../cluster/task-behavior.js';

interface Job {
  readonly name: string;
  /** It is submitted in this round of the framework. */
  readonly round: number;
  readonly cpus: number;
  readonly count: number;
  readonly priority: number;
  readonly labels: readonly Label[];
}

const MEM = 32;
const ROUND_MS = 3000;

const PROTECTIONS: readonly Label[] = [
  { key: PREEMPTION_LABELS.preemptible, value: 'false' },
  { key: PREEMPTION_LABELS.minRuntime, value: '10' },
];

/** A function of the framework's seed, so that a successor after a failover has the same jobs. */
function createJobs({ name, seed, backlog = 0 }: FrameworkModelConfig): Job[] {
  const random = createRandom(seed).split('jobs');
  const jobs = Array.from({ length: backlog }, (_, n): Job => {
    const kill = random.chance(0.8) ? 'obey' : random.pick(KILL_MANNERS);
    const round = random.whole(0, 4);
    // Early jobs are long and fill the agents; later ones are mostly more urgent.
    const behavior = behaviorLabels({ forMs: random.whole(1, 10_000) + (4 - round) * 6000, end: 'finish', kill });
    return {
      name: `${name}-j${n}`,
      round,
      cpus: random.pick([0.5, 1, 1, 1.5, 2, 2]),
      count: random.chance(0.2) ? random.whole(2, 3) : 1,
      priority: round + random.whole(-1, 0),
      labels: [...behavior, ...(random.chance(0.2) ? [random.pick(PROTECTIONS)] : [])],
    };
  });
  return jobs.sort((a, b) => b.priority - a.priority);
}

const JOBS = new WeakMap<FrameworkModelConfig, readonly Job[]>();

function jobsOf({ config }: FrameworkModelState): readonly Job[] {
  if (!JOBS.has(config)) JOBS.set(config, createJobs(config));
  return JOBS.get(config)!;
}

function taskIdOf({ name }: Job, run: number, member: number): TaskId {
  return `${name}-${member}-r${run}` as TaskId;
}

/** The number of the next run of a job; null if it does not wait. */
function nextRun({ tasks }: FrameworkModelState, job: Job): number | null {
  for (let run = 0; ; run++) {
    const ends = Array.from({ length: job.count }, (_, member) => tasks.get(taskIdOf(job, run, member))?.end);
    if (ends[0] === undefined) return run;
    if (ends.some((end) => end?.reason !== 'REASON_CONTAINER_PREEMPTED')) return null;
  }
}

function waitingJobs(state: FrameworkModelState): Job[] {
  if (!state.launching) return [];
  return jobsOf(state).filter((job) => job.round <= state.rounds && nextRun(state, job) !== null);
}

function stateDemand(state: FrameworkModelState, at: number, effects: FrameworkEffects): void {
  const [role = '*', ...others] = state.config.info.roles ?? [];
  const requests = waitingJobs(state).map(({ cpus, count, priority }): DemandRequestMessage => {
    return { resources: { cpus, mem: MEM }, count, priority, ...(count > 1 ? { gang: true } : {}) };
  });
  const demand = Object.fromEntries([role, ...others].map((name) => [name, name === role ? requests : []]));
  if (state.subscribed) call(state, at, { type: 'REVIVE', demand }, effects);
}

/** The tasks of a job on offers with these free cpus, which are reduced; none if they do not fit. */
function place(state: FrameworkModelState, job: Job, free: Map<OfferMessage, number>): TaskInfo[] {
  const slots = [...free].flatMap(([offer, cpus]) => Array<OfferMessage>(Math.floor(cpus / job.cpus)).fill(offer));
  if (slots.length < job.count) return [];
  const run = nextRun(state, job)!;
  return slots.slice(0, job.count).map((offer, member) => {
    free.set(offer, free.get(offer)! - job.cpus);
    return {
      name: `${job.name}-${member}`,
      taskId: taskIdOf(job, run, member),
      agentId: offer.agentId,
      resources: [
        { name: 'cpus', type: 'SCALAR', scalar: job.cpus },
        { name: 'mem', type: 'SCALAR', scalar: MEM },
      ],
      labels: [...job.labels, { key: PREEMPTION_LABELS.priority, value: String(job.priority) }],
      command: { value: 'sleep' },
    };
  });
}

function amountOf({ resources }: OfferMessage, name: string): number {
  return resources.find((resource) => resource.name === name)?.scalar ?? 0;
}

/** Launches one job on each offer, or on the offers of a gang. */
export function useOffers(state: FrameworkModelState, at: number, effects: FrameworkEffects): void {
  for (const offers of Map.groupBy([...state.offers.values()], ({ id, gang }) => gang ?? id).values()) {
    const free = new Map(offers.map((offer) => [offer, amountOf(offer, 'cpus')]));
    const mem = offers.reduce((sum, offer) => sum + amountOf(offer, 'mem'), 0);
    const isGang = offers[0]!.gang !== undefined;
    let tasks: TaskInfo[] = [];
    for (const job of waitingJobs(state)) {
      const suits = isGang ? job.count * MEM === mem : job.count === 1 && mem >= MEM;
      if (suits && tasks.length === 0) tasks = place(state, job, free);
    }
    if (tasks.length > 0) call(state, at, accept(offers, tasks, 0), effects);
    else call(state, at, { type: 'DECLINE', offerIds: offers.map(({ id }) => id) }, effects);
  }
}

export function nextRound(state: FrameworkModelState, at: number, _timer: string, effects: FrameworkEffects): void {
  state.rounds++;
  stateDemand(state, at, effects);
  if (state.launching) effects.push({ type: 'SetTimer', timer: 'round', atMs: at + ROUND_MS });
}
