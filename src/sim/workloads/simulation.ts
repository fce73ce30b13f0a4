/**
 * Runs a workload in virtual time: the real master core, allocator and runner, with simulated agents and frameworks
 * that use the real protocol. There are no faults; see faults/run-play.ts for those. The result is a function of
 * workload, settings and seed.
 */
import type { AllocatorOptions } from '../../allocator/state.js';
import { invalid, type MeteError } from '../../base/errors.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { AgentEvent, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { QuotaConfig } from '../../master/core/events.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { eachAgent } from './model/agent-groups.js';
import { quotasOfWorkload } from './model/amounts.js';
import {
  agentReceives,
  createSimulatedAgent,
  onTaskTimer,
  registration,
  type SimulatedAgent,
} from './model/simulated-agent.js';
import {
  createSimulatedFramework,
  type FrameworkOutlet,
  type LaunchedTask,
  type SimulatedFramework,
  type TaskStep,
} from './model/framework-state.js';
import { frameworkReceives, onFrameworkTimer, submit, subscription } from './model/simulated-framework.js';
import { sleepMs } from './model/sleep-task.js';
import type { TaskBatch, Workload } from './model/workload.js';
import { createVirtualMaster, type MasterObserver, type ToMaster, type VirtualMaster } from './virtual-master.js';
import { createWorld, type World } from '../cluster/world.js';

/** Times since the start of the simulation. */
export interface Pause {
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface SimulationOptions {
  readonly workload: Workload;
  /** Virtual time; absent: a new instance. */
  readonly world?: World;
  readonly seed: number;
  /** Existing agents and frameworks with their tasks; absent: those of the workload, without tasks. */
  readonly agents?: readonly SimulatedAgent[];
  readonly frameworks?: readonly SimulatedFramework[];
  /** When each framework subscribes; absent: at the start. */
  readonly subscribeAtMs?: readonly number[];
  /** For each framework, a time in which it reads no events, as in a long garbage collection. */
  readonly pauses?: readonly (Pause | undefined)[];
  /** In addition to those of the workload. */
  readonly quotas?: readonly QuotaConfig[];
  readonly allocator: AllocatorOptions;
  readonly master?: Omit<MasterConfig, 'masterInfo' | 'startMs' | 'allocator'>;
  /** Message latency in milliseconds; default 1. */
  readonly latencyMs?: number;
  /** The master runs its timers in idle time, too. That is slow, and has the same results. */
  readonly runsIdleTime?: boolean;
  /** Rewrites messages to the master; absent: unchanged. */
  readonly toMaster?: (message: ToMaster) => ToMaster;
  readonly observe?: MasterObserver;
  /** Called for every offer, with the index of its framework. */
  readonly offered?: (offer: OfferMessage, framework: number, atMs: number) => void;
  /** Called for every step of a task, with the index of its framework in the workload. */
  readonly stepped?: (step: TaskStep, task: LaunchedTask, atMs: number, framework: number) => void;
}

/** Number of offers made, accepted with tasks, and declined. */
export interface OfferCounts {
  made: number;
  accepted: number;
  declined: number;
}

const STUCK_MS = 600_000;

/** As in `mete master`. Mesos' flow has no reoffer interval. */
const REOFFER = { reofferIntervalMs: 5 };

/** Nothing fails here, so timers for failures are rare and completed tasks are not kept. */
const MASTER = {
  agentPingTimeoutMs: 900_000,
  heartbeatIntervalMs: 86_400_000,
  registryGcIntervalMs: 86_400_000,
  maxCompletedTasksPerFramework: 0,
};

export class Simulation {
  readonly world: World;
  readonly master: VirtualMaster;
  readonly frameworks: readonly SimulatedFramework[];
  readonly offers: OfferCounts = { made: 0, accepted: 0, declined: 0 };
  submittedTasks = 0;
  /** Submitted tasks that have not ended. */
  openTasks = 0;
  /** Whether the whole workload has been submitted. */
  isSubmitted = false;
  private runningTasks = 0;
  /** Time of the last submission or step of a task. */
  private changedMs: number;
  /** The end of the current `advance`, after which the caller may read or change the master. */
  private advanceEndMs = 0;

  constructor(private readonly options: SimulationOptions) {
    const { workload, seed, allocator, world = createWorld(), latencyMs = 1, observe } = options;
    const weights = Object.entries(workload.weights ?? {}).map(([role, weight]) => ({ role, weight }));
    const reoffer = options.master?.adaptiveOffers === false ? {} : REOFFER;
    const config = { ...MASTER, ...reoffer, weights, ...options.master, allocator: { seed, ...allocator } };
    this.world = world;
    this.changedMs = world.nowMs;
    const quietUntilMs = options.runsIdleTime === true ? undefined : (): number => this.quietUntilMs();
    this.master = createVirtualMaster({ world, latencyMs, config, rewrite: options.toMaster, observe, quietUntilMs });
    const configs = [...quotasOfWorkload(workload), ...(options.quotas ?? [])];
    if (configs.length > 0) this.master.operate({ type: 'UPDATE_QUOTA', configs, force: true });
    const agents = options.agents ?? Array.from(eachAgent(workload.agents), createSimulatedAgent);
    for (const agent of agents) this.addAgent(agent);
    this.frameworks = workload.frameworks.map((plan, position) => {
      return options.frameworks?.[position] ?? createSimulatedFramework(plan, seed);
    });
    const outlets = this.frameworks.map((framework, position) => this.addFramework(framework, position));
    this.scheduleBatch(workload.batches()[Symbol.iterator](), outlets);
  }

  /** Whether the waiting tasks can never run: nothing else has been submitted or has run for ten minutes. */
  get isStuck(): boolean {
    return this.isSubmitted && this.runningTasks === 0 && this.world.nowMs - this.changedMs > STUCK_MS;
  }

  /**
   * Advances virtual time by `ms`; returns false if `isOver`, checked before every event, became true. Throws MeteError
   * INVALID_ARGUMENT if the master rejects a framework.
   */
  advance(ms: number, isOver?: () => boolean): boolean {
    const { world } = this;
    const endMs = world.nowMs + ms;
    this.advanceEndMs = endMs;
    while (world.nextMs() <= endMs) {
      if (isOver?.() === true) return false;
      world.step();
    }
    world.runUntil(endMs);
    return true;
  }

  /** While stated demand waits, time alone changes plans, gangs and preemption, so none may be skipped. */
  private quietUntilMs(): number {
    const isDemanded = this.frameworks.some(
      ({ plan, backlog }) => backlog.count > 0 && plan.behavior.statesDemand === true,
    );
    return isDemanded ? this.world.nowMs : Math.min(this.world.nextMs(), this.advanceEndMs);
  }

  private addAgent(agent: SimulatedAgent): void {
    const { world } = this;
    const send = this.master.connect(`${agent.hostname}:${agent.port}`, (messages) => {
      for (const message of messages) agentReceives(agent, world.nowMs, message as AgentEvent, outlet);
    });
    const setTimer = (atMs: number, taskId: TaskId): void => {
      world.schedule(atMs, () => onTaskTimer(agent, world.nowMs, taskId, outlet));
    };
    const outlet = { send, setTimer };
    for (const [taskId, { info }] of agent.tasks) {
      const lengthMs = sleepMs(info.command) ?? Infinity;
      if (lengthMs !== Infinity) setTimer(world.nowMs + lengthMs, taskId);
    }
    send(registration(agent));
  }

  private addFramework(framework: SimulatedFramework, position: number): FrameworkOutlet {
    const { world, offers, options } = this;
    const pause = options.pauses?.[position];
    const send = this.master.connect(`${framework.plan.name}:0`, function receive(messages): void {
      const elapsedMs = world.nowMs - world.startMs;
      if (pause !== undefined && elapsedMs >= pause.fromMs && elapsedMs < pause.untilMs) {
        world.schedule(world.startMs + pause.untilMs, () => receive(messages));
        return;
      }

      for (const message of messages as readonly SchedulerEvent[]) {
        if (message.type === 'ERROR') throw rejectedError(framework, message.message);
        if (message.type === 'OFFERS') {
          offers.made += message.offers.length;
          for (const offer of message.offers) options.offered?.(offer, position, world.nowMs);
        }
        frameworkReceives(framework, message, world.nowMs, outlet);
      }
    });
    const outlet: FrameworkOutlet = {
      call: (message) => {
        if (message.type === 'ACCEPT') offers.accepted += message.offerIds.length;
        else if (message.type === 'DECLINE') offers.declined += message.offerIds.length;
        send(message);
      },
      stepped: (step, task, atMs) => {
        if (step === 'launched') this.runningTasks++;
        else if (step !== 'running') this.runningTasks--;
        if (step === 'ended') this.openTasks--;
        this.changedMs = atMs;
        options.stepped?.(step, task, atMs, position);
      },
      setTimer: (atMs, key) => {
        world.schedule(atMs, () => onFrameworkTimer(framework, key, world.nowMs, outlet));
      },
    };
    this.openTasks += framework.tasks.size;
    for (const task of framework.tasks.values()) outlet.stepped('launched', task, world.nowMs);

    const subscribeAtMs = options.subscribeAtMs?.[position] ?? 0;
    if (subscribeAtMs === 0) send(subscription(framework));
    else world.schedule(world.startMs + subscribeAtMs, () => send(subscription(framework)));
    return outlet;
  }

  /** Schedules one batch at a time, so that a long workload is never completely in memory. */
  private scheduleBatch(source: Iterator<TaskBatch>, outlets: readonly FrameworkOutlet[]): void {
    const { world } = this;
    const taken = source.next();
    if (taken.done === true) {
      this.isSubmitted = true;
      return;
    }
    const batch = taken.value;
    world.schedule(world.startMs + batch.atMs, () => {
      this.submittedTasks += batch.count;
      this.openTasks += batch.count;
      this.changedMs = world.nowMs;
      submit(this.frameworks[batch.framework]!, batch, world.nowMs, outlets[batch.framework]!);
      this.scheduleBatch(source, outlets);
    });
  }
}

function rejectedError({ plan }: SimulatedFramework, reason: string): MeteError {
  return invalid('framework', plan.name, reason, 'use a framework that masters accept');
}
