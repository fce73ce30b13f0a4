/** Simulated agents and frameworks, each with its own connection to a master. Tasks run until they are finished. */
import type { Link } from '../../../src/base/link.js';
import { createDialer, type Dialer } from '../../../src/sim/load/dialer.js';
import { createMeasures } from '../../../src/sim/load/measures.js';
import { createMessageBatcher, type Outbox } from '../../../src/sim/load/message-batcher.js';
import { decodeColumns } from '../../../src/protocol/codec/codec.js';
import type { AgentEvent, Message, SchedulerEvent } from '../../../src/protocol/messages/messages.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import {
  type AgentOutlet,
  agentReceives,
  createSimulatedAgent,
  onTaskTimer,
  registration,
  type SimulatedAgent,
} from '../../../src/sim/workloads/model/simulated-agent.js';
import {
  createSimulatedFramework,
  type FrameworkOutlet,
  type SimulatedFramework,
} from '../../../src/sim/workloads/model/framework-state.js';
import { frameworkReceives, submit, subscription } from '../../../src/sim/workloads/model/simulated-framework.js';
import { DEFAULT_BEHAVIOR, type Need } from '../../../src/sim/workloads/model/workload.js';

const ignore = (): void => undefined;

export class Peers {
  /** `onAgents`: tasks that have arrived at agents; `removed`: those whose end is acknowledged there. */
  readonly counts = { joined: 0, launched: 0, onAgents: 0, running: 0, ended: 0, lost: 0, removed: 0 };
  private readonly agents: { readonly agent: SimulatedAgent; readonly outlet: AgentOutlet }[] = [];
  private readonly frameworks: { readonly framework: SimulatedFramework; readonly outlet: FrameworkOutlet }[] = [];
  private readonly links: Link[] = [];
  private readonly batcher = createMessageBatcher(createMeasures());
  private readonly dialer: Dialer;
  private check: () => void = ignore;
  private fail: (error: unknown) => void = ignore;

  constructor(master: string) {
    const onFault = (error: unknown): void => this.fail(error);
    this.dialer = createDialer({ master: () => master, sources: [], credential: null, onFault, setRefusal: ignore });
  }

  async connect(agents: number, resources: string, roles: readonly string[]): Promise<void> {
    const total = resourcesToMessages(parseResources(resources));
    for (let ordinal = 0; ordinal < agents; ordinal++) {
      this.connectAgent(createSimulatedAgent({ ordinal, resources: total }));
    }
    const behavior = { ...DEFAULT_BEHAVIOR, statesDemand: true };
    for (const role of roles) this.connectFramework(createSimulatedFramework({ name: role, role, behavior }, 1));
    await this.until(({ joined }) => joined === agents + roles.length);
  }

  /** Gives each framework its share of the tasks. */
  submit(tasks: number, need: Need): void {
    const batch = { atMs: 0, framework: 0, job: 1, count: tasks / this.frameworks.length, need, lengthMs: Infinity };
    for (const { framework, outlet } of this.frameworks) submit(framework, { ...batch }, Date.now(), outlet);
  }

  async finishTasks(): Promise<void> {
    for (const { agent, outlet } of this.agents) {
      for (const id of agent.tasks.keys()) onTaskTimer(agent, Date.now(), id, outlet);
    }
    await this.until(({ removed, onAgents }) => removed === onAgents);
  }

  /** Rejects if a connection is lost. */
  until(isDone: (counts: Peers['counts']) => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      this.fail = reject;
      this.check = () => (isDone(this.counts) ? resolve() : undefined);
      this.check();
    });
  }

  close(): void {
    this.dialer.close();
    for (const link of this.links) link.close('the benchmark has ended');
  }

  private connectAgent(agent: SimulatedAgent): void {
    const { counts } = this;
    const { send, sendStatus } = this.open(registration(agent), (message) => {
      const before = agent.tasks.size;
      agentReceives(agent, Date.now(), message as AgentEvent, outlet);
      if (message.type === 'AGENT_REGISTERED') counts.joined++;
      counts[agent.tasks.size > before ? 'onAgents' : 'removed'] += Math.abs(agent.tasks.size - before);
    });
    const outlet = { send, sendStatus, setTimer: ignore };
    this.agents.push({ agent, outlet });
  }

  private connectFramework(framework: SimulatedFramework): void {
    const { send } = this.open(subscription(framework), (message) => {
      frameworkReceives(framework, message as SchedulerEvent, Date.now(), outlet);
      if (message.type === 'SUBSCRIBED') this.counts.joined++;
    });
    const outlet: FrameworkOutlet = { call: send, setTimer: ignore, stepped: (step) => void this.counts[step]++ };
    this.frameworks.push({ framework, outlet });
  }

  private open(first: Message, receive: (message: Message) => void): Outbox {
    const box = this.batcher.open();
    const frame = (_link: Link, bytes: Uint8Array): void => {
      for (const message of decodeColumns(bytes)) receive(message);
      this.check();
    };
    const closed = (_link: Link, reason: string): void => this.fail(new Error(`connection closed: ${reason}`));
    this.dialer.dial({ frame, closed }, (link) => {
      this.links.push((box.link = link));
      box.send(first);
    });
    return box;
  }
}
