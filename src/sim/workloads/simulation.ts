/**
 * Runs a workload in virtual time: the real master core, allocator and runner, with simulated agents and frameworks
 * that use the real protocol. There are no faults; see faults/run-plan.ts for those. The result is a function of
 * workload, settings and seed.
 */
import type { AllocatorOptions } from '../../allocator/state.js';
import { invalid, type MeteError } from '../../base/errors.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { AgentEvent, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { OfferMessage } from '../../protocol/messages/offer.js';
import type { QuotaConfig } from '../../master/core/events.js';
import { parseAttributes } from '../../resources/attributes.js';
import { attributesToMessages, resourcesToMessages } from '../../resources/message-form.js';
import { parseResources } from '../../resources/parse-text.js';
import { quotasOfWorkload } from './model/amounts.js';
import {
  agentReceives, createSimulatedAgent, onTaskTimer, registration, type SimulatedAgent,
} from './model/simulated-agent.js';
import {
  createSimulatedFramework, type FrameworkOutlet, type LaunchedTask, type SimulatedFramework, type TaskStep,
} from './model/framework-state.js';
import { frameworkReceives, onFrameworkTimer, submit, subscription } from './model/simulated-framework.js';
import { sleepMs } from './model/sleep-task.js';
import type { TaskBatch, Workload } from './model/workload.js';
import { createVirtualMaster, type ToMaster, type VirtualMaster } from './virtual-master.js';
import { createWorld, type World } from '../cluster/world.js';

export interface SimulationOptions {
  readonly workload: Workload;
  /** Virtual time; absent: a new instance. */
  readonly world?: World;
  readonly seed: number;
  /** Existing agents and frameworks with their tasks; absent: those of the workload, without tasks. */
  readonly agents?: readonly SimulatedAgent[];
  readonly frameworks?: readonly SimulatedFramework[];
  /** In addition to those of the workload. */
  readonly quotas?: readonly QuotaConfig[];
  readonly allocator: AllocatorOptions;
  readonly master?: Omit<MasterConfig, 'masterInfo' | 'startMs' | 'allocator'>;
  /** Message latency in milliseconds; default 1. */
  readonly latencyMs?: number;
  /** Rewrites messages to the master; absent: unchanged. */
  readonly toMaster?: (message: ToMaster) => ToMaster;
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

export interface Simulation {
  readonly world: World;
  readonly master: VirtualMaster;
  readonly frameworks: readonly SimulatedFramework[];
  readonly submittedTasks: number;
  /** Submitted tasks that have not ended. */
  readonly openTasks: number;
  /** Whether the whole workload has been submitted. */
  readonly isSubmitted: boolean;
  /** Whether the waiting tasks can never run: nothing else has been submitted or has run for ten minutes. */
  readonly isStuck: boolean;
  readonly offers: OfferCounts;
  /**
   * Advances virtual time by `ms`; returns false if `isOver`, checked before every event, became true. Throws MeteError
   * INVALID_ARGUMENT if the master rejects a framework.
   */
  advance(ms: number, isOver?: () => boolean): boolean;
}

interface Counts extends OfferCounts {
  submitted: number;
  open: number;
  running: number;
  isSubmitted: boolean;
  /** Time of the last submission or step of a task. */
  changedMs: number;
}

interface Observer {
  readonly stepped: FrameworkOutlet['stepped'];
  readonly offered: (offer: OfferMessage) => void;
}

interface Driven {
  readonly framework: SimulatedFramework;
  readonly outlet: FrameworkOutlet;
}

const STUCK_MS = 600_000;

/** Reoffer interval as in `mete master`. Nothing fails here, so pings are rare and completed tasks are not kept. */
const MASTER = {
  reofferIntervalMs: 5,
  agentPingTimeoutMs: 900_000,
  heartbeatIntervalMs: 86_400_000,
  maxCompletedTasksPerFramework: 0,
};

export function createSimulation(options: SimulationOptions): Simulation {
  const { workload, seed, allocator, master: config, latencyMs = 1, stepped } = options;
  const world = options.world ?? createWorld();
  const weights = Object.entries(workload.weights ?? {}).map(([role, weight]) => ({ role, weight }));
  const masterConfig = { ...MASTER, weights, ...config, allocator: { seed, ...allocator } };
  const master = createVirtualMaster({ world, latencyMs, config: masterConfig, rewrite: options.toMaster });
  const counts: Counts = {
    submitted: 0,
    open: 0,
    running: 0,
    isSubmitted: false,
    changedMs: world.nowMs,
    made: 0,
    accepted: 0,
    declined: 0,
  };
  const configs = [...quotasOfWorkload(workload), ...(options.quotas ?? [])];
  if (configs.length > 0) master.operate({ type: 'UPDATE_QUOTA', configs, force: true });
  for (const agent of options.agents ?? agentsOf(workload)) addAgent(agent, world, master);
  const driven = workload.frameworks.map((plan, position): Driven => {
    const framework = options.frameworks?.[position] ?? createSimulatedFramework(plan, seed);
    const observer: Observer = {
      stepped(step, task, atMs) {
        if (step === 'launched') counts.running++;
        else if (step !== 'running') counts.running--;
        if (step === 'ended') counts.open--;
        counts.changedMs = atMs;
        stepped?.(step, task, atMs, position);
      },
      offered(offer) {
        counts.made++;
        options.offered?.(offer, position, world.nowMs);
      },
    };
    counts.open += framework.tasks.size;
    for (const task of framework.tasks.values()) observer.stepped('launched', task, world.nowMs);
    return addFramework(framework, world, master, counts, observer);
  });
  scheduleBatches(workload.batches(), world, driven, counts);
  return {
    world,
    master,
    frameworks: driven.map(({ framework }) => framework),
    get submittedTasks() {
      return counts.submitted;
    },
    get openTasks() {
      return counts.open;
    },
    get isSubmitted() {
      return counts.isSubmitted;
    },
    get isStuck() {
      return counts.isSubmitted && counts.running === 0 && world.nowMs - counts.changedMs > STUCK_MS;
    },
    offers: counts,
    advance(ms, isOver) {
      const endMs = world.nowMs + ms;
      while (world.nextMs() <= endMs) {
        if (isOver?.() === true) return false;
        world.step();
      }
      world.runUntil(endMs);
      return true;
    },
  };
}

/** The agents of a workload, numbered from `ordinal + 1`. */
export function* agentsOf(workload: Pick<Workload, 'agents'>, ordinal = -1): Generator<SimulatedAgent> {
  let number = ordinal;
  for (const { count, resources, attributes } of workload.agents) {
    const common = {
      resources: resourcesToMessages(parseResources(resources)),
      attributes: attributesToMessages(parseAttributes(attributes ?? '')),
    };
    for (let i = 0; i < count; i++) yield createSimulatedAgent({ ...common, ordinal: ++number });
  }
}

function addAgent(agent: SimulatedAgent, world: World, master: VirtualMaster): void {
  const send = master.connect(`${agent.hostname}:5051`, (messages) => {
    for (const message of messages) agentReceives(agent, world.nowMs, message as AgentEvent, outlet);
  });
  const outlet = {
    send,
    setTimer: (atMs: number, taskId: Parameters<typeof onTaskTimer>[2]) => {
      world.schedule(atMs, () => {
        onTaskTimer(agent, world.nowMs, taskId, outlet);
      });
    },
  };
  for (const [taskId, { info }] of agent.tasks) {
    const lengthMs = sleepMs(info.command) ?? Infinity;
    if (lengthMs !== Infinity) outlet.setTimer(world.nowMs + lengthMs, taskId);
  }
  send(registration(agent));
}

function addFramework(
  framework: SimulatedFramework,
  world: World,
  master: VirtualMaster,
  offers: OfferCounts,
  { stepped, offered }: Observer,
): Driven {
  const send = master.connect(`${framework.plan.name}:0`, (messages) => {
    for (const message of messages as readonly SchedulerEvent[]) {
      if (message.type === 'ERROR') throw rejectedError(framework, message.message);
      if (message.type === 'OFFERS') message.offers.forEach(offered);
      frameworkReceives(framework, message, world.nowMs, outlet);
    }
  });
  const outlet: FrameworkOutlet = {
    call: (message) => {
      if (message.type === 'ACCEPT') offers.accepted += message.offerIds.length;
      else if (message.type === 'DECLINE') offers.declined += message.offerIds.length;
      send(message);
    },
    stepped,
    setTimer: (atMs, key) => {
      world.schedule(atMs, () => {
        onFrameworkTimer(framework, key, world.nowMs, outlet);
      });
    },
  };
  send(subscription(framework));
  return { framework, outlet };
}

function rejectedError({ plan }: SimulatedFramework, reason: string): MeteError {
  return invalid('framework', plan.name, reason, 'use a framework that masters accept');
}

/** Schedules one batch at a time, so that a long workload is never completely in memory. */
function scheduleBatches(
  batches: Iterable<TaskBatch>,
  world: World,
  driven: readonly Driven[],
  counts: Counts,
): void {
  const source = batches[Symbol.iterator]();
  const next = (): void => {
    const taken = source.next();
    if (taken.done === true) {
      counts.isSubmitted = true;
      return;
    }
    const batch = taken.value;
    world.schedule(world.startMs + batch.atMs, () => {
      const { framework, outlet } = driven[batch.framework]!;
      counts.submitted += batch.count;
      counts.open += batch.count;
      counts.changedMs = world.nowMs;
      submit(framework, batch, world.nowMs, outlet);
      next();
    });
  };
  next();
}
