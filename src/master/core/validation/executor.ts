/** Validates an ExecutorInfo, first on its own and then against its framework and agent. */
import type { ExecutorId, FrameworkId } from '../../../protocol/schema/schema.js';
import type { ExecutorInfo } from '../../../protocol/messages/task.js';
import { validateId } from '../../../protocol/valid-id.js';
import { validateCommand } from './command.js';
import { validateContainer } from './container.js';
import { equalMessages, type Refusal } from './refusal.js';
import {
  toResources,
  validateRevocable,
  validateSingleRole,
  validateUniquePersistence,
  validateUsedResources,
} from './resources.js';

/** The context of an executor: its framework and agent. */
export interface ExecutorContext {
  readonly frameworkId: FrameworkId;
  /** The role of the accepted offers. A resource that has no `allocationInfo` counts as allocated to this role. */
  readonly allocationRole: string;
  /** The framework's executor with this id on the agent, if it exists. */
  executor(id: ExecutorId): ExecutorInfo | undefined;
  /** Total size of the data of all executors on the agent. */
  executorDataBytes(): number;
}

/** Validates the parts of an ExecutorInfo that do not depend on its framework or agent. */
export function validateExecutorInfo(executor: ExecutorInfo): Refusal {
  const refusal = validateType(executor) ?? validateId(executor.executorId);
  if (refusal !== null) return refusal;
  if ((executor.shutdownGracePeriodMs ?? 0) < 0) {
    return "ExecutorInfo's 'shutdown_grace_period' must be non-negative";
  }
  if (executor.command !== undefined) {
    const command = validateCommand(executor.command);
    if (command !== null) return `Executor's \`CommandInfo\` is invalid: ${command}`;
  }
  if (executor.container === undefined) return null;
  const container = validateContainer(executor.container);
  return container === null ? null : `Executor's \`ContainerInfo\` is invalid: ${container}`;
}

function validateType({ type, command, container }: ExecutorInfo): Refusal {
  if (type === 'CUSTOM' && command === undefined) return "'ExecutorInfo.command' must be set for 'CUSTOM' executor";
  if (type !== 'DEFAULT') return null;
  if (command !== undefined) return "'ExecutorInfo.command' must not be set for 'DEFAULT' executor";
  if (container === undefined) return null;
  if (container.type !== 'MESOS') return "'ExecutorInfo.container.type' must be 'MESOS' for 'DEFAULT' executor";
  if (container.mesos?.image === undefined) return null;
  return "'ExecutorInfo.container.mesos.image' must not be set for 'DEFAULT' executor";
}

/** Validates an executor of a framework on an agent. */
export function validateExecutor(executor: ExecutorInfo, context: ExecutorContext): Refusal {
  return (
    validateExecutorInfo(executor) ??
    validateOwner(executor, context.frameworkId) ??
    validateResources(executor, context.allocationRole) ??
    validateCompatible(executor, context.executor(executor.executorId)) ??
    validateData(executor, context)
  );
}

/** Limits the total size of executor `data` per agent. A reregistering agent must fit all that data in one message. */
const MAX_DATA_BYTES = 12 * 2 ** 20;

function validateData({ executorId, data }: ExecutorInfo, context: ExecutorContext): Refusal {
  if (data === undefined || context.executor(executorId) !== undefined) return null;
  const bytes = data.length + context.executorDataBytes();
  if (bytes <= MAX_DATA_BYTES) return null;
  const limit = `the limit of ${MAX_DATA_BYTES} bytes for all executors on one agent`;
  return `Executor data exceeds ${limit}: ${bytes} bytes with this executor`;
}

function validateOwner({ frameworkId }: ExecutorInfo, expected: FrameworkId): Refusal {
  if (frameworkId === undefined) return "'ExecutorInfo.framework_id' must be set";
  if (frameworkId === expected) return null;
  return `ExecutorInfo has an invalid FrameworkID (Actual: ${frameworkId} vs Expected: ${expected})`;
}

function validateResources({ resources }: ExecutorInfo, allocationRole: string): Refusal {
  const refusal = validateUsedResources(resources, allocationRole);
  if (refusal !== null) return `Executor uses invalid resources: ${refusal}`;
  const value = toResources(resources);
  if (typeof value === 'string') return `Executor uses invalid resources: ${value}`;
  const persistence = validateUniquePersistence(value);
  if (persistence !== null) return `Executor uses duplicate persistence ID: ${persistence}`;
  const role = validateSingleRole(resources, allocationRole);
  if (role !== null) return `Invalid executor resources: ${role}`;
  const revocable = validateRevocable(value);
  return revocable === null ? null : `Executor mixes revocable and non-revocable resources: ${revocable}`;
}

const RULE = '------------------------------------------------------------';

function validateCompatible(executor: ExecutorInfo, existing: ExecutorInfo | undefined): Refusal {
  if (existing === undefined || equalMessages(executor, existing)) return null;
  return [
    'ExecutorInfo is not compatible with existing ExecutorInfo with same ExecutorID.',
    RULE,
    'Existing ExecutorInfo:',
    printExecutor(existing),
    RULE,
    'ExecutorInfo:',
    printExecutor(executor),
    RULE,
    '',
  ].join('\n');
}

/** Formats an executor as JSON for error messages. Binary fields are shown only as their size. */
function printExecutor(executor: ExecutorInfo): string {
  return JSON.stringify(executor, (_key, value: unknown) => {
    return value instanceof Uint8Array ? `${value.length} bytes` : value;
  });
}
