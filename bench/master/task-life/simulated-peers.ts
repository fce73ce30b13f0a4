/**
 * Simulated peers of a master, in memory: agents that run every task at once, and frameworks that fill every offer with
 * tasks. They exchange encoded frames like real ones, with one response frame per received frame. Their CPU time is not
 * measured.
 */
import { decodeFrame, encodeFrames } from '../../../src/protocol/codec/codec.js';
import type { Message, MessageOf } from '../../../src/protocol/messages/messages.js';
import type { AgentId, FrameworkId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo, TaskState } from '../../../src/protocol/messages/task.js';
import type { BenchMaster, LinkFrame } from '../failover/master.js';

export interface PeersSize {
  readonly agents: number;
  readonly frameworks: number;
  /** Task slots of an agent. */
  readonly slots: number;
}

const CAPABILITIES = ['MULTI_ROLE', 'HIERARCHICAL_ROLE', 'RESERVATION_REFINEMENT'];
const TASK_MEM = 512;
const scalar = (name: string, amount: number) => ({ name, type: 'SCALAR' as const, scalar: amount });
const NEEDS = [scalar('cpus', 1), scalar('mem', TASK_MEM)];
const ENVIRONMENT = { variables: [{ name: 'PORT0', value: '31000' }] };
const COMMAND = { value: 'exec ./serve --port $PORT0', environment: ENVIRONMENT };

export class SimulatedPeers {
  readonly links: number;
  /** Tasks whose terminal update has reached their framework. */
  finished = 0;
  private toMaster: LinkFrame[] = [];
  private launched = 0;
  private statuses = 0;
  private readonly ids: AgentId[] = [];
  private readonly frameworkIds: FrameworkId[] = [];

  constructor(
    private readonly master: BenchMaster,
    private readonly size: PeersSize,
  ) {
    this.links = size.agents + size.frameworks;
    for (let link = 0; link < this.links; link++) master.open(link);
    master.onFrame = (link, frame) => this.receive(link, frame);
    for (let i = 0; i < size.agents; i++) this.send(i, [this.registration(i)]);
    this.exchange(Infinity);
  }

  /** Subscribes the frameworks, which starts the first tasks. */
  subscribe(): void {
    const { agents, frameworks } = this.size;
    const capabilities = [{ type: 'MULTI_ROLE' as const }, { type: 'RESERVATION_REFINEMENT' as const }];
    for (let i = 0; i < frameworks; i++) {
      const name = `framework ${i}`;
      const frameworkInfo = { user: 'nobody', name, roles: [`team-${i % 10}`], capabilities, checkpoint: true };
      this.send(agents + i, [{ type: 'SUBSCRIBE', frameworkInfo }]);
    }
  }

  /** Exchanges messages until this many more tasks have finished, or no messages are left. */
  exchange(tasks: number): void {
    const goal = this.finished + tasks;
    while (this.finished < goal) {
      const frames = this.toMaster;
      this.toMaster = [];
      for (const { link, frame } of frames) this.master.receive(link, frame);
      this.master.nowMs += 5;
      this.master.endTurn();
      if (frames.length === 0 && this.toMaster.length === 0 && tasks === Infinity) return;
    }
  }

  private registration(i: number): Message {
    const { slots } = this.size;
    const ports = { name: 'ports', type: 'RANGES' as const, ranges: [{ begin: 31_000, end: 32_000 }] };
    const resources = [scalar('cpus', slots), scalar('mem', slots * TASK_MEM), scalar('disk', 100_000), ports];
    const attributes = [{ name: 'rack', type: 'TEXT' as const, text: `r${i % 100}` }];
    const agentInfo = { hostname: `agent-${i}.cluster.example`, port: 5051, resources, attributes };
    return { type: 'REGISTER_AGENT', agentInfo, version: '1.0.0', capabilities: CAPABILITIES };
  }

  private send(link: number, messages: readonly Message[]): void {
    if (messages.length === 0) return;
    for (const frame of encodeFrames(messages)) this.toMaster.push({ link, frame: frame.slice() });
  }

  private receive(link: number, frame: Uint8Array): void {
    const answers: Message[] = [];
    for (const message of decodeFrame(frame)) {
      if (message.type === 'OFFERS') this.acceptOffers(message, answers);
      else if (message.type === 'UPDATE') this.acknowledge(message, answers);
      else if (message.type === 'RUN_TASK') {
        answers.push(this.status(link, message.frameworkInfo.id!, message.task.taskId, 'TASK_RUNNING'));
      } else if (message.type === 'STATUS_UPDATE_ACKNOWLEDGEMENT' && message.uuid[0] === 0) {
        answers.push(this.status(link, message.frameworkId, message.taskId, 'TASK_FINISHED'));
      } else if (message.type === 'AGENT_REGISTERED') this.ids[link] = message.agentId;
      else if (message.type === 'SUBSCRIBED') this.frameworkIds[link] = message.frameworkId;
    }
    this.send(link, answers);
  }

  private acceptOffers({ offers }: MessageOf<'OFFERS'>, answers: Message[]): void {
    for (const { id, agentId, resources } of offers) {
      const cpus = resources.find(({ name }) => name === 'cpus')?.scalar ?? 0;
      const taskInfos = Array.from({ length: Math.floor(cpus) }, (): TaskInfo => {
        const number = this.launched++;
        const taskId = `service.${number}.instance` as TaskId;
        return { name: 'service', taskId, agentId, resources: NEEDS, command: COMMAND };
      });
      answers.push({ type: 'ACCEPT', offerIds: [id], operations: [{ type: 'LAUNCH', launch: { taskInfos } }] });
    }
  }

  private acknowledge({ status }: MessageOf<'UPDATE'>, answers: Message[]): void {
    const { agentId, taskId, uuid, state } = status;
    if (state === 'TASK_FINISHED') this.finished++;
    if (agentId !== undefined && uuid !== undefined) answers.push({ type: 'ACKNOWLEDGE', agentId, taskId, uuid });
  }

  /** The first byte of the uuid tells whether the update is the last one. */
  private status(link: number, frameworkId: FrameworkId, taskId: TaskId, state: TaskState): Message {
    const uuid = new Uint8Array(16);
    new DataView(uuid.buffer).setUint32(4, this.statuses++);
    uuid[0] = state === 'TASK_FINISHED' ? 1 : 0;
    const timestamp = this.master.nowMs / 1000;
    const agentId = this.ids[link]!;
    const status = { taskId, state, source: 'SOURCE_EXECUTOR' as const, agentId, timestamp, uuid };
    return { type: 'STATUS_UPDATE', update: { frameworkId, agentId, status, timestamp, uuid } };
  }
}
