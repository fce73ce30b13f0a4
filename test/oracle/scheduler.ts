/**
 * A slow reference of the scheduler, written from docs/run/queue.md and docs/internals/scheduler.md. It imports nothing
 * of mete, and has no rows, lanes or caches: each turn looks at every job on every agent.
 *
 * It covers roles, priorities, users, durations, gangs, whole agents, `maxPerAgent`, constraints to one agent, quota
 * limits, and a framework in a role of its own. Steps must be an allocation interval apart, and no task may be late.
 */
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const LAST_MS = Number.MAX_VALUE;
const KINDS = ['cpus', 'mem', 'gpus'];

export const FRAMEWORK = 'framework';

export class ReferenceScheduler {
  /** `{ id, total }`, in the order of their addition. */
  agents = [];
  /** `{ serial, role, user, priority, sinceMs, need, durationMs, left, together, maxPerAgent, agentId, isWhole }` */
  jobs = [];
  /** `{ job, agent, endMs }` */
  tasks = [];
  /** `{ job, sinceMs, parts, fromMs, lacksQuota, isRevised }`; `parts` maps agents to numbers of tasks. */
  claims = [];
  /** The limit of cpus, by role. */
  limits = new Map();
  /** Whether the framework wants offers. What it holds are tasks of the role `framework`, without an end. */
  hasCompetitor = false;
  /** Until when a role gets no promise. */
  cooldowns = new Map();
  servedMs = new Map();
  /** The agents on which a claim has ended in this round. */
  closed = new Set();
  nowMs = 0;

  constructor(doublingMs) {
    this.doublingMs = doublingMs;
  }

  end(task) {
    this.tasks = this.tasks.filter((one) => one !== task);
    this.servedMs.set(userOf(task.job), this.nowMs);
  }

  /** The tasks that start at this time, and the offers to the framework. */
  pass(nowMs) {
    this.nowMs = nowMs;
    for (const claim of this.claims) if (claim.job.left === 0) this.endClaim(claim);
    for (const claim of this.claims) claim.isRevised = false;

    const before = this.tasks.length;
    this.isDeferred = false;
    this.rounds(true);
    if (this.hasCompetitor) this.offerTheRest();
    if (this.isDeferred) this.rounds(false);
    return this.tasks.slice(before);
  }

  rounds(isFirst) {
    do this.reviseClaims();
    while (this.round(isFirst) && !(isFirst && this.isDeferred));
  }

  // The framework

  offerTheRest() {
    const anyTask = { role: FRAMEWORK, durationMs: Infinity };
    for (const agent of this.agents) {
      const amounts = KINDS.map((kind) => [kind, this.freeOn(agent, kind) - this.keptFrom(anyTask, agent, kind)]);
      const need = Object.fromEntries(amounts);
      if (need.cpus > 0 || need.mem > 0) this.tasks.push({ job: { ...anyTask, need }, agent, endMs: Infinity });
    }
  }

  /** How far the framework would be behind the role of a job after these tasks; 0 if it is ahead now. */
  deficitAfter(job, tasks, { shares }) {
    const lead = shares.get(job.role) - this.shareOf(this.tasks.filter((task) => task.job.role === FRAMEWORK));
    return this.hasCompetitor && lead >= 0 ? lead + this.shareOf(tasks) : 0;
  }

  leavesTooLittle(job, tasks, state) {
    const deficit = this.deficitAfter(job, tasks, state);
    const isShort = (kind) => {
      const taken = sum(tasks, ({ agent }) => needOn(job, agent, kind));
      const owed = deficit * sum(this.agents, ({ total }) => total[kind]);
      return taken + owed > sum(this.agents, (agent) => this.freeOn(agent, kind));
    };
    return deficit > 0 && KINDS.some((kind) => (job.need[kind] > 0 || job.isWhole) && isShort(kind));
  }

  // Order

  /** The jobs of a user and tier in their order. A job with a claim comes before equal ones. */
  queueOf(job) {
    const turnMs = ({ sinceMs, durationMs, need, together }) => {
      const cpus = durationMs === Infinity ? 1 : together * need.cpus;
      const seconds = (durationMs === Infinity ? DAY_MS : durationMs) / 1000;
      return sinceMs + Math.round(this.doublingMs * (Math.log2(1 + seconds) + 0.75 * Math.log2(cpus)));
    };
    const own = this.jobs.filter((other) => other.left > 0 && tierOf(other) === tierOf(job));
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

  /** One round through the order. Returns whether another one follows. */
  round(isFirst) {
    const shares = new Map();
    for (const job of this.jobs) {
      shares.set(job.role, this.shareOf(this.tasks.filter((task) => task.job.role === job.role)));
      shares.set(userOf(job), this.shareOf(this.tasks.filter((task) => userOf(task.job) === userOf(job))));
    }

    const state = { shares, done: new Set(), passedLines: new Set(), passed: [], waiting: [], started: [] };
    Object.assign(state, { isFirst, deferredRoles: new Set() });
    this.closed = new Set();
    for (let job = this.nextTurn(state); job !== undefined; job = this.nextTurn(state)) this.take(job, state);
    this.claimFor(
      state,
      (job) => this.hasCompetitor && this.isProtected(job, job) && this.deficitAfter(job, [], state) === 0,
    );

    for (const job of state.started) {
      this.servedMs.set(userOf(job), this.nowMs);
      job.servedUntilMs = this.nowMs + job.durationMs;
    }
    return state.isReopened === true || this.claims.some(({ isRevised }) => !isRevised);
  }

  isFirstInLine(job, { passedLines }) {
    const claim = this.claims.find((one) => lineOf(one.job) === lineOf(job));
    return !passedLines.has(lineOf(job)) && (claim === undefined ? this.mayClaim(job) : claim.job === job);
  }

  /** Each user's next job that fits or is first in its line; of these the first by role, tier and user. */
  nextTurn(state) {
    const { shares, done } = state;
    state.next ??= new Map();
    for (const job of this.jobs) {
      if (state.next.has(tierOf(job))) continue;

      const needsTurn = (one) => {
        if (!done.has(one) && !this.isFirstInLine(one, state) && this.place(one) === null) done.add(one);
        return !done.has(one);
      };
      state.next.set(tierOf(job), this.queueOf(job).find(needsTurn));
    }

    const waitsSinceMs = (job) => Math.max(job.sinceMs, this.servedMs.get(userOf(job)) ?? 0);
    const byWait = (a, b) => waitsSinceMs(a) - waitsSinceMs(b) || a.serial - b.serial;
    const jobs = [...state.next.values()].filter((job) => job !== undefined && !state.deferredRoles.has(job.role));
    jobs.sort((a, b) => b.priority - a.priority || shares.get(userOf(a)) - shares.get(userOf(b)) || byWait(a, b));

    const firsts = jobs.filter((job) => jobs.find(({ role }) => role === job.role) === job);
    const [first] = firsts.sort((a, b) => shares.get(a.role) - shares.get(b.role) || byWait(a, b));
    if (first !== undefined) state.next.delete(tierOf(first));
    return first;
  }

  // Starts

  take(job, state) {
    const placed = this.place(job);
    if (placed === null) {
      state.done.add(job);
      if (this.isFirstInLine(job, state)) this.passOver(job, state);
      return;
    }

    const endMs = this.nowMs + job.durationMs;
    const tasks = [...placed].flatMap(([agent, count]) => Array.from({ length: count }, () => ({ job, agent, endMs })));
    if (state.isFirst && this.claimOf(job) === undefined && this.leavesTooLittle(job, tasks, state)) {
      this.isDeferred = true;
      state.deferredRoles.add(job.role);
      return;
    }

    const isOvertaken = (other) => {
      if (this.claimOf(job) === undefined ? !this.isProtected(other, job) : !outranks(other, job)) return false;

      const lacksGpu = (agent) => job.need.gpus === 0 && !job.isWhole && this.freeOn(agent, 'gpus') < other.need.gpus;
      return (
        (other.role === job.role && this.lacksQuota(other)) ||
        [...placed.keys()].some((agent) => this.roomOn(other, agent) > 0 && !lacksGpu(agent))
      );
    };
    if (this.claimFor(state, isOvertaken)) return;

    const isAhead = this.deficitAfter(job, tasks, state) > 0;
    this.tasks.push(...tasks);
    for (const agent of placed.keys()) {
      if (!this.claims.some((other) => outranks(job, other.job) && other.parts.has(agent))) continue;

      state.isReopened = true;
      if (job.need.gpus > 0 || job.isWhole) this.closed.add(agent);
    }
    job.left -= job.together;
    state.started.push(job);
    for (const key of [job.role, userOf(job)]) state.shares.set(key, state.shares.get(key) + this.shareOf(tasks));

    const claim = this.claimOf(job);
    if (claim === undefined) return;

    if (isAhead) this.cooldowns.set(job.role, 2 * this.nowMs - claim.sinceMs);
    for (const agent of claim.parts.keys()) this.closed.add(agent);
    state.isReopened = true;
    this.endClaim(claim);
    for (const other of this.jobs) if (tierOf(other) === tierOf(job)) state.done.delete(other);
  }

  passOver(job, state) {
    const { shares, waiting } = state;
    const own = { job, role: shares.get(job.role), user: shares.get(userOf(job)) };
    const isBehind = waiting.some(
      (other) =>
        other.role < own.role ||
        (other.job.role === job.role && other.job.priority === job.priority && other.user < own.user),
    );
    waiting.push(own);
    state.passedLines.add(lineOf(job));
    if (this.claimOf(job) !== undefined) return;

    const isRunning = !job.isGang && (job.servedUntilMs ?? 0) > this.nowMs;
    const claim = this.newClaim(job);
    const mayPromise = (this.cooldowns.get(job.role) ?? 0) <= this.nowMs;
    if (mayPromise && !isBehind && !isRunning && this.choose(claim).fromMs < Infinity) {
      this.claimFor(state, (other) => this.isProtected(other, job));

      const choice = this.choose(claim);
      if (choice.fromMs < Infinity) {
        this.addClaim(claim);
        this.apply(claim, choice);
        return;
      }
    }
    state.passed.push(job);
  }

  isProtected(job, later) {
    return outranks(job, later) || this.nowMs - job.sinceMs >= 10_000;
  }

  claimFor(state, isChosen) {
    const { length } = state.passed;
    state.passed = state.passed.filter((job) => {
      if (!isChosen(job)) return true;

      const claim = this.newClaim(job);
      this.addClaim(claim);
      this.apply(claim, this.choose(claim));
      return false;
    });
    return state.passed.length < length;
  }

  // Agents

  get rankedAgents() {
    return this.agents.toSorted((a, b) => a.total.gpus - b.total.gpus || a.total.cpus - b.total.cpus);
  }

  /** What is free by a time, if the tasks that end by then have. */
  freeOn(agent, kind, byMs = -1) {
    const running = this.tasks.filter((task) => task.agent === agent && task.endMs > byMs);
    return agent.total[kind] - sum(running, ({ job }) => needOn(job, agent, kind));
  }

  roomOn(job, agent) {
    if ((job.agentId ?? agent.id) !== agent.id || (job.isWhole && agent.total.cpus > this.limitOf(job))) return 0;

    const own = this.tasks.filter((task) => task.agent === agent && task.job === job).length;
    return Math.min(job.maxPerAgent - own, Math.floor(tasksIn(job, agent, (kind) => agent.total[kind])));
  }

  /** What the claim on an agent keeps from a job. */
  keptFrom(job, agent, kind) {
    const claim = this.claims.find(({ parts }) => parts.has(agent));
    if (claim === undefined || claim.job === job || outranks(job, claim.job)) return 0;

    const { fromMs, parts, job: owner } = claim;
    const free = this.freeOn(agent, kind);
    const needed = parts.get(agent) * needOn(owner, agent, kind);
    if (fromMs < Infinity)
      return this.nowMs + job.durationMs <= fromMs
        ? 0
        : Math.max(0, Math.min(free, needed - (this.freeOn(agent, kind, fromMs) - free)));

    if (this.lendsTo(claim, job.durationMs)) return 0;

    const lacksGpu = this.freeOn(agent, 'gpus', LAST_MS) < parts.get(agent) * owner.need.gpus;
    return lacksGpu && kind !== 'gpus' ? 0 : Math.min(free, needed);
  }

  /** The agents of the next start, with their numbers of tasks; null if it does not fit. */
  place(job) {
    if (this.lacksQuota(job)) return null;

    const room = this.quotaRoom(job);
    const open = this.rankedAgents.filter((one) => !this.closed.has(one) && needOn(job, one, 'cpus') <= room);
    const attempts = [open, bySize(open)].map((agents) => this.placeOn(job, agents));
    return attempts.find((placed) => placed !== null && cpusOn(job, placed) <= room) ?? null;
  }

  placeOn(job, agents) {
    const placed = new Map();
    let left = job.together;
    for (const agent of agents) {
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
    const claims = this.claimOf(job)?.fromMs <= this.nowMs ? [] : this.claimsOnQuota(job, this.nowMs + job.durationMs);
    return this.belowLimit(job, claims);
  }

  lacksQuota(job) {
    return this.quotaRoom(job) < this.leastCpus(job);
  }

  claimsOnQuota(job, endMs) {
    const own = this.claimOf(job);
    return this.claims.filter((claim, at) => {
      if (claim === own || claim.job.role !== job.role || outranks(job, claim.job)) return false;
      if (claim.fromMs < Infinity) return endMs > claim.fromMs;

      if (this.lendsTo(claim, endMs - this.nowMs)) return false;
      return claim.lacksQuota && (own === undefined || (own.fromMs === Infinity && at < this.claims.indexOf(own)));
    });
  }

  belowLimit(job, claims, byMs = -1) {
    const running = this.tasks.filter((task) => task.job.role === job.role && task.endMs > byMs);
    const used = sum(running, (task) => needOn(task.job, task.agent, 'cpus'));
    return this.limitOf(job) - used - sum(claims, (claim) => this.claimedCpus(claim));
  }

  quotaStartMs({ job, fromMs }, cpus) {
    const beside = (claims) => this.moments.find((ms) => this.belowLimit(job, claims, ms) >= cpus) ?? Infinity;
    const startMs = beside(this.claimsOnQuota(job, Infinity));
    return startMs <= fromMs ? startMs : Math.max(fromMs, beside([]));
  }

  // Claims

  /** Now, as 0, and the known ends. */
  get moments() {
    return [0, ...this.tasks.map(({ endMs }) => endMs).filter(Number.isFinite)].sort((a, b) => a - b);
  }

  claimOf(job) {
    return this.claims.find((claim) => claim.job === job);
  }

  lendsTo({ job, parts, lacksQuota }, durationMs) {
    const blocked = [...parts].filter(
      ([agent, count]) => tasksIn(job, agent, (kind) => this.freeOn(agent, kind, LAST_MS)) < count,
    );
    const lacksAgents = blocked.length > 0 && (job.together > 1 || blocked.length === parts.size);
    return (
      durationMs <= HOUR_MS && (lacksAgents || (lacksQuota && this.belowLimit(job, [], LAST_MS) < this.leastCpus(job)))
    );
  }

  mayClaim(job) {
    const fitsLimit = this.leastCpus(job) <= this.limitOf(job);
    return fitsLimit && sum(this.agents, (agent) => this.roomOn(job, agent)) >= job.together;
  }

  newClaim(job) {
    return { job, sinceMs: this.nowMs, parts: new Map(), fromMs: Infinity, lacksQuota: false, isRevised: false };
  }

  addClaim(claim) {
    const ageOf = ({ job, sinceMs }) => (job.servedUntilMs === undefined ? job.sinceMs : sinceMs);
    const isLater = (other) => ageOf(other) > ageOf(claim);
    this.claims = [...this.claims.filter((other) => !isLater(other)), claim, ...this.claims.filter(isLater)];
  }

  endClaim(claim) {
    this.claims = this.claims.filter((other) => other !== claim);
    for (const other of this.claims) if (other.parts.size === 0) other.isRevised = false;
  }

  /** Whether a start of a higher tier has taken what a claim needs. */
  isBroken({ job, parts, fromMs }) {
    const roomBy = (agent) =>
      fromMs === Infinity ? Infinity : tasksIn(job, agent, (kind) => this.freeOn(agent, kind, fromMs));
    return [...parts].some(([agent, count]) => Math.min(roomBy(agent), this.roomOn(job, agent)) < count);
  }

  reviseClaims() {
    for (const claim of this.claims) {
      if (claim.isRevised && !this.isBroken(claim)) continue;

      if (this.mayClaim(claim.job)) this.apply(claim, this.choose(claim));
      else this.endClaim(claim);
    }
  }

  apply(claim, choice) {
    Object.assign(claim, choice, { isRevised: true });
    for (const other of this.claims) {
      if (other === claim || ![...other.parts.keys()].some((agent) => claim.parts.has(agent))) continue;

      for (const agent of other.parts.keys()) this.closed.add(agent);
      Object.assign(other, { parts: new Map(), fromMs: Infinity, isRevised: false });
    }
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
    const slots = agents.flatMap((agent, rank) => {
      const most = Math.min(job.together, this.roomOn(job, agent));
      const tasksBy = (ms) => tasksIn(job, agent, (kind) => this.freeOn(agent, kind, ms));
      return Array.from({ length: most }, (_, before) => {
        const startMs = this.moments.find((ms) => tasksBy(ms) >= before + 1) ?? Infinity;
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

function tierOf(job) {
  return `${userOf(job)} ${job.priority}`;
}

function lineOf(job) {
  return `${tierOf(job)} ${job.agentId} ${job.need.gpus > 0}`;
}

function areEqual(a, b) {
  const shapeOf = (job) => JSON.stringify([lineOf(job), job.need, job.durationMs, job.together, job.isWhole]);
  return a === b || (a.maxPerAgent === Infinity && b.maxPerAgent === Infinity && shapeOf(a) === shapeOf(b));
}

function outranks(a, b) {
  return a.role === b.role && a.priority > b.priority;
}
