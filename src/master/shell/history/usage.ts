/** Who used what: sums the records of a period by role, user, job, framework or agent. */
import { matcherOf } from '../../../base/search-words.js';
import type { Grouping, HistoryUsageJson, UsageJson } from '../../../protocol/history-responses.js';
import type { TaskState } from '../../../protocol/messages/task.js';
import { hasReleasedResources } from '../../core/usage.js';
import type { Times } from './block.js';
import type { Reader } from './history.js';
import { addressOf, filterOf, msWithin, overlaps, type Query, usedOf, userOf } from './query.js';
import { type HistoryRecord, memoized, type Owner, type Place } from './record.js';
import { Slices } from './scan.js';
import { UsageSum } from './totals.js';

export interface UsageQuery extends Query {
  readonly by: Grouping;
  /** Maximum number of groups in the result. */
  readonly limit: number;
  /** Parts of the period in time lines; 0: none. */
  readonly slots: number;
  /** Words that the name of a listed group must contain. The other groups count as `others`. */
  readonly search?: string | undefined;
}

/** Bounds the memory of a query; further groups are one sum. */
export const MAX_GROUPS = 100_000;

const OWNER_NAMES: Readonly<Record<Exclude<Grouping, 'agent'>, (owner: Owner) => string>> = {
  role: ({ role }) => role,
  user: userOf,
  job: ({ job }) => job,
  framework: ({ framework }) => framework,
};

class Group {
  tasks = 0;
  running = 0;
  failed = 0;
  /** Whether it is a job of the master, rather than a framework that counts as a job. */
  isJob = false;
  readonly usage = new UsageSum();
  /** Cpus in thousandths, multiplied by the part of the slot. */
  readonly timeline: Float64Array | null;

  constructor(
    readonly name: string,
    readonly id: string | undefined,
    slots: number,
  ) {
    this.timeline = slots === 0 ? null : new Float64Array(slots);
  }

  count(state: TaskState, tasks: number): void {
    this.tasks += tasks;
    if (state === 'TASK_FINISHED' || state === 'TASK_KILLED') return;
    if (hasReleasedResources(state)) this.failed += tasks;
    else this.running += tasks;
  }

  include(other: Group): void {
    this.tasks += other.tasks;
    this.running += other.running;
    this.failed += other.failed;
    this.usage.add(other.usage.total(), 1);
    other.timeline?.forEach((value, slot) => (this.timeline![slot]! += value));
  }
}

export class UsageReader implements Reader {
  private readonly groups = new Map<string, Group>();
  private readonly others: Group;
  private readonly matches: (record: HistoryRecord) => boolean;
  private readonly groupOf: (record: HistoryRecord) => Group;
  /** The beginning of time lines, and the length of their parts. */
  private readonly fromMs: number;
  private readonly slotMs: number;
  private hasOthers = false;
  /** The earliest start of a task, which may precede the history. */
  firstStartMs = Infinity;

  constructor(
    private readonly query: UsageQuery,
    readonly nowMs: number,
    beginMs: number,
  ) {
    const { by, slots, sinceMs, untilMs } = query;
    this.others = new Group('', undefined, slots);
    this.matches = filterOf(query);
    this.fromMs = Math.max(sinceMs, beginMs);
    this.slotMs = Math.max(1, Math.min(untilMs, nowMs) - this.fromMs) / slots;
    if (by === 'agent') {
      const ofAgent = memoized((place: Place) => this.groupNamed(addressOf(place), undefined));
      this.groupOf = ({ agent }) => ofAgent(agent);
    } else {
      const ofOwner = memoized((owner: Owner) =>
        this.groupNamed(OWNER_NAMES[by](owner), by === 'framework' ? owner.frameworkId : undefined),
      );
      this.groupOf = ({ owner }) => ofOwner(owner);
    }
  }

  wants(times: Times): boolean {
    return overlaps(this.query, times);
  }

  add(record: HistoryRecord): void {
    if (!this.matches(record)) return;
    const group = this.groupOf(record);
    group.isJob ||= this.query.by === 'job' && group !== this.others && record.owner.runsJobs === true;
    this.firstStartMs = Math.min(this.firstStartMs, record.startMs);
    group.usage.add(record.amounts, msWithin(this.query, record));
    if (record.endMs < this.query.untilMs) group.count(record.state, record.tasks);
    if (group.timeline !== null) this.addToTimeline(group.timeline, record);
  }

  /** The most expensive groups come first; without prices, those with the most cpu-hours. */
  async result(): Promise<Pick<HistoryUsageJson, 'by' | 'groups' | 'others' | 'total'>> {
    const { by, limit, slots, prices, search = '' } = this.query;
    const hasWords = matcherOf(search);
    const slices = new Slices();
    const total = new Group('', undefined, slots);
    total.include(this.others);
    const ranked: { readonly group: Group; readonly size: number }[] = [];
    for (const group of this.groups.values()) {
      const { hours, cost } = usedOf(group.usage.total(), prices);
      ranked.push({ group, size: cost ?? hours['cpus'] ?? 0 });
      total.include(group);
      if (slices.isOver) await slices.pause();
    }
    ranked.sort((a, b) => b.size - a.size || (a.group.name < b.group.name ? -1 : 1));
    const groups: UsageJson[] = [];
    for (const { group } of ranked) {
      if (groups.length < limit && (hasWords?.(group.name) ?? true)) groups.push(this.view(group));
      else this.others.include(group);
      if (slices.isOver) await slices.pause();
    }
    const others = this.hasOthers || ranked.length > groups.length ? { others: this.view(this.others) } : {};
    return { by, groups, ...others, total: this.view(total) };
  }

  private view({ name, id, isJob, tasks, running, failed, usage, timeline }: Group): UsageJson {
    return {
      name,
      ...(id === undefined ? {} : { id }),
      ...(isJob ? { of_job: true } : {}),
      tasks,
      running,
      failed,
      ...usedOf(usage.total(), this.query.prices),
      ...(timeline === null ? {} : { timeline: [...timeline].map((milli) => Number((milli / 1000).toPrecision(3))) }),
    };
  }

  private groupNamed(name: string, id: string | undefined): Group {
    let group = this.groups.get(id ?? name);
    if (group !== undefined) return group;
    this.hasOthers = this.groups.size >= MAX_GROUPS;
    if (this.hasOthers) return this.others;
    this.groups.set(id ?? name, (group = new Group(name, id, this.query.slots)));
    return group;
  }

  private addToTimeline(timeline: Float64Array, { startMs, endMs, amounts }: HistoryRecord): void {
    const cpus = amounts.get('cpus') ?? 0;
    const from = Math.max(0, (startMs - this.fromMs) / this.slotMs);
    const to = Math.min(timeline.length, (endMs - this.fromMs) / this.slotMs);
    for (let slot = Math.floor(from); slot < to; slot++) {
      timeline[slot]! += cpus * (Math.min(to, slot + 1) - Math.max(from, slot));
    }
  }
}
