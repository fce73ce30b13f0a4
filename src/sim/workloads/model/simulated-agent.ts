/**
 * A lightweight agent that only pretends to run tasks. To the master it behaves like a real one: it registers, answers
 * pings, sends one status update of a task at a time and the next after the acknowledgement, and reregisters with its
 * tasks after a failover. One process can have thousands of them.
 *
 * The driver passes messages and times, sends the outgoing messages, and calls `onTaskTimer` at the requested times.
 */
import { nextBackoffMs } from '../../../base/backoff.js';
import type { WithColumns } from '../../../protocol/codec/columns.js';
import type { ReportedTask } from '../../../protocol/messages/agent.js';
import type { AttributeMessage, Resource } from '../../../protocol/messages/common.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { AgentCall, AgentEvent, MessageOf } from '../../../protocol/messages/messages.js';
import { hasUnacknowledgedStarts } from '../../../protocol/messages/unacknowledged-starts.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { isTerminal, type TaskInfo, type TaskState, UUID_BYTES } from '../../../protocol/messages/task.js';
import { sleepMs } from './sleep-task.js';

/** Callbacks of a simulated agent to its driver. */
export interface AgentOutlet {
  send(message: AgentCall): void;
  /** Sends a status update, in order with other messages; absent: `send` gets its message. */
  sendStatus?(row: StatusRow): void;
  /** Requests a call of `onTaskTimer` with the key of a task at this time. */
  setTimer(atMs: number, key: TaskId): void;
}

/** A status update, of which `statusMessage` makes the message. Its uuid consists of `ordinal` and `serial`. */
export interface StatusRow {
  readonly frameworkId: FrameworkId;
  readonly agentId: AgentId;
  readonly taskId: TaskId;
  readonly state: TaskState;
  readonly latestState: TaskState;
  readonly atMs: number;
  readonly ordinal: number;
  /** 0: the update has no uuid. */
  readonly serial: number;
}

interface SimulatedTask {
  readonly id: TaskId;
  readonly name: string;
  /** Equal tasks share it, so its id, name and index may be those of another task. */
  readonly info: TaskInfo;
  readonly frameworkInfo: FrameworkInfo;
  state: TaskState;
  /** The oldest unacknowledged update; only this one has been sent. */
  first: PendingUpdate | null;
}

interface PendingUpdate {
  readonly state: TaskState;
  /** Number of the update on its agent. */
  readonly serial: number;
  readonly atMs: number;
  /** When it was last sent, and the retry interval. */
  sentMs: number;
  retryAfterMs: number;
  /** A task has at most two: that it runs, and its end. */
  next: PendingUpdate | null;
}

/** First retry interval of an unacknowledged update; each retry doubles it. */
export const UPDATE_RETRY_MS = 10_000;

export interface SimulatedAgent {
  /** Number of the agent in the workload; part of its hostname and uuids. */
  readonly ordinal: number;
  readonly hostname: string;
  readonly port: number;
  readonly resources: Resource[];
  readonly attributes: AttributeMessage[];
  /** Null until it has registered. */
  id: AgentId | null;
  /** Registered on the current connection. */
  isRegistered: boolean;
  /** By the key of `keyOf`. */
  readonly tasks: Map<TaskId, SimulatedTask>;
  /** Whether tasks of two frameworks have had the same id. */
  hasNamesakes: boolean;
  uuids: number;
}

export interface SimulatedAgentOptions {
  readonly ordinal: number;
  readonly resources: Resource[];
  readonly attributes?: AttributeMessage[];
  /** Distinguishes its hostname from those of other workloads on the same master; absent: there are none. */
  readonly nameSuffix?: string;
  /** The port that it registers with. Default: that of real agents. */
  readonly port?: number;
}

const VERSION = '1.11.0';
const PORT = 5051;

/**
 * Other frameworks on the same master get offers of these agents, too; their tasks must fail instead of appearing done.
 */
const FAILURE_MESSAGE = 'This agent is simulated by a load test and cannot run this command';

const CAPABILITIES = ['MULTI_ROLE', 'HIERARCHICAL_ROLE', 'RESERVATION_REFINEMENT'];

export function createSimulatedAgent(options: SimulatedAgentOptions): SimulatedAgent {
  const { ordinal, resources, attributes = [], nameSuffix = '', port = PORT } = options;
  return {
    ordinal,
    hostname: `agent${ordinal}${nameSuffix}.load.invalid`,
    port,
    resources,
    attributes,
    id: null,
    isRegistered: false,
    tasks: new Map(),
    hasNamesakes: false,
    uuids: 0,
  };
}

/** Ids are unique only within a framework. A task has its id as its key, unless that of another framework has it. */
function keyOf(agent: SimulatedAgent, frameworkId: FrameworkId, taskId: TaskId): TaskId {
  const owner = agent.tasks.get(taskId)?.frameworkInfo.id;
  if (owner === frameworkId || (owner === undefined && !agent.hasNamesakes)) return taskId;

  agent.hasNamesakes = true;
  const longKey = `${frameworkId}/${taskId}` as TaskId;
  return owner !== undefined || agent.tasks.has(longKey) ? longKey : taskId;
}

/** The number of the simulated agent with this hostname; 0 for a real agent. */
export function ordinalOfHost(hostname: string): number {
  return Number(/^agent(\d+).*\.load\.invalid$/.exec(hostname)?.[1] ?? 0);
}

/**
 * The first message on a new connection: REGISTER_AGENT, or REREGISTER_AGENT with all running tasks. The tasks of jobs
 * have their labels, by which a master recognizes them. Others have them only if the workload asks for that.
 */
export function registration(agent: SimulatedAgent, reportsLabels = false): AgentCall {
  agent.isRegistered = false;
  const { hostname, port, resources, attributes, id } = agent;
  const common = { version: VERSION, capabilities: CAPABILITIES };
  const agentInfo = { hostname, port, resources, ...(attributes.length === 0 ? {} : { attributes }) };
  if (id === null) return { type: 'REGISTER_AGENT', agentInfo, ...common };
  const frameworks = new Map<FrameworkId, FrameworkInfo>();
  const tasks: ReportedTask[] = [];
  for (const task of agent.tasks.values()) {
    if (task.state === 'TASK_DROPPED') continue; // it never ran here
    frameworks.set(task.frameworkInfo.id!, task.frameworkInfo);

    const reported = taskMessage(task, id, agent.ordinal);
    const needsLabels = reportsLabels || task.frameworkInfo.runsJobs === true;
    if (needsLabels && task.info.labels !== undefined) reported.labels = task.info.labels;
    tasks.push(reported);
  }
  const running = { tasks, frameworks: [...frameworks.values()] };
  return { type: 'REREGISTER_AGENT', agentInfo: { ...agentInfo, id }, ...common, ...running };
}

function taskMessage(task: SimulatedTask, agentId: AgentId, ordinal: number): ReportedTask {
  const { id, name, info, frameworkInfo, state, first } = task;
  return {
    name,
    taskId: id,
    frameworkId: frameworkInfo.id!,
    agentId,
    state,
    resources: info.resources ?? [],
    ...(info.maxCompletionTimeMs === undefined ? {} : { limitMs: info.maxCompletionTimeMs }),
    ...(first === null ? {} : { statusUpdateState: first.state, statusUpdateUuid: uuidOf(ordinal, first.serial) }),
  };
}

/** Handles a message of the master. False: the master has removed the agent, and its connection must be closed. */
export function agentReceives(
  agent: SimulatedAgent,
  atMs: number,
  message: WithColumns<AgentEvent>,
  outlet: AgentOutlet,
): boolean {
  switch (message.type) {
    case 'PING':
      outlet.send({ type: 'PONG' });
      return true;
    case 'RUN_TASK':
      runTasks(agent, atMs, message, outlet);
      return true;
    case 'STATUS_UPDATE_ACKNOWLEDGEMENT':
      acknowledged(agent, atMs, message, outlet);
      return true;
    case 'KILL_TASK':
      killTask(agent, atMs, message, outlet);
      return true;
    case 'SHUTDOWN_FRAMEWORK':
      for (const [taskId, task] of agent.tasks) {
        if (task.frameworkInfo.id === message.frameworkId) agent.tasks.delete(taskId);
      }
      return true;
    case 'AGENT_REGISTERED':
    case 'AGENT_REREGISTERED':
      registered(agent, atMs, message, outlet);
      return true;
    case 'SHUTDOWN_AGENT':
      return false;
    default:
      return true;
  }
}

function registered(
  agent: SimulatedAgent,
  atMs: number,
  message: MessageOf<'AGENT_REGISTERED'> | MessageOf<'AGENT_REREGISTERED'>,
  outlet: AgentOutlet,
): void {
  agent.id = message.agentId;
  agent.isRegistered = true;
  for (const task of agent.tasks.values()) if (task.first !== null) sendFirst(agent, task, atMs, outlet);
  if (message.type === 'AGENT_REGISTERED') return;
  for (const { frameworkId, tasks } of message.reconciliations ?? []) {
    for (const { taskId } of tasks) {
      if (!agent.tasks.has(keyOf(agent, frameworkId, taskId)))
        dropUnknownTask(agent, atMs, frameworkId, taskId, outlet);
    }
  }
}

/** Retries updates whose acknowledgement is overdue, because they may have been lost. Returns their number. */
export function retryUpdates(agent: SimulatedAgent, atMs: number, outlet: AgentOutlet): number {
  let count = 0;
  for (const task of agent.tasks.values()) {
    const { first } = task;
    if (first === null || atMs - first.sentMs < first.retryAfterMs) continue;
    first.retryAfterMs = nextBackoffMs(first.retryAfterMs);
    sendFirst(agent, task, atMs, outlet);
    count++;
  }
  return count;
}

function runTasks(
  agent: SimulatedAgent,
  atMs: number,
  { task: info, frameworkInfo, more }: WithColumns<MessageOf<'RUN_TASK'>>,
  outlet: AgentOutlet,
): void {
  const lengthMs = sleepMs(info.command);
  const isSentOnce = lengthMs !== null && hasUnacknowledgedStarts(frameworkInfo);
  for (let i = -1; i < (more?.taskIds.length ?? 0); i++) {
    const id = i < 0 ? info.taskId : more!.taskIds[i]!;
    const key = keyOf(agent, frameworkInfo.id!, id);
    if (agent.tasks.has(key)) continue;
    const name = i < 0 ? info.name : (more!.names?.[i] ?? info.name);
    const task: SimulatedTask = { id, name, info, frameworkInfo, state: 'TASK_STAGING', first: null };
    agent.tasks.set(key, task);
    if (isSentOnce) {
      task.state = 'TASK_RUNNING';
      send(agent, task, { state: task.state, serial: 0, atMs }, outlet);
    } else advance(agent, atMs, task, lengthMs === null ? 'TASK_FAILED' : 'TASK_RUNNING', outlet);
    if (lengthMs === 0) advance(agent, atMs, task, 'TASK_FINISHED', outlet);
    else if (lengthMs !== null && lengthMs !== Infinity) outlet.setTimer(atMs + lengthMs, key);
  }
}

/** A timer of `setTimer` has fired. */
export function onTaskTimer(agent: SimulatedAgent, atMs: number, key: TaskId, outlet: AgentOutlet): void {
  const task = agent.tasks.get(key);
  if (task !== undefined && !isTerminal(task.state)) advance(agent, atMs, task, 'TASK_FINISHED', outlet);
}

function killTask(agent: SimulatedAgent, atMs: number, message: MessageOf<'KILL_TASK'>, outlet: AgentOutlet): void {
  const task = agent.tasks.get(keyOf(agent, message.frameworkId, message.taskId));
  if (task === undefined) dropUnknownTask(agent, atMs, message.frameworkId, message.taskId, outlet);
  else if (!isTerminal(task.state)) advance(agent, atMs, task, 'TASK_KILLED', outlet);
}

function advance(
  agent: SimulatedAgent,
  atMs: number,
  task: SimulatedTask,
  state: TaskState,
  outlet: AgentOutlet,
): void {
  task.state = state;
  const update = { state, serial: ++agent.uuids, atMs, sentMs: atMs, retryAfterMs: UPDATE_RETRY_MS, next: null };
  if (task.first !== null) task.first.next = update;
  else {
    task.first = update;
    sendFirst(agent, task, atMs, outlet);
  }
}

function sendFirst(agent: SimulatedAgent, task: SimulatedTask, nowMs: number, outlet: AgentOutlet): void {
  const first = task.first!;
  first.sentMs = nowMs;
  send(agent, task, first, outlet);
}

function send(
  { id: agentId, ordinal, isRegistered }: SimulatedAgent,
  task: SimulatedTask,
  { state, serial, atMs }: Pick<PendingUpdate, 'state' | 'serial' | 'atMs'>,
  outlet: AgentOutlet,
): void {
  if (agentId === null || !isRegistered) return;
  const frameworkId = task.frameworkInfo.id!;
  const row = { frameworkId, agentId, taskId: task.id, state, latestState: task.state, atMs, ordinal, serial };
  if (outlet.sendStatus === undefined) outlet.send(statusMessage(row));
  else outlet.sendStatus(row);
}

export function statusMessage(row: StatusRow): MessageOf<'STATUS_UPDATE'> {
  const { frameworkId, agentId, taskId, state, latestState } = row;
  const timestamp = row.atMs / 1000;
  const source = state === 'TASK_DROPPED' ? 'SOURCE_AGENT' : 'SOURCE_EXECUTOR';
  if (row.serial === 0) {
    const start = { taskId, state, source, agentId, timestamp } as const;
    return { type: 'STATUS_UPDATE', update: { frameworkId, agentId, status: start, timestamp, latestState } };
  }
  const uuid = uuidOf(row.ordinal, row.serial);
  const common = { taskId, state, source, agentId, uuid, timestamp } as const;
  const status = state === 'TASK_FAILED' ? { ...common, message: FAILURE_MESSAGE } : common;
  return { type: 'STATUS_UPDATE', update: { frameworkId, agentId, status, timestamp, uuid, latestState } };
}

/** The master refers to a task that does not exist here: this is reported as TASK_DROPPED until it is acknowledged. */
function dropUnknownTask(
  agent: SimulatedAgent,
  atMs: number,
  frameworkId: FrameworkId,
  taskId: TaskId,
  outlet: AgentOutlet,
): void {
  const info = { name: '', taskId, agentId: agent.id! };
  const frameworkInfo = { id: frameworkId, user: '', name: '' };
  const task: SimulatedTask = { id: taskId, name: '', info, frameworkInfo, state: 'TASK_STAGING', first: null };
  agent.tasks.set(keyOf(agent, frameworkId, taskId), task);
  advance(agent, atMs, task, 'TASK_DROPPED', outlet);
}

function acknowledged(
  agent: SimulatedAgent,
  atMs: number,
  { frameworkId, taskId, uuid, more }: WithColumns<MessageOf<'STATUS_UPDATE_ACKNOWLEDGEMENT'>>,
  outlet: AgentOutlet,
): void {
  for (let i = -1; i < (more?.taskIds.length ?? 0); i++) {
    const key = keyOf(agent, frameworkId, i < 0 ? taskId : more!.taskIds[i]!);
    const task = agent.tasks.get(key);
    if (task === undefined || task.first === null) continue;
    const { serial, next } = task.first;
    if (!isUuid(i < 0 ? uuid : more!.uuids!, Math.max(0, i) * UUID_BYTES, agent.ordinal, serial)) continue;
    task.first = next;
    if (next !== null) sendFirst(agent, task, atMs, outlet);
    else if (isTerminal(task.state)) agent.tasks.delete(key);
  }
}

function uuidOf(ordinal: number, serial: number): Uint8Array {
  const uuid = new Uint8Array(UUID_BYTES);
  writeUuid(uuid, 0, ordinal, serial);
  return uuid;
}

/** Writes into zeros a uuid that is unique in the workload: agent number, then update number. */
export function writeUuid(bytes: Uint8Array, at: number, ordinal: number, serial: number): void {
  for (let i = 0; i < 4; i++) {
    bytes[at + i] = ordinal >>> (24 - 8 * i);
    bytes[at + 12 + i] = serial >>> (24 - 8 * i);
  }
}

function isUuid(bytes: Uint8Array, at: number, ordinal: number, serial: number): boolean {
  return (
    bytes.length >= at + UUID_BYTES &&
    wordAt(bytes, at) === (ordinal | 0) &&
    (wordAt(bytes, at + 4) | wordAt(bytes, at + 8)) === 0 &&
    wordAt(bytes, at + 12) === (serial | 0)
  );
}

function wordAt(bytes: Uint8Array, at: number): number {
  return (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;
}
