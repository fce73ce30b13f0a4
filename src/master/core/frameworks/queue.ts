/** Changes of a framework's queue (docs/run/queue.md). The allocator has the records. */
import { requestFromMessage } from '../../../allocator/demand/demand-message.js';
import type { QueuedRequest } from '../../../allocator/queue/records.js';
import { groupBy } from '../../../base/group-by.js';
import type { QueueChanges, QueuedRequestMessage } from '../../../protocol/messages/demand.js';
import { faultText } from '../../../protocol/messages/invalid-call.js';
import { priorityRefusal } from '../authorization.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { warn } from '../send.js';
import type { Framework, MasterState } from '../state.js';
import { refusalOf } from '../validation/index.js';
import { stateDemand } from './stated-demand.js';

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
  const open = groupBy([...framework.offers], ({ role, planned }) => `${role} ${planned?.request}`);
  const withdraw = (role: string, id: string): void => {
    for (const offer of open.get(`${role} ${id}`) ?? []) rescindOffer(state, offer, effects);
  };
  const remove = (role: string, id: string): void => {
    queue.remove({ frameworkId, role }, id);
    withdraw(role, id);
  };
  for (const { role, id } of removed) remove(role, id);
  for (const request of requests) {
    const { role, id, priority = 0 } = request;
    if (!framework.roles.has(role)) continue;
    const put = (): void => {
      const offers = (open.get(`${role} ${id}`) ?? []).filter((offer) => state.offers.has(offer.id));
      if (!queue.put({ frameworkId, role }, queuedFromMessage(request, state.nowMs), offers)) withdraw(role, id);
    };
    const reason =
      priorityRefusal(state, framework.info.principal ?? null, priority)?.message ?? refusalOf(put, faultText);
    if (reason === null) continue;
    warn(effects, 'ignoring a queued request', { framework: frameworkId, request: id, reason });
    remove(role, id);
  }
}

function queuedFromMessage(message: QueuedRequestMessage, nowMs: number): QueuedRequest {
  const { role: _, id, user = '', sinceMs, running = 0, service = false, maxPerAgent = null, ...more } = message;
  const { limited = false, runningOn = [], keptOn = [], avoided = [], failedOn = [], excluded = [], ...request } = more;
  const since = Number.isFinite(sinceMs) ? sinceMs : nowMs;
  const counts = { running: Math.max(0, running), isLimited: limited, maxPerAgent, endedOn: [] };
  const agents = { runningOn, keptOn, avoided, failedOn, excluded };
  const queued = { user, sinceMs: since, isService: service, ...counts, ...agents };
  return { ...requestFromMessage(request), id, queued };
}
