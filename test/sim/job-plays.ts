/**
 * Random plays of the job controller: users change jobs at any time while masters, agents, tasks and connections fail.
 * At the end the faults stop, and what runs must be what was asked for.
 */
import { JobCluster } from '../../bench/jobs/submissions/job-cluster.js';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { obstacleFor } from '../../src/jobs/core/after.js';
import { type JobCall, namesOf } from '../../src/jobs/core/events.js';
import { countOf, isService } from '../../src/jobs/core/policies.js';
import { isBetweenRuns, isOver, type Job } from '../../src/jobs/core/state.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import { Network } from '../../src/sim/cluster/network.js';
import { createWorld, type World } from '../../src/sim/cluster/world.js';
import { NAMES, randomCall, randomFile, randomSpec } from './job-choices.js';
import { type Coverage, JobInvariants } from './job-invariants.js';
import { CounterWatch } from './counter-watch.js';

/** Faults that lose no task. */
const MILD_FAULTS = ['master', 'master', 'freeze-master', 'break'] as const;
const FAULTS = [
  ...MILD_FAULTS,
  'agent',
  'disk',
  'reboot',
  'wipe',
  'cut',
  'executor',
  'freeze',
  'drain',
  'drain',
] as const;

const CHAOS_MS = 120_000;
const QUIET_MS = 40 * 60_000;

/** A run with more steps than this is an endless loop. */
const STEP_LIMIT = 400_000;

export interface JobPlay {
  readonly failure: string | null;
  readonly coverage: Coverage;
}

export interface JobPlayOptions {
  readonly engine: EngineFactory;
  readonly log?: (line: string) => void;
}

/** A service whose instances stay healthy. */
function isSteady({
  stored: {
    spec: { labels = {} },
  },
}: Job): boolean {
  return labels['end'] === 'stay' && ['good', 'flaps'].includes(labels['health']!);
}

/** Exactly the wanted instances run, are healthy, and have the current revision. */
function isServing({ stored, instances }: Job, tasks: readonly string[], agents: number): boolean {
  const { everyAgent = false } = stored.spec;
  const count = everyAgent ? agents : countOf(stored.spec);
  return (
    instances.size === count &&
    tasks.length === count &&
    [...instances.values()].every(
      (instance) =>
        (everyAgent || instance.index < count) &&
        instance.task?.isHealthy === true &&
        instance.revision === stored.revision &&
        tasks.includes(instance.task.id),
    )
  );
}

/** An event or an effect. */
interface Observed {
  readonly type: string;
  readonly message?: Message;
  readonly call?: JobCall;
  readonly status?: number;
}

class Play {
  private readonly counters = new CounterWatch();
  readonly world: World = createWorld();
  readonly random: Random;
  readonly network: Network;
  readonly cluster: JobCluster;
  failure: string | null = null;
  private readonly invariants: JobInvariants;
  private isSettling = false;
  private readonly calls = new Map<number, JobCall>();

  constructor(
    seed: number,
    private readonly options: JobPlayOptions,
  ) {
    this.random = createRandom(seed);
    const network = this.random.split('network');
    this.network = new Network({
      world: this.world,
      delayMs: (from, to) => (from === to ? 0 : network.whole(0, 3)),
      timeoutMs: () => network.whole(1000, 20_000),
      deliveredOnBreak: (count) => network.whole(0, count),
      watch: {
        delivered: (from, to, message) => {
          if (['PING', 'PONG', 'HEARTBEAT'].includes(message.type)) return;
          options.log?.(`${this.at()} ${from.name} -> ${to.name} ${JSON.stringify(message).slice(0, 400)}`);
        },
      },
    });
    this.cluster = new JobCluster({
      world: this.world,
      network: this.network,
      engine: options.engine,
      seed,
      master: {
        agentPingTimeoutMs: 2000,
        maxAgentPingTimeouts: 3,
        agentReregisterTimeoutMs: 30_000,
        maxReportedTasks: 1000,
      },
      masters: this.random.whole(1, 3),
      sessionMs: 4000,
      restartMs: 1000,
      storeMs: () => network.whole(0, 30),
      syncMs: () => network.whole(0, 10),
      detectMs: () => network.whole(0, 300),
      writeFate: () => network.pick(['lost', 'made', 'torn'] as const),
      survivesCrash: () => network.chance(0.5),
      executorFate: () => ({ startMs: 10, bootMs: 20, outcome: network.chance(0.03) ? 'dies-at-boot' : 'runs' }),
      jobAnswered: ({ request, status, message }) => {
        options.log?.(`${this.at()} answer ${request}: ${status} ${message}`);
        this.answered(request, status);
      },
      webhook: (notification) => {
        const isDelivered = this.isSettling || network.chance(0.7);
        this.invariants.posted(notification, isDelivered);
        return isDelivered ? { outcome: 'delivered' } : { outcome: 'failed', reason: 'down' };
      },
      observe: (owner, event, effects) => this.observe(owner, event, effects),
      ...(options.log === undefined
        ? {}
        : {
            log: (name, level, text, fields) =>
              level !== 'debug' &&
              options.log!(`${this.at()} ${name} ${level}: ${text} ${JSON.stringify(fields ?? {})}`),
          }),
      defect: (name, error) => this.fail(`${name} threw ${error instanceof Error ? error.stack : String(error)}`),
    });
    this.invariants = new JobInvariants(this.world, this.cluster, (what) => this.fail(what));
  }

  at(): string {
    return ((this.world.nowMs - this.world.startMs) / 1000).toFixed(3);
  }

  fail(what: string): void {
    this.failure ??= `at ${this.at()}: ${what}`;
  }

  run(): JobPlay {
    const { world, cluster, random } = this;
    const agents = random.whole(2, 4);
    for (let n = 1; n <= agents; n++) cluster.addAgent(`a${n}`, 'cpus:12;mem:4096;disk:500;ports:[31000-31099]');
    // A few jobs get many changes.
    const names = Array.from({ length: random.whole(1, 4) }, () => random.pick(NAMES));
    const faults = random.chance(0.25) ? MILD_FAULTS : FAULTS;
    this.invariants.isOnce = faults === MILD_FAULTS;
    const sometime = (happen: () => void): void => this.later(random.whole(100, CHAOS_MS), happen);
    for (const name of names) {
      this.later(random.whole(100, 10_000), () => this.call({ type: 'APPLY', spec: randomSpec(random, name) }));
    }
    for (let n = random.whole(0, 10); n > 0; n--) sometime(() => this.call(randomCall(random, random.pick(names))));
    // The second of two equal files must change nothing.
    for (let n = random.whole(0, 3); n > 0; n--) {
      const file = randomFile(random, names);
      sometime(() => [file, file].forEach((call) => this.call(call)));
    }
    for (let n = random.whole(0, 10); n > 0; n--) sometime(() => this.injectFault(random.pick(faults)));
    // Failovers around the start of a run.
    const dueInMs = 60_000 - (world.startMs % 60_000);
    if (random.chance(0.3)) this.later(dueInMs + random.whole(-10, 80), () => this.injectFault('master'));
    this.runUntil(world.startMs + CHAOS_MS);
    this.settle();
    return { failure: this.failure, coverage: this.invariants.coverage };
  }

  private observe(owner: string, event: Observed, effects: readonly Observed[]): void {
    const {
      invariants,
      cluster: { jobs },
    } = this;
    invariants.noteLosses();
    if (event.message?.type === 'LAUNCH') invariants.taskLaunched(event.message.task);
    if (owner !== jobs?.name) return;
    if (event.type === 'Started') invariants.leaderStarted(jobs.state);
    invariants.controllerChanged(
      jobs.state,
      event.call ?? null,
      effects.some(({ status = 200 }) => status !== 200),
    );
    for (const { message } of effects) {
      if (message?.type === 'KILL') invariants.killSent(message.taskId);
    }
  }

  private call(call: JobCall): void {
    const changesCount =
      call.type === 'SCALE' || (call.type.startsWith('APPLY') && this.cluster.jobs?.state.jobs.has('cron'));
    if (call.type === 'RETRY' || changesCount === true) this.invariants.isOnce = false;
    const request = this.cluster.callJobs(call);
    this.options.log?.(`${this.at()} call ${request} ${JSON.stringify(call)}`);
    this.calls.set(request, call);
  }

  /** What was answered must be in the registry. */
  private answered(request: number, status: number): void {
    const call = this.calls.get(request);
    if (call === undefined || status !== 200) return;
    const { jobs } = this.cluster.masters.disk.view.jobs;
    const isRemoved = (name: string): boolean =>
      [...this.calls.values()].some((other) => other.type === 'REMOVE' && other.name === name);
    const missing = namesOf(call).find((name) => !jobs.has(name) && !isRemoved(name));
    if (missing !== undefined) this.fail(`${call.type} of ${missing} was answered, but the registry does not have it`);
  }

  private injectFault(fault: (typeof FAULTS)[number]): void {
    const { random, cluster, network } = this;
    const agent = random.pick([...cluster.agents.keys()]);
    const forMs = random.pick([random.whole(0, 3000), random.whole(0, 40_000)]);
    this.options.log?.(`${this.at()} fault ${fault} ${agent} ${forMs}`);
    switch (fault) {
      case 'master': {
        const { name } = cluster.master;
        cluster.masters.crash(name);
        this.later(forMs * random.pick([1, 1, 4]), () => cluster.masters.start(name));
        break;
      }
      case 'freeze-master':
        cluster.masters.freeze(cluster.master.name, forMs);
        break;
      case 'agent':
      case 'disk':
      case 'reboot':
      case 'wipe':
        cluster.crashAgent(agent);
        this.later(forMs, () => {
          if (cluster.agents.get(agent)!.process.alive) return;
          cluster.restartAgent(agent, fault === 'wipe' ? 'nothing' : fault === 'reboot' ? 'reboot' : 'disk');
        });
        break;
      case 'cut':
        network.cut('master', agent);
        this.later(forMs, () => network.heal('master', agent));
        break;
      case 'break': {
        const links = network.openLinks();
        if (links.length > 0) network.break(random.pick(links));
        break;
      }
      case 'executor': {
        const executors = [...cluster.executors.values()];
        if (executors.length > 0) cluster.killExecutor(random.pick(executors), 9);
        break;
      }
      case 'drain': {
        const { id: agentId } = cluster.agents.get(agent)!.process.state.info;
        const limit = random.chance(0.5) ? { maxGracePeriodMs: forMs } : {};
        if (agentId !== undefined) cluster.operate({ type: 'DRAIN_AGENT', agentId, ...limit });
        break;
      }
      case 'freeze':
        cluster.agents.get(agent)!.process.freeze(forMs);
        break;
    }
  }

  /** Ends all faults and waits until everything runs as wanted. */
  private settle(): void {
    const { cluster, network, world } = this;
    if (this.failure !== null) return;
    this.options.log?.(`${this.at()} settle`);
    this.isSettling = true;
    network.healAll();
    for (const { name, process } of cluster.agents.values()) {
      process.freeze(0);
      if (!process.alive) cluster.restartAgent(name, 'disk');
    }
    cluster.masters.restore();
    const limitMs = world.nowMs + QUIET_MS;
    let left = ['nothing was checked'];
    while (this.failure === null && left.length > 0 && world.nowMs < limitMs) {
      this.runUntil(world.nowMs + 20_000);
      this.operate();
      left = this.differences();
    }
    if (left.length > 0) this.fail(`did not settle: ${left.slice(0, 5).join('; ')}`);
  }

  /** An operator marks agents gone that will not return, and reactivates those that are drained. */
  private operate(): void {
    const { cluster } = this;
    const { unreachableAgents, draining } = cluster.master.state;
    const present = new Set([...cluster.agents.values()].map(({ process }) => process.state.info.id));
    for (const agentId of unreachableAgents.keys()) {
      if (!present.has(agentId)) cluster.operate({ type: 'MARK_AGENT_GONE', agentId });
    }
    for (const [agentId, { info }] of draining) {
      if (info.state === 'DRAINED') cluster.operate({ type: 'REACTIVATE_AGENT', agentId });
    }
  }

  private differences(): string[] {
    const { cluster, invariants } = this;
    const { jobs } = cluster;
    if (jobs?.alive !== true || !cluster.masters.isOneLeading) return ['no leader'];
    const left = invariants.undelivered().map((id) => `notification ${id} is not delivered`);
    for (const agentId of cluster.master.state.draining.keys()) left.push(`${agentId} is not drained`);
    if (jobs.state.findings !== null) left.push('an intact registry counts as rolled back');
    const running = invariants.running();
    for (const [name, job] of jobs.state.jobs) {
      const own = [...running].filter(([task]) => task.startsWith(`${name}.`));
      for (const [task] of own) running.delete(task);
      const tasks = own.flatMap(([, all]) => all.map(({ taskId }) => taskId));
      const isDue = job.stored.pending !== undefined && obstacleFor(jobs.state, job) === null;
      if (isDue) left.push(`${name} is not updated`);
      const isSettled =
        isService(job.stored.spec) && job.stored.stopped !== true && !job.isHeld
          ? !isSteady(job) || (!jobs.state.updating.has(job) && isServing(job, tasks, cluster.agents.size))
          : this.hasEnded(job, tasks);
      if (!isSettled) left.push(`${name}: ${job.healthy} healthy, ${JSON.stringify(job.counts)}, runs ${tasks.join()}`);
    }
    for (const [name] of running) left.push(`${name} still runs`);
    return left;
  }

  /** A schedule and its chain may never rest; a run must have begun lately, and the next one must be planned. */
  private hasEnded(job: Job, tasks: readonly string[]): boolean {
    const { state } = this.cluster.jobs!;
    const { dueMs, spec, isEndNotified, runs = [] } = job.stored;
    if (job.isHeld) return obstacleFor(state, job) !== null;
    if (isOver(job)) return tasks.length === 0 && (spec.schedule !== undefined || isEndNotified === true);
    const cron = state.jobs.get('cron')?.stored;
    if (spec.after?.['cron'] !== undefined && cron?.dueMs !== undefined) return job.counts.running === tasks.length;
    const isRecent = runs.some(({ startedMs = 0 }) => startedMs > state.nowMs - 120_000);
    const isRunning = isRecent && job.counts.running === tasks.length && job.counts.running > 0;
    return dueMs !== undefined && dueMs > state.nowMs && (isBetweenRuns(job) ? tasks.length === 0 : isRunning);
  }

  private runUntil(atMs: number): void {
    const { world } = this;
    while (this.failure === null && world.nextMs() <= atMs) {
      world.step();
      this.checkCounters();
      if (world.steps > STEP_LIMIT) this.fail('endless loop');
    }
    if (this.failure === null) world.runUntil(atMs);
  }

  private checkCounters(): void {
    const fall = this.counters.scrape(this.cluster, this.world.nowMs);
    if (fall !== null) this.fail(fall);
  }

  private later(ms: number, happen: () => void): void {
    this.world.schedule(this.world.nowMs + ms, happen);
  }
}

export function playJobs(seed: number, options: JobPlayOptions): JobPlay {
  return new Play(seed, options).run();
}
