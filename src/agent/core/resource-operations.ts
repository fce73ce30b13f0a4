/**
 * Applies operations to the agent's resources. The total is the configured resources with all dynamic reservations and
 * volumes, which are checkpointed. Facts: `applyOperation`, `checkpointResourcesMessage`, `applyCheckpointedResources`,
 * `needCheckpointing` of Mesos.
 */
import { MeteError } from '../../base/errors.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { MessageOf } from '../../protocol/messages/messages.js';
import type { OperationMessage } from '../../protocol/messages/offer.js';
import { toMilli } from '../../resources/amount.js';
import type { Lot } from '../../resources/lot.js';
import { resourcesFromMessages, resourcesToMessages } from '../../resources/message-form.js';
import { applyOperation, type Operation } from '../../resources/operations.js';
import { Resources } from '../../resources/resources.js';
import { plainOf } from '../../resources/transform.js';
import { checkpointResourceList } from './checkpointed-resources.js';
import type { Effects } from './events.js';
import { reportOperation } from './operation-statuses.js';
import { disconnect } from './registration.js';
import { dropMessage, log } from './send.js';
import type { AgentState } from './state.js';

/** Whether a resource is a persistent volume. */
export function isVolume(lot: Lot): boolean {
  return lot.descriptor.disk?.persistence !== undefined;
}

/** Whether a resource must be checkpointed: it was created by an operation, not by configuration. */
export function needsCheckpoint(lot: Lot): boolean {
  return lot.descriptor.reservations.at(-1)?.type === 'DYNAMIC' || isVolume(lot);
}

/** The same check for a message, without parsing it. */
function mayNeedCheckpoint({ reservation, reservations, disk }: Resource): boolean {
  return reservation !== undefined || disk?.persistence !== undefined || reservations?.at(-1)?.type === 'DYNAMIC';
}

/** Whether the agent knows all reservations and volumes in these resources. */
export function knowsCheckpointed(state: AgentState, messages: readonly Resource[] | undefined): boolean {
  if (messages === undefined || !messages.some(mayNeedCheckpoint)) return true;
  try {
    const used = resourcesFromMessages(messages).filter(needsCheckpoint);
    return used.lots.every((lot) => state.checkpointedResources.contains(Resources.of([lot])));
  } catch (error) {
    if (error instanceof MeteError) return false;
    throw error;
  }
}

/** Identifies a persistent volume, also when it has grown or shrunk. */
function volumeKey({ descriptor: { reservedRole, disk } }: Lot): string {
  return JSON.stringify([reservedRole, disk?.persistence?.id]);
}

/** The volumes that no longer exist. */
function removedVolumes(before: Resources, after: Resources): Resources {
  const gone = before.minus(after).filter(isVolume);
  if (gone.isEmpty) return gone;
  const resized = new Set(after.minus(before).filter(isVolume).lots.map(volumeKey));
  return gone.filter((lot) => !resized.has(volumeKey(lot)));
}

function setTotal(state: AgentState, total: Resources, effects: Effects): void {
  const before = state.checkpointedResources;
  state.totalResources = total;
  state.checkpointedResources = total.filter(needsCheckpoint);
  checkpointResourceList(state, before, effects);
  const removed = removedVolumes(before, state.checkpointedResources);
  if (!removed.isEmpty) effects.push({ type: 'RemoveVolumes', volumes: resourcesToMessages(removed) });
}

/**
 * Reports the status of an operation with feedback (operation-statuses.ts), or applies another one. An operation that
 * does not match the resources is dropped, and the agent registers again to get all reservations and volumes.
 */
export function operationArrived(state: AgentState, message: MessageOf<'APPLY_OPERATION'>, effects: Effects): void {
  if (message.operationUuid !== undefined) return reportOperation(state, message, effects);
  const { type } = message.operation;
  try {
    const operation = operationOf(message.operation);
    if (operation === null) {
      dropMessage(state, effects, 'ignoring an operation that does not change resources', { type });
      return;
    }
    if (state.resourcesRefusal === null) {
      setTotal(state, applyOperation(state.totalResources, operation), effects);
      log(effects, 'info', 'applied an operation', { type });
      return;
    }
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    state.resourcesRefusal = error.message;
  }
  dropMessage(state, effects, 'cannot apply an operation', { type, error: state.resourcesRefusal });
  if (state.phase === 'RUNNING') disconnect(state, effects);
}

/** Converts an operation; null if it does not change the agent's resources. */
function operationOf(message: OperationMessage): Operation | null {
  const { reserve, unreserve, create, destroy, growVolume, shrinkVolume } = message;
  const of = (list: readonly Resource[] | undefined, field: string): Resources => resourcesFromMessages(list, field);
  switch (message.type) {
    case 'RESERVE': {
      if (reserve === undefined) return null;
      const resources = of(reserve.resources, 'reserve.resources');
      if (reserve.source === undefined) return { type: 'RESERVE', resources };
      return { type: 'RESERVE', resources, source: of(reserve.source, 'reserve.source') };
    }
    case 'UNRESERVE':
      return unreserve === undefined ? null : { type: 'UNRESERVE', resources: of(unreserve.resources, 'resources') };
    case 'CREATE':
      return create === undefined ? null : { type: 'CREATE', volumes: of(create.volumes, 'volumes') };
    case 'DESTROY':
      return destroy === undefined ? null : { type: 'DESTROY', volumes: of(destroy.volumes, 'volumes') };
    case 'GROW_VOLUME':
      if (growVolume === undefined) return null;
      return {
        type: 'GROW_VOLUME',
        volume: of([growVolume.volume], 'volume'),
        addition: of([growVolume.addition], 'addition'),
      };
    case 'SHRINK_VOLUME':
      if (shrinkVolume === undefined) return null;
      return {
        type: 'SHRINK_VOLUME',
        volume: of([shrinkVolume.volume], 'volume'),
        subtractMilli: toMilli(shrinkVolume.subtract, 'subtract'),
      };
    default:
      return null;
  }
}

/** The master sent all reservations and volumes: recomputes the total. */
export function checkpointResources(
  state: AgentState,
  message: MessageOf<'CHECKPOINT_RESOURCES'>,
  effects: Effects,
): void {
  try {
    const checkpointed = resourcesFromMessages(message.resources);
    const total = applyCheckpointed(state.config.resources, checkpointed);
    if (!total.equals(state.totalResources)) setTotal(state, total, effects);
    state.resourcesRefusal = null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    state.resourcesRefusal = error.message;
    dropMessage(state, effects, 'the checkpointed resources do not match the agent', { error: error.message });
  }
}

/** Applies reservations and volumes to `resources`. Throws MeteError (NOT_AVAILABLE). */
export function applyCheckpointed(resources: Resources, checkpointed: Resources): Resources {
  const consumed = plainOf(checkpointed);
  if (resources.contains(consumed)) return resources.minus(consumed).plus(checkpointed);
  throw new MeteError('NOT_AVAILABLE', {
    field: 'resources',
    value: String(consumed.minus(resources)),
    reason: `the agent has ${String(resources)}`,
    hint: `give it at least ${String(consumed)}, for its reservations and volumes`,
  });
}
