/**
 * What became of the ACCEPT calls of a journal. It does not say whether the master rejected a call, but an agent
 * reports every task that reaches it, and every operation with an id. Calls are named by the numbers of their events.
 */
import type { LinkId } from '../../../base/core.js';
import type { MasterEvent } from '../../../master/core/events.js';
import { tasksOf } from '../../../master/core/offers/accept.js';
import { reduceMaster } from '../../../master/core/reduce.js';
import type { Framework, MasterState } from '../../../master/core/state.js';
import { intoRows } from '../../../protocol/codec/columns.js';
import type { AgentOperation } from '../../../protocol/messages/agent.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { withOwnWrite } from './registry-writes.js';

/** A task that is never reported counts as rejected if its agent had this long to report it. */
const REPORT_MS = 5000;

/** `unconfirmed`: the agent, the framework or the journal ended before a report was due. */
export type Verdict = 'rejected' | 'unconfirmed';

export interface Evidence {
  /** The tasks of a call that no agent has reported. */
  readonly unreported: Map<number, Map<TaskId, Verdict>>;
  /** The agent on which a call has changed reservations or volumes; null: the call was rejected. */
  readonly agents: Map<number, AgentId | null>;
  /** Whether a rehearsal can add to this: there are unconfirmed tasks, or operations other than launches. */
  isOpen: boolean;
  /** The first call whose race the replay must not decide itself (races.ts). A rehearsal finds it. */
  firstOtherRace: number;
}

interface Launch {
  readonly number: number;
  readonly dueMs: number;
  readonly taskId: TaskId;
  readonly framework: Framework;
  readonly agentLink: LinkId | null;
}

const OF_WORK: ReadonlySet<string> = new Set(['ACCEPT', 'DECLINE', 'STATUS_UPDATE', 'ACKNOWLEDGE']);

/** Whether a master needs the event to know whose a connection is. Without tasks, a drain would end at once. */
function concernsPeers(event: MasterEvent): boolean {
  if (event.type === 'MessageReceived') return !OF_WORK.has(event.message.type);
  if (event.type === 'OperatorCalled') return event.call.type !== 'DRAIN_AGENT';
  return event.type !== 'TimerFired' || (event.timer !== 'allocate' && event.timer !== 'preemption');
}

function keyOf(agentId: AgentId, frameworkId: FrameworkId, taskId: TaskId): string {
  return `${agentId}/${frameworkId}/${taskId}`;
}

class EvidenceReader {
  private readonly evidence: Evidence = {
    unreported: new Map(),
    agents: new Map(),
    isOpen: false,
    firstOtherRace: Infinity,
  };
  /** Launches and operations that await their first report. */
  private readonly launches = new Map<string, Launch>();
  private readonly operations = new Map<string, number>();
  private readonly heardMs = new Map<LinkId, number>();
  private number = 0;
  private nowMs = 0;

  constructor(private readonly state: MasterState) {}

  read(event: MasterEvent): void {
    const { state } = this;
    this.number++;
    this.nowMs = event.at;

    if (event.type === 'MessageReceived') this.readMessage(event);
    else if (event.type === 'LaunchTooLong') {
      const owner = state.links.get(event.link)?.owner;
      if (owner?.type !== 'agent') return;
      for (const taskId of event.taskIds) this.launches.delete(keyOf(owner.agent.id, event.frameworkId, taskId));
    }

    if (concernsPeers(event)) reduceMaster(state, withOwnWrite(state, event), []);
  }

  finish(): Evidence {
    for (const launch of this.launches.values()) this.judge(launch, this.verdictOf(launch));
    return this.evidence;
  }

  private readMessage({ link, message }: Extract<MasterEvent, { type: 'MessageReceived' }>): void {
    const owner = this.state.links.get(link)?.owner;
    if (owner?.type === 'agent') this.heardMs.set(link, this.nowMs);

    if (message.type === 'ACCEPT' && owner?.type === 'framework') this.accepted(owner.framework, message);
    else if (message.type === 'OPERATION_STATUS_UPDATE') this.applied(message.agentId, message.operation);
    else if (message.type === 'REREGISTER_AGENT') {
      const { tasks = [], operations = [], agentInfo } = message;
      for (const { agentId, frameworkId, taskId } of tasks) this.launches.delete(keyOf(agentId, frameworkId, taskId));
      for (const operation of operations) this.applied(agentInfo.id, operation);
    } else if (message.type === 'STATUS_UPDATE' && owner?.type === 'agent') {
      for (const { update } of intoRows([message])) {
        this.launches.delete(keyOf(owner.agent.id, update.frameworkId, update.status.taskId));
      }
    }
  }

  private accepted(framework: Framework, { operations = [] }: MessageOf<'ACCEPT'>): void {
    const { number, evidence, nowMs, state } = this;
    for (const { agentId, taskId } of operations.flatMap(tasksOf)) {
      // A framework uses an id again when it has learned that the first launch has failed.
      const key = keyOf(agentId, framework.id, taskId);
      const former = this.launches.get(key);
      if (former !== undefined && former.number !== number) this.judge(former, 'rejected');

      const agentLink = state.agents.get(agentId)?.link ?? null;
      this.launches.set(key, { number, dueMs: nowMs + REPORT_MS, taskId, framework, agentLink });
    }

    const conversions = operations.filter(({ type }) => type !== 'LAUNCH' && type !== 'LAUNCH_GROUP');
    if (conversions.length === 0) return;

    evidence.isOpen = true;
    if (conversions.every(({ id }) => id !== undefined)) evidence.agents.set(number, null);
    for (const { id } of conversions) if (id !== undefined) this.operations.set(`${framework.id}/${id}`, number);
  }

  private applied(agentId: AgentId | undefined, { frameworkId = '' as FrameworkId, info }: AgentOperation): void {
    const key = `${frameworkId}/${info.id ?? ''}`;
    const number = this.operations.get(key);
    this.operations.delete(key);
    if (number !== undefined && agentId !== undefined) this.evidence.agents.set(number, agentId);
  }

  private verdictOf({ agentLink, framework, dueMs }: Launch): Verdict {
    if (agentLink === null) return 'rejected';

    const isConnected = this.state.links.get(agentLink)?.owner?.type === 'agent';
    const agentEndMs = isConnected ? this.nowMs : (this.heardMs.get(agentLink) ?? 0);
    return Math.min(agentEndMs, framework.unregisteredMs ?? Infinity) < dueMs ? 'unconfirmed' : 'rejected';
  }

  private judge({ number, taskId }: Launch, verdict: Verdict): void {
    const { unreported } = this.evidence;
    if (verdict === 'unconfirmed') this.evidence.isOpen = true;
    unreported.set(number, (unreported.get(number) ?? new Map<TaskId, Verdict>()).set(taskId, verdict));
  }
}

/** Reads a whole journal. `state` is a new master, which is used up. */
export function readEvidence(events: Iterable<MasterEvent>, state: MasterState): Evidence {
  const reader = new EvidenceReader(state);
  for (const event of events) reader.read(event);
  return reader.finish();
}
