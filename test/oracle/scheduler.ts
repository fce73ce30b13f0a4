/**
 * The policy of docs/run/queue.md as a slow program; preemption.ts continues it. It imports nothing of mete, and keeps
 * nothing between steps but agents, jobs, tasks and claims.
 *
 * It covers roles, priorities, users, durations, gangs, services, whole agents, `maxPerAgent`, constraints to one agent,
 * quota limits, families of agents, and a framework in a role of its own (docs/internals/scheduler.md). Steps must be an
 * allocation interval apart, and no task may be late.
 */
import { familiesOf, isRareAndLarge, nearestFamilies } from './families.js';

const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const LAST_MS = Number.MAX_VALUE;
const KINDS = ['cpus', 'mem', 'gpus'];

export const FRAMEWORK = 'framework';

export class ReferenceScheduler {
  /** `{ id, total }`, in the order of their names. */
  agents = [];
  /**
   * `{ serial, role, user, priority, sinceMs, need, durationMs, left, together, maxPerAgent, agentId, isWhole,
   * isService, places }`; `places` has the agent of each instance of a service that has ended.
   */
  jobs = [];
  /** `{ job, agent, startMs, endMs }` */
  tasks = [];
  /** `{ job, sinceMs, parts, fromMs, lacksQuota, waitsForUnknownEnd }`; `parts` maps agents to numbers of tasks. */
  claims = [];
  /** The limit of cpus, by role. */
  limits = new Map();
  /** When a task of a user last started or ended. */
  servedMs = new Map();
  /** Whether the framework wants offers. What it holds are tasks of its role, without an end. */
  hasCompetitor = false;
  /** The claims that have led to a start while the framework was behind. `endMs` is the time of that start. */
  overtakings = [];
  /** Whether running and waiting work needed half of the cluster when jobs last got their turn. */
  usesFamilies = false;
  nowMs = 0;

  constructor(doublingMs) {
    this.doublingMs = doublingMs;
  }

  end(task) {
    const { job, agent } = task;
    this.tasks = this.tasks.filter((one) => one !== task);
    if (job.isService) job.places.push(agent);
    else this.servedMs.set(userOf(job), this.nowMs);
  }

  /** Jobs start, the framework gets the rest, and roles that have let it go first follow. Returns the new tasks. */
  pass(nowMs) {
    this.nowMs = nowMs;
    this.claims = this.claims.filter(({ job }) => job.left > 0);
    const restarting = this.jobs.filter(({ places }) => places.length > 0);

    this.measureLoad();
    const upset = this.chooseAgain(() => true);
    const yielding = this.settle(upset, restarting, (...start) => this.leavesTooLittle(...start));
    if (this.hasCompetitor) this.offerTheRest();
    if (yielding.size > 0) this.measureLoad();
    if (yielding.size > 0) this.settle(this.repairClaims(), restarting, () => false);

    return this.tasks.filter(({ startMs }) => startMs === nowMs);
  }

  /** Goes through the waiting jobs, and again as long as that costs a claim something. Returns the roles that yield. */
  settle(upset, restarting, mustYield) {
    const { losses, yielding } = this.walk(restarting, mustYield);
    if (yielding.size > 0 || upset.length + losses.length === 0) return yielding;

    return this.settle(this.repairClaims(), restarting, mustYield);
  }

  // The framework

  offerTheRest() {
    const anyTask = { role: FRAMEWORK, durationMs: Infinity };
    for (const agent of this.agents) {
      const amounts = KINDS.map((kind) => [kind, this.freeOn(agent, kind) - this.keptFrom(anyTask, agent, kind)]);
      const job = { ...anyTask, need: Object.fromEntries(amounts) };
      if (job.need.cpus > 0 || job.need.mem > 0) this.tasks.push({ job, agent, startMs: this.nowMs, endMs: Infinity });
    }
  }

  /** How far the framework would be behind the role of a job after these tasks; 0 if it is ahead now. */
  deficitAfter(job, tasks, shares) {
    const lead = shares.get(job.role) - this.shareOf(this.tasks.filter((task) => task.job.role === FRAMEWORK));
    return this.hasCompetitor && lead >= 0 ? lead + this.shareOf(tasks) : 0;
  }

  /** Whether the framework could not catch up with what a start leaves free. */
  leavesTooLittle(job, tasks, shares) {
    const deficit = this.deficitAfter(job, tasks, shares);
    const isShort = (kind) => {
      const taken = sum(tasks, ({ agent }) => needOn(job, agent, kind));
      const owed = deficit * sum(this.agents, ({ total }) => total[kind]);
      return taken + owed > sum(this.agents, (agent) => this.freeOn(agent, kind));
    };
    return deficit > 0 && KINDS.some((kind) => (job.need[kind] > 0 || job.isWhole) && isShort(kind));
  }

  /** After a claim has overtaken the framework, its role gets no promise for as long as that claim had existed. */
  owesTurn({ role }) {
    const last = this.overtakings.findLast(({ job }) => job.role === role);
    return last !== undefined && this.nowMs - last.endMs < last.endMs - last.sinceMs;
  }

  // Order

  /** The jobs of a user and tier in their order. A job with a claim comes before equal ones. */
  queueOf(job) {
    const turnMs = ({ sinceMs, durationMs, need, together }) => {
      const cpus = durationMs === Infinity ? 1 : together * need.cpus;
      const seconds = (durationMs === Infinity ? DAY_MS : durationMs) / 1000;
      return sinceMs + Math.round(this.doublingMs * (Math.log2(1 + seconds) + 0.75 * Math.log2(cpus)));
    };
    const own = this.jobs.filter((other) => other.left > 0 && areOfQueue(other, job));
    own.sort((a, b) => turnMs(a) - turnMs(b) || a.serial - b.serial);

    const headOf = (one) =>
      own.find((other) => areEqual(one, other) && this.claimOf(other)) ?? own.find((other) => areEqual(one, other));
    return own.filter((one) => headOf(one) === one);
  }

  shareOf(tasks) {
    return Math.max(
      ...KINDS.map(
        (kind) =>
          sum(tasks, ({ job, agent }) => needOn(job, agent, kind)) /
          (sum(this.agents, ({ total }) => total[kind]) || 1),
      ),
    );
  }

  shares() {
    const shares = new Map();
    for (const job of this.jobs) {
      const ofRole = this.tasks.filter((task) => task.job.role === job.role);
      shares.set(job.role, this.shareOf(ofRole));
      shares.set(userOf(job), this.shareOf(ofRole.filter((task) => task.job.user === job.user && !task.job.isService)));
    }
    return shares;
  }

  /** Yields jobs by role, tier, user and job, as long as any `matters`. The caller raises the shares. */
  *order(shares, matters) {
    const waitsSinceMs = (job) => Math.max(job.sinceMs, this.servedMs.get(userOf(job)) ?? 0);
    const byWait = (a, b) => waitsSinceMs(a) - waitsSinceMs(b) || a.serial - b.serial;
    const queues = new Map(this.jobs.filter(({ left }) => left > 0).map((job) => [queueKeyOf(job), job]));
    const next = new Map([...queues].map(([key, job]) => [key, this.queueOf(job).find(matters)]));

    for (;;) {
      const jobs = [...next.values()].filter((job) => job !== undefined);
      jobs.sort((a, b) => tierOf(b) - tierOf(a) || shares.get(userOf(a)) - shares.get(userOf(b)) || byWait(a, b));

      const firsts = jobs.filter((job) => jobs.find(({ role }) => role === job.role) === job);
      const [first] = firsts.sort((a, b) => shares.get(a.role) - shares.get(b.role) || byWait(a, b));
      if (first === undefined) return;

      yield first;
      next.set(queueKeyOf(first), this.queueOf(first).find(matters));
    }
  }

  // Starts

  /**
   * A job that fits starts, and one that does not is passed over. Returns the losses of claims, `{ job, agents }`, and
   * the roles that let the framework go first. Agents that a claim gives up are left to the next walk, so that they go to
   * the first jobs in the order.
   */
  walk(restarting, mustYield) {
    for (const claim of this.claims) this.lookAhead(claim);

    const shares = this.shares();
    const before = this.tasks.length;
    const losses = [];
    const passed = [];
    const yielding = new Set();
    const place = (job) =>
      this.place(
        job,
        losses.flatMap(({ agents }) => agents),
      );
    const unclaimed = () => passed.map(({ job }) => job).filter((job) => this.claimOf(job) === undefined);

    const matters = (job) => !yielding.has(job.role) && (this.standsForLine(job, passed) || place(job) !== null);

    for (const job of this.order(shares, matters)) {
      if (yielding.has(job.role)) continue;

      const placed = place(job);
      if (placed === null) {
        if (!this.standsForLine(job, passed)) continue;

        const standing = { job, role: shares.get(job.role), user: shares.get(userOf(job)) };
        if (!passed.some((other) => hasSmallerShare(other, standing))) losses.push(...this.promise(job, unclaimed()));
        passed.push(standing);
        continue;
      }

      if (this.claimOf(job) === undefined && mustYield(job, this.tasksOf(job, placed), shares)) {
        yielding.add(job.role);
        continue;
      }

      const hasHadTurn = this.claimOf(job) !== undefined || restarting.includes(job);
      const claims = this.claims.length;
      for (const other of unclaimed()) {
        const isDue = hasHadTurn ? outranks(other, job) : this.mustNotBeOvertaken(other, job);
        if (isDue && this.waitsFor(other, job, placed)) losses.push(...this.claim(other));
      }
      if (this.claims.length === claims) losses.push(...this.start(job, placed, shares));
    }

    // The framework is about to get the rest, which overtakes the jobs that come before it.
    for (const job of this.hasCompetitor ? unclaimed() : []) {
      const comesFirst = this.deficitAfter(job, [], shares) === 0;
      if (comesFirst && this.mustNotBeOvertaken(job, { role: FRAMEWORK })) losses.push(...this.claim(job));
    }

    for (const { job, endMs } of this.tasks.slice(before)) {
      this.servedMs.set(userOf(job), this.nowMs);
      job.servedUntilMs = endMs;
    }
    return { losses, yielding };
  }

  /** A user has one claim for the jobs of a tier that need the same agents: for the first that does not fit. */
  standsForLine(job, passed) {
    const isOfLine = (one) => areOfLine(one.job, job);
    const claim = this.claims.find(isOfLine);
    return !passed.some(isOfLine) && (claim === undefined ? this.couldEverStart(job) : claim.job === job);
  }

  mustNotBeOvertaken(job, later) {
    return outranks(job, later) || this.nowMs - job.sinceMs >= 10_000;
  }

  /** Whether a job waits for the quota or agents that a later one would take. One that lacks a GPU waits for no cpus. */
  waitsFor(job, later, placed) {
    if (job.role === later.role && this.lacksQuota(job)) return true;

    const lacksGpu = (agent) => later.need.gpus === 0 && !later.isWhole && this.freeOn(agent, 'gpus') < job.need.gpus;
    return [...placed.keys()].some((agent) => this.roomOn(job, agent) > 0 && !lacksGpu(agent));
  }

  tasksOf(job, placed) {
    const times = { startMs: this.nowMs, endMs: this.nowMs + job.durationMs };
    return [...placed].flatMap(([agent, length]) => Array.from({ length }, () => ({ job, agent, ...times })));
  }

  /** Returns the losses of claims: of the job's own, and of lower tiers. */
  start(job, placed, shares) {
    const tasks = this.tasksOf(job, placed);
    const own = this.claimOf(job);
    if (own !== undefined && this.deficitAfter(job, tasks, shares) > 0)
      this.overtakings.push({ ...own, endMs: this.nowMs });

    this.tasks.push(...tasks);
    job.left -= job.together;
    for (const key of job.isService ? [job.role] : [job.role, userOf(job)])
      shares.set(key, shares.get(key) + this.shareOf(tasks));

    const losses = [];
    for (const { job: owner, parts } of this.claims) {
      const mayTake = outranks(job, owner) || (job.isService && job.need.gpus > 0);
      const taken = [...placed.keys()].filter((agent) => parts.has(agent) && mayTake);
      if (owner === job) losses.push({ job, agents: [...parts.keys()] });
      else if (taken.length > 0) losses.push({ job: owner, agents: job.need.gpus > 0 || job.isWhole ? taken : [] });
    }
    this.claims = this.claims.filter((claim) => claim.job !== job);

    const used = job.places.indexOf(tasks[0].agent);
    if (used >= 0) job.places.splice(used, 1);
    return losses;
  }

  // Agents

  get rankedAgents() {
    const totals = new Map(KINDS.map((kind) => [kind, sum(this.agents, ({ total }) => total[kind]) || 1]));
    const scarcity = ({ total }) => sum(KINDS, (kind) => total[kind] / totals.get(kind));
    return this.agents.toSorted(
      (a, b) => Math.sign(a.total.gpus) - Math.sign(b.total.gpus) || scarcity(a) - scarcity(b),
    );
  }

  /** Families count while half of the cpus and half of the memory are allocated. */
  measureLoad() {
    const allocatedOf = (kind) => sum(this.tasks, ({ job, agent }) => needOn(job, agent, kind));
    const totalOf = (kind) => sum(this.agents, ({ total }) => total[kind]);
    this.usesFamilies = ['cpus', 'mem'].every((kind) => 2 * allocatedOf(kind) >= totalOf(kind));
  }

  /** The agents in the order in which a job tries them. */
  agentsFor(job) {
    if (!this.usesFamilies || job.isWhole) return this.rankedAgents;

    const sizes = this.rankedAgents.map((agent) => ({ agent, ...agent.total, hasGpus: agent.total.gpus > 0 }));
    const families = familiesOf(sizes);
    const last = sizes.filter((size) => families.length === 1 || size.hasGpus || isRareAndLarge(size, sizes));
    const nearest = nearestFamilies(families, job.need).flatMap(({ agents }) => agents);
    return [...nearest.filter((size) => !last.includes(size)), ...last].map(({ agent }) => agent);
  }

  /** An instance counts as a service once it runs, which is after the pass that starts it. */
  get services() {
    return this.tasks.filter(({ job, startMs }) => job.isService && startMs < this.nowMs);
  }

  /** What is free by a time, if the tasks that end by then have. */
  freeOn(agent, kind, byMs = -1) {
    const running = this.tasks.filter((task) => task.agent === agent && task.endMs > byMs);
    return agent.total[kind] - sum(running, ({ job }) => needOn(job, agent, kind));
  }

  roomOn(job, agent) {
    if ((job.agentId ?? agent.id) !== agent.id || (job.isWhole && agent.total.cpus > this.limitOf(job))) return 0;

    const own = this.tasks.filter((task) => task.agent === agent && task.job === job).length;
    const services = this.services.filter((task) => task.agent === agent);
    const besideServices = (kind) => agent.total[kind] - sum(services, (task) => task.job.need[kind]);
    return Math.min(job.maxPerAgent - own, Math.floor(tasksIn(job, agent, besideServices)));
  }

  /** Who keeps how much of what is free: places come before the claim, unless that has a higher tier. */
  keepersOn(agent, kind) {
    const claim = this.claims.find(({ parts }) => parts.has(agent));
    const places = this.jobs
      .filter(({ isService }) => isService)
      .flatMap((job) => job.places.filter((one) => one === agent).map(() => ({ job, wanted: job.need[kind] })));
    const lower = places.filter(({ job }) => claim !== undefined && outranks(claim.job, job));
    const own = claim === undefined ? [] : [{ job: claim.job, claim, wanted: this.wantedBy(claim, agent, kind) }];

    let free = this.freeOn(agent, kind);
    return [...places.filter((one) => !lower.includes(one)), ...own, ...lower].map((keeper) => {
      const kept = Math.max(0, Math.min(free, keeper.wanted));
      free -= kept;
      return { ...keeper, kept };
    });
  }

  /** What a claim needs beyond the resources that become free by its time. */
  wantedBy({ job, parts, fromMs }, agent, kind) {
    const needed = parts.get(agent) * needOn(job, agent, kind);
    if (fromMs < Infinity) return needed - (this.freeOn(agent, kind, fromMs) - this.freeOn(agent, kind));

    const lacksGpu = this.freeOn(agent, 'gpus', LAST_MS) < parts.get(agent) * job.need.gpus;
    return lacksGpu && kind !== 'gpus' ? 0 : needed;
  }

  /** What places keep from a job, and the claim if it `binds`. */
  keptFrom(job, agent, kind, binds = (claim) => !this.lendsTo(claim, job.durationMs)) {
    if (!this.jobs.some(({ places }) => places.includes(agent)) && !this.claims.some(binds)) return 0;

    const others = this.keepersOn(agent, kind).filter((keeper) => keeper.job !== job && !outranks(job, keeper.job));
    return sum(others, ({ claim, kept }) => (claim === undefined || binds(claim) ? kept : 0));
  }

  /** How many tasks of a job fit by a time, beside the places of services; not rounded. */
  tasksBy(job, agent, ms) {
    return tasksIn(job, agent, (kind) => this.freeOn(agent, kind, ms) - this.keptFrom(job, agent, kind, () => false));
  }

  /** The agents of the next start, with their numbers of tasks; null if it does not fit. */
  place(job, except) {
    if (this.lacksQuota(job)) return null;

    const room = this.quotaRoom(job);
    const open = this.agentsFor(job).filter((one) => !except.includes(one) && needOn(job, one, 'cpus') <= room);
    if (job.isService) {
      const instances = (agent) => this.tasks.filter((task) => task.job === job && task.agent === agent).length;
      const own = job.places.find((agent) => open.includes(agent) && this.placeOn(job, [agent]) !== null);
      open.sort((a, b) => instances(a) - instances(b) || Number(b === own) - Number(a === own));
    }

    const attempts = (job.isWhole ? [open, bySize(open)] : [open]).map((agents) => this.placeOn(job, agents));
    return attempts.find((placed) => placed !== null && cpusOn(job, placed) <= room) ?? null;
  }

  placeOn(job, agents) {
    const placed = new Map();
    let left = job.together;
    for (const agent of agents) {
      if (left === 0 || this.freeOn(agent, 'cpus') < job.need.cpus) continue;

      const fitting = Math.floor(
        tasksIn(job, agent, (kind) => this.freeOn(agent, kind) - this.keptFrom(job, agent, kind)),
      );
      const count = Math.min(left, fitting, this.roomOn(job, agent));
      if (count > 0) placed.set(agent, count);
      left -= Math.max(0, count);
    }
    return left === 0 ? placed : null;
  }

  // Quota

  limitOf({ role }) {
    return this.limits.get(role) ?? Infinity;
  }

  /** The cpus of a start; of one with whole agents on the smallest. */
  leastCpus(job) {
    const agents = bySize(this.rankedAgents.filter((agent) => this.roomOn({ ...job, maxPerAgent: 1 }, agent) > 0));
    if (!job.isWhole || agents.length < job.together) return job.together * job.need.cpus;

    return sum(agents.slice(0, job.together), ({ total }) => total.cpus);
  }

  claimedCpus({ job, parts }) {
    return job.isWhole && parts.size > 0 ? cpusOn(job, [...parts].slice(0, job.together)) : this.leastCpus(job);
  }

  quotaRoom(job) {
    const claims = this.claimOf(job)?.fromMs <= this.nowMs ? [] : this.claimsOnQuota(job, job.durationMs);
    return this.belowLimit(job, claims);
  }

  lacksQuota(job) {
    return this.quotaRoom(job) < this.leastCpus(job);
  }

  claimsOnQuota(job, durationMs) {
    const own = this.claimOf(job);
    return this.claims.filter((claim, at) => {
      if (claim === own || claim.job.role !== job.role || outranks(job, claim.job)) return false;
      if (this.lendsTo(claim, durationMs)) return false;
      if (claim.fromMs < Infinity) return true;

      return claim.lacksQuota && (own === undefined || (own.fromMs === Infinity && at < this.claims.indexOf(own)));
    });
  }

  belowLimit(job, claims, byMs = -1) {
    const running = this.tasks.filter((task) => task.job.role === job.role && task.endMs > byMs);
    const used = sum(running, (task) => needOn(task.job, task.agent, 'cpus'));
    return this.limitOf(job) - used - sum(claims, (claim) => this.claimedCpus(claim));
  }

  quotaStartMs({ job, fromMs }, cpus) {
    const beside = (claims) => momentsOf(this.tasks).find((ms) => this.belowLimit(job, claims, ms) >= cpus) ?? Infinity;
    const startMs = beside(this.claimsOnQuota(job, Infinity));
    return startMs <= fromMs ? startMs : Math.max(fromMs, beside([]));
  }

  // Claims

  claimOf(job) {
    return this.claims.find((claim) => claim.job === job);
  }

  /** A job may use claimed resources if it ends in time, or is short while the claim waits for an unknown end. */
  lendsTo({ job, fromMs, waitsForUnknownEnd }, durationMs) {
    if (fromMs < Infinity) return this.nowMs + durationMs <= fromMs;
    return waitsForUnknownEnd && durationMs <= HOUR_MS && !job.isService;
  }

  /** Notes whether a claim lacks agents or quota even when all tasks with a duration have ended. */
  lookAhead(claim) {
    const { job, parts, lacksQuota } = claim;
    const blocked = [...parts].filter(
      ([agent, count]) => tasksIn(job, agent, (kind) => this.freeOn(agent, kind, LAST_MS)) < count,
    );
    const lacksAgents = blocked.length > 0 && (job.together > 1 || blocked.length === parts.size);
    claim.waitsForUnknownEnd = lacksAgents || (lacksQuota && this.belowLimit(job, [], LAST_MS) < this.leastCpus(job));
  }

  couldEverStart(job) {
    const ofServices = sum(this.services, (task) => (task.job.role === job.role ? task.job.need.cpus : 0));
    const fitsLimit = this.leastCpus(job) + ofServices <= this.limitOf(job);
    return fitsLimit && sum(this.agents, (agent) => this.roomOn(job, agent)) >= job.together;
  }

  newClaim(job) {
    return { job, sinceMs: this.nowMs, parts: new Map(), fromMs: Infinity, lacksQuota: false };
  }

  /** Gives a job a claim, and returns the losses of others. Claims are in the order of their jobs' ages. */
  claim(job, choice) {
    const claim = this.newClaim(job);
    const ageOf = (one) => (one.job.servedUntilMs === undefined ? one.job.sinceMs : one.sinceMs);
    const isLater = (other) => ageOf(other) > ageOf(claim);
    this.claims = [...this.claims.filter((other) => !isLater(other)), claim, ...this.claims.filter(isLater)];
    return this.move(claim, choice ?? this.choose(claim));
  }

  /** Gives a job a claim if its start is known. The `earlier` jobs that it must not overtake choose first. */
  promise(job, earlier) {
    const isRunningArray = !job.isGang && (job.servedUntilMs ?? 0) > this.nowMs;
    const choice = () => this.choose(this.newClaim(job));
    if (this.claimOf(job) !== undefined || isRunningArray || this.owesTurn(job) || choice().fromMs === Infinity)
      return [];

    const losses = earlier.filter((other) => this.mustNotBeOvertaken(other, job)).flatMap((other) => this.claim(other));
    return choice().fromMs === Infinity ? losses : [...losses, ...this.claim(job, choice())];
  }

  /** Whether a claim has agents that will have room for it by its time. */
  hasEnough({ job, parts, fromMs }) {
    const roomBy = (agent) => (fromMs === Infinity ? Infinity : this.tasksBy(job, agent, fromMs));
    return (
      parts.size > 0 && [...parts].every(([agent, count]) => Math.min(roomBy(agent), this.roomOn(job, agent)) >= count)
    );
  }

  repairClaims() {
    return this.chooseAgain((claim) => !this.hasEnough(claim));
  }

  /** Lets claims choose their agents, the oldest first. Returns those whose choice a later one has upset. */
  chooseAgain(isDue) {
    return this.claims.flatMap((claim) => {
      if (!isDue(claim)) return [];

      const earlier = this.claims.slice(0, this.claims.indexOf(claim));
      if (!this.couldEverStart(claim.job)) {
        this.claims = this.claims.filter((other) => other !== claim);
        return earlier.filter(({ parts }) => parts.size === 0);
      }

      const losses = this.move(claim, this.choose(claim));
      return earlier.filter(({ job }) => losses.some((loss) => loss.job === job));
    });
  }

  /** An agent has one claim at a time. A claim that loses one agent gives up all; these losses are returned. */
  move(claim, choice) {
    Object.assign(claim, choice);
    this.lookAhead(claim);
    return this.claims.flatMap((other) => {
      const agents = [...other.parts.keys()];
      if (other === claim || !agents.some((agent) => claim.parts.has(agent))) return [];

      Object.assign(other, { parts: new Map(), fromMs: Infinity });
      return [{ job: other.job, agents }];
    });
  }

  /** The agents that a claim may have: not those of other claims, nor those that earlier claims still wait for. */
  allowedFor(claim) {
    const { job } = claim;
    const position = this.claims.includes(claim) ? this.claims.indexOf(claim) : Infinity;
    const waiting = this.claims.filter((other, at) => {
      const comesFirst = at < position ? !outranks(job, other.job) : outranks(other.job, job);
      return comesFirst && other.parts.size === 0 && !other.lacksQuota;
    });

    return this.rankedAgents.filter((agent) => {
      const holder = this.claims.find(({ parts }) => parts.has(agent));
      if (this.roomOn(job, agent) <= 0 || (holder !== undefined && holder !== claim && !outranks(job, holder.job)))
        return false;
      return holder === claim || waiting.every((other) => this.roomOn(other.job, agent) <= 0);
    });
  }

  choose(claim) {
    const { job } = claim;
    const leastMs = this.quotaStartMs(claim, this.leastCpus(job));
    const unknown = { parts: new Map(), fromMs: Infinity, lacksQuota: leastMs > 0 };
    const agents = this.allowedFor(claim);

    // One slot for each task that an agent could run, with the time from which it fits.
    const order = this.agentsFor(job);
    const slots = agents.flatMap((agent) => {
      const rank = order.indexOf(agent);
      const moments = momentsOf(this.tasks.filter((task) => task.agent === agent));
      const most = Math.min(job.together, this.roomOn(job, agent));
      const tasksBy = (ms) => this.tasksBy(job, agent, ms);
      return Array.from({ length: most }, (_, before) => {
        const startMs = moments.find((ms) => tasksBy(ms) >= before + 1) ?? Infinity;
        const missing = startMs === Infinity ? 1 - Math.min(1, tasksBy(LAST_MS) / most) : 0;
        return { agent, rank, startMs, missing, isOwn: Number(claim.parts.has(agent)) };
      });
    });
    if (leastMs === Infinity || slots.length < job.together) return unknown;

    const soonest = slots.toSorted(
      (a, b) => compare(a.startMs, b.startMs) || a.missing - b.missing || b.isOwn - a.isOwn || a.rank - b.rank,
    );
    const last = soonest[job.together - 1];
    const parts = countByAgent(soonest.slice(0, job.together));
    if (cpusOn(job, parts) > this.limitOf(job)) return { ...unknown, lacksQuota: true };

    const quotaMs = this.quotaStartMs(claim, cpusOn(job, parts));
    unknown.lacksQuota = quotaMs > 0;
    const fromMs = Math.max(last.startMs, quotaMs) || Math.min(claim.fromMs, this.nowMs);
    if (fromMs < Infinity && job.together > 1 && !job.isWhole) {
      const latest = slots
        .filter(({ startMs }) => startMs <= fromMs)
        .sort((a, b) => b.startMs - a.startMs || b.isOwn - a.isOwn);
      return { ...unknown, fromMs, parts: countByAgent(latest.slice(0, job.together)) };
    }

    const doublings = Math.floor(Math.log2((this.nowMs - claim.sinceMs) / 15_000));
    const others = agents.filter((agent) => agent !== last.agent);
    const hasSecond = fromMs === Infinity && job.together === 1 && doublings >= 0 && others.length > 0;
    if (hasSecond) parts.set(others[doublings % others.length], 1);
    return { ...unknown, fromMs, parts };
  }
}

function sum(items, valueOf) {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

/** Now, as 0, and the known ends of these tasks. */
function momentsOf(tasks) {
  return [0, ...tasks.map(({ endMs }) => endMs).filter(Number.isFinite)].sort((a, b) => a - b);
}

function compare(a, b) {
  return a === b ? 0 : a - b;
}

function countByAgent(slots) {
  const counts = new Map();
  for (const { agent } of slots) counts.set(agent, (counts.get(agent) ?? 0) + 1);
  return counts;
}

/** What one task takes. */
function needOn({ need, isWhole }, { total }, kind) {
  return isWhole && kind !== 'mem' ? Math.max(need[kind], total[kind]) : need[kind];
}

/** `placed` has pairs of an agent and a number of tasks. */
function cpusOn(job, placed) {
  return sum([...placed], ([agent, count]) => count * needOn(job, agent, 'cpus'));
}

function bySize(agents) {
  return agents.toSorted((a, b) => a.total.cpus - b.total.cpus || a.total.gpus - b.total.gpus);
}

/** How many tasks fit into these amounts; not rounded. */
function tasksIn(job, agent, amountOf) {
  const needed = KINDS.filter((kind) => needOn(job, agent, kind) > 0);
  return Math.min(job.isWhole ? 1 : Infinity, ...needed.map((kind) => amountOf(kind) / needOn(job, agent, kind)));
}

function userOf({ role, user }) {
  return `${role} ${user}`;
}

function tierOf({ priority, isService }) {
  return 2 * priority + Number(isService);
}

function queueKeyOf(job) {
  return `${userOf(job)} ${tierOf(job)}`;
}

/** Of two jobs with the shares of their role and user. */
function hasSmallerShare(a, b) {
  return a.role < b.role || (a.job.role === b.job.role && tierOf(a.job) === tierOf(b.job) && a.user < b.user);
}

function areOfQueue(a, b) {
  return a.role === b.role && a.user === b.user && tierOf(a) === tierOf(b);
}

function areOfLine(a, b) {
  const needsGpus = (job) => job.need.gpus > 0;

  return areOfQueue(a, b) && a.agentId === b.agentId && needsGpus(a) === needsGpus(b);
}

function areEqual(a, b) {
  if (!areOfLine(a, b)) return false;

  const shapeOf = (job) => JSON.stringify([job.need, job.durationMs, job.together, job.isWhole]);
  return (
    a === b || (!a.isService && a.maxPerAgent === Infinity && b.maxPerAgent === Infinity && shapeOf(a) === shapeOf(b))
  );
}

export function outranks(a, b) {
  return a.role === b.role && tierOf(a) > tierOf(b);
}
