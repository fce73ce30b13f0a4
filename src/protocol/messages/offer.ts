/** Offers and operations on them: Mesos' v1 messages with the same names. */
import type { Type } from 'typebox';
import { withCachedFields } from '../schema/cached-fields.js';
import { attribute, domainInfo, resource, resourceList, unavailability, url } from './common.js';
import {
  agentId,
  bytes,
  executorId,
  frameworkId,
  list,
  number,
  object,
  offerId,
  oneOf,
  operationId,
  optional,
  resourceProviderId,
  text,
} from '../schema/schema.js';
import { executorInfo, taskInfo } from './task.js';

export const allocationInfo = object({ role: text('Role.') }, 'Role that resources are allocated to.');

/** The shared fields are those of the agent. */
const OFFER_CACHING = {
  id: 'numbered',
  frameworkId: 'repeated',
  agentId: 'shared',
  hostname: 'shared',
  url: 'shared',
  domain: 'shared',
  resources: 'repeated',
  attributes: 'shared',
  allocationInfo: 'repeated',
} as const;

const plainOffer = object(
  {
    id: offerId,
    frameworkId,
    agentId,
    hostname: text('Name of the host.'),
    url: optional(url),
    domain: optional(domainInfo),
    resources: resourceList,
    attributes: optional(list(attribute, 'Attributes of the agent.')),
    executorIds: optional(list(executorId, 'Executors of the framework on this agent.')),
    unavailability: optional(unavailability),
    allocationInfo: optional(allocationInfo),
    gang: optional(text('Gang: all offers with the same text are accepted in one ACCEPT, or none.')),
    request: optional(text('The `id` of the request with a duration that this offer is for.')),
  },
  'An offer: resources of one agent for one framework in one role.',
);
export const offer = withCachedFields(OFFER_CACHING, plainOffer);
export type OfferMessage = Type.Static<typeof offer>;

export const inverseOffer = object(
  {
    id: offerId,
    url: optional(url),
    frameworkId,
    agentId: optional(agentId),
    unavailability,
    resources: optional(resourceList),
  },
  'An inverse offer: a request to release resources.',
);
export type InverseOfferMessage = Type.Static<typeof inverseOffer>;

export const taskGroup = object({ tasks: list(taskInfo, 'Tasks, at least one.') }, 'Tasks that are launched together.');

/** Types of operations; each has its own field in `operation`. */
export const OPERATION_TYPES = [
  'UNKNOWN',
  'LAUNCH',
  'LAUNCH_GROUP',
  'RESERVE',
  'UNRESERVE',
  'CREATE',
  'DESTROY',
  'GROW_VOLUME',
  'SHRINK_VOLUME',
  'CREATE_DISK',
  'DESTROY_DISK',
] as const;

/** Operation states with their v1 numbers. */
export const OPERATION_STATES = {
  OPERATION_UNSUPPORTED: 0,
  OPERATION_PENDING: 1,
  OPERATION_FINISHED: 2,
  OPERATION_FAILED: 3,
  OPERATION_ERROR: 4,
  OPERATION_DROPPED: 5,
  OPERATION_UNREACHABLE: 6,
  OPERATION_GONE_BY_OPERATOR: 7,
  OPERATION_RECOVERING: 8,
  OPERATION_UNKNOWN: 9,
} as const;
export type OperationState = keyof typeof OPERATION_STATES;

export const operationStatus = object(
  {
    operationId: optional(operationId),
    state: oneOf(Object.keys(OPERATION_STATES) as OperationState[], 'State of an operation.'),
    message: optional(text('Message for humans.')),
    convertedResources: optional(list(resource, 'Resources that the operation produced.')),
    uuid: optional(bytes('16 bytes; set if the status must be acknowledged.', { wrap: 'value' })),
    agentId: optional(agentId),
    resourceProviderId: optional(resourceProviderId),
  },
  'Status of an operation that has an id.',
);
export type OperationStatus = Type.Static<typeof operationStatus>;

export const operation = object(
  {
    type: oneOf(OPERATION_TYPES, 'Which of the fields is set.', { open: true }),
    id: optional(operationId),
    launch: optional(object({ taskInfos: list(taskInfo, 'Tasks.') }, 'Tasks to launch, each on its own.')),
    launchGroup: optional(object({ executor: executorInfo, taskGroup }, 'Tasks to launch together.')),
    reserve: optional(
      object({ resources: resourceList, source: optional(resourceList) }, 'Resources with the reservations to make.'),
    ),
    unreserve: optional(object({ resources: resourceList }, 'Resources with the reservations to remove.')),
    create: optional(object({ volumes: resourceList }, 'Persistent volumes to create.')),
    destroy: optional(object({ volumes: resourceList }, 'Persistent volumes to destroy.')),
    growVolume: optional(object({ volume: resource, addition: resource }, 'A volume and the disk to add.')),
    shrinkVolume: optional(
      object(
        { volume: resource, subtract: number('Size to remove, in MB.', { wrap: 'value' }) },
        'A volume and the size to remove.',
      ),
    ),
    createDisk: optional(
      object(
        { source: resource, targetType: oneOf(['MOUNT', 'BLOCK'], 'Kind.'), targetProfile: optional(text('Profile.')) },
        'A raw disk to convert.',
      ),
    ),
    destroyDisk: optional(object({ source: resource }, 'A disk to convert back to raw.')),
  },
  'An operation on offered resources.',
);
export type OperationMessage = Type.Static<typeof operation>;
