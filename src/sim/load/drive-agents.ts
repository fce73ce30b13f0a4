/** The simulated agents of one process, each with its own native connection. */
import { nextBackoffMs } from '../../base/backoff.js';
import type { Link } from '../../base/link.js';
import { startTimer } from '../../base/long-timer.js';
import { decodeColumns } from '../../protocol/codec/codec.js';
import { countRows, type WithColumns } from '../../protocol/codec/columns.js';
import type { AgentEvent } from '../../protocol/messages/messages.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { eachAgent } from '../workloads/model/agent-groups.js';
import { countAgents } from '../workloads/model/amounts.js';
import {
  agentReceives,
  createSimulatedAgent,
  onTaskTimer,
  registration,
  retryUpdates,
  type SimulatedAgent,
  type SimulatedAgentOptions,
  UPDATE_RETRY_MS,
} from '../workloads/model/simulated-agent.js';
import type { AgentGroup } from '../workloads/model/workload.js';
import type { Outbox } from './message-batcher.js';
import { countReceived, type WorkerContext } from './worker-context.js';
import { ReconnectBackoff } from './backoff.js';

/** Sees each message of the master after an agent has handled it. `finish` ends a task of that agent now. */
export type AgentObserver = (
  message: WithColumns<AgentEvent>,
  agent: SimulatedAgent,
  finish: (taskId: TaskId) => void,
) => void;

export interface DrivenAgents {
  /** Number of agents that are currently registered. */
  readonly registered: number;
  /** How often an agent has registered again. */
  readonly reregistered: number;
  /** Tasks of this test's frameworks that are running or whose terminal update is not acknowledged. */
  readonly tasks: () => number;
  /** Retries unacknowledged status updates of some agents; called every few milliseconds. */
  readonly advance: (nowMs: number) => void;
  /** Drops the connection of one agent; the same `unit` (0 to 1) selects the same agent. */
  readonly drop: (unit: number) => void;
  /** Unregisters one agent with all its tasks, and starts a new one like it. */
  readonly replace: (unit: number) => void;
  /** Starts one more agent. */
  readonly add: (resources: string) => void;
  /** `leave`: unregister the agents first. */
  readonly close: (leave: boolean) => void;
}

/** Shared by the agents of a process. */
interface Fleet {
  registered: number;
  reregistered: number;
  /** Of the agents that have not left. Samples are too frequent to visit thousands of agents for it. */
  tasks: number;
  /** Frameworks that are not of this test have launched tasks. */
  hasOthers: boolean;
  readonly observe: AgentObserver | undefined;
}

interface DrivenAgent {
  readonly agent: SimulatedAgent;
  readonly retryUpdates: (atMs: number) => number;
  readonly drop: () => void;
  /** Unregisters the agent. */
  readonly leave: () => void;
  readonly close: (leave: boolean) => void;
}

/** The master's close reason after UNREGISTER_AGENT. */
const UNREGISTERED = /unregistered/;

/** The first wait for the answer to a registration. A master ignores one while it stores another of the same agent. */
const REGISTRATION_RETRY_MS = 3000;

/** Clients look for files at an agent's IP address and port. With the usual port they would ask a real agent there. */
const DISCARD_PORT = 9;

/** Drives agents `worker`, `worker + parts` … of all. */
export function driveAgents(
  groups: readonly AgentGroup[],
  context: WorkerContext,
  observe?: AgentObserver,
): DrivenAgents {
  const all: DrivenAgent[] = [];
  const fleet: Fleet = { registered: 0, reregistered: 0, tasks: 0, hasOthers: false, observe };
  const countOwnTasks = ({ tasks }: SimulatedAgent): number => {
    let count = 0;
    for (const { frameworkInfo } of tasks.values()) if (frameworkInfo.name.endsWith(context.nameSuffix)) count++;
    return count;
  };
  for (const options of eachAgent(groups)) {
    if (options.ordinal % context.workers === context.worker) all.push(driveAgent(options, context, fleet));
  }
  const agentCount = countAgents(groups);
  /** Every agent is visited once per retry interval, a few at each call. */
  let retriedMs = context.nowMs();
  let next = 0;
  const retrySome = (nowMs: number): void => {
    const due = Math.min(all.length, Math.floor(((nowMs - retriedMs) * all.length) / UPDATE_RETRY_MS));
    if (due === 0) return;
    retriedMs = nowMs;
    for (let i = 0; i < due; i++, next++) {
      context.measures.counts.toldAgain += all[next % all.length]!.retryUpdates(nowMs);
    }
  };
  return {
    get registered() {
      return fleet.registered;
    },
    get reregistered() {
      return fleet.reregistered;
    },
    advance: retrySome,
    tasks: () => (fleet.hasOthers ? all.reduce((sum, { agent }) => sum + countOwnTasks(agent), 0) : fleet.tasks),
    drop: (unit) => all[Math.floor(unit * all.length)]?.drop(),
    replace(unit) {
      const position = Math.floor(unit * all.length);
      const previous = all[position];
      if (previous?.agent.isRegistered !== true) return;
      previous.leave();
      context.measures.counts.agentsLeft++;
      all[position] = driveAgent({ ...previous.agent, ordinal: previous.agent.ordinal + agentCount }, context, fleet);
    },
    add(resources) {
      for (const options of eachAgent([{ count: 1, resources }], all.length))
        all.push(driveAgent(options, context, fleet));
    },
    close: (leave) => all.forEach(({ close }) => close(leave)),
  };
}

function driveAgent(options: SimulatedAgentOptions, context: WorkerContext, fleet: Fleet): DrivenAgent {
  const { timers, dialer, batcher, nowMs } = context;
  const agent = createSimulatedAgent({ ...options, nameSuffix: context.nameSuffix, port: DISCARD_PORT });
  const outbox = batcher.open();
  const backoff = new ReconnectBackoff(context.setRefusal);
  let isClosed = false;
  let isLeaving = false;
  let isDropped = false;
  const timerHandler = { due: (atMs: number, key: string) => onTaskTimer(agent, atMs, key as TaskId, outlet) };
  const setTimer = (atMs: number, taskId: TaskId): void => timers.add(atMs, timerHandler, taskId);
  const outlet = { send: outbox.send, sendStatus: outbox.sendStatus, setTimer };
  const finish = (taskId: TaskId): void => onTaskTimer(agent, nowMs(), taskId, outlet);
  /** Rejection by the master on this connection. */
  let refusal: string | null = null;
  const frame = (link: Link, bytes: Uint8Array): void => {
    const messages = decodeColumns(bytes) as AgentEvent[];
    countReceived(context, countRows(messages), bytes.length);
    const atMs = nowMs();
    const wasRegistered = agent.isRegistered;
    const tasksBefore = agent.tasks.size;
    for (const message of messages) {
      if (message.type === 'RUN_TASK') fleet.hasOthers ||= !message.frameworkInfo.name.endsWith(context.nameSuffix);
      if (message.type === 'AGENT_REREGISTERED') fleet.reregistered++;
      const isKnown = agentReceives(agent, atMs, message, outlet);
      fleet.observe?.(message, agent, finish);
      if (isKnown) continue;
      // An agent with an id was removed, which is normal; one without an id was rejected.
      if (agent.id === null && message.type === 'SHUTDOWN_AGENT') {
        context.onFault(new Error(`the master rejected an agent: ${message.message}`));
        refusal = message.message;
      }
      resetAgent(agent, link);
    }
    if (!isLeaving) fleet.tasks += agent.tasks.size - tasksBefore;
    if (!agent.isRegistered || wasRegistered) return;
    fleet.registered++;
    backoff.succeeded();
    if (isLeaving) unregister(agent, outbox); // a failed master did not store the removal
  };
  const closed = (link: Link, reason: string): void => {
    const wasRegistered = agent.isRegistered;
    outbox.link = null;
    agent.isRegistered = false;
    if (wasRegistered) fleet.registered--;
    if (isClosed || (isLeaving && UNREGISTERED.test(reason))) return;
    if (wasRegistered && !isDropped && !isLeaving) context.measures.counts.disconnects++;
    isDropped = false;
    if (wasRegistered) return connect();
    backoff.failed(refusal ?? (link.isRefused === true ? reason : null));
    startTimer(connect, backoff.delayMs).unref();
  };
  const register = (link: Link, waitMs: number): void => {
    outbox.send(registration(agent, context.hasLabels));
    const due = (): void => {
      if (outbox.link === link && !agent.isRegistered && !isClosed) register(link, nextBackoffMs(waitMs));
    };
    timers.add(nowMs() + waitMs, { due }, '');
  };
  const connect = (): void => {
    dialer.dial({ frame, closed }, (link) => {
      outbox.link = link;
      refusal = null;
      register(link, REGISTRATION_RETRY_MS);
    });
  };
  connect();
  return {
    agent,
    retryUpdates: (atMs) => retryUpdates(agent, atMs, outlet),
    drop() {
      isDropped = outbox.link !== null;
      outbox.link?.close('connection dropped by the load test');
    },
    leave() {
      isLeaving = true;
      fleet.tasks -= agent.tasks.size;
      unregister(agent, outbox);
    },
    close(leave) {
      isClosed = true;
      if (leave) unregister(agent, outbox);
      batcher.defer(() => outbox.link?.close('the load test has ended'));
    },
  };
}

function unregister({ id }: SimulatedAgent, { send }: Outbox): void {
  if (id !== null) send({ type: 'UNREGISTER_AGENT', agentId: id });
}

/** The master has removed the agent with all its tasks. It registers as a new agent, as real ones do. */
function resetAgent(agent: SimulatedAgent, link: Link): void {
  agent.id = null;
  agent.tasks.clear();
  link.close('the master removed this agent');
}
