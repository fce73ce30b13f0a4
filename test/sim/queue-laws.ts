/**
 * The laws of docs/run/queue.md, checked from outside. The checker knows what was submitted, the sizes of the agents,
 * which tasks really run, and which starts were promised. It imports nothing of mete.
 */
export interface Size {
  readonly cpus: number;
  readonly gpus: number;
}

export interface Machine extends Size {
  readonly name: string;
}

export interface Submitted extends Size {
  readonly name: string;
  readonly role: string;
  readonly user: string;
  readonly count: number;
  /** How long an instance really runs; that of a service crashes then. */
  readonly runMs: number;
  readonly durationMs: number | null;
  readonly host: string | null;
  readonly isService: boolean;
  /** Each instance fails, and has one retry. */
  readonly fails: boolean;
  priority: number;
  /** Of its submission, or of the last change of its priority. */
  changedMs: number;
  wasChanged: boolean;
  stoppedMs: number | null;
}

export interface Running {
  readonly id: string;
  readonly job: string;
  readonly index: number;
  readonly host: string;
}

export interface Sample {
  readonly atMs: number;
  readonly running: readonly Running[];
  /** By job. */
  readonly promises: ReadonlyMap<string, number>;
}

export interface QueuePlay {
  readonly failure: string | null;
  readonly seen: Readonly<Record<string, number>>;
}

/** The time that master, agent and executor may take to react. */
const SLACK_MS = 4000;
const OVERTAKE_MS = 10_000;

interface Progress {
  /** The hosts of the runs of each index that were not preempted. */
  readonly runs: Map<number, string[]>;
  /** Since when it has had a waiting instance without interruption; and when it last had one. */
  waitingSinceMs: number | null;
  waitedMs: number;
  /** When it last waited and fitted an agent, if only by preempting services. */
  claimedMs: number;
  promise: { readonly startMs: number; readonly madeMs: number } | null;
}

/** What each user held before and after the tasks of a step ended; a start may lie anywhere between. */
type Held = Readonly<Record<'most' | 'least', ReadonlyMap<string, Size>>>;

const NOTHING: Size = { cpus: 0, gpus: 0 };

function fitsInto(need: Size, free: Size): boolean {
  return need.cpus <= free.cpus && need.gpus <= free.gpus;
}

export class QueueLaws {
  readonly violations: string[] = [];
  /** What the plays have exercised. */
  readonly seen = {
    starts: 0,
    held: 0,
    promises: 0,
    restarts: 0,
    retries: 0,
    preemptions: 0,
    contests: 0,
    causes: 0,
    failovers: 0,
  };
  private readonly progress = new Map<Submitted, Progress>();
  private readonly byName = new Map<string, Submitted>();
  private readonly tasks = new Map<string, Running & { readonly startMs: number }>();
  private readonly killed = new Set<string>();
  private readonly idleSince = new Map<string, number>();
  private readonly misexplainedSince = new Map<Submitted, number>();
  private nowMs = 0;

  constructor(
    private readonly machines: readonly Machine[],
    private readonly mayPreempt: boolean,
  ) {}

  submit(job: Submitted): void {
    this.byName.set(job.name, job);
    const times = { waitingSinceMs: null, waitedMs: -Infinity, claimedMs: -Infinity };
    this.progress.set(job, { ...times, runs: new Map(), promise: null });
  }

  /** The jobs with instances that have not started, although an agent could run them beside its services. */
  get waiting(): Submitted[] {
    const jobs = [...this.progress.keys()];
    return jobs.filter((job) => this.waits(job) && this.machines.some((machine) => this.couldUse(job, machine)));
  }

  /** An executor has killed this task. A kill in the last second of a task does not show in the samples. */
  noteKill(taskId: string): void {
    this.killed.add(taskId);
  }

  observe({ atMs, running, promises }: Sample): void {
    this.nowMs = atMs;
    const present = new Set(running.map(({ id }) => id));
    const most = this.heldByUsers();
    const startedBefore = new Map(running.map(({ job }) => [job, this.startedIndices(job)]));
    for (const task of this.tasks.values()) if (!present.has(task.id)) this.ended(task);
    const started = running.filter(({ id }) => !this.tasks.has(id));
    const held = { most, least: this.heldByUsers() };
    for (const task of started) this.record(task);
    for (const { job } of started) this.endWait(job, startedBefore.get(job)!);
    const { waiting } = this;
    for (const task of started) this.checkStart(this.byName.get(task.job)!, task, waiting, held);
    const isWaiting = new Set(waiting);
    for (const [job, progress] of this.progress) {
      progress.waitingSinceMs = isWaiting.has(job) ? (progress.waitingSinceMs ?? atMs) : null;
      if (isWaiting.has(job)) progress.waitedMs = atMs;
      if (this.waits(job) && this.machines.some((machine) => this.suits(job, machine))) progress.claimedMs = atMs;
      this.checkPromise(job, progress, promises.get(job.name));
    }
    this.checkIdle(waiting);
    for (const job of waiting) if (job.isService) this.checkService(job);
  }

  /** Law 11: the first sentence of `mete why` for a job that waits. It may lag behind a change for a moment. */
  observeCause(job: Submitted, summary: string): void {
    if (!this.waits(job) || this.isTrueCause(job, summary)) {
      this.seen.causes++;
      this.misexplainedSince.delete(job);
      return;
    }
    const sinceMs = this.misexplainedSince.get(job) ?? this.nowMs;
    this.misexplainedSince.set(job, sinceMs);
    if (this.nowMs - sinceMs >= SLACK_MS) this.violate(11, summary);
  }

  private isTrueCause(job: Submitted, summary: string): boolean {
    const suitable = this.machines.filter((machine) => this.suits(job, machine));
    const roomy = suitable.filter((machine) => fitsInto(job, this.freeOn(machine)));
    if (/(the largest|no) (suitable )?agent has|constraints/.test(summary)) return suitable.length === 0;
    if (suitable.length === 0) return false;
    if (/services leave too little/.test(summary)) return !suitable.some((machine) => this.couldUse(job, machine));
    if (/the largest free agent has|no free resources|fits into the free/.test(summary)) return roomy.length === 0;
    if (/held for planned starts/.test(summary)) return this.hasPlans() && roomy.length > 0;
    if (/it avoids/.test(summary)) return job.fails;
    const [, host, name = ''] = /resources of (\w+).* are held for job (\w+)/.exec(summary) ?? [];
    const holder = this.byName.get(name);
    const machine = roomy.find((one) => one.name === host);
    return holder !== undefined && machine !== undefined && this.waits(holder) && this.suits(holder, machine);
  }

  private violate(law: number, text: string): void {
    this.violations.push(`law ${law} at ${this.nowMs} ms: ${text}`);
  }

  private tasksOf(job: Submitted): Running[] {
    return [...this.tasks.values()].filter((task) => task.job === job.name);
  }

  waits(job: Submitted): boolean {
    if (job.stoppedMs !== null) return false;
    if (job.isService) return this.tasksOf(job).length < job.count;
    const { runs } = this.progress.get(job)!;
    if (runs.size < job.count) return true;
    const isRunning = (index: number): boolean => this.tasksOf(job).some((task) => task.index === index);
    return job.fails && [...runs].some(([index, hosts]) => hosts.length < 2 && !isRunning(index));
  }

  private waitedMs(job: Submitted): number {
    return this.nowMs - Math.max(job.changedMs, this.progress.get(job)!.waitingSinceMs ?? this.nowMs);
  }

  private freeOn({ name, cpus, gpus }: Machine, counts: (job: Submitted) => boolean = () => true): Size {
    const free = { cpus, gpus };
    for (const { host, job } of this.tasks.values()) {
      const spec = this.byName.get(job)!;
      if (host !== name || !counts(spec)) continue;
      free.cpus -= spec.cpus;
      free.gpus -= spec.gpus;
    }
    return free;
  }

  private suits(job: Submitted, machine: Machine): boolean {
    return (job.host ?? machine.name) === machine.name && fitsInto(job, machine);
  }

  private couldUse(job: Submitted, machine: Machine): boolean {
    return (
      this.suits(job, machine) &&
      fitsInto(
        job,
        this.freeOn(machine, ({ isService }) => isService),
      )
    );
  }

  private heldByUsers(): Map<string, Size> {
    const held = new Map<string, Size>();
    for (const task of this.tasks.values()) {
      const { role, user, cpus, gpus, isService } = this.byName.get(task.job)!;
      const before = held.get(`${role} ${user}`) ?? NOTHING;
      if (!isService) held.set(`${role} ${user}`, { cpus: before.cpus + cpus, gpus: before.gpus + gpus });
    }
    return held;
  }

  private record(task: Running): void {
    const job = this.byName.get(task.job)!;
    const progress = this.progress.get(job)!;
    this.tasks.set(task.id, { ...task, startMs: this.nowMs });
    const before = progress.runs.get(task.index) ?? [];
    progress.runs.set(task.index, [...before, task.host]);
    progress.promise = null;
    this.misexplainedSince.delete(job);
    this.seen.starts++;
    if (before.length > 0) this.seen[job.isService ? 'restarts' : 'retries']++;
    const hasServices = [...this.byName.values()].some(({ isService }) => isService);
    // After three failures on an agent, the job avoids that one, too.
    const runsOn = (name: string): number => [...progress.runs.values()].flat().filter((host) => host === name).length;
    const hasOther =
      job.fails &&
      this.machines.some((machine) => {
        return machine.name !== task.host && this.suits(job, machine) && runsOn(machine.name) < 3;
      });
    if (before.at(-1) === task.host && hasOther && !hasServices && !this.mayPreempt && this.seen.failovers === 0) {
      this.violate(9, `${task.id} is retried on the agent on which it has failed`);
    }
  }

  private startedIndices(name: string): number[] {
    return [...this.progress.get(this.byName.get(name)!)!.runs.keys()];
  }

  /** A wait ends when the last instance starts. If another one is preempted before the next sample, a new wait begins. */
  private endWait(name: string, startedBefore: readonly number[]): void {
    const job = this.byName.get(name)!;
    const started = new Set([...startedBefore, ...this.startedIndices(name)]);
    if (!job.isService && !job.fails && started.size === job.count) this.progress.get(job)!.waitingSinceMs = null;
  }

  /** Law 2: only a job that waits may preempt. */
  private ended(task: Running & { readonly startMs: number }): void {
    this.tasks.delete(task.id);
    const job = this.byName.get(task.job)!;
    const isEarly = this.killed.delete(task.id) || this.nowMs - task.startMs < job.runMs - 1000;
    if (job.stoppedMs !== null || !isEarly) return;
    this.seen.preemptions++;
    const { runs } = this.progress.get(job)!;
    runs.get(task.index)!.pop();
    if (runs.get(task.index)!.length === 0) runs.delete(task.index);
    const hasClaimant = [...this.progress].some(([other, { claimedMs }]) => {
      const isJustChanged = [job, other].some((one) => one.wasChanged && this.nowMs - one.changedMs <= 2000);
      const isHigher = other.priority > job.priority || isJustChanged;
      return other.role === job.role && other !== job && isHigher && this.nowMs - claimedMs <= 1500;
    });
    if (!this.mayPreempt || !hasClaimant) this.violate(2, `${task.id} was killed for no waiting job`);
  }

  /** Laws 2, 5, 6 and 8: nothing starts before a job that comes first and could have taken its place. */
  private checkStart(job: Submitted, task: Running, waiting: readonly Submitted[], held: Held): void {
    if (this.nowMs - (job.stoppedMs ?? Infinity) > SLACK_MS) this.violate(2, `${task.id} has started after its stop`);
    if (job.wasChanged && this.nowMs - job.changedMs < SLACK_MS) return;
    const isUniform = waiting.every(({ cpus, gpus, host }) => cpus === job.cpus && gpus === job.gpus && host === null);
    for (const other of waiting) {
      if (other.role !== job.role || other.fails || this.waitedMs(other) < SLACK_MS) continue;
      if (!fitsInto(other, job) || (other.host ?? task.host) !== task.host) continue;
      const isShorter = (other.durationMs ?? Infinity) <= (job.durationMs ?? Infinity);
      if (!isShorter && !(isUniform && waiting.length <= 2)) continue;
      this.seen.contests++;
      if (other.priority > job.priority) this.violate(6, `${task.id} has started before ${other.name}`);
      if (other.priority !== job.priority || job.isService) continue;
      if (other.isService) this.violate(8, `${task.id} has started before the service ${other.name}`);
      // Larger jobs may have a hold, and those with a duration a promise.
      const mayHaveHold = job.cpus > 1 || job.gpus > 0 || job.host !== null || job.fails;
      if (mayHaveHold || this.hasSeveralLines(job) || this.hasPlans() || this.mayPreempt) continue;
      const own = held.least.get(`${job.role} ${job.user}`) ?? NOTHING;
      const others = held.most.get(`${other.role} ${other.user}`) ?? NOTHING;
      const isFreshlyEnded = [...this.tasks.values()].filter(({ startMs }) => startMs === this.nowMs).length > 1;
      if (others.gpus === 0 && own.cpus > others.cpus + 2 && !isFreshlyEnded) {
        this.violate(5, `${task.id} has started with ${own.cpus} cpus of its user, before ${other.name}`);
      }
    }
  }

  /** Its user's jobs for GPUs or certain agents start apart from it, so its claim may date from a smaller share. */
  private hasSeveralLines({ role, user, priority }: Submitted): boolean {
    const own = [...this.byName.values()].filter(
      (one) => one.role === role && one.user === user && one.priority === priority,
    );
    return own.some((one) => (one.gpus > 0 || one.host !== null) && this.tasksOf(one).length > 0);
  }

  private hasPlans(): boolean {
    return [...this.byName.values()].some(({ durationMs }) => durationMs !== null);
  }

  /** Whether resources of a machine may be held for `holder` against `job`. */
  private mayHold(holder: Submitted, job: Submitted, machine: Machine): boolean {
    if (holder === job || !this.suits(holder, machine)) return false;
    if (holder.isService || this.hasPlans()) return true;
    const free = this.freeOn(machine);
    if (holder.gpus > free.gpus && job.gpus === 0) return false;

    // A job of a lower tier begins the claim, which then also binds other roles.
    const isLower = (one: Submitted): boolean => one.role === holder.role && one.priority < holder.priority;
    const isHigher =
      job.role === holder.role ? isLower(job) : this.waiting.some((one) => isLower(one) && this.suits(one, machine));
    const isOld = this.nowMs - holder.changedMs >= OVERTAKE_MS - SLACK_MS || holder.wasChanged;
    return !fitsInto(holder, free) && (isHigher || isOld);
  }

  /** Laws 1 and 3. A retry may leave the agent of its failure idle. */
  private checkIdle(waiting: readonly Submitted[]): void {
    const idle = new Set<string>();
    for (const machine of this.machines) {
      const free = this.freeOn(machine);
      for (const job of waiting) {
        if (job.fails || !this.suits(job, machine) || !fitsInto(job, free)) continue;
        if (waiting.some((holder) => this.mayHold(holder, job, machine))) {
          this.seen.held++;
          continue;
        }
        const key = `${job.name} fits on ${machine.name}`;
        idle.add(key);
        if (!this.idleSince.has(key)) this.idleSince.set(key, this.nowMs);
        if (this.nowMs - this.idleSince.get(key)! > SLACK_MS) this.violate(1, `${key}, but waits`);
      }
    }
    for (const key of this.idleSince.keys()) if (!idle.has(key)) this.idleSince.delete(key);
  }

  /** Whether a job of the role with a higher priority, or a service, has waited since this time. */
  private isOutranked(job: Submitted, sinceMs: number): boolean {
    return [...this.progress].some(([other, { waitedMs }]) => {
      if (other === job) return false;
      if (other.isService) return true;
      const isHigher = other.role === job.role && (other.priority > job.priority || other.wasChanged);
      return isHigher && Math.max(waitedMs, other.changedMs) >= sinceMs - SLACK_MS;
    });
  }

  /** Law 7. */
  private checkPromise(job: Submitted, progress: Progress, startMs: number | undefined): void {
    if (startMs !== undefined && progress.promise === null && progress.waitingSinceMs !== null) {
      progress.promise = { startMs, madeMs: this.nowMs };
      this.seen.promises++;
    }
    const { promise } = progress;
    if (promise === null) return;
    const isVoid = this.mayPreempt || job.changedMs >= promise.madeMs - 1000 || this.isOutranked(job, promise.madeMs);
    if (isVoid || progress.waitingSinceMs === null) progress.promise = null;
    else if (this.nowMs > promise.startMs + SLACK_MS) this.violate(7, `${job.name} was promised ${promise.startMs}`);
  }

  /** Law 8: a service that has run completely is complete again soon after a crash. */
  private checkService(job: Submitted): void {
    const { runs, waitingSinceMs } = this.progress.get(job)!;
    if (runs.size < job.count || this.mayPreempt || this.waitedMs(job) <= 2 * SLACK_MS || this.hasPlans()) return;
    if (!this.isOutranked(job, waitingSinceMs!)) this.violate(8, `the service ${job.name} has lost its place`);
  }
}
