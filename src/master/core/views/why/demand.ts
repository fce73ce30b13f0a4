/** Explains a framework's wait from its stated demand: the resource requests that it has sent to the master. */
import { labelOf } from '../../../../allocator/demand/demand-message.js';
import type { DemandState } from '../../../../allocator/model.js';
import type { Quantities } from '../../../../resources/quantities.js';
import { unmetText } from '../../frameworks/unmet-demand.js';
import type { Framework, MasterState, Task } from '../../state.js';
import { demandOf } from '../demand.js';
import { cutName, forTime } from './text.js';
import { openOffersOf } from '../../offers/offer-table.js';

export interface StatedNeed {
  /** The resources for one task of the request that is being explained. */
  readonly need: Quantities;
  /** Why no agent could run the request's tasks even if the cluster were idle; null if some agent could. */
  readonly impossible: string | null;
  /** The request that the user asked about; null if the user named none, or if that request is not waiting. */
  readonly named: DemandState | null;
}

function waitingIn(requests: readonly DemandState[]): DemandState | undefined {
  return requests.find(({ wanted }) => wanted > 0);
}

/**
 * Picks a waiting request to explain, and returns its resource needs. Prefers the request named by `label`, then a
 * request that no agent could ever satisfy, then the first request. Returns null if no request waits in these roles.
 */
export function statedNeed(
  state: MasterState,
  framework: Framework,
  roles: readonly string[],
  label?: string,
): StatedNeed | null {
  const statedIn = (id?: string): [string, readonly DemandState[]][] => {
    return [...demandOf(state, framework, id)].filter(([role]) => roles.includes(role));
  };
  const isNamed = (request: DemandState): boolean => request.wanted > 0 && labelOf(request) === label;
  const selected = statedIn(label);
  const named = label === undefined ? null : (selected.flatMap(([, requests]) => requests).find(isNamed) ?? null);
  const stated = named === null && label !== undefined ? statedIn() : selected;
  const isMeant = (request: DemandState): boolean => (named === null ? request.wanted > 0 : isNamed(request));
  let first: StatedNeed | null = null;
  for (const [role, requests] of stated) {
    const waiting = requests.find(isMeant);
    if (waiting === undefined) continue;
    first ??= { need: waiting.resources, impossible: null, named };
    const { wanted: _, ...request } = waiting;
    const found =
      named === null
        ? state.allocator
            .demand(framework.id, role)
            .compare()
            .unmet.find(({ index }) => isMeant(requests[index]!))
        : state.allocator.queue.compare(role, request);
    if (found === undefined || found === null) continue;
    return { need: found.request.resources, impossible: unmetText(found, state, framework.info), named };
  }
  return first;
}

/** Describes the devices, such as GPUs, that a staging task is waiting for; null if it is not waiting for devices. */
export function awaitedDevices({ id, state, agent, resources }: Task): string | null {
  if (state !== 'TASK_STAGING') return null;
  const devices = agent?.devices ?? [];
  const needed = devices.find(({ resource }) => resources.get(resource) > 0);
  if (needed === undefined || devices.some(({ taskId }) => taskId === id)) return null;
  return `suitable ${cutName(needed.resource)} (mete agents --devices lists the tasks that have them)`;
}

/** Whether `request` is the framework's only waiting request in these roles. */
export function isOnlyRequest(
  { allocator }: MasterState,
  { id }: Framework,
  roles: readonly string[],
  request: DemandState,
): boolean {
  const wanted = roles.map((role) => allocator.queue.wantedTasks({ frameworkId: id, role }) ?? 0);
  return wanted.reduce((sum, tasks) => sum + tasks, 0) === request.wanted;
}

/**
 * Explains a framework whose stated demand in these roles has all been offered. The text says that it waits for
 * nothing, or that it has yet to answer its offers. Returns null if a request still waits, or if a role has no stated
 * demand.
 *
 * `queued` is the id of a job's request. If it is set, only that request is checked, and the text may instead name a
 * task of the job that waits for devices.
 */
export function demandMet(
  state: MasterState,
  framework: Framework,
  roles: readonly string[],
  nowMs: number,
  queued?: string,
): [reason: string, text: string] | null {
  const demand = demandOf(state, framework, queued);
  if (queued !== undefined) {
    const isWaiting = roles.some((role) => demand.get(role)?.some(({ id, wanted }) => id === queued && wanted > 0));
    if (isWaiting) return null;
    for (const task of framework.tasks.values()) {
      const devices = task.id.startsWith(`${queued}.`) ? awaitedDevices(task) : null;
      if (devices !== null) return ['staging', `has the task ${cutName(task.id)}, which waits for ${devices}`];
    }
    return ['demand-met', 'does not wait for resources'];
  }
  const isMet = (role: string): boolean => demand.has(role) && waitingIn(demand.get(role)!) === undefined;
  if (roles.length === 0 || !roles.every(isMet)) return null;
  const [oldest] = openOffersOf(framework);
  if (oldest !== undefined) return ['unanswered', `has not answered its offers${forTime(oldest.madeMs, nowMs)}`];
  return ['demand-met', 'waits for nothing: it has been offered all that it stated'];
}
