/** Validates REGISTER_AGENT, REREGISTER_AGENT and COMPLETED_TASKS. */
import type { AgentInfo } from '../../../protocol/messages/framework.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentId, ExecutorId, FrameworkId } from '../../../protocol/schema/schema.js';
import { validateId } from '../../../protocol/valid-id.js';
import { validateExecutorInfo } from './executor.js';
import { validateFramework } from './framework.js';
import type { Refusal } from './refusal.js';
import { validateResourceList } from './resources.js';

/** Validates the agent's description and its stored reservations and volumes in a REGISTER_AGENT. */
export function validateRegisterAgent(message: MessageOf<'REGISTER_AGENT'>): Refusal {
  return validateAgentInfo(message.agentInfo) ?? validateResourceList(message.checkpointedResources);
}

/**
 * Validates a REREGISTER_AGENT. Framework ids must be unique, and every executor and task must belong to a framework
 * that the message lists.
 */
export function validateReregisterAgent(message: MessageOf<'REREGISTER_AGENT'>): Refusal {
  const refusal = validateAgentInfo(message.agentInfo) ?? validateResourceList(message.checkpointedResources);
  if (refusal !== null) return refusal;
  const frameworks = new Set<FrameworkId>();
  const executors = new Set<string>();
  return (
    validateFrameworks(message.frameworks, frameworks) ??
    validateExecutors(message.executors, frameworks, executors) ??
    validateTasks(message.tasks, message.agentInfo.id, frameworks, executors)
  );
}

export function validateCompletedTasks({ frameworks, tasks }: MessageOf<'COMPLETED_TASKS'>, id: AgentId): Refusal {
  if (frameworks.some((info) => info.id === undefined)) return 'Framework has no FrameworkID';
  const ids = new Set<FrameworkId>();
  return validateFrameworks(frameworks, ids) ?? validateTasks(tasks, id, ids, new Set());
}

function validateAgentInfo({ id, resources }: AgentInfo): Refusal {
  return (id === undefined ? null : validateId(id)) ?? validateResourceList(resources);
}

function validateFrameworks(infos: MessageOf<'REREGISTER_AGENT'>['frameworks'], seen: Set<FrameworkId>): Refusal {
  for (const info of infos ?? []) {
    const refusal = validateFramework(info);
    if (refusal !== null) return refusal;
    const id = info.id ?? ('' as FrameworkId);
    if (seen.has(id)) return `Framework has a duplicate FrameworkID: '${id}'`;
    seen.add(id);
  }
  return null;
}

function validateExecutors(
  runs: MessageOf<'REREGISTER_AGENT'>['executors'],
  frameworks: ReadonlySet<FrameworkId>,
  seen: Set<string>,
): Refusal {
  for (const { executorInfo, frameworkId } of runs ?? []) {
    const refusal = validateExecutorInfo(executorInfo) ?? validateResourceList(executorInfo.resources);
    if (refusal !== null) return refusal;
    if (!frameworks.has(frameworkId)) return `Executor has an invalid FrameworkID '${frameworkId}'`;
    const key = keyOf(frameworkId, executorInfo.executorId);
    if (seen.has(key)) return `Framework '${frameworkId}' has a duplicate ExecutorID '${executorInfo.executorId}'`;
    seen.add(key);
  }
  return null;
}

function validateTasks(
  tasks: MessageOf<'REREGISTER_AGENT'>['tasks'],
  agentId: AgentId | undefined,
  frameworks: ReadonlySet<FrameworkId>,
  executors: ReadonlySet<string>,
): Refusal {
  for (const task of tasks ?? []) {
    const refusal = validateId(task.taskId);
    if (refusal !== null) return `Task has an invalid TaskID: ${refusal}`;
    // The message says "SlaveID" to match Mesos exactly.
    if (task.agentId !== agentId) return `Task has an invalid SlaveID '${task.agentId}'`;
    if (!frameworks.has(task.frameworkId)) return `Task has an invalid FrameworkID '${task.frameworkId}'`;
    const { executorId } = task;
    // Only a running task must have a known executor. The executor of a terminated task may already be gone.
    const hasExecutor = executorId !== undefined && task.state === 'TASK_RUNNING';
    if (hasExecutor && !executors.has(keyOf(task.frameworkId, executorId))) {
      return `Task has an invalid ExecutorID '${executorId}'`;
    }
    const resources = validateResourceList(task.resources);
    if (resources !== null) return `Task uses invalid resources: ${resources}`;
  }
  return null;
}

/** Ids contain no control characters, so NUL is a safe separator. */
function keyOf(frameworkId: FrameworkId, executorId: ExecutorId): string {
  return `${frameworkId}\0${executorId}`;
}
