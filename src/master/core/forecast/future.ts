/**
 * One Monte Carlo run of a forecast. Running tasks end at random times, and their resources go to the waiting framework
 * with the smallest share. The run ends when the subject (the framework being forecast) gets enough for a task. The
 * result depends only on the cluster and the seed.
 */
import { Heap } from '../../../base/heap.js';
import { mix32, uniform } from '../../../base/mix32.js';
import type { Batch, Client, Cluster, Size } from './cluster.js';
import type { Amounts, HeldByNode } from '../share-tree.js';

/**
 * The fraction of running tasks whose random end times are correlated. Among tasks with the same run-time distribution,
 * this fraction shares one random quantile, so they all end early or all end late. The reason is that similar tasks
 * often belong to one job.
 */
const ALIKE = 0.8;

/**
 * If a framework states no demand, its number of waiting tasks is unknown. Each simulation picks a random number
 * between 1 and this maximum, with a log-uniform distribution.
 */
const MAX_BACKLOG = 10_000;

/** The simulation yields to its caller after sampling end times for this many tasks. */
const TASKS_PER_STEP = 2_000;
/** The simulation also yields to its caller after examining about this many clients. */
const CLIENTS_PER_STEP = 2_000;

interface Submission {
  readonly atMs: number;
  /** The client's index in `Cluster.clients`. */
  readonly client: number;
  readonly count: number;
}

/** A simulated event after which an agent's free resources are handed out: tasks end, or an offer filter expires. */
interface Wakeup {
  readonly atMs: number;
  readonly agent: number;
  /** The tasks that end at this time; null if an offer filter expires instead. */
  readonly ended: Batch | null;
}

export interface Subject {
  readonly cluster: Cluster;
  /** The agents that the waiting framework has declined, each with the milliseconds until its offer filter expires. */
  readonly refused: ReadonlyMap<number, number>;
  /** The agents whose free resources already fit a task of some client. */
  readonly openAgents: readonly number[];
  /** The work limit: a simulation is abandoned after it has processed this many task ends and filter expiries. */
  readonly maxWakeups: number;
  /** The number of task ends and filter expiries that all simulations have processed so far. */
  wakeups: number;
  /** The latest simulated time that any simulation has reached so far. */
  reachedMs: number;
}

/**
 * Runs one simulation, and returns how many milliseconds the framework waits; Infinity if it is never served, or
 * `maxWakeups` is reached.
 *
 * To save work, task ends after `horizonMs` are left out for the tasks that run now. If the simulation runs out of
 * events because of that, it starts over with all task ends.
 */
export function* simulateFuture(subject: Subject, seed: number, horizonMs: number): Generator<'', number> {
  const future = new Future(subject, seed);
  const perStep = Math.max(1, Math.floor(CLIENTS_PER_STEP / subject.cluster.clients.length));
  for (let at = 0; at < subject.openAgents.length; at++) {
    if (future.serve(subject.openAgents[at]!, 0)) return 0;
    if ((at + 1) % perStep === 0) yield '';
  }
  const isComplete = yield* future.drawEnds(horizonMs);
  for (let wakeups = 1; wakeups <= subject.maxWakeups; wakeups++) {
    const next = future.next();
    if (next === undefined) return isComplete ? Infinity : yield* simulateFuture(subject, seed, Infinity);
    subject.wakeups++;
    subject.reachedMs = Math.max(subject.reachedMs, next.atMs);
    if (future.serve(next.agent, next.atMs)) return next.atMs;
    if (wakeups % perStep === 0) yield '';
  }
  return Infinity;
}

class Future {
  private readonly timeline = new Heap<Wakeup>((a, b) => a.atMs < b.atMs);
  private readonly held: HeldByNode;
  private readonly free: Size;
  private readonly freeInAll: Amounts;
  private readonly wanted: Float64Array[];
  private readonly salt: number;
  private readonly submissions: Submission[] = [];
  private submitted = 0;
  private draws = 0;

  constructor(
    private readonly subject: Subject,
    seed: number,
  ) {
    const { cluster } = subject;
    const { free, shares, clients, kinds } = cluster;
    this.salt = mix32(seed);
    this.held = shares.copyHeld();
    this.free = { unreserved: free.unreserved.slice(), reserved: free.reserved.slice() };
    this.freeInAll = new Float64Array(kinds.length);
    free.unreserved.forEach((amount, at) => (this.freeInAll[at % kinds.length]! += amount));
    this.wanted = clients.map(({ wants }) =>
      Float64Array.from(wants.needs, ({ count }) => {
        return count === Infinity ? MAX_BACKLOG ** this.draw() : count;
      }),
    );
    clients.forEach(({ arrivals }, client) => {
      for (const arrival of arrivals) this.submissions.push({ ...arrival, client });
    });
    this.submissions.sort((a, b) => a.atMs - b.atMs);
    for (const [agent, atMs] of subject.refused) this.timeline.push({ atMs, agent, ended: null });
  }

  /**
   * Samples a random end time for each running task, and adds it to the timeline. Times after `horizonMs` are left out.
   * Returns false if any was left out.
   */
  *drawEnds(horizonMs: number): Generator<'', boolean> {
    const { tasks } = this.subject.cluster;
    const common = new Map<unknown, number>();
    let isComplete = true;
    for (let at = 0; at < tasks.length; at++) {
      const task = tasks[at]!;
      const { lengths, ageMs } = task;
      let quantile = this.draw();
      if (this.draw() < ALIKE) {
        const shared = common.get(lengths);
        if (shared === undefined) common.set(lengths, quantile);
        else quantile = shared;
      }
      const atMs = lengths.endOf(ageMs, quantile) - ageMs;
      if (atMs <= horizonMs && atMs < Infinity) {
        this.timeline.push({ atMs, agent: task.agent, ended: task });
      } else if (atMs < Infinity) isComplete = false;
      if (at % TASKS_PER_STEP === TASKS_PER_STEP - 1) yield '';
    }
    return isComplete;
  }

  /**
   * Advances simulated time to the next task end or filter expiry. Adds the work that is submitted until then, and
   * frees the resources of the ended tasks.
   */
  next(): Wakeup | undefined {
    const next = this.timeline.pop();
    for (; this.submitted < this.submissions.length; this.submitted++) {
      const { atMs, client, count } = this.submissions[this.submitted]!;
      if (next === undefined || atMs > next.atMs) break;
      const wanted = this.wanted[client]!;
      wanted[wanted.length - 1]! += count;
    }
    if (next !== undefined && next.ended !== null) this.move(next.ended, -1);
    return next;
  }

  /**
   * Simulates launches on an agent, in fair-share order. Returns true as soon as the subject of the forecast (the
   * waiting framework) gets enough resources for a task.
   */
  serve(agent: number, atMs: number): boolean {
    const { clients } = this.subject.cluster;
    for (;;) {
      let first = -1;
      let need = -1;
      for (let at = 0; at < clients.length; at++) {
        const found = this.fittingNeed(at, agent, atMs);
        if (found < 0) continue;
        if (first >= 0 && !this.isBefore(clients[at]!, clients[first]!)) continue;
        first = at;
        need = found;
      }
      if (first < 0) return false;
      if (clients[first]!.isSubject) return true;
      this.launch(first, need, agent, atMs);
    }
  }

  private isBefore(a: Client, b: Client): boolean {
    const { shares } = this.subject.cluster;
    if (a.role === b.role && a.priority !== b.priority) return a.priority > b.priority;
    return shares.isBefore(this.held, a.leaf, a.launches, b.leaf, b.launches);
  }

  private fittingNeed(at: number, agent: number, atMs: number): number {
    const { cluster, refused } = this.subject;
    const client = cluster.clients[at]!;
    const { needs, isSubject, leaf } = client;
    for (let i = 0; i < needs.length; i++) {
      const need = needs[i]!;
      if (this.wanted[at]![i]! < 1 || this.tasksFitting(need, agent, isSubject) < 1) continue;
      if (!cluster.shares.allows(this.held, leaf, need, this.freeInAll) || !client.suits(agent, i)) continue;
      // The subject's offer filter blocks an agent only at time 0. Any later visit to the agent has one of two causes:
      // the filter has expired, or a task has ended there. An ended task also lifts the filter, because more resources
      // are now free than were declined.
      if (!isSubject || atMs > 0 || !refused.has(agent)) return i;
    }
    return -1;
  }

  /** How many tasks of the size `need` fit into the agent's free resources. */
  private tasksFitting(need: Amounts, agent: number, withReserved: boolean): number {
    const { unreserved, reserved } = this.free;
    let tasks = Infinity;
    for (let kind = 0, at = agent * need.length; kind < need.length; kind++, at++) {
      if (need[kind] === 0) continue;
      tasks = Math.min(tasks, (unreserved[at]! + (withReserved ? reserved[at]! : 0)) / need[kind]!);
      if (tasks < 1) return 0;
    }
    return Math.floor(tasks);
  }

  private launch(at: number, which: number, agent: number, atMs: number): void {
    const { leaf, needs, lengths }: Client = this.subject.cluster.clients[at]!;
    const unreserved = needs[which]!;
    const count = Math.min(Math.floor(this.wanted[at]![which]!), this.tasksFitting(unreserved, agent, false));
    const batch: Batch = { agent, leaf, count, size: { unreserved, reserved: NOTHING } };
    this.wanted[at]![which]! -= count;
    this.move(batch, 1);
    const lengthMs = lengths.endOf(0, this.draw());
    if (lengthMs < Infinity) this.timeline.push({ atMs: atMs + lengthMs, agent, ended: batch });
  }

  private move({ agent, leaf, size, count }: Batch, sign: 1 | -1): void {
    const { unreserved, reserved } = size;
    const from = agent * unreserved.length;
    for (let kind = 0; kind < unreserved.length; kind++) {
      const amount = sign * count * unreserved[kind]!;
      this.free.unreserved[from + kind]! -= amount;
      this.freeInAll[kind]! -= amount;
      this.free.reserved[from + kind]! -= sign * count * (reserved[kind] ?? 0);
    }
    this.subject.cluster.shares.move(this.held, leaf, unreserved, sign * count);
  }

  private draw(): number {
    return uniform(this.salt, this.draws++);
  }
}

const NOTHING = new Float64Array(0);
