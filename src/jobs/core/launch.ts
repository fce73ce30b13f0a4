/** States what waiting instances need, and launches them on offers. A launch is stored before the offer is accepted. */
import { REFUSE_SECONDS } from '../../base/mesos-defaults.js';
import type { DemandMessage, DemandRequestMessage } from '../../protocol/messages/demand.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { OfferId, TaskId } from '../../protocol/schema/schema.js';
import { requestsOfDemand } from '../../protocol/v1/demand-requests.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import { call } from '../../framework/driver/core/calls.js';
import { rolesOf } from '../../framework/driver/core/scheduler-state.js';
import type { ControllerEffects } from './events.js';
import { isSuitable, requestOf, type Share, takeFor } from './needs.js';
import { joinRoles } from './permissions.js';
import { hasHealth } from './policies.js';
import { advanceSpreading, isSpreading, spreadRoom } from './spread.js';
import {
  type ControllerState, type Instance, isStartable, type Job, roleOf, setPhase, setTask, TIMERS,
} from './state.js';
import { sizeOf, taskOf } from './task.js';

/** Bounds of one ACCEPT: its tasks, and the characters of their descriptions. */
const TASKS_PER_OFFER = 500;
const SIZE_PER_OFFER = 2 ** 23;
/** The master's limits on the requests of a role, and on their different constraints. */
const MAX_REQUESTS = 100;
const MAX_CONSTRAINTS = 10;
const MAX_COUNT = 1_000_000;

function byPriority(jobs: Iterable<Job>): Job[] {
  return [...jobs].sort(({ stored: a }, { stored: b }) => (b.spec.priority ?? 0) - (a.spec.priority ?? 0));
}

/** States the demand after the events of this turn. */
export function stateDemandSoon(state: ControllerState, effects: ControllerEffects): void {
  effects.push({ type: 'SetTimer', timer: TIMERS.demand, atMs: state.nowMs });
}

/** Jobs with equal needs are one request. Instances whose launch is being stored count, since their offer is open. */
function demandOf(waiting: readonly Job[], role: string): DemandRequestMessage[] {
  const requests = new Map<string, DemandRequestMessage & { count: number }>();
  const constraints = new Set<string>();
  for (const job of waiting) {
    if (roleOf(job) !== role) continue;
    const count = job.counts.ready + job.counts.storing;
    const { message, key, condition } = requestOf(job.stored.spec);
    const known = requests.get(key);
    if (known !== undefined) known.count = Math.min(known.count + count, MAX_COUNT);
    else if (requests.size < MAX_REQUESTS && (constraints.size < MAX_CONSTRAINTS || constraints.has(condition))) {
      constraints.add(condition);
      requests.set(key, { ...message, name: job.stored.spec.name, count: Math.min(count, MAX_COUNT) });
    }
  }
  return [...requests.values()];
}

function wholeDemand({ jobs }: ControllerState, roles: readonly string[]): DemandMessage {
  const startable = [...jobs.values()].filter(isStartable);
  const waiting = byPriority(startable.filter(({ counts }) => counts.ready + counts.storing > 0));
  return Object.fromEntries(roles.map((role) => [role, demandOf(waiting, role)]));
}

/** Joins the roles of the waiting jobs, and states what is needed in each. */
export function stateDemand(state: ControllerState, effects: ControllerEffects): void {
  const { scheduler } = state;
  joinRoles(state, state.ready, effects);
  advanceSpreading(state, effects);
  call(scheduler, { type: 'REVIVE', demand: wholeDemand(state, rolesOf(scheduler.frameworkInfo)) }, effects);
}

/** Uses or declines every offer. */
export function matchOffers(state: ControllerState, offers: readonly OfferMessage[], effects: ControllerEffects): void {
  const unused: OfferId[] = [];
  const jobs = byPriority(state.ready);
  for (const offer of offers) {
    const tasks = tasksOn(state, jobs, offer);
    if (tasks.length === 0) unused.push(offer.id);
    else state.continuations.push({ type: 'launch', offerId: offer.id, tasks });
  }
  if (unused.length === 0) return;
  const filters = { refuseSeconds: REFUSE_SECONDS };
  call(state.scheduler, { type: 'DECLINE', offerIds: unused, filters }, effects);
  if (!jobs.some((job) => job.ready.size > 0 && isSpreading(job))) return;
  // Other agents are offered at once. Unlike REVIVE, this keeps the filters of the declined ones.
  const requests = requestsOfDemand(wholeDemand(state, rolesOf(state.scheduler.frameworkInfo)));
  call(state.scheduler, { type: 'REQUEST', requests }, effects);
}

/** How many more instances `maxPerAgent` allows. Those that stop count, and so does the old task of a `ready` one. */
function roomOn({ stored, instances }: Job, { agentId }: OfferMessage): number {
  let { maxPerAgent: room = Infinity } = stored.spec;
  if (room < Infinity) for (const instance of instances.values()) if (instance.agentId === agentId) room--;
  return room;
}

function tasksOn(state: ControllerState, jobs: readonly Job[], offer: OfferMessage): TaskInfo[] {
  const role = offer.allocationInfo?.role ?? '*';
  const tasks: TaskInfo[] = [];
  let left = resourcesFromMessages(offer.resources);
  let size = 0;
  for (const job of jobs) {
    const { spec } = job.stored;
    if (job.ready.size === 0 || roleOf(job) !== role || !isSuitable(spec, offer)) continue;
    let room = Math.min(roomOn(job, offer), spreadRoom(job, offer.agentId));
    for (const instance of job.ready) {
      if (room-- <= 0) break;
      if (tasks.length === TASKS_PER_OFFER || size > SIZE_PER_OFFER) return tasks;
      const share = takeFor(spec, job.needs, left);
      if (share === null) break;
      left = left.minus(share.resources);
      size += sizeOf(spec);
      tasks.push(newTask(state, instance, offer, share));
    }
  }
  return tasks;
}

/** Its id is `NAME.INDEX.NUMBER`: the number is the time in milliseconds, or larger, so an id is never reused. */
function newTask(state: ControllerState, instance: Instance, offer: OfferMessage, share: Share): TaskInfo {
  const { job, index } = instance;
  const { spec, revision } = job.stored;
  state.lastNumber = Math.max(state.lastNumber + 1, Math.floor(state.nowMs));
  setTask(state, instance, `${spec.name}.${index}.${state.lastNumber.toString(36)}` as TaskId, offer.agentId);
  job.spreadUntilMs = null;
  instance.revision = revision;
  instance.isChecked = spec.health !== undefined;
  if (hasHealth(spec)) {
    const ports = Object.fromEntries((spec.ports ?? []).map((name, i) => [name, share.ports[i]!]));
    instance.address = { hostname: offer.hostname, ports };
  }
  setPhase(state, instance, 'storing');
  state.changedInstances.add(instance);
  return taskOf(instance, share, state.master, offer.hostname);
}

/** The number in a task id. */
export function launchNumber(taskId: TaskId): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}
