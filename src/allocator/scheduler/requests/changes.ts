/** Updates a client's queue when requests are submitted or removed, and when tasks are offered, declined or end. */
import { invalid } from '../../../base/errors.js';
import { withFields } from '../../../base/with-fields.js';
import { modelPattern } from '../../../resources/devices.js';
import {
  addQuantities,
  NO_QUANTITIES,
  quantitiesFromRecord,
  quantitiesToRecord,
  subtractQuantities,
} from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { amountsFor } from '../../../resources/task-resources.js';
import { checkRequest } from '../../demand/demand-checks.js';
import { countTasks } from '../../demand/demand.js';
import { constraintCompiler } from '../../filters/offer-constraints.js';
import type { Client, DemandRequest, RequestIdentity, RequestRecord } from '../../model.js';
import { hasEqualTasks } from './identities.js';
import type { AllocatorState } from '../../state.js';
import { placesAfterEnd, placesAfterRequest } from './places.js';
import { addTimes, type Queue, type QueuedRecord, type QueueFields } from './records.js';

/** An unanswered offer that was made for a request. */
export interface OpenOffer {
  readonly agentId: string;
  readonly resources: Resources;
}

export function queueOf({ scheduler }: AllocatorState, client: Client): Queue {
  let queue = scheduler.queues.byClient.get(client);
  if (queue === undefined) {
    const { capabilities } = client.framework;
    const assumed = { isActive: true, capabilities };
    queue = {
      byId: new Map(),
      bySerial: new Map(),
      users: new Map(),
      services: new Map(),
      failing: new Map(),
      ...assumed,
    };
    scheduler.queues.byClient.set(client, queue);
    scheduler.clients.add(client);
  }
  return queue;
}

/** Validates the queue fields of a request. Throws MeteError. */
function checkFields({ gang, resources }: RequestRecord, fields: QueueFields): void {
  const { layout, surplus, gpuModel, ports = [], isService } = fields;
  if (ports.length > 0 && !resources.has('ports') && layout?.perAgent?.['ports'] === undefined) {
    throw invalid('ports', ports, 'the request has no resource ports', 'add their number to its resources');
  }
  if (fields.keptFor !== undefined && fields.keptFor.length !== fields.keptOn.length) {
    throw invalid('keptFor', fields.keptFor, 'its length is not that of keptOn', 'name one task for each place');
  }
  if (gpuModel !== undefined) modelPattern(gpuModel);
  if (surplus !== undefined) quantitiesFromRecord(surplus, 'surplus');
  if (layout === undefined) return;

  const { perAgent = {}, minAgents, maxAgents } = layout;
  quantitiesFromRecord(perAgent, 'layout.perAgent');
  if (isService) throw invalid('layout', layout, 'a service has none', 'remove it');
  if (minAgents === undefined && maxAgents === undefined) return;

  if (gang !== true || minAgents === undefined || minAgents < 1 || (maxAgents ?? minAgents) < minAgents) {
    throw invalid('layout', layout, 'it is no range of agents for a gang', 'give 1 <= minAgents <= maxAgents');
  }
}

/**
 * Adds or replaces a request. Returns false if the request is new or its task requirements have changed. The caller
 * must then rescind the request's unanswered offers. An invalid request throws MeteError and changes nothing.
 */
export function putRequest(
  state: AllocatorState,
  client: Client,
  request: DemandRequest & { readonly id: string },
  queued: QueueFields,
  open: readonly OpenOffer[],
): boolean {
  const { id, count } = request;
  const compile = constraintCompiler(state.settings.offerConstraintLimits);
  const checked = checkRequest('request', count === 0 ? { ...request, count: 1 } : request, compile);
  checkFields(checked, queued);

  const queue = queueOf(state, client);
  let record = queue.byId.get(id);
  const former = record?.queued;
  const launched = queued.keptFor === undefined ? null : new Map(record?.offered);
  const { user, isService, sinceMs } = queued;
  const isSame =
    record !== undefined &&
    hasEqualTasks(record, checked) &&
    record.queued.user === user &&
    record.queued.isService === isService &&
    record.queued.sinceMs === sinceMs &&
    record.queued.gpuModel === queued.gpuModel &&
    record.queued.ports?.join() === queued.ports?.join() &&
    JSON.stringify(record.queued.layout) === JSON.stringify(queued.layout);
  if (record === undefined || !isSame) {
    if (record !== undefined) removeRecord(state, record);
    const identity = { serial: state.scheduler.nextSerial++, sinceMs, promisedMs: null, servedUntilMs: null };
    record = addRecord(state, client, checked, identity, queued);
  }
  const {
    charged,
    queued: { endedOn },
  } = record;
  setFields(state, record, queued);
  record.count = count;
  record.wanted = count;
  record.offered.clear();
  // Some offers for this request may still be unanswered. Subtract the tasks that those offers cover from the waiting
  // tasks, so that no task gets a second offer.
  for (const { agentId, resources } of isSame ? open : []) {
    const hasOwnAgent = queued.layout !== undefined && queued.layout.minAgents === undefined;
    const most = hasOwnAgent ? Math.min(1, record.wanted) : record.wanted;
    countOffer(state, record, agentId, countTasks(record, amountsFor(resources), most));
  }
  if (launched !== null && former !== undefined) {
    addTimes(launched, record.offered, -1);
    record.queued = withFields(queued, placesAfterRequest(former, queued, launched));
  }
  // The framework may have sent this update before it learned that some tasks had ended, so `queued.running` may be too
  // high. `unknown` is the number of such tasks. Record their ends again, because the update has overwritten them.
  const unknown = Math.min(endedOn.length, queued.running, queued.running + count - record.wanted - charged);
  if (queued.isLimited && unknown > 0) {
    record.queued = afterEnds(record.queued, unknown, { endedOn: endedOn.slice(-unknown) });
  }
  recount(state, record);
  return isSame;
}

/**
 * Adds a validated request to the client's queue. The new record's `runningOn` is empty: the caller must then call
 * `setFields`, which fills it in and adds the resources of running service instances to the totals.
 */
export function addRecord(
  state: AllocatorState,
  client: Client,
  checked: RequestRecord,
  identity: RequestIdentity,
  fields: QueueFields,
): QueuedRecord {
  const { byId, bySerial, users } = queueOf(state, client);
  const queued = fields.runningOn.length === 0 ? fields : { ...fields, runningOn: [] };
  // An object spread would give each record its own V8 hidden class in Node 20, making reads ten times slower.
  const record = Object.assign(checked, {
    id: checked.id!,
    client,
    identity,
    queued,
    offered: new Map<string, number>(),
    charged: 0,
    chargedSurplus: null,
  });
  byId.set(record.id, record);
  bySerial.set(identity.serial, record);
  countFixedPorts(state, record, 1);

  const user = users.get(queued.user) ?? { records: 0, held: new Map<string, number>(), servedMs: 0 };
  user.records++;
  users.set(queued.user, user);
  return record;
}

function countFixedPorts({ scheduler }: AllocatorState, { queued }: QueuedRecord, sign: 1 | -1): void {
  const { fixedPorts } = scheduler.queues;
  for (const port of queued.ports ?? []) {
    const records = (fixedPorts.get(port) ?? 0) + sign;
    if (records === 0) fixedPorts.delete(port);
    else fixedPorts.set(port, records);
  }
}

export function removeRecord(state: AllocatorState, record: QueuedRecord): void {
  const { byId, bySerial, users } = queueOf(state, record.client);
  setFields(state, record, afterEnds(record.queued, Infinity, { runningOn: [], keptOn: [], endedOn: [] }));
  record.count = 0;
  record.wanted = 0;
  recount(state, record);
  countFixedPorts(state, record, -1);
  byId.delete(record.id);
  bySerial.delete(record.identity.serial);
  const user = users.get(record.queued.user)!;
  if (--user.records === 0) users.delete(record.queued.user);
}

/**
 * Removes a client's job queue. Used when the client is removed, or starts sending its requests as one list (a stated
 * demand).
 */
export function dropQueue(state: AllocatorState, client: Client): void {
  const { byClient } = state.scheduler.queues;
  for (const record of byClient.get(client)?.byId.values() ?? []) removeRecord(state, record);
  if (byClient.delete(client)) state.scheduler.touchClient(client);
}

export function setFields(state: AllocatorState, record: QueuedRecord, fields: QueueFields): void {
  const { scheduler } = state;
  const { services } = scheduler.queues;
  const count = (agents: readonly string[], sign: 1 | -1): void => {
    addTimes(queueOf(state, record.client).services, record.resources, sign * agents.length);
    for (const agentId of agents) {
      if (state.agents.has(agentId)) scheduler.touchAgent(state.agents.indexOf(agentId));
      const used = services.get(agentId) ?? new Map<string, number>();
      addTimes(used, record.resources, sign);
      if (used.size === 0) services.delete(agentId);
      else services.set(agentId, used);
    }
  };
  if (fields.isService && fields.runningOn !== record.queued.runningOn) {
    count(record.queued.runningOn, -1);
    count(fields.runningOn, 1);
  }
  record.queued = fields;
}

/** Moves `tasks` of the request's tasks from waiting to offered on this agent. A negative number moves them back. */
export function countOffer(state: AllocatorState, record: QueuedRecord, agentId: string, tasks: number): void {
  record.wanted -= tasks;
  const offered = (record.offered.get(agentId) ?? 0) + tasks;
  if (offered === 0) record.offered.delete(agentId);
  else record.offered.set(agentId, offered);
  recount(state, record);
}

/** Records that tasks of the request were offered, and charges them to their user. */
export function noteServed(state: AllocatorState, record: QueuedRecord, offer: OpenOffer, tasks: number): void {
  const { agentId } = offer;
  if (record.queued.layout !== undefined) {
    const nominal = new Map<string, number>();
    addTimes(nominal, record.resources, tasks);

    const more = subtractQuantities(offer.resources.scalarQuantities(), nominal);
    const surplus = addQuantities(record.chargedSurplus ?? NO_QUANTITIES, more);
    record.queued = { ...record.queued, surplus: quantitiesToRecord(surplus) };
  }

  countOffer(state, record, agentId, tasks);
  queueOf(state, record.client).users.get(record.queued.user)!.servedMs = state.clockMs;
}

/**
 * Records that a task has ended. If the job limits its parallelism, the freed resources are kept for its next task
 * (`endedOn`). The framework requests that task only after the next allocation run, in which another job could take the
 * resources.
 */
export function noteTaskEnd(state: AllocatorState, record: QueuedRecord, agentId: string, taskId: string | null): void {
  const { isService, isLimited, endedOn, keptFor } = record.queued;
  const keepsPlaces = isService || keptFor !== undefined;
  if (keepsPlaces) record.queued = withFields(record.queued, placesAfterEnd(record.queued, taskId, agentId));
  if (!isService) queueOf(state, record.client).users.get(record.queued.user)!.servedMs = state.clockMs;

  const ended = isLimited ? [...endedOn, agentId] : endedOn;
  record.queued = afterEnds(record.queued, 1, { endedOn: ended });
  recount(state, record);
}

/**
 * Returns a copy of the fields in which `running` is reduced by `ended`, and `changes` is applied.
 *
 * `surplus`, which the tasks hold beyond their requested size, is not known per task. So it shrinks in proportion: by a
 * quarter if 1 of 4 tasks ends. Object spreads are avoided, because they are slow in Node 20 and this runs for every
 * task.
 */
function afterEnds(queued: QueueFields, ended: number, changes: Partial<QueueFields>): QueueFields {
  const running = Math.max(0, queued.running - ended);
  const fields = Object.assign({}, queued, changes, { running });
  if (queued.surplus === undefined) return fields;

  const part = running / Math.max(1, queued.running);
  const surplus = Object.entries(queued.surplus).map(([name, amount]) => [name, part * amount] as const);
  return Object.assign(fields, { surplus: Object.fromEntries(surplus) });
}

/**
 * Updates the resources that count for the share of the request's user, and marks the request as changed. Call it after
 * every change of the record.
 */
export function recount(state: AllocatorState, record: QueuedRecord): void {
  const { queued, count, wanted, client, resources } = record;
  const charged = queued.isService ? 0 : queued.running + count - wanted;
  const { held } = queueOf(state, client).users.get(queued.user)!;
  addTimes(held, resources, charged - record.charged);
  record.charged = charged;

  if (record.chargedSurplus !== null) addTimes(held, record.chargedSurplus, -1);
  record.chargedSurplus = queued.surplus === undefined ? null : quantitiesFromRecord(queued.surplus);
  if (record.chargedSurplus !== null) addTimes(held, record.chargedSurplus, 1);

  state.scheduler.queues.changed.add(record);
  state.scheduler.isStale = true;
}
