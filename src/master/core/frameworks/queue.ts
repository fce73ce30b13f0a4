/** Applies a framework's changes to its queue of requests (docs/run/queue.md). The queue itself is in the allocator. */
import { requestFromMessage } from '../../../allocator/demand/demand-message.js';
import type { DemandRequest } from '../../../allocator/model.js';
import type { QueueFields } from '../../../allocator/scheduler/requests/records.js';
import { defined } from '../../../base/defined.js';
import type { DemandRequestMessage, QueueChanges, QueuedRequestMessage } from '../../../protocol/messages/demand.js';
import { faultText } from '../../../protocol/messages/invalid-call.js';
import { priorityRefusal } from '../authorization.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { moveLimits } from '../offers/time-limits.js';
import { warn } from '../send.js';
import type { Framework, MasterState, Offer } from '../state.js';
import { refusalOf } from '../validation/index.js';
import { stateDemand } from './stated-demand.js';

const NO_AGENTS: readonly string[] = [];

export function changeQueue(
  state: MasterState,
  framework: Framework,
  { requests = [], removed = [], failing }: QueueChanges,
  effects: MasterEffect[],
): void {
  const { queue } = state.allocator;
  const frameworkId = framework.id;
  framework.usesQueue = true;

  const added = [...framework.roles].filter((role) => !queue.has({ frameworkId, role }));
  if (added.length > 0) stateDemand(state, framework, added, Object.fromEntries(added.map((role) => [role, []])));

  const reasons = new Map(failing?.map(({ agentId, reason }) => [agentId, reason]));
  for (const role of failing === undefined ? added : framework.roles) queue.setFailing({ frameworkId, role }, reasons);

  const offersFor = (role: string, id: string): Offer[] => {
    const serial = queue.serialOf({ frameworkId, role }, id);
    return serial === undefined ? [] : [...(state.scheduled.offers.get(serial) ?? [])];
  };
  const remove = (role: string, id: string): void => {
    const offers = offersFor(role, id);
    queue.remove({ frameworkId, role }, id);
    framework.movedLimits.delete(id);
    for (const offer of offers) rescindOffer(state, offer, effects);
  };
  for (const { role, id } of removed) remove(role, id);

  for (const request of requests) {
    const { role, id, priority = 0 } = request;
    if (!framework.roles.has(role)) continue;

    const put = (): void => {
      const offers = offersFor(role, id);
      const tasks = tasksOf(request);
      state.flow.statedCpusMilli += tasks.count * (tasks.resources.get('cpus') ?? 0);

      const hasValidOffers = queue.put({ frameworkId, role }, tasks, fieldsOf(request, state.nowMs), offers);
      if (!hasValidOffers) for (const offer of offers) rescindOffer(state, offer, effects);

      if (request.movesLimits === true) moveLimits(state, framework, id, request.durationMs ?? Infinity);
      else framework.movedLimits.delete(id);
    };
    const reason =
      priorityRefusal(state, framework.info.principal ?? null, priority)?.message ?? refusalOf(put, faultText);
    if (reason === null) continue;

    warn(effects, 'ignoring a queued request', { framework: frameworkId, request: id, reason });
    remove(role, id);
  }
}

function tasksOf(message: QueuedRequestMessage): DemandRequest & { readonly id: string } {
  const { resources, count, id, constraints, agentId, gang, near, priority, durationMs } = message;
  const tasks: DemandRequestMessage = { resources, count };
  if (constraints !== undefined) tasks.constraints = constraints;
  if (agentId !== undefined) tasks.agentId = agentId;
  if (gang !== undefined) tasks.gang = gang;
  if (near !== undefined) tasks.near = near;
  if (priority !== undefined) tasks.priority = priority;
  if (durationMs !== undefined) tasks.durationMs = durationMs;

  return Object.assign(requestFromMessage(tasks), { id });
}

function fieldsOf(message: QueuedRequestMessage, nowMs: number): QueueFields {
  const { layout, surplus, gpuModel, ports, keptFor, runningTasks, nice, protected: isProtected } = message;
  const fields = {
    user: message.user ?? '',
    sinceMs: Number.isFinite(message.sinceMs) ? message.sinceMs : nowMs,
    running: Math.max(0, message.running ?? 0),
    isService: message.service ?? false,
    isLimited: message.limited ?? false,
    maxPerAgent: message.maxPerAgent ?? null,
    runningOn: message.runningOn ?? NO_AGENTS,
    keptOn: message.keptOn ?? NO_AGENTS,
    endedOn: NO_AGENTS,
    avoided: message.avoided ?? NO_AGENTS,
    failedOn: message.failedOn ?? NO_AGENTS,
    excluded: message.excluded ?? NO_AGENTS,
  };
  return Object.assign(fields, defined({ layout, surplus, gpuModel, ports, keptFor, runningTasks, nice, isProtected }));
}
