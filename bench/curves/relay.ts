/**
 * The limit for a master in Node: it exchanges the same messages with the same load generator, and does nothing else.
 * It offers whole agents in turn. It does not allocate, authorize, track tasks, or keep a history.
 */
import { addColumns, type WithColumns } from '../../src/protocol/codec/columns.js';
import type { FrameworkInfo } from '../../src/protocol/messages/framework.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import type { Message, MessageOf } from '../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../../src/protocol/schema/schema.js';

/** Sends the messages of one turn over a connection. */
export type Peer = (messages: readonly WithColumns<Message>[]) => void;

/** Resolves when the value is on disk. */
export type Commit = (key: string, value: unknown) => Promise<unknown>;

interface Agent {
  readonly id: AgentId;
  readonly peer: Peer;
  readonly info: MessageOf<'REGISTER_AGENT'>['agentInfo'];
}

interface Framework {
  readonly peer: Peer;
  readonly info: FrameworkInfo & { readonly id: FrameworkId };
  /** Offers that it gets at the end of this turn. */
  dueOffers: number;
}

const JOBS = { id: 'jobs' as FrameworkId, user: 'nobody', name: 'jobs' };

/** A framework that still has tasks gets two offers for each one that it uses, up to this many in a turn. */
const MAX_OFFERS = 64;

export class Relay {
  /** The ids of agents and frameworks are their positions. */
  private readonly agents: Agent[] = [];
  private readonly frameworks: Framework[] = [];
  private readonly byPeer = new Map<Peer, Framework>();
  private readonly outbox = new Map<Peer, WithColumns<Message>[]>();
  private turns = 0;
  private isFlushDue = false;

  constructor(private readonly commit: Commit) {}

  receive(peer: Peer, message: WithColumns<Message>): void {
    const framework = this.byPeer.get(peer);
    if (framework !== undefined) this.receiveCall(framework, message);
    else if (message.type === 'STATUS_UPDATE') this.update(peer, message);
    else if (message.type === 'SUBSCRIBE') this.subscribe(peer, message.frameworkInfo);
    else if (message.type === 'REGISTER_AGENT') this.register(peer, message.agentInfo);
  }

  /** The first commit of a job, and its launch. */
  async submit(job: JobSpec): Promise<void> {
    const taskId = `${job.name}.0.1` as TaskId;
    const { id: agentId, peer } = this.nextAgent();
    await this.commit(taskId, { job, agentId });

    const resources = Object.entries(job.resources ?? {}).map(([name, amount]) => ({
      name,
      type: 'SCALAR' as const,
      scalar: Number(amount),
    }));
    const task = { name: job.name, taskId, agentId, resources, command: { value: job.command as string } };
    this.send(peer, { type: 'RUN_TASK', frameworkInfo: JOBS, task, launchExecutor: true });
  }

  private register(peer: Peer, info: Agent['info']): void {
    const id = String(this.agents.length) as AgentId;
    this.agents.push({ id, peer, info });
    this.send(peer, { type: 'AGENT_REGISTERED', agentId: id, masterId: 'relay', totalPingTimeoutSeconds: 75 });
  }

  private subscribe(peer: Peer, info: FrameworkInfo): void {
    const id = String(this.frameworks.length) as FrameworkId;
    const framework = { peer, info: { ...info, id }, dueOffers: 0 };
    this.frameworks.push(framework);
    this.byPeer.set(peer, framework);
    this.send(peer, { type: 'SUBSCRIBED', frameworkId: id, heartbeatIntervalSeconds: 15 });
  }

  private receiveCall(framework: Framework, call: WithColumns<Message>): void {
    const { info } = framework;
    if (call.type === 'ACKNOWLEDGE') {
      const { agentId, taskId, uuid, more } = call;
      this.send(
        this.agents[Number(agentId)]!.peer,
        addColumns({ type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId: info.id, taskId, uuid }, more),
      );
    } else if (call.type === 'ACCEPT') {
      for (const task of call.operations?.[0]?.launch?.taskInfos ?? []) {
        this.send(this.agents[Number(task.agentId)]!.peer, {
          type: 'RUN_TASK',
          frameworkInfo: info,
          task,
          launchExecutor: true,
        });
      }
      framework.dueOffers = Math.min(MAX_OFFERS, framework.dueOffers + 2);
    } else if (call.type === 'REVIVE') {
      framework.dueOffers++;
      this.flushSoon();
    } else if (call.type === 'SUPPRESS') framework.dueOffers = 0;
  }

  private update(agent: Peer, { update, more }: WithColumns<MessageOf<'STATUS_UPDATE'>>): void {
    const { frameworkId, status } = update;
    if (frameworkId !== JOBS.id)
      return this.send(this.frameworks[Number(frameworkId)]!.peer, addColumns({ type: 'UPDATE', status }, more));

    const { taskId, uuid, state } = status;
    const rows = more && { taskIds: more.taskIds, uuids: more.uuids! };
    const acknowledge = (): void =>
      this.send(agent, addColumns({ type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId, taskId, uuid: uuid! }, rows));
    if (state === 'TASK_RUNNING') return acknowledge();

    // The second commit of a job.
    const ended = [taskId, ...(more?.taskIds ?? [])];
    void Promise.all(ended.map((id) => this.commit(id, { state }))).then(acknowledge);
  }

  private nextAgent(): Agent {
    return this.agents[this.turns++ % this.agents.length]!;
  }

  private offer(framework: Framework): void {
    const offers = Array.from({ length: framework.dueOffers }, () => {
      const { id: agentId, info } = this.nextAgent();
      return {
        id: String(this.turns) as OfferId,
        frameworkId: framework.info.id,
        agentId,
        hostname: info.hostname,
        resources: info.resources ?? [],
      };
    });
    framework.dueOffers = 0;
    this.send(framework.peer, { type: 'OFFERS', offers });
  }

  private send(peer: Peer, message: WithColumns<Message>): void {
    const queued = this.outbox.get(peer);
    if (queued === undefined) this.outbox.set(peer, [message]);
    else queued.push(message);
    this.flushSoon();
  }

  private flushSoon(): void {
    if (this.isFlushDue) return;

    this.isFlushDue = true;
    setImmediate(() => {
      for (const framework of this.frameworks) if (framework.dueOffers > 0) this.offer(framework);
      for (const [peer, messages] of this.outbox) peer(messages);
      this.outbox.clear();
      this.isFlushDue = false;
    });
  }
}
