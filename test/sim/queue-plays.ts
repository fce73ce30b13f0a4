/**
 * Random plays of the queue on a cluster that is too small: many users, shapes and priorities, with stops, changes of
 * priority, impossible jobs, an array that never ends, and a restart of the master.
 * queue-laws.ts judges them.
 */
import { JobCluster } from '../../bench/jobs/submissions/job-cluster.js';
import { createRandom, type Random } from '../../src/base/random.js';
import { viewJob } from '../../src/jobs/core/view.js';
import { printWhy } from '../../src/master/core/views/why/index.js';
import type { ExplanationJson } from '../../src/protocol/master-responses.js';
import { demandFields } from '../../src/master/core/views/demand.js';
import { PREEMPTION_DEFAULTS } from '../../src/master/core/preemption/settings.js';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import type { Message } from '../../src/protocol/messages/messages.js';
import { Network } from '../../src/sim/cluster/network.js';
import { createWorld } from '../../src/sim/cluster/world.js';
import { type Machine, QueueLaws, type QueuePlay, type Running, type Submitted } from './queue-laws.js';
import { REAL_SETTINGS } from './real-settings.js';
import { playShares } from './share-plays.js';

const { factory: engine } = chooseEngine('typescript');

const STEP_MS = 1000;
const ARRIVAL_STEPS = 40;

/** What a job may take beyond its own run time: a hold, and the steps of the time line. */
const ALLOWANCE_MS = 60_000;

function specOf({ name, role, user, count, cpus, gpus, priority, host, ...job }: Submitted): JobSpec {
  return {
    name,
    role,
    user,
    count,
    priority,
    command: 'x',
    resources: { cpus, mem: 16, ...(gpus === 0 ? {} : { gpus }) },
    labels: { for: String(job.runMs), end: job.isService || job.fails ? 'fail' : 'finish' },
    ...(host === null ? {} : { constraints: { hostname: host } }),
    ...(job.durationMs === null ? {} : { duration: `${job.durationMs}ms` }),
    ...(job.isService ? { restart: 'always' } : job.fails ? { retries: 1 } : {}),
  };
}

const PLAIN = {
  role: '*',
  user: 'ann',
  count: 1,
  cpus: 1,
  gpus: 0,
  priority: 0,
  runMs: 5000,
  durationMs: null,
  host: null,
  isService: false,
  fails: false,
  changedMs: 0,
  wasChanged: false,
  stoppedMs: null,
} as const;

class Play {
  private readonly world = createWorld();
  private readonly machines: Machine[];
  private readonly cluster: JobCluster;
  private readonly laws: QueueLaws;
  private readonly jobs: Submitted[] = [];
  /** Each play uses only some features, so that the laws of the others are checked strictly. */
  private readonly has: Readonly<Record<'durations' | 'priorities' | 'roles' | 'services' | 'preemption', boolean>>;
  /** The job for which `mete why` is called in each step until it starts; null: this play does not call it. */
  private asked: Submitted | null | undefined;
  /** An agent that was started; the checker counts on it from this time on. */
  private joining: { readonly machine: Machine; readonly dueMs: number } | null = null;
  /** The step in which the master restarts; -1: none. Its agents are back within a second, in any order. */
  private readonly restartStep: number;
  private readonly hostnames = new Map<string, string>();

  constructor(
    private readonly random: Random,
    seed: number,
    private readonly log?: (line: string) => void,
  ) {
    const { world } = this;
    const [durations, priorities, roles, services] = [0.35, 0.6, 0.3, 0.3].map((odds) => random.chance(odds));
    const preemption = priorities! && random.chance(0.3);
    this.has = { durations: durations!, priorities: priorities!, roles: roles!, services: services!, preemption };
    this.restartStep = durations! && !services && seed % 2 === 1 ? 10 + (seed % 29) : -1;
    this.machines = Array.from({ length: random.whole(1, 3) }, (_, at) => {
      return { name: `a${at}`, cpus: random.pick([2, 4, 4, 8]), gpus: at === 0 ? 1 : 0 };
    });

    // The default times are longer than most tasks of a play, so two of three plays have shorter ones.
    const times = seed % 3 === 2 ? {} : { waitMs: 4000, noticeMs: 1000, gracePeriodMs: 1000 };
    this.cluster = new JobCluster({
      world,
      engine,
      seed,
      network: new Network({ world, delayMs: () => 1, timeoutMs: () => 5000, deliveredOnBreak: () => 0 }),
      master: { ...REAL_SETTINGS, ...(preemption ? { preemption: { ...PREEMPTION_DEFAULTS, ...times } } : {}) },
      storeMs: () => 2,
      executorFate: () => ({ startMs: 5, bootMs: 5, outcome: 'runs' }),
      jobAnswered: () => undefined,
      observe: (_owner, _event, effects) => {
        for (const { message } of effects as readonly { message?: Message }[]) {
          const isKilled = message?.type === 'EXECUTOR_UPDATE' && message.status.state === 'TASK_KILLED';
          if (isKilled) this.laws.noteKill(message.status.taskId);
        }
      },
      defect: (name, error) => this.laws.violations.push(`${name}: ${error instanceof Error ? error.stack : ''}`),
    });
    for (const machine of this.machines) this.startAgent(machine);
    this.asked = random.chance(0.3) ? undefined : null;
    this.laws = new QueueLaws(this.machines, preemption);
    world.runUntil(world.nowMs + 4000);
  }

  private startAgent({ name, cpus, gpus }: Machine): void {
    this.cluster.addAgent(name, `cpus:${cpus};mem:65536;gpus:${gpus}`);
  }

  private submit(fields: Partial<Submitted>): Submitted {
    const job = { ...PLAIN, name: `j${this.jobs.length}`, changedMs: this.world.nowMs, ...fields };
    this.jobs.push(job);
    this.laws.submit(job);
    this.log?.(`submit ${JSON.stringify(specOf(job))}`);
    this.cluster.callJobs({ type: 'CREATE', spec: specOf(job) });
    return job;
  }

  private anyJob(): Partial<Submitted> {
    const { random, has, machines } = this;
    const isService = has.services && this.jobs.filter((job) => job.isService).length < 2 && random.chance(0.25);
    const runMs = isService ? 25_000 : 1000 * random.whole(3, 12) + 100 * random.whole(0, 4);
    return {
      role: has.roles ? random.pick(['*', 'b']) : '*',
      user: random.pick(['ann', 'bob', 'eve']),
      priority: has.priorities ? random.pick([0, 0, 1, 5]) : 0,
      cpus: isService ? 1 : random.pick([1, 1, 1, 2, 2, 4, 8, 64]),
      gpus: !isService && random.chance(0.15) ? 1 : 0,
      count: isService ? 1 : random.pick([1, 1, 1, 2, 6]),
      host: random.chance(0.15) ? random.pick([...machines.map(({ name }) => name), 'away']) : null,
      durationMs: has.durations && !isService && random.chance(0.75) ? runMs + 1000 * random.whole(2, 20) : null,
      runMs,
      isService,
      fails: !isService && random.chance(0.08),
    };
  }

  private act(): void {
    const { random, world, has } = this;
    if (random.chance(0.3)) this.submit(this.anyJob());
    if (!random.chance(0.1)) return;
    const waiting = this.laws.waiting.filter(({ count, isService }) => count < 100 && !isService);
    if (waiting.length === 0) return;
    const job = random.pick(waiting);
    if (!has.priorities || random.chance(0.6)) return this.stop(job);
    job.priority = random.pick([0, 1, 5, 9]);
    job.changedMs = world.nowMs;
    job.wasChanged = true;
    this.log?.(`priority of ${job.name}: ${job.priority}`);
    this.cluster.callJobs({ type: 'APPLY', spec: specOf(job) });
  }

  private restartMaster(): void {
    this.log?.('restart the master');
    this.cluster.masters.crash('master');
    this.cluster.masters.start('master');
    this.laws.seen.failovers++;
  }

  private stop(job: Submitted): void {
    job.stoppedMs = this.world.nowMs;
    this.log?.(`stop ${job.name}`);
    this.cluster.callJobs({ type: 'STOP', name: job.name });
  }

  /** Law 11. At times the user removes the cause; the other laws then say that the job starts, or has a new cause. */
  private ask(): void {
    const { random, laws, cluster, world } = this;
    if (this.asked === null) return;
    if (this.asked === undefined || !laws.waits(this.asked)) {
      const waiting = this.jobs.slice(-10).filter((job) => laws.waits(job));
      this.asked = waiting.length === 0 ? undefined : random.pick(waiting);
    }
    const job = this.asked;
    const stored = job && cluster.jobs!.state.jobs.get(job.name);
    if (job === undefined || stored === undefined) return;
    const { framework_id: framework, request_id: request } = viewJob(cluster.jobs!.state, stored, 0);
    if (request === undefined) return;
    const { state } = cluster.master;
    const context = { state, nowMs: world.nowMs, visibility: null, request, requestRole: job.role };
    const printed = [...printWhy({ framework, task: null, role: null }, context)].join('');
    const { summary } = JSON.parse(printed) as ExplanationJson;
    this.log?.(summary);
    laws.observeCause(job, summary);
    if (random.chance(0.08)) this.removeCause(job, summary);
  }

  private removeCause(job: Submitted, summary: string): void {
    const holder = this.jobs.find(({ name }) => summary.endsWith(`held for job ${name}.`));
    if (holder !== undefined) return holder.stoppedMs === null ? this.stop(holder) : undefined;
    const name = job.host ?? `a${this.machines.length}`;
    const isPossible = this.joining === null && job.cpus <= 8 && this.machines.every((one) => one.name !== name);
    if (!isPossible || this.machines.length >= 4) {
      this.asked = undefined;
      return;
    }
    this.joining = { machine: { name, cpus: job.cpus, gpus: job.gpus }, dueMs: this.world.nowMs + 2 * STEP_MS };
    this.log?.(`add ${JSON.stringify(this.joining.machine)}`);
    this.startAgent(this.joining.machine);
  }

  private demand(): ReturnType<typeof demandFields>['demand'] & object {
    const { state } = this.cluster.master;
    return [...state.frameworks.values()].flatMap((framework) => demandFields(state, framework).demand ?? []);
  }

  private step(): boolean {
    const { world, cluster, laws } = this;
    world.runUntil(world.nowMs + STEP_MS);
    const { agents, allocator } = cluster.master.state;
    allocator.queue.checkInvariants();
    for (const [id, { info }] of agents) this.hostnames.set(id, info.hostname);
    if (this.joining !== null && world.nowMs >= this.joining.dueMs) {
      this.machines.push(this.joining.machine);
      this.joining = null;
    }
    const running = [...cluster.executors.values()].flatMap(({ process, ended }): Running[] => {
      return (ended || process === null ? [] : [...process.state.tasks.values()]).map(({ info }) => {
        const [job = '', index] = info.name.split('.');
        return { id: info.taskId, job, index: Number(index), host: this.hostnames.get(info.agentId)! };
      });
    });
    const promised = this.has.durations ? this.demand().filter((request) => request.promised === true) : [];
    const promises = new Map(promised.map(({ id = '', planned_start: start = 0 }) => [id, 1000 * start]));
    const places = running.map(({ job, index, host }) => `${job}.${index}@${host}`);
    this.log?.(`${world.nowMs}: ${[...places, ...promises].join(' ')}`);
    laws.observe({ atMs: world.nowMs, running, promises });
    return laws.violations.length === 0;
  }

  run(): QueuePlay {
    const failure = this.play() ?? this.laws.violations[0] ?? null;
    return { failure, seen: this.laws.seen };
  }

  private play(): string | null {
    const { random, laws, world } = this;
    // More than the former limits on the requests and constraints of a role.
    for (let n = random.chance(0.1) ? 110 : 0; n > 0; n--) this.submit({ host: `away${n}`, priority: n % 3 });
    const endless = random.chance(0.5) ? this.submit({ user: 'zoe', count: 100, runMs: 7300, name: 'endless' }) : null;
    for (let step = 0; step < ARRIVAL_STEPS; step++) {
      if (step === this.restartStep) this.restartMaster();
      else this.act();
      if (!this.step()) return null;
      // A restart would lose the stop that may follow the question.
      if (step + 1 !== this.restartStep) this.ask();
    }
    // Law 4: it starts by the time that all others would take one after the other.
    const open = (): Submitted[] => laws.waiting.filter((job) => job !== endless && !job.isService);
    // Also a job that services keep waiting now: it may get their place when they crash.
    const unfinished = this.jobs.filter((job) => laws.waits(job) && job !== endless && !job.isService);
    const allowed = unfinished.map(({ count, runMs, fails }) => count * (fails ? 2 : 1) * (runMs + ALLOWANCE_MS));
    const untilMs = allowed.reduce((sum, ms) => sum + ms, world.nowMs + ALLOWANCE_MS);
    while (open().length > 0) {
      if (world.nowMs > untilMs) return `law 4: ${open()[0]!.name} has not started`;
      if (!this.step()) return null;
    }
    for (const job of this.jobs) if (job.stoppedMs === null) this.stop(job);
    for (let step = 0; step < 3; step++) if (!this.step()) return null;
    const left = this.demand();
    return left.length === 0 ? null : `law 2: demand is left: ${JSON.stringify(left[0])}`;
  }
}

/** Every twentieth play is one of fair-share preemption. */
export function playQueue(seed: number, log?: (line: string) => void): QueuePlay {
  if (seed % 20 === 0) return playShares(createRandom(seed), log);
  return new Play(createRandom(seed), seed, log).run();
}
