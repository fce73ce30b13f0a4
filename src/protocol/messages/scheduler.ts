/**
 * Messages between frameworks and the master: calls and events of Mesos' scheduler API. They are flat here, with `type`
 * beside the fields; in v1 JSON the fields are in an object named after the type (`{"type": "KILL", "kill": {…}}`),
 * except `framework_id`.
 */
import type { Type } from 'typebox';
import { ERROR_KINDS } from '../../base/error-facts.js';
import { makeLiteral } from '../schema/json-schema.js';
import { filters, labels, resourceList } from './common.js';
import { demand, queueChanges, unmetRequest } from './demand.js';
import { frameworkInfo, masterInfo, offerConstraints } from './framework.js';
import { allocationInfo, inverseOffer, offer, operation, operationStatus } from './offer.js';
import {
  agentId,
  bytes,
  executorId,
  flag,
  frameworkId,
  integer,
  list,
  number,
  object,
  offerId,
  oneOf,
  operationId,
  optional,
  resourceProviderId,
  taskId,
  text,
} from '../schema/schema.js';
import { killPolicy, taskStatus } from './task.js';

const errorFacts = object(
  {
    kind: optional(oneOf(ERROR_KINDS, 'Kind of the error.')),
    acl: optional(text('The list of ACLs that denies the call.')),
    principal: optional(text('The principal to which it is denied.')),
    priority: optional(number('The priority that is denied.')),
  },
  'What programs need to know of the error.',
  { native: true },
);

/** The capability of a framework that responds to every offer at once. It loses its offers while it is silent. */
export const PROMPT_RESPONSES = 'PROMPT_RESPONSES';

/** The label of a framework that returns resources early when others wait. */
export const LEASES_LABEL = 'mete.leases';

const rolesOf = optional(list(text('Role.'), 'Roles; none: all of the framework.'));

/** Defines a message: type and fields. */
export function message<T extends string, P extends Type.TProperties>(
  type: T,
  description: string,
  fields: P,
): Type.TObject<{ type: Type.TLiteral<T> } & P> {
  return object({ type: makeLiteral(type), ...fields }, description);
}

const operationToReconcile = object(
  { operationId, agentId: optional(agentId), resourceProviderId: optional(resourceProviderId) },
  'An operation.',
);

export const resourceRequest = object(
  {
    agentId: optional(agentId),
    resources: optional(resourceList),
    labels: optional(labels),
  },
  'Resources of one task. The labels `role`, `count`, `constraints`, `gang`, `near`, `priority`, `duration_ms` ' +
    'and `id` have the other fields of a DemandRequest.',
);
export type ResourceRequest = Type.Static<typeof resourceRequest>;

export const SCHEDULER_CALLS = {
  SUBSCRIBE: message('SUBSCRIBE', 'Subscribes a framework; with an id: resubscribes it.', {
    frameworkId: optional(frameworkId),
    frameworkInfo,
    suppressedRoles: rolesOf,
    offerConstraints: optional(offerConstraints),
    demand: optional(demand),
  }),
  TEARDOWN: message('TEARDOWN', 'Removes the framework: its executors are shut down, its id is never reused.', {}),
  ACCEPT: message('ACCEPT', 'Accepts offers of one agent and role; unused resources are declined with the filters.', {
    offerIds: list(offerId, 'Offers, at least one.'),
    operations: optional(list(operation, 'Operations, applied in order.')),
    filters: optional(filters),
  }),
  DECLINE: message('DECLINE', 'Declines offers; unknown ones are ignored.', {
    offerIds: list(offerId, 'Offers.'),
    filters: optional(filters),
  }),
  ACCEPT_INVERSE_OFFERS: message('ACCEPT_INVERSE_OFFERS', 'Accepts inverse offers: the resources will be freed.', {
    inverseOfferIds: list(offerId, 'Inverse offers.'),
    filters: optional(filters),
  }),
  DECLINE_INVERSE_OFFERS: message('DECLINE_INVERSE_OFFERS', 'Declines inverse offers.', {
    inverseOfferIds: list(offerId, 'Inverse offers.'),
    filters: optional(filters),
  }),
  REVIVE: message('REVIVE', 'Removes filters and resumes offers. The demand of the roles is replaced.', {
    roles: rolesOf,
    demand: optional(demand),
  }),
  SUPPRESS: message('SUPPRESS', 'Stops offers until REVIVE.', { roles: rolesOf }),
  KILL: message('KILL', 'Kills a task.', {
    taskId,
    agentId: optional(agentId),
    killPolicy: optional(killPolicy),
  }),
  SHUTDOWN: message('SHUTDOWN', 'Shuts down an executor and its tasks.', { executorId, agentId }),
  ACKNOWLEDGE: message('ACKNOWLEDGE', 'Acknowledges a task status update that has a uuid.', {
    agentId,
    taskId,
    uuid: bytes('Of the status.'),
  }),
  RECONCILE: message('RECONCILE', 'Requests the latest status of some tasks, or of all.', {
    tasks: optional(list(object({ taskId, agentId: optional(agentId) }, 'A task.'), 'Tasks; none: all known.')),
  }),
  MESSAGE: message('MESSAGE', 'Data for an executor; delivery is not guaranteed.', {
    agentId,
    executorId,
    data: bytes('Bytes.'),
  }),
  REQUEST: message('REQUEST', 'States the demand of a framework with the capability DEMAND; of others it is ignored.', {
    requests: list(resourceRequest, 'Requests; none: nothing is wanted.'),
    queue: optional(queueChanges),
  }),
  ACKNOWLEDGE_OPERATION_STATUS: message(
    'ACKNOWLEDGE_OPERATION_STATUS',
    'Acknowledges an operation status update that has a uuid.',
    {
      agentId: optional(agentId),
      resourceProviderId: optional(resourceProviderId),
      uuid: bytes('Of the status.'),
      operationId,
    },
  ),
  RECONCILE_OPERATIONS: message('RECONCILE_OPERATIONS', 'Requests the latest status of some operations, or of all.', {
    operations: optional(list(operationToReconcile, 'Operations; none: all known.')),
  }),
  UPDATE_FRAMEWORK: message('UPDATE_FRAMEWORK', 'Replaces the description of the framework.', {
    frameworkInfo,
    suppressedRoles: rolesOf,
    offerConstraints: optional(offerConstraints),
  }),
} as const;

export const SCHEDULER_EVENTS = {
  SUBSCRIBED: message('SUBSCRIBED', 'The framework is subscribed with this id.', {
    frameworkId,
    heartbeatIntervalSeconds: optional(number('Interval of HEARTBEAT events.')),
    masterInfo: optional(masterInfo),
  }),
  OFFERS: message('OFFERS', 'New offers.', { offers: list(offer, 'Offers.') }),
  INVERSE_OFFERS: message('INVERSE_OFFERS', 'New inverse offers.', {
    inverseOffers: list(inverseOffer, 'Inverse offers.'),
  }),
  RESCIND: message('RESCIND', 'An offer is no longer valid.', { offerId }),
  RESCIND_INVERSE_OFFER: message('RESCIND_INVERSE_OFFER', 'An inverse offer is no longer valid.', {
    inverseOfferId: offerId,
  }),
  UPDATE: message('UPDATE', 'A task status update.', { status: taskStatus }),
  UPDATE_OPERATION_STATUS: message('UPDATE_OPERATION_STATUS', 'A status update of an operation that has an id.', {
    status: operationStatus,
  }),
  EXECUTOR_MESSAGE: message('EXECUTOR_MESSAGE', 'Data from an executor (MESSAGE in v1).', {
    agentId,
    executorId,
    data: bytes('Bytes.'),
  }),
  FAILURE: message('FAILURE', 'An executor has terminated, or an agent was removed.', {
    agentId: optional(agentId),
    executorId: optional(executorId),
    status: optional(integer('Wait status of the executor; -1 if unknown.')),
  }),
  ERROR: message('ERROR', 'The master has rejected or ended the subscription.', {
    message: text('Reason.'),
    facts: optional(errorFacts),
  }),
  HEARTBEAT: message('HEARTBEAT', 'Heartbeat.', {
    othersWait: optional(
      flag(
        `For a framework with the label \`${LEASES_LABEL}\`, when it changes: whether others wait with a stated demand.`,
        { native: true },
      ),
    ),
  }),
  DEMAND_UNMET: message(
    'DEMAND_UNMET',
    'No registered agent can meet these requests. They are kept: suitable agents may join.',
    {
      requests: list(unmetRequest, 'Requests of the stated demand.'),
    },
  ),
} as const;

export { allocationInfo };
