/**
 * The agents of a simulated cluster with their disks and executors. This replaces the shell of a real agent: it opens
 * connections, stores checkpoints, starts and ends processes. Executors are separate processes. With checkpointing they
 * survive their agent and reconnect to its next process at the same address.
 */
import type { AgentConfig } from '../../agent/core/config.js';
import { createAgent } from '../../agent/core/create.js';
import type { AgentEffect, AgentEvent, Checkpoint, LaunchExecutor } from '../../agent/core/events.js';
import type { RecoveredAgent } from '../../agent/core/recovered.js';
import { reduceAgent } from '../../agent/core/reduce.js';
import type { AgentState } from '../../agent/core/state.js';
import { mix32, nameSalt } from '../../base/mix32.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { AgentDisk } from './agent-disk.js';
import { type ClusterOptions, processOptions } from './cluster-options.js';
import {
  createExecutorModel,
  type ExecutorModelEffect,
  type ExecutorModelEvent,
  type ExecutorModelState,
  reduceExecutorModel,
} from './executor-model.js';
import { connectModel, type Process, startProcess } from './process.js';

export type AgentProcess = Process<AgentState, AgentEvent>;
export type ExecutorProcess = Process<ExecutorModelState, ExecutorModelEvent>;

export interface AgentNode {
  readonly name: string;
  readonly config: Omit<AgentConfig, 'seed'>;
  readonly disk: AgentDisk;
  process: AgentProcess;
  /** Number of starts. */
  runs: number;
  /** Number of attempts to connect to a master. */
  attempts: number;
}

export interface ExecutorNode {
  readonly name: string;
  /** Name of its agent. */
  readonly host: string;
  readonly launch: LaunchExecutor;
  /** The process was forked, but may not run yet. */
  forked: boolean;
  /** Null until it can connect. */
  process: ExecutorProcess | null;
  ended: boolean;
}

/**
 * What an agent keeps over a restart. `nothing`: its disk is wiped; `disk`: everything; `reboot`: its disk, but no
 * processes.
 */
export type Restart = 'nothing' | 'disk' | 'reboot';

export class Hosts {
  readonly agents = new Map<string, AgentNode>();
  readonly executors = new Map<ContainerId, ExecutorNode>();
  private pids = 100;

  /** `leader`: the address of the leading master, as a new process detects it. */
  constructor(
    private readonly options: ClusterOptions,
    private readonly leader: () => string | null,
  ) {}

  addAgent(config: Omit<AgentConfig, 'seed'>): AgentNode {
    const name = config.agentInfo.hostname;
    const disk = new AgentDisk();
    const node = { name, config, disk, runs: 0, attempts: 0 } as Omit<AgentNode, 'process'> as AgentNode;
    this.agents.set(name, node);
    this.startAgent(node, null);
    return node;
  }

  /** Kills the agent process; executors that are not forked yet are lost. */
  crashAgent(name: string): void {
    const node = this.agents.get(name);
    if (node?.process.alive !== true) return;
    node.process.crash();
    node.disk.interrupt(this.options.survivesCrash?.() ?? false);
    for (const executor of this.executorsOf(name)) if (!executor.forked) this.removeExecutor(executor);
  }

  /** Starts a new process. Without its checkpoint it ends running executors, as real agents end orphans. */
  restartAgent(name: string, how: Restart): void {
    const node = this.agents.get(name)!;
    this.crashAgent(name);
    if (how === 'nothing') node.disk.wipe();
    if (how !== 'disk') for (const executor of this.executorsOf(name)) this.killExecutor(executor, 9);
    if (how === 'reboot') node.disk.forgetRuns();
    this.startAgent(node, node.disk.recover());
  }

  /** Kills an executor process. */
  killExecutor(node: ExecutorNode, status: number): void {
    if (node.ended) return;
    this.removeExecutor(node);
    node.process?.crash();
    const { process } = this.agents.get(node.host)!;
    const { containerId } = node.launch;
    if (process.alive) process.push({ type: 'ExecutorExited', at: process.now(), containerId, status });
  }

  private executorsOf(host: string): ExecutorNode[] {
    return [...this.executors.values()].filter((node) => node.host === host);
  }

  private removeExecutor(node: ExecutorNode): void {
    node.ended = true;
    this.executors.delete(node.launch.containerId);
  }

  private startAgent(node: AgentNode, recovered: RecoveredAgent | null): void {
    const { network, seed } = this.options;
    const { name, config } = node;
    const id = recovered?.agentInfo?.id;
    const agentInfo = id === undefined ? config.agentInfo : { ...config.agentInfo, id };
    const seeded = { ...config, agentInfo, seed: mix32(mix32(seed ^ nameSalt(name)) + node.runs++) };
    const process: AgentProcess = startProcess<AgentState, AgentEvent, AgentEffect>({
      ...processOptions(this.options, name, name),
      core: { reduce: reduceAgent },
      state: createAgent(seeded, recovered),
      persist: (effects, done) => this.persist(node, effects, done),
      perform: (effect, self) => {
        this.performAgent(effect, self);
      },
    });
    node.process = process;
    network.listen(`${name}:5051`, process);
    if (recovered !== null && recovered.frameworks.length > 0) this.beginRecovery(process);
    process.push({ type: 'MasterDetected', at: process.now(), master: this.leader() });
  }

  /** Running executors are kept; exits during the downtime are reported. */
  private beginRecovery(process: AgentProcess): void {
    const at = process.now();
    process.push({ type: 'RecoveryBegan', at });
    for (const containerId of process.state.recovering) {
      if (!this.executors.has(containerId)) process.push({ type: 'ExecutorExited', at, containerId, status: -1 });
    }
  }

  private persist(node: AgentNode, effects: readonly AgentEffect[], done: () => void): boolean {
    const checkpoints = effects.filter((effect): effect is Checkpoint => effect.type === 'Checkpoint');
    if (checkpoints.length === 0) return false;
    const { process, disk } = node;
    disk.begin(checkpoints);
    const syncMs = this.options.syncMs?.() ?? 0;
    if (syncMs === 0) {
      disk.finish();
      return false;
    }
    this.options.world.after(syncMs, () => {
      if (!process.alive || node.process !== process) return;
      disk.finish();
      done();
    });
    return true;
  }

  private performAgent(effect: AgentEffect, agent: AgentProcess): void {
    const { network } = this.options;
    switch (effect.type) {
      case 'ConnectMaster': {
        const node = this.agents.get(agent.name)!;
        const attempt = ++node.attempts;
        network.connect(agent, effect.address, (end) => {
          const isWanted = agent.alive && attempt === node.attempts;
          if (end === null) {
            if (isWanted) agent.push({ type: 'MasterUnreachable', at: agent.now() });
          } else if (isWanted && end.open) {
            agent.push({ type: 'MasterLinkOpened', at: agent.now(), link: agent.adopt(end), master: effect.address });
          } else network.close(end, 'not wanted');
        });
        break;
      }
      case 'LaunchExecutor':
        this.launchExecutor(effect, agent);
        break;
      case 'DestroyExecutor': {
        const node = this.executors.get(effect.containerId);
        if (node !== undefined) this.options.world.after(1, () => void this.killExecutor(node, 9));
        break;
      }
      case 'Exit': {
        const node = this.agents.get(agent.name)!;
        agent.crash();
        if (effect.forGood) node.disk.wipe();
        break;
      }
      default:
    }
  }

  private launchExecutor(launch: LaunchExecutor, agent: AgentProcess): void {
    const { containerId } = launch;
    const fate = this.options.executorFate();
    const name = `${agent.name}/${launch.executorId}`;
    const node: ExecutorNode = { name, host: agent.name, launch, forked: false, process: null, ended: false };
    this.executors.set(containerId, node);
    this.options.world.after(fate.startMs, () => {
      if (node.ended || !agent.alive) return;
      if (fate.outcome === 'cannot-start') {
        this.removeExecutor(node);
        agent.push({ type: 'ExecutorFailedToStart', at: agent.now(), containerId, message: 'cannot start' });
        return;
      }
      node.forked = true;
      agent.push({ type: 'ExecutorStarted', at: agent.now(), containerId, pid: this.pids++ });
      this.options.world.after(fate.bootMs, () => {
        if (node.ended || fate.outcome === 'never-subscribes') return;
        if (fate.outcome === 'dies-at-boot') this.killExecutor(node, 256);
        else this.startExecutor(node);
      });
    });
  }

  private startExecutor(node: ExecutorNode): void {
    const { frameworkId, executorId, containerId, environment, task } = node.launch;
    const checkpoint = environment['MESOS_CHECKPOINT'] === '1';
    const address = `${node.host}:5051`;
    node.process = startProcess<ExecutorModelState, ExecutorModelEvent, ExecutorModelEffect>({
      ...processOptions(this.options, node.name, node.host),
      core: { reduce: reduceExecutorModel },
      state: createExecutorModel({ frameworkId, executorId, containerId, checkpoint, single: task !== null }),
      perform: (effect, self) => {
        if (effect.type === 'Connect') connectModel(this.options.network, self, address);
        else if (effect.type === 'Exit') this.options.world.after(1, () => void this.killExecutor(node, effect.status));
      },
    });
    connectModel(this.options.network, node.process, address);
  }
}
