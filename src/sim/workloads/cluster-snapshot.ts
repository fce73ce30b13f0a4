/**
 * Converts the state of a running master to a simulated cluster. Its agents, frameworks and tasks register with a
 * simulated master as after a failover, with their ids and running tasks. Unknown data is estimated: a task runs as
 * long as the median of the finished tasks of its framework, or forever if none has finished. A framework whose tasks
 * finish wants more of the same; other frameworks want nothing. Deactivated agents and disconnected frameworks keep
 * their tasks and get no offers.
 */
import type { DemandJson } from '../../protocol/master-responses.js';
import type { Resource } from '../../protocol/messages/common.js';
import type { OPERATOR_RESPONSES, OperatorResponseBody } from '../../protocol/messages/operator.js';
import type { AgentId, FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { isTerminal, type TaskMessage } from '../../protocol/messages/task.js';
import { medianOf } from '../report/shift.js';
import { amountsOfMessages } from './model/amounts.js';
import { createSimulatedAgent, type SimulatedAgent } from './model/simulated-agent.js';
import { createSimulatedFramework, type SimulatedFramework } from './model/framework-state.js';
import { sleepCommand } from './model/sleep-task.js';
import { DEFAULT_BEHAVIOR, type FrameworkPlan, type Need, type TaskBatch } from './model/workload.js';

/** The response to GET_STATE and its time. */
export interface ClusterSnapshot {
  readonly state: OperatorResponseBody<'GET_STATE' & keyof typeof OPERATOR_RESPONSES>;
  readonly atMs: number;
  /** By framework id. Frameworks that are in it state their demand, and want no more than that. */
  readonly demand?: ReadonlyMap<string, readonly DemandJson[]>;
}

export interface SimulatedCluster {
  readonly agents: SimulatedAgent[];
  /** Agents without offers: deactivated, draining or disconnected. */
  readonly withheld: ReadonlySet<SimulatedAgent>;
  readonly frameworks: SimulatedFramework[];
  /** The backlog of frameworks whose tasks finish. */
  readonly batches: TaskBatch[];
  /** The tasks of the snapshot, by their ids in the simulation. */
  readonly origins: ReadonlyMap<TaskId, TaskMessage>;
}

/** More tasks than any cluster runs in the simulated time. */
const UNLIMITED_TASKS = 1_000_000;

export function simulateSnapshot({ state, atMs, demand }: ClusterSnapshot, seed: number): SimulatedCluster {
  const agents = new Map<AgentId, SimulatedAgent>();
  const withheld = new Set<SimulatedAgent>();
  for (const { agentInfo, totalResources, active } of state.getAgents.agents ?? []) {
    const resources = totalResources ?? agentInfo.resources ?? [];
    const made = createSimulatedAgent({ ordinal: agents.size, resources, attributes: agentInfo.attributes ?? [] });
    made.id = agentInfo.id!;
    agents.set(agentInfo.id!, made);
    if (!active) withheld.add(made);
  }
  const running = Map.groupBy(
    (state.getTasks.tasks ?? []).filter((task) => !isTerminal(task.state)),
    frameworkOf,
  );
  const completed = Map.groupBy(state.getTasks.completedTasks ?? [], frameworkOf);
  const executors = Map.groupBy(state.getExecutors.executors ?? [], ({ executorInfo }) => executorInfo.frameworkId);
  const frameworks = new Map<FrameworkId, SimulatedFramework>();
  const batches: TaskBatch[] = [];
  const origins = new Map<TaskId, TaskMessage>();
  for (const { frameworkInfo, active } of state.getFrameworks.frameworks ?? []) {
    const id = frameworkInfo.id!;
    const stated = active ? demand?.get(id) : undefined;
    // A simulated framework launches tasks in its first role.
    const waitsIn = (stated ?? []).filter(({ waiting }) => waiting > 0).map((request) => request.role);
    const [role = frameworkInfo.role ?? '*', ...otherRoles] = new Set([...waitsIn, ...(frameworkInfo.roles ?? [])]);
    const behavior = stated === undefined ? DEFAULT_BEHAVIOR : { ...DEFAULT_BEHAVIOR, statesDemand: true };
    const plan: FrameworkPlan = { name: frameworkInfo.name, role, otherRoles, behavior };
    const framework = createSimulatedFramework(plan, seed);
    framework.id = id;
    // Names of frameworks may not be unique, and may contain slashes, which ids of tasks may not.
    framework.taskPrefix = id;
    // One that suppresses offers gets none. Others suppress them after their first offers, while they wait for nothing.
    framework.isSuppressed = !active;
    const ended = completed.get(id) ?? [];
    const lengthMs = medianLengthMs(ended);
    const tasks = running.get(id) ?? [];
    const common = { atMs: 0, framework: frameworks.size, job: frameworks.size, lengthMs };
    for (const task of tasks) {
      const ranMs = atMs - (runningSinceMs(task) ?? atMs);
      const leftMs = Math.max(1000, lengthMs - ranMs);
      const batch = { ...common, count: 1, need: needOf(task.resources ?? []) };
      const taskId = placeTask(framework, agents.get(task.agentId), { task, batch, leftMs: Math.round(leftMs) });
      if (taskId !== null) origins.set(taskId, task);
    }
    for (const { executorInfo, agentId } of executors.get(id) ?? []) {
      const { resources = [], executorId } = executorInfo;
      if (resources.length === 0) continue;
      const task = { name: executorId, agentId, resources };
      const batch = { ...common, count: 1, need: needOf(resources), lengthMs: Infinity };
      placeTask(framework, agents.get(agentId), { task, batch, leftMs: Infinity });
    }
    const sample = (tasks.length > 0 ? tasks : ended).at(-1);
    if (stated !== undefined) batches.push(...stated.flatMap((request) => batchOf(request, role, common)));
    else if (active && lengthMs !== Infinity && sample !== undefined) {
      batches.push({ ...common, count: UNLIMITED_TASKS, need: needOf(sample.resources ?? []) });
    }
    frameworks.set(id, framework);
  }
  return { agents: [...agents.values()], withheld, frameworks: [...frameworks.values()], batches, origins };
}

/** The waiting tasks of a request, if it is for this role. Its constraints are left out. */
function batchOf(request: DemandJson, role: string, common: Omit<TaskBatch, 'count' | 'need'>): TaskBatch[] {
  const { resources, waiting, count, gang = false, near, priority = 0, duration_secs: seconds } = request;
  const durationMs = seconds === undefined ? common.lengthMs : 1000 * seconds;
  const [cpus = 0, mem = 0, gpus = 0] = ['cpus', 'mem', 'gpus'].map((name) => Number(resources[name] ?? 0));
  const traits = { isGang: gang, priority, lengthMs: durationMs, ...(near === undefined ? {} : { near }) };
  if (waiting === 0 || request.role !== role) return [];
  return [{ ...common, ...traits, count: gang ? count : waiting, need: { cpus, mem, gpus } }];
}

const frameworkOf = ({ frameworkId }: TaskMessage): FrameworkId => frameworkId;

export function needOf(resources: readonly Resource[]): Need {
  const { cpus = 0, mem = 0, gpus = 0 } = amountsOfMessages(resources);
  return gpus === 0 ? { cpus, mem } : { cpus, mem, gpus };
}

interface PlacedTask {
  readonly task: Pick<TaskMessage, 'name' | 'agentId' | 'resources'>;
  readonly batch: TaskBatch;
  readonly leftMs: number;
}

/** Places a running task on its agent, with a new id that is unique in the cluster. */
function placeTask(
  framework: SimulatedFramework,
  agent: SimulatedAgent | undefined,
  placed: PlacedTask,
): TaskId | null {
  if (agent === undefined) return null;
  const { task, batch, leftMs } = placed;
  const taskId = `${framework.id!}.${++framework.taskNumber}` as TaskId;
  const { resources = [], agentId, name } = task;
  const { name: frameworkName, role, otherRoles = [] } = framework.plan;
  const frameworkInfo = { id: framework.id!, user: 'nobody', name: frameworkName, roles: [role, ...otherRoles] };
  const info = { name, taskId, agentId, resources, command: sleepCommand(leftMs) };
  const capabilities = [{ type: 'MULTI_ROLE' }];
  const own = { info, frameworkInfo: { ...frameworkInfo, capabilities }, state: 'TASK_RUNNING' as const };
  agent.tasks.set(taskId, { ...own, id: taskId, name, first: null });
  framework.tasks.set(taskId, { batch, agentId, launchedMs: 0, runningMs: 0 });
  return taskId;
}

function runningSinceMs({ statuses }: TaskMessage): number | undefined {
  const seconds = statuses?.find(({ state }) => state === 'TASK_RUNNING')?.timestamp;
  return seconds === undefined ? undefined : seconds * 1000;
}

/** Median run time of finished tasks; Infinity if there are none. */
function medianLengthMs(ended: readonly TaskMessage[]): number {
  const lengths = ended.flatMap((task) => {
    const endSeconds = task.statuses?.find(({ state }) => state === 'TASK_FINISHED')?.timestamp;
    const sinceMs = runningSinceMs(task);
    return endSeconds === undefined || sinceMs === undefined ? [] : [Math.max(1, endSeconds * 1000 - sinceMs)];
  });
  return lengths.length === 0 ? Infinity : Math.round(medianOf(lengths));
}
