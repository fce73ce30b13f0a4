/** Builders of the state of a running master, as `mete sim --from` reads it. */
import type { OperatorAgent, OperatorFramework } from '../../src/protocol/messages/operator-shapes.js';
import type { TaskMessage, TaskStatus } from '../../src/protocol/messages/task.js';
import type { AgentId, FrameworkId, TaskId } from '../../src/protocol/schema/schema.js';
import { resourcesToMessages } from '../../src/resources/message-form.js';
import { parseResources } from '../../src/resources/parse-text.js';
import type { ClusterSnapshot } from '../../src/sim/workloads/cluster-snapshot.js';

const resourcesOf = (text: string) => resourcesToMessages(parseResources(text));

export function agentOf(id: string, resources: string, active = true): OperatorAgent {
  const agentInfo = { id: id as AgentId, hostname: id.toLowerCase(), port: 5051, resources: resourcesOf(resources) };
  return { agentInfo, active, version: '1.11.0' };
}

export function frameworkOf(id: string, name: string, role: string): OperatorFramework {
  const frameworkInfo = { id: id as FrameworkId, name, user: 'me', roles: [role], runsJobs: name === 'mete jobs' };
  return { frameworkInfo, active: true, connected: true, recovered: false };
}

interface TaskParts {
  readonly id: string;
  readonly framework: string;
  readonly agent: string;
  readonly resources: string;
  /** Start and end in seconds; without an end the task still runs. */
  readonly since: number;
  readonly until?: number;
}

export function taskOf({ id, framework, agent, resources, since, until }: TaskParts): TaskMessage {
  const taskId = id as TaskId;
  const statuses: TaskStatus[] = [{ taskId, state: 'TASK_RUNNING', timestamp: since }];
  if (until !== undefined) statuses.push({ taskId, state: 'TASK_FINISHED', timestamp: until });
  const ids = { taskId, frameworkId: framework as FrameworkId, agentId: agent as AgentId };
  return { name: 't', ...ids, resources: resourcesOf(resources), state: statuses.at(-1)!.state, statuses };
}

/** The state 20 s after 1970. */
export function snapshotOf(
  agents: OperatorAgent[],
  frameworks: OperatorFramework[],
  getTasks: ClusterSnapshot['state']['getTasks'] = {},
): ClusterSnapshot {
  return { state: { getAgents: { agents }, getFrameworks: { frameworks }, getTasks, getExecutors: {} }, atMs: 20_000 };
}
