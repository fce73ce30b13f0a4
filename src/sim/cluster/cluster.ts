/**
 * A simulated cluster: masters with leader election and a registry disk (masters.ts), agents with their disks and
 * executors (hosts.ts), and frameworks. Masters and agents run their real cores; executors and frameworks are models.
 */
import type { OperatorCall } from '../../master/core/events.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { parseAttributes } from '../../resources/attributes.js';
import { attributesToMessages } from '../../resources/message-form.js';
import { parseResources } from '../../resources/parse-text.js';
import { reduceFrameworkModel } from '../faults/framework-model.js';
import {
  createFrameworkModel,
  type FrameworkModelConfig,
  type FrameworkModelEffect,
  type FrameworkModelEvent,
  type FrameworkModelState,
} from '../faults/framework-state.js';
import { type ClusterOptions, processOptions } from './cluster-options.js';
import { type AgentNode, type ExecutorNode, Hosts, type Restart } from './hosts.js';
import { type MasterProcess, Masters } from './masters.js';
import { connectModel, type Process, startProcess } from './process.js';

export type FrameworkProcess = Process<FrameworkModelState, FrameworkModelEvent>;

/** Address of a single master. */
const SINGLE = 'master:5050';

/** Unreachable address, used while there is no leader. */
const NO_LEADER = 'no-leader:5050';

export class Cluster {
  readonly masters: Masters;
  readonly frameworks = new Map<string, FrameworkProcess>();
  private readonly hosts: Hosts;
  protected requests = 0;
  private failOvers = 0;

  constructor(private readonly options: ClusterOptions) {
    this.hosts = new Hosts(options, () => this.leader);
    this.masters = new Masters(options, (address) => this.announceLeader(address));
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
  private announceLeader(address: string | null): void {
    const { world, elected, masters = 1 } = this.options;
    elected?.(address);
    if (masters === 1) return;
    const agents = [...this.agents.values()].map(({ process }) => process);
    for (const process of [...agents, ...this.frameworks.values()]) {
      world.after(this.masters.detectMs(), () => {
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
        if (effect.type === 'Connect') connectModel(this.options.network, self, this.leader ?? NO_LEADER);
      },
    });
    process.push({ type: 'ConnectRequested', at: process.now() });
    return process;
  }
}
