/**
 * A simulated cluster: masters with leader election and a registry disk (masters.ts), agents with their disks and
 * executors (hosts.ts), and frameworks. Masters and agents run their real cores; executors and frameworks are models.
 */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import type { AgentConfig } from '../../agent/core/config.js';
import { defined } from '../../base/defined.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { MasterEvent, OperatorCall } from '../../master/core/events.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { parseAttributes } from '../../resources/attributes.js';
import { attributesToMessages } from '../../resources/message-form.js';
import { parseResources } from '../../resources/parse-text.js';
import type { EventSink } from '../../platform/runner/runner.js';
import { reduceFrameworkModel } from '../faults/framework-model.js';
import {
  createFrameworkModel, type FrameworkModelConfig, type FrameworkModelEffect, type FrameworkModelEvent,
  type FrameworkModelState,
} from '../faults/framework-state.js';
import {
  type AgentNode, type ExecutorFate, type ExecutorNode, type ExecutorProcess, Hosts, type Restart,
} from './hosts.js';
import { type MasterProcess, Masters, type MastersOptions } from './masters.js';
import type { Network } from './network.js';
import { type LogSink, type Process, type ProcessOptions, startProcess } from './process.js';
import { RegistryDisk, type WriteFate } from './registry-disk.js';
import type { World } from './world.js';

export type FrameworkProcess = Process<FrameworkModelState, FrameworkModelEvent>;

/** Address of a single master. */
const SINGLE = 'master:5050';

/** Unreachable address, used while there is no leader. */
const NO_LEADER = 'no-leader:5050';

interface Typed {
  readonly type: string;
}

export interface ClusterOptions {
  readonly world: World;
  readonly network: Network;
  readonly engine: EngineFactory;
  readonly seed: number;
  readonly master?: Partial<MasterConfig>;
  readonly agent?: Partial<AgentConfig>;
  /** Number of masters; one leads. */
  readonly masters?: number;
  readonly disk?: RegistryDisk;
  /** Session timeout of the leader, with several masters. */
  readonly sessionMs?: number;
  /** Restart delay of a master that has exited; absent: it stays down. */
  readonly restartMs?: number;
  /** Durations of a registry write, of a checkpoint, and of the detection of a new leader. */
  readonly storeMs: () => number;
  readonly syncMs?: () => number;
  readonly detectMs?: () => number;
  /** Outcome of interrupted writes. */
  readonly writeFate?: () => WriteFate;
  readonly survivesCrash?: () => boolean;
  readonly executorFate: () => ExecutorFate;
  /** Journal of the first master. */
  readonly journal?: EventSink<MasterEvent>;
  readonly log?: LogSink;
  readonly answered?: (request: number, status: number, body: string | undefined) => void;
  readonly recovered?: NonNullable<MastersOptions['recovered']>;
  /** A master has exited by itself. */
  readonly masterEnded?: (name: string, reason: string) => void;
  readonly elected?: (address: string | null) => void;
  /** Called after each event of any core, with its effects. */
  readonly observe?: (owner: string, event: Typed, effects: readonly Typed[]) => void;
  readonly defect: (name: string, error: unknown, event: unknown) => void;
}

export type MasterOptions = Pick<ClusterOptions, 'engine' | 'master' | 'seed'>;

export function masterConfigOf(options: MasterOptions, startMs: number, id = 'M'): MasterConfig {
  const { allocator, ...rest } = options.master ?? {};
  return {
    masterInfo: { id, ip: 0x0100007f, port: 5050, hostname: 'master' },
    startMs,
    awaitsRegistry: true,
    ...rest,
    allocator: { seed: options.seed, ...allocator, engine: options.engine },
  };
}

type Common = Omit<ProcessOptions<unknown, Typed, Typed>, 'core' | 'state' | 'perform' | 'journal'>;

/** The options that all processes of a cluster have. */
export function processOptions(options: ClusterOptions, name: string, host: string): Common {
  const { world, network, log, defect, observe } = options;
  const common = { name, host, world, network, defect, ...(log === undefined ? {} : { log }) };
  if (observe === undefined) return common;
  return { ...common, observe: (event, all, from) => observe(name, event, from === 0 ? all : all.slice(from)) };
}

export class Cluster {
  readonly masters: Masters;
  readonly frameworks = new Map<string, FrameworkProcess>();
  private readonly hosts: Hosts;
  private readonly options: ClusterOptions;
  protected requests = 0;
  private failOvers = 0;

  constructor(options: ClusterOptions) {
    this.options = options;
    const { world, network, seed, storeMs } = options;
    const detectMs = options.detectMs ?? (() => 1);
    this.hosts = new Hosts({
      world,
      network,
      seed,
      common: (name, host) => processOptions(options, name, host),
      executorFate: options.executorFate,
      syncMs: options.syncMs ?? (() => 0),
      survivesCrash: options.survivesCrash ?? (() => false),
      leader: () => this.leader,
      connect: (process, address) => {
        this.connect(process, address);
      },
    });
    this.masters = new Masters({
      count: options.masters ?? 1,
      disk: options.disk ?? new RegistryDisk(),
      world,
      sessionMs: options.sessionMs ?? 10_000,
      restartMs: options.restartMs ?? null,
      storeMs,
      detectMs,
      writeFate: options.writeFate ?? (() => 'lost'),
      config: (id) => masterConfigOf(options, world.nowMs, id),
      common: (name) => processOptions(options, name, name),
      ...(options.journal === undefined ? {} : { journal: options.journal }),
      listen: (address, process) => {
        network.listen(address, process);
      },
      changed: (address) => {
        this.announceLeader(address, detectMs);
      },
      answer: ({ request, status, body }) => options.answered?.(request, status, body),
      ...defined({ ended: options.masterEnded, recovered: options.recovered }),
    });
  }

  /** The leading master, or the last one that led. */
  get master(): MasterProcess {
    return this.masters.leading;
  }

  get agents(): ReadonlyMap<string, AgentNode> {
    return this.hosts.agents;
  }

  get executors(): ReadonlyMap<ContainerId, ExecutorNode> {
    return this.hosts.executors;
  }

  addAgent(name: string, resources: string, attributes = ''): AgentNode {
    return this.hosts.addAgent({
      agentInfo: { hostname: name, port: 5051, attributes: attributesToMessages(parseAttributes(attributes)) },
      resources: parseResources(resources),
      version: '1.0.0',
      workDir: `/var/lib/${name}`,
      ...this.options.agent,
    });
  }

  /** Kills the agent process; its executors may keep running. */
  crashAgent(name: string): void {
    this.hosts.crashAgent(name);
  }

  restartAgent(name: string, how: Restart = 'nothing'): void {
    this.hosts.restartAgent(name, how);
  }

  addFramework(config: FrameworkModelConfig): FrameworkProcess {
    const process = this.startFramework(config.name, createFrameworkModel(config));
    this.frameworks.set(config.name, process);
    return process;
  }

  /** Starts a new framework process with the state of the old one, which may still be running: a framework failover. */
  failOverFramework(name: string): FrameworkProcess {
    const before = this.frameworks.get(name)!;
    const state = createFrameworkModel(before.state.config);
    state.id = before.state.id;
    state.left = before.state.left;
    state.launched = before.state.launched;
    state.launching = before.state.launching;
    state.rounds = before.state.rounds;
    for (const [id, record] of before.state.tasks) state.tasks.set(id, record);
    const process = this.startFramework(`${name}#${++this.failOvers + 1}`, state, before.host);
    this.frameworks.set(name, process);
    return process;
  }

  operate(call: OperatorCall): number {
    const { master } = this;
    master.push({ type: 'OperatorCalled', at: master.now(), request: ++this.requests, call });
    return this.requests;
  }

  /** Kills an executor process. */
  killExecutor(node: ExecutorNode, status: number): void {
    this.hosts.killExecutor(node, status);
  }

  /** Announces the leader to all processes. With a single master there is no election. */
  private announceLeader(address: string | null, detectMs: () => number): void {
    this.options.elected?.(address);
    if ((this.options.masters ?? 1) === 1) return;
    for (const { process } of this.agents.values()) {
      this.later(detectMs(), () => {
        if (process.alive) process.push({ type: 'MasterDetected', at: process.now(), master: this.leader });
      });
    }
    for (const process of this.frameworks.values()) {
      this.later(detectMs(), () => {
        if (process.alive) process.push({ type: 'MasterDetected', at: process.now(), master: this.leader });
      });
    }
  }

  /** Where processes connect to; a single master has a fixed address. */
  private get leader(): string | null {
    if ((this.options.masters ?? 1) === 1) return SINGLE;
    return this.masters.election.leader?.address ?? null;
  }

  private startFramework(name: string, state: FrameworkModelState, host = name): FrameworkProcess {
    const process: FrameworkProcess = startProcess<FrameworkModelState, FrameworkModelEvent, FrameworkModelEffect>({
      ...processOptions(this.options, name, host),
      core: { reduce: reduceFrameworkModel },
      state,
      perform: (effect, self) => {
        if (effect.type === 'Connect') this.connect(self, this.leader ?? NO_LEADER);
      },
    });
    process.push({ type: 'ConnectRequested', at: process.now() });
    return process;
  }

  /** Opens a connection for a model, which gets a `Connected` event. */
  private connect(process: ExecutorProcess | FrameworkProcess, address: string): void {
    const { network } = this.options;
    network.connect(process, address, (end) => {
      if (process.alive) {
        const link = end?.open === true ? process.adopt(end) : null;
        process.push({ type: 'Connected', at: process.now(), link });
      } else if (end !== null) network.close(end, 'not wanted');
    });
  }

  private later(ms: number, happen: () => void): void {
    const { world } = this.options;
    world.schedule(world.nowMs + ms, happen);
  }
}
