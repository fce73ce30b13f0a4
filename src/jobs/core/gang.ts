/**
 * Gangs: jobs whose instances start, end and restart together (docs/run/gangs.md).
 *
 * Invariants, after every event: either all instances wait for an offer, or none does. They are launched in one call,
 * and only when every task of the former attempt has ended or is given up as unreachable. If an instance stops, waits
 * or has failed, every task of the others is being stopped. All this follows from the phases of the instances, so a new
 * leader continues it without further records. Progress: when the last task has ended and no backoff is left, all
 * instances wait for an offer again, or all have ended.
 */
import { hostPort } from '../../base/host-port.js';
import { sortedNaturally } from '../../base/natural-order.js';
import { printCounts } from '../../base/run-lengths.js';
import { spreadOver } from '../../base/spread-over.js';
import { call } from '../../framework/driver/core/calls.js';
import { mayRunOn, type Share } from '../../framework/task/core/template.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { AgentId, OfferId } from '../../protocol/schema/schema.js';
import { resourcesFromMessages } from '../../resources/message-form.js';
import type { Resources } from '../../resources/resources.js';
import { noteAbandonedTask } from './ended-task.js';
import { decline } from './decline.js';
import type { ControllerEffects } from './events.js';
import { stopTask } from './health.js';
import { addInstance, describeEnd, type PhaseWithoutTask, removeInstance, setPhase } from './instances.js';
import { layoutOf, tasksIn } from './layout.js';
import { maxPerAgentOf } from './policies.js';
import { amend, type ControllerState, type Instance, type Job, mayRun, wantedCount } from './state.js';
import { templateOf } from './task.js';

/** Call it after every event, before the ends of jobs are handled. */
export function keepGangsTogether(state: ControllerState): void {
  for (const job of state.touched) if (job.stored.spec.gang === true && !job.awaitsAgents) keepTogether(state, job);
}

/** Makes the instances of a gang follow one that has ended, or is being stopped. */
function keepTogether(state: ControllerState, job: Job): void {
  const { counts, instances, stored } = job;
  const all = [...instances.values()];
  if (stored.spec.firstOnly === true && instances.get(0)?.phase === 'succeeded') return endWithFirst(state, all);
  const { ready, delayed, queued, stopping } = counts;
  const isWhole = ready === all.length || ready + delayed + queued + stopping + counts.failed === 0;
  if (isWhole || stored.stopped === true) return;
  const failed = all.find(({ phase }) => phase === 'failed');
  for (const instance of all) {
    if (instance.phase === 'ready') noteAbandonedTask(state, instance);
    if (mayRun(instance)) stopTask(state, instance);
    else if (failed !== undefined) failWith(state, instance, failed);
    else if (instance.phase !== 'delayed' && instance.phase !== 'queued') change(state, instance, 'queued');
  }
  if (counts.queued < all.length) return;
  // The attempts of a gang count, whichever instance has failed.
  const most = (name: 'retries' | 'backoffs'): number => Math.max(...all.map((instance) => instance[name]));
  const attempts = { retries: most('retries'), backoffs: most('backoffs') };
  for (const instance of all) change(state, Object.assign(instance, attempts), 'ready');
}

/**
 * Call it when the machine of a rank that is being stopped turns out to be lost. Other ranks notice such a loss before the
 * master does, and exit with an error. So their failure does not count, and the gang starts again as after any loss.
 */
export function excuseFailure(state: ControllerState, { stored, instances }: Job): void {
  if (stored.spec.gang !== true || stored.spec.requeue === false || stored.stopped === true) return;

  const all = [...instances.values()];
  const hasOtherCause = ({ phase, isCancelled, ended }: Instance): boolean =>
    isCancelled || (phase === 'failed' && ['timeout', 'memory', 'setup'].includes(ended?.cause ?? ''));
  if (all.some(hasOtherCause)) return;

  // All ranks begin an attempt with equal counts, and only the one that fails raises its own.
  const retries = Math.min(...all.map((instance) => instance.retries));
  for (const instance of all) {
    instance.retries = retries;
    state.changedInstances.add(instance);
    if (instance.phase !== 'failed') continue;

    describeEnd(instance, 'its gang has lost a machine');
    change(state, instance, 'queued');
  }
}

/** False for a failed rank that was given up on an unreachable agent, or was stopped for the timeout of another. */
function hasKnownFailure({ isCancelled, ended, failedWith }: Instance): boolean {
  if (isCancelled || ended?.cause !== 'timeout') return true;

  return ended.givenUp !== true && failedWith === null;
}

/** Call it when a rank of a run that was given up starts again. The others follow, unless one has a known failure. */
export function excuseTimeouts(state: ControllerState, { instances }: Job): void {
  const failed = [...instances.values()].filter(({ phase }) => phase === 'failed');
  if (failed.some(hasKnownFailure)) return;

  for (const instance of failed) {
    describeEnd(instance, '');
    change(state, instance, 'queued');
  }
}

/** With `firstOnly`, the others have done their part when the first instance has succeeded. */
function endWithFirst(state: ControllerState, all: readonly Instance[]): void {
  for (const instance of all) {
    if (mayRun(instance)) stopTask(state, instance);
    else if (instance.phase !== 'succeeded') {
      describeEnd(instance, 'it has ended with instance 0');
      change(state, instance, 'succeeded');
    }
  }
}

function change(state: ControllerState, instance: Instance, phase: PhaseWithoutTask): void {
  setPhase(state, instance, phase);
  state.changedInstances.add(instance);
}

function failWith(state: ControllerState, instance: Instance, failed: Instance): void {
  if (instance.phase === 'failed' || instance.phase === 'succeeded') return;

  const { index, message, exit, failedWith, ended } = failed;
  const text =
    failedWith === null ? `it was stopped with its gang, since instance ${index} failed: ${message}` : message;
  describeEnd(instance, text, exit, failedWith ?? index);
  if (instance.ended !== null && ended?.cause !== undefined) instance.ended = { ...instance.ended, cause: ended.cause };
  change(state, instance, 'failed');
}

export interface Rank {
  readonly instance: Instance;
  readonly offer: OfferMessage;
  readonly share: Share;
}

interface Placing {
  readonly shareOf: (place: Omit<Rank, 'share'>, offered: Resources) => Share | null;
  /** The offer of this agent is of no use for an instance. */
  readonly unusable: (agentId: AgentId) => void;
}

/** With `tasks`, a job has an instance on each agent that it is offered. New ones share the attempts of the first. */
export function fitInstances(state: ControllerState, job: Job, agentCount: number): void {
  if (agentCount === wantedCount(job)) return;

  const { retries, backoffs } = job.instances.get(0)!;
  amend(state, job, { agentCount });
  for (const instance of [...job.instances.values()]) if (instance.index >= agentCount) removeInstance(state, instance);
  while (job.instances.size < agentCount)
    Object.assign(addInstance(state, job, job.instances.size), { retries, backoffs });
}

/** Places all instances on the offers of a gang, neighbours on the same agent. Null if they do not all wait, or fit. */
export function placeGang(
  state: ControllerState,
  job: Job,
  offers: readonly OfferMessage[],
  { shareOf, unusable }: Placing,
): Rank[] | null {
  const { spec } = job.stored;
  if (job.ready.size !== wantedCount(job) || job.ready.size !== job.instances.size) return null;

  if (spec.tasks !== undefined) {
    const rooms = offers.map(({ resources }) => tasksIn(spec.tasks!, resourcesFromMessages(resources)));
    if (rooms.reduce((sum, room) => sum + room, 0) < spec.tasks.count) return null;

    fitInstances(state, job, offers.length);
  }

  // Ranks follow the names of their hosts, with `n2` before `n10`, since programs sort lists of hosts so.
  const waiting = [...job.ready].sort((a, b) => a.index - b.index);
  const most = layoutOf(spec) === null ? (maxPerAgentOf(spec) ?? Infinity) : 1;
  const ranks: Rank[] = [];
  for (const offer of sortedNaturally(offers, ({ hostname }) => hostname)) {
    let left = resourcesFromMessages(offer.resources);
    const room = mayRunOn(templateOf(spec), offer) ? most : 0;
    const before = ranks.length;
    for (const instance of waiting.slice(before, before + room)) {
      const share = shareOf({ instance, offer }, left);
      if (share === null) break;
      left = left.minus(share.resources);
      ranks.push({ instance, offer, share });
    }
    if (ranks.length === before && before < waiting.length) unusable(offer.agentId);
  }
  return ranks.length === waiting.length ? ranks : null;
}

/** What a job with a layout has on each of its agents, in the order of `METE_HOSTS`. */
function sizeVariables({ tasks }: JobSpec, ranks: readonly Rank[]): Record<string, string> {
  const listOf = (name: string): string =>
    printCounts(ranks.map(({ share }) => Math.ceil(share.resources.amount(name))));
  const sizes = { METE_HOST_CPUS: listOf('cpus'), METE_HOST_GPUS: listOf('gpus') };
  if (tasks === undefined) return sizes;

  const limits = ranks.map(({ share }) => tasksIn(tasks, share.resources));
  return { ...sizes, METE_HOST_TASKS: printCounts(spreadOver(tasks.count, limits)) };
}

/** The environment of a rank: mete's variables, and those of PyTorch and its `torchrun`. */
export function gangVariables({ stored }: Job, ranks: readonly Rank[]): (index: number) => Record<string, string> {
  const portOf = ({ share }: Rank): number => share.ports.at(-1)!;
  const peers = ranks.map((rank) => hostPort(rank.offer.hostname, portOf(rank))).join(',');
  const hostsOfAgents = [...new Map(ranks.map(({ offer }) => [offer.agentId, offer.hostname])).values()];
  // The command starts the processes itself, so their ranks are not those of the instances.
  if (stored.spec.firstOnly === true) {
    const sizes = layoutOf(stored.spec) === null ? {} : sizeVariables(stored.spec, ranks);
    const variables = {
      ...(stored.spec.tasks === undefined ? { METE_PEERS: peers } : {}),
      // Agents may share a hostname, as those of `mete up` do, and each of them is a node with a size of its own.
      METE_HOSTS: hostsOfAgents.join(','),
      ...sizes,
    };
    return () => variables;
  }

  const hosts = [...new Set(hostsOfAgents)].join(',');
  const size = String(ranks.length);
  const host = ranks[0]!.offer.hostname;
  const port = String(portOf(ranks[0]!));
  return (index) => ({
    METE_PEERS: peers,
    METE_HOSTS: hosts,
    // Each rank sees only its own GPUs, so it is the first on its machine.
    RANK: String(index),
    LOCAL_RANK: '0',
    // Lightning ignores RANK, and adds LOCAL_RANK to this one.
    NODE_RANK: String(index),
    WORLD_SIZE: size,
    MASTER_ADDR: host,
    MASTER_PORT: port,
    PET_NODE_RANK: String(index),
    PET_NNODES: size,
    PET_MASTER_ADDR: host,
    PET_MASTER_PORT: port,
  });
}

/** The launch of a gang is stored. It is accepted only if all its tasks are still wanted, and all offers are open. */
export function gangStored(
  state: ControllerState,
  offerIds: readonly OfferId[],
  tasks: readonly TaskInfo[],
  effects: ControllerEffects,
): void {
  const { driver } = state;
  const known = tasks.flatMap(({ taskId }) => state.byTask.get(taskId) ?? []);
  const storing = known.filter(({ phase }) => phase === 'storing');
  const open = offerIds.filter((id) => driver.offers.has(id));
  const filters = { refuseSeconds: 0 };
  if (storing.length === tasks.length && open.length === offerIds.length) {
    for (const instance of storing) setPhase(state, instance, 'starting', instance.task);
    const operations = [{ type: 'LAUNCH' as const, launch: { taskInfos: [...tasks] } }];
    call(driver, { type: 'ACCEPT', offerIds: open, operations, filters }, effects);
    return;
  }
  for (const instance of storing) change(state, instance, 'ready');
  decline(state, offerIds, effects);
}
