/**
 * Checks that operations are well-formed: the field for the operation's type is set, and its resources are valid. As in
 * Mesos, all operations of an ACCEPT are checked before any is performed. One invalid resource in a LAUNCH fails all
 * its tasks with TASK_ERROR. Other invalid operations are dropped.
 */
import type { Resource } from '../../../protocol/messages/common.js';
import type { OperationMessage } from '../../../protocol/messages/offer.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import type { Refusal } from './refusal.js';
import { type ResourceList, validateResource, validateResourceList } from './resources.js';

type Form = (operation: OperationMessage) => Refusal | undefined;

/**
 * Maps each operation type to a validator for its resources. A validator returns undefined if the operation lacks the
 * field for its type, such as `launch` for LAUNCH.
 */
const FORMS: Readonly<Record<OperationMessage['type'], Form>> = {
  UNKNOWN: () => 'Unknown offer operation',
  LAUNCH: ({ launch }) => launch && validateTasks(launch.taskInfos),
  LAUNCH_GROUP: ({ launchGroup }) =>
    launchGroup && (validateResourceList(launchGroup.executor.resources) ?? validateTasks(launchGroup.taskGroup.tasks)),
  RESERVE: ({ reserve }) => reserve && validateLists(reserve.resources, reserve.source),
  UNRESERVE: ({ unreserve }) => unreserve && validateLists(unreserve.resources),
  CREATE: ({ create }) => create && validateLists(create.volumes),
  DESTROY: ({ destroy }) => destroy && validateLists(destroy.volumes),
  GROW_VOLUME: ({ growVolume }) => growVolume && validateEach(growVolume.volume, growVolume.addition),
  SHRINK_VOLUME: ({ shrinkVolume }) => shrinkVolume && validateEach(shrinkVolume.volume),
  CREATE_DISK: ({ createDisk }) => createDisk && validateEach(createDisk.source),
  DESTROY_DISK: ({ destroyDisk }) => destroyDisk && validateEach(destroyDisk.source),
};

export function validateOperationForm(operation: OperationMessage): Refusal {
  const refusal = FORMS[operation.type](operation);
  if (refusal === undefined) return missing(operation.type);
  if (refusal !== null) return refusal;
  if (operation.type !== 'RESERVE' || (operation.reserve?.source?.length ?? 0) === 0) return null;
  return 'Reservation updates are not yet implemented for the scheduler API.';
}

/**
 * Rejects an `id` on LAUNCH and LAUNCH_GROUP. An id requests status updates for the operation, but a launch reports its
 * outcome only through the statuses of its tasks.
 */
export function validateOperationId({ type, id }: OperationMessage): Refusal {
  if (id === undefined || (type !== 'LAUNCH' && type !== 'LAUNCH_GROUP')) return null;
  return `The \`id\` field cannot be set on ${type} operations`;
}

/** The error for an operation that lacks the field for its type. The wording varies by type, to match Mesos. */
function missing(type: OperationMessage['type']): string {
  const article = type === 'UNRESERVE' ? 'An' : 'A';
  const kind = type === 'GROW_VOLUME' ? 'operation' : 'offer operation';
  const stop = type === 'GROW_VOLUME' || type === 'SHRINK_VOLUME' ? '' : '.';
  return `${article} ${type} ${kind} must have the Offer.Operation.${type.toLowerCase()} field set${stop}`;
}

function validateTasks(tasks: readonly TaskInfo[]): Refusal {
  let before: TaskInfo | undefined;
  for (const task of tasks) {
    const { resources, executor } = task;
    if (before !== undefined && resources === before.resources && executor === before.executor) continue;
    before = task;
    const refusal = validateResourceList(resources) ?? validateResourceList(executor?.resources);
    if (refusal !== null) return refusal;
  }
  return null;
}

function validateLists(first: ResourceList, second?: ResourceList): Refusal {
  return validateResourceList(first) ?? validateResourceList(second);
}

function validateEach(...resources: Resource[]): Refusal {
  for (const resource of resources) {
    const refusal = validateResource(resource);
    if (refusal !== null) return refusal;
  }
  return null;
}
