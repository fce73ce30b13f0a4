/**
 * `mete/testing`: a cluster in virtual time for unit tests of frameworks. Master and agents are the production cores;
 * executors, tasks and the network are models. An hour of the cluster takes milliseconds, and every run is the same.
 */
// The fake timers of test runners replace the global ones.
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { timerMs } from '../../base/duration.js';
import { invalid, MeteError } from '../../base/errors.js';
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { chooseEngine } from '../../allocator/native/create-engine.js';
import { flowOptions, OFFERS_PER_RUN } from '../../daemon/settings/offer-flow.js';
import type { SchedulerEffect, SchedulerInput } from '../../framework/driver/core/events.js';
import { reduceScheduler } from '../../framework/driver/core/reduce-scheduler.js';
import type { SchedulerState } from '../../framework/driver/core/scheduler-state.js';
import type { Drive, SchedulerCore, VirtualMasters } from '../../framework/driver/shell/virtual-masters.js';
import type { MasterConfig } from '../../master/core/config.js';
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { Cluster as SimulatedCluster } from '../../sim/cluster/cluster.js';
import { Network } from '../../sim/cluster/network.js';
import { type Process, startProcess } from '../../sim/cluster/process.js';
import { type Ending, ENDINGS, behaviorLabels } from '../../sim/cluster/task-behavior.js';
import { createWorld, type World } from '../../sim/cluster/world.js';
import type { Call } from '../calls/call.js';
import { checkNames } from '../check-options.js';
import type { Cluster } from '../calls/cluster-types.js';
import { durationMsOf } from '../calls/task-options.js';
import { connectInTest, type TestConnectOptions, type VirtualTime } from './test-calls.js';

export type { TestConnectOptions };

/** Milliseconds, or text such as `3s`. */
export type TestDuration = number | string;

/** How a task behaves. */
export interface TestTask {
  /** Default 1s. */
  readonly runs?: TestDuration;
  /** `stay`: it runs until it is killed; `crash`: its executor ends, too. Default `finish`. */
  readonly end?: Ending;
}

export interface TestClusterOptions {
  /** Default 1. */
  readonly agents?: number;
  /** Resources of each agent; default `cpus:4;mem:4096`. */
  readonly resources?: string;
  readonly task?: (task: TaskInfo) => TestTask;
  /**
   * `master`: offers come as from a master with default flags. `mesos`: as with `--offer-flow mesos`. Absent: all free
   * agents are offered at once, and freed resources with the next allocation cycle.
   */
  readonly flow?: 'master' | 'mesos';
}

export interface Later {
  /** Virtual time from now; default: at once. */
  readonly after?: TestDuration;
}

type Condition = () => boolean | Promise<boolean>;

interface Awaiting {
  readonly untilMs: number;
  readonly fail: (error: unknown) => void;
  readonly call: Call | undefined;
}

const LATENCY_MS = 1;
const PARTITION_TIMEOUT_MS = 5000;
const DEFAULT_LIMIT = '1h';

function masterOptionsOf({ flow }: TestClusterOptions, engine: EngineFactory): Partial<MasterConfig> {
  if (flow === undefined) return {};
  if (!['master', 'mesos'].includes(flow)) throw invalid('flow', flow, 'there is no such flow', 'use master or mesos');

  const { master, allocator } = flowOptions(flow === 'mesos' ? { offerFlow: flow } : {});
  return { ...master, allocator: { ...allocator, offersPerRun: OFFERS_PER_RUN, engine } };
}

export class TestCluster {
  /** The option `masters` of a `SchedulerDriver`. */
  readonly masters: VirtualMasters;
  private readonly world: World = createWorld();
  private readonly network: Network;
  private readonly cluster: SimulatedCluster;
  private drivers = 0;
  /** Callbacks ran since the last pause. */
  private hasNotified = false;
  private defect: unknown = null;
  /** Calls of `run` and `until` that have not returned. */
  private advancing = 0;
  /** Virtual time waits for these. */
  private readonly holds = new Set<Promise<unknown>>();
  /** The calls whose functions are being executed. No virtual time makes them end. */
  private readonly executing = new Set<object | undefined>();
  /** What clients wait for, oldest first. */
  private readonly awaited = new Set<Awaiting>();
  private isServing = false;
  /** The tasks of calls whose duration the test has set, until they run. */
  private readonly timed = new Set<string>();

  constructor(private readonly options: TestClusterOptions) {
    checkNames(options, ['agents', 'resources', 'task', 'flow']);
    const { agents = 1, resources = 'cpus:4;mem:4096' } = options;
    const engine = chooseEngine('typescript').factory;
    this.network = new Network({
      world: this.world,
      delayMs: (from, to) => (from === to ? 0 : LATENCY_MS),
      timeoutMs: () => PARTITION_TIMEOUT_MS,
      deliveredOnBreak: () => 0,
    });
    this.cluster = new SimulatedCluster({
      world: this.world,
      network: this.network,
      engine,
      seed: 1,
      master: masterOptionsOf(options, engine),
      storeMs: () => LATENCY_MS,
      executorFate: () => ({ startMs: 10, bootMs: 20, outcome: 'runs' }),
      defect: (_name, error) => void (this.defect ??= error),
    });
    for (let n = 0; n < agents; n++) this.cluster.addAgent(this.agentName(n), resources);
    const drive: Drive = (...driver) => this.drive(...driver);
    this.masters = { type: 'virtual', drive };
  }

  /** The virtual time in milliseconds since the start. */
  get nowMs(): number {
    return this.world.nowMs - this.world.startMs;
  }

  /** Lets virtual time pass. Async callbacks of frameworks are awaited as far as they need no real time. */
  async run(duration: TestDuration): Promise<void> {
    const untilMs = this.world.nowMs + durationMsOf('duration', duration);
    await this.advance(untilMs, () => false);
    this.world.runUntil(untilMs);
  }

  /** Lets time pass until the condition holds. Rejects with TIMED_OUT after `within` of virtual time, default 1h. */
  async until(condition: Condition, options: { readonly within?: TestDuration } = {}): Promise<void> {
    const { within = DEFAULT_LIMIT } = options;
    if (await this.advance(this.world.nowMs + durationMsOf('within', within), condition)) return;
    const detail = { field: 'condition', value: String(condition), hint: 'allow more time, or look for the fault' };
    throw new MeteError('TIMED_OUT', { ...detail, reason: `it did not hold within ${within}` });
  }

  /**
   * A client as that of `connect`. Its calls are tasks of this cluster, and a function runs in this process when its
   * task finishes. Time passes by itself while a call waits, unless `run` or `until` is in progress.
   */
  connect(options: TestConnectOptions = {}): Promise<Cluster> {
    const withinMs = durationMsOf('within', options.within ?? DEFAULT_LIMIT);
    const time: VirtualTime = {
      masters: this.masters,
      now: () => this.world.nowMs,
      // Jest fakes `process.nextTick`, too.
      soon: (act) => void Promise.resolve().then(act),
      after: (ms, act) => {
        let isCancelled = false;
        this.at(Math.max(0, ms), () => {
          this.hasNotified ||= !isCancelled;
          if (!isCancelled) act();
        });
        return () => (isCancelled = true);
      },
      wait: <T>(promise: Promise<T>, call?: Call) =>
        new Promise<T>((done, fail) => {
          const entry = { untilMs: this.world.nowMs + withinMs, fail, call };
          this.awaited.add(entry);
          promise.finally(() => this.awaited.delete(entry)).then(done, fail);
          if (!this.isServing) void this.serve();
        }),
      hold: (promise, key, realMs) => this.hold(promise, key, realMs),
      hasDuration: (taskId) => this.timed.delete(taskId),
    };
    return connectInTest(time, options);
  }

  private hold(promise: Promise<void>, key: object, realMs: number): void {
    const held = new Promise<void>((done) => {
      const timer = setTimeout(done, timerMs(realMs));
      void promise.then(() => {
        clearTimeout(timer);
        this.executing.delete(key);
        done();
        if (!this.isServing) void this.serve();
      });
    });
    this.executing.add(key);
    this.holds.add(held);
    void held.then(() => this.holds.delete(held));
  }

  /** The oldest wait that virtual time can end. */
  private firstAwaited(): Awaiting | undefined {
    for (const entry of this.awaited) if (!this.executing.has(entry.call)) return entry;
    return undefined;
  }

  /** Lets time pass while clients wait. */
  private async serve(): Promise<void> {
    this.isServing = true;
    await this.settle();
    for (let first = this.firstAwaited(); first !== undefined; first = this.firstAwaited()) {
      if (this.advancing > 0) await pause();
      else if (this.defect !== null || this.world.nextMs() > first.untilMs) {
        const hint = 'add agents, or give connect a longer `within`';
        const value = first.call?.spec.name ?? 'waiting';
        const detail = { field: 'call', value, reason: 'it did not end in virtual time', hint };
        this.awaited.delete(first);
        first.fail(this.defect ?? new MeteError('TIMED_OUT', detail));
        await pause();
      } else if (this.step()) await this.settle();
    }
    this.isServing = false;
  }

  /** The machine of an agent, counted from 0, fails with all its tasks. */
  loseAgent(agent: number, { after = 0 }: Later = {}): void {
    const name = this.nameOf(agent);
    this.at(after, () => {
      for (const executor of [...this.cluster.executors.values()]) {
        if (executor.host === name) this.cluster.killExecutor(executor, 9);
      }
      this.cluster.crashAgent(name);
    });
  }

  /** Restarts an agent; the tasks of frameworks with `checkpoint` run on. An agent that was lost gets a new id. */
  restartAgent(agent: number, { after = 0 }: Later = {}): void {
    const name = this.nameOf(agent);
    this.at(after, () => {
      const isRunning = this.cluster.agents.get(name)!.process.alive;
      this.cluster.restartAgent(name, isRunning ? 'disk' : 'nothing');
    });
  }

  private agentName(agent: number): string {
    return `agent-${agent}`;
  }

  private nameOf(agent: number): string {
    const name = this.agentName(agent);
    if (this.cluster.agents.has(name)) return name;
    const hint = `give a number from 0 to ${this.cluster.agents.size - 1}`;
    throw new MeteError('INVALID_ARGUMENT', { field: 'agent', value: agent, reason: 'there is no such agent', hint });
  }

  private at(after: TestDuration, act: () => void): void {
    this.world.schedule(this.world.nowMs + durationMsOf('after', after), act);
  }

  /** Returns whether the condition holds. */
  private async advance(untilMs: number, condition: Condition): Promise<boolean> {
    this.advancing++;
    try {
      await this.settle(); // drivers that have just been created start
      for (;;) {
        const holds = condition();
        if (holds instanceof Object ? await this.answerOf(holds) : holds) return true;
        if (this.world.nextMs() > untilMs) return false;
        const hasNotified = this.step();
        if (this.defect !== null) throw this.defect as Error;
        if (hasNotified) await this.settle();
      }
    } finally {
      this.advancing--;
    }
  }

  /** An async condition may wait for a call, so time passes by itself meanwhile. */
  private async answerOf(condition: Promise<boolean>): Promise<boolean> {
    this.advancing--;
    try {
      return await condition;
    } finally {
      this.advancing++;
    }
  }

  /** Performs the next event; returns whether callbacks ran. */
  private step(): boolean {
    this.world.step();
    const { hasNotified } = this;
    this.hasNotified = false;
    return hasNotified;
  }

  /** Waits for what callbacks have begun. */
  private async settle(): Promise<void> {
    await pause();
    while (this.holds.size > 0) {
      await Promise.all(this.holds);
      await pause();
    }
  }

  private drive(
    state: SchedulerState,
    perform: (effect: SchedulerEffect) => void,
    fail: (error: unknown) => void,
  ): SchedulerCore {
    const name = `framework-${++this.drivers}`;
    const process = startProcess<SchedulerState, SchedulerInput, SchedulerEffect>({
      name,
      host: name,
      world: this.world,
      network: this.network,
      state,
      core: {
        reduce: (current, event, effects) => {
          const from = effects.length;
          reduceScheduler(current, event, effects);
          for (let i = from; i < effects.length; i++) effects[i] = this.withBehaviors(effects[i]!);
        },
      },
      perform: (effect, self) => {
        if (effect.type === 'ConnectMaster') return this.connectMaster(self, effect.address);
        this.hasNotified = true;
        perform(effect);
      },
      log: (_name, level, text, fields) => perform({ type: 'Log', level, text, ...(fields && { fields }) }),
      defect: (_name, error) => fail(error),
    });
    const push: SchedulerCore['push'] = (event) => {
      process.push(event);
      return 'accepted';
    };
    return { push, now: () => process.now(), state, stop: () => process.crash() };
  }

  private connectMaster(process: Process<SchedulerState, SchedulerInput>, master: string): void {
    this.network.connect(process, master, (end) => {
      if (!process.alive) return;
      const at = process.now();
      if (end?.open === true) process.push({ type: 'MasterLinkOpened', at, link: process.adopt(end), master });
      else process.push({ type: 'MasterUnreachable', at, reason: 'no connection' });
    });
  }

  /** Asks the option `task`. Its fault is that of the test, not of the framework that launches. */
  private behaviorOf(task: TaskInfo): { forMs: number; end: Ending; isTimed: boolean } {
    try {
      const given = this.options.task?.(task) ?? {};
      if ('then' in given) throw invalid('task', 'a promise', 'it must answer at once', 'remove async');
      checkNames(given, ['runs', 'end']);
      const { runs, end = 'finish' } = given;
      if (!ENDINGS.includes(end)) throw invalid('end', end, 'there is no such end', `use ${ENDINGS.join(', ')}`);
      return { forMs: durationMsOf('runs', runs ?? 1000), end, isTimed: runs !== undefined || end === 'stay' };
    } catch (error) {
      this.defect ??= error;
      throw error;
    }
  }

  /** Adds the behavior of launched tasks, which the model of the executor reads. */
  private withBehaviors(effect: SchedulerEffect): SchedulerEffect {
    if (effect.type !== 'Send' || effect.message.type !== 'ACCEPT') return effect;
    const labelled = (task: TaskInfo): TaskInfo => {
      const { isTimed, ...behavior } = this.behaviorOf(task);
      if (task.data?.length === 0 && isTimed) this.timed.add(task.taskId);
      // The model reads the first label of a name, and the task may have its own.
      return { ...task, labels: [...behaviorLabels({ ...behavior, kill: 'obey' }), ...(task.labels ?? [])] };
    };
    const operations = (effect.message.operations ?? []).map((operation) => {
      const { launch, launchGroup } = operation;
      if (launch !== undefined) return { ...operation, launch: { taskInfos: launch.taskInfos.map(labelled) } };
      if (launchGroup === undefined) return operation;
      const taskGroup = { tasks: launchGroup.taskGroup.tasks.map(labelled) };
      return { ...operation, launchGroup: { ...launchGroup, taskGroup } };
    });
    return { ...effect, message: { ...effect.message, operations } as SchedulerCall };
  }
}

function pause(): Promise<void> {
  return new Promise((done) => setImmediate(done));
}

/** Creates a cluster whose agents have registered. */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const cluster = new TestCluster(options);
  await cluster.run('5s');
  return cluster;
}
