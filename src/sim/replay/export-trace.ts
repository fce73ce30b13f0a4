/**
 * Exports the tasks of a journal as a trace (`plain`, see trace-formats.ts), to simulate them on other clusters and
 * with other policies. A master does not know how long a task has waited for its offer, so submission and start are
 * both the time of its launch, from which on it holds its resources.
 */
import type { MasterEvent } from '../../master/core/events.js';
import type { Agent, MasterState, Task } from '../../master/core/state.js';
import type { FrameworkId, TaskId } from '../../protocol/schema/schema.js';
import { isTerminal } from '../../protocol/messages/task.js';
import { resourcesToMessages } from '../../resources/message-form.js';
import type { Resources } from '../../resources/resources.js';
import { amountsOfMessages } from '../workloads/model/amounts.js';
import type { JournalReplay, Step } from './journal-replay.js';

export interface ExportedTrace {
  readonly text: string;
  readonly tasks: number;
  /** What was omitted or changed, with its count. */
  readonly skipped: ReadonlyMap<string, number>;
  /** All agents that were registered, as groups for `--agents`. */
  readonly agents: readonly string[];
}

const HEAD = 'submit,start,finish,user,task,cpu,mem';

class TaskTrace {
  readonly lines = [HEAD];
  readonly skipped = new Map<string, number>();
  /** Running tasks with their launch time; all times are relative to the first event. */
  private readonly open = new Map<Task, number>();

  skip(what: string): void {
    this.skipped.set(what, (this.skipped.get(what) ?? 0) + 1);
  }

  launched(task: Task | undefined, atMs: number): void {
    if (task === undefined || isTerminal(task.state) || this.open.has(task)) return;
    this.open.set(task, atMs);
  }

  /** The master has processed an update of the task. */
  updated(task: Task, atMs: number): void {
    if (isTerminal(task.state) || task.agent === null) this.ended(task, atMs);
  }

  /** Ends tasks that were removed with their agents or frameworks. */
  endLost(atMs: number): void {
    for (const task of this.open.keys()) if (task.agent === null) this.ended(task, atMs);
  }

  /** End of the journal. */
  finish(atMs: number): void {
    for (const task of this.open.keys()) {
      this.skip('run time of tasks after the end of the journal');
      this.ended(task, atMs);
    }
  }

  private ended(task: Task, atMs: number): void {
    const launchedMs = this.open.get(task);
    if (launchedMs === undefined) return;
    this.open.delete(task);
    const { cpus = 0, mem = 0, gpus = 0 } = amountsIn(task.resources);
    if (gpus > 0) this.skip('gpus of tasks');
    const times = [launchedMs, launchedMs, atMs].map((ms) => ms / 1000);
    this.lines.push([...times, cellOf(userOf(task)), cellOf(task.id), cpus, mem].join(','));
  }
}

function amountsIn(resources: Resources): Record<string, number> {
  return amountsOfMessages(resourcesToMessages(resources));
}

/** The user for fair sharing: the role, or the framework if it uses the default role. */
function userOf({ role, framework }: Task): string {
  return role === '*' ? framework.info.name : role;
}

function cellOf(text: string): string {
  const line = text.replace(/[\r\n]+/g, ' ');
  return /[",]/.test(line) ? `"${line.replaceAll('"', '""')}"` : line;
}

function agentText(agent: Agent): string {
  const amounts = amountsIn(agent.total);
  return ['cpus', 'mem', 'gpus'].flatMap((kind) => (amounts[kind] ? [`${kind}:${amounts[kind]}`] : [])).join(';');
}

function taskOf(state: MasterState, frameworkId: FrameworkId | undefined, taskId: TaskId): Task | undefined {
  return frameworkId === undefined ? undefined : state.frameworks.get(frameworkId)?.tasks.get(taskId);
}

function updatedTask(state: MasterState, event: MasterEvent): Task | undefined {
  if (event.type !== 'MessageReceived' || event.message.type !== 'STATUS_UPDATE') return undefined;
  const { frameworkId, status } = event.message.update;
  return taskOf(state, frameworkId, status.taskId);
}

function registeredAgents({ effects }: Step, state: MasterState): Agent[] {
  return effects.flatMap((effect) => {
    if (effect.type !== 'Send') return [];
    const { message } = effect;
    if (message.type !== 'AGENT_REGISTERED' && message.type !== 'AGENT_REREGISTERED') return [];
    return state.agents.get(message.agentId) ?? [];
  });
}

/** Tasks that an ACCEPT launches. */
function launchesIn(event: MasterEvent, trace: TaskTrace): TaskId[] {
  if (event.type !== 'MessageReceived' || event.message.type !== 'ACCEPT') return [];
  const tasks = (event.message.operations ?? []).flatMap(({ launch, launchGroup }) => {
    return launch?.taskInfos ?? launchGroup?.taskGroup.tasks ?? [];
  });
  for (const { executor } of tasks) if ((executor?.resources ?? []).length > 0) trace.skip('resources of executors');
  return tasks.map(({ taskId }) => taskId);
}

/** Timers that never end a task; most events are timers. */
const ENDS_NO_TASK = /^(allocate$|offers$|ping\/|heartbeat\/)/;

function follow({ event }: Step, { state, startMs }: JournalReplay, trace: TaskTrace): void {
  const atMs = event.at - startMs;
  if (event.type !== 'MessageReceived') {
    if (event.type !== 'TimerFired' || !ENDS_NO_TASK.test(event.timer)) trace.endLost(atMs);
    return;
  }
  const { message, link } = event;
  if (message.type === 'ACCEPT') {
    const owner = state.links.get(link)?.owner;
    const id = owner?.type === 'framework' ? owner.framework.id : undefined;
    for (const taskId of launchesIn(event, trace)) trace.launched(taskOf(state, id, taskId), atMs);
  } else if (message.type === 'TEARDOWN') trace.endLost(atMs);
}

/** Reads a journal to its end. */
export function exportTrace(replay: JournalReplay): ExportedTrace {
  const { state, startMs } = replay;
  const trace = new TaskTrace();
  /** By host and port, because a restarted agent has a new id. */
  const agents = new Map<string, string>();
  let lastMs = 0;
  for (let event = replay.peek(); event !== null; event = replay.peek()) {
    // Looked up before the event, which may remove the task.
    const task = updatedTask(state, event);
    const step = replay.next()!;
    lastMs = event.at - startMs;
    if (task !== undefined) trace.updated(task, lastMs);
    follow(step, replay, trace);
    for (const agent of registeredAgents(step, state)) {
      agents.set(`${agent.info.hostname}:${agent.info.port}`, agentText(agent));
      // Tasks that already ran when the journal started.
      for (const running of agent.tasks) trace.launched(running, lastMs);
    }
  }
  trace.finish(lastMs);
  const counts = new Map<string, number>();
  for (const text of agents.values()) counts.set(text, (counts.get(text) ?? 0) + 1);
  return {
    text: `${trace.lines.join('\n')}\n`,
    tasks: trace.lines.length - 1,
    skipped: trace.skipped,
    agents: [...counts].map(([text, count]) => `${count}*${text}`),
  };
}
