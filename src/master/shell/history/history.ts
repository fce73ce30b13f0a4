/**
 * The history of a running master: takes ended tasks from the core, has the store write them once a second, and runs
 * whatever reads the files, one thing at a time.
 */
import { MeteError } from '../../../base/errors.js';
import type { Prices } from '../../../platform/settings/prices.js';
import type { MasterState, Task } from '../../core/state.js';
import { indicesOf } from '../../core/tasks/ranges.js';
import type { Times } from './block.js';
import { queryError } from './files.js';
import { type Gap, type HistoryRecord, type Place, recordOf } from './record.js';
import { addReported, LostTasks, type Reported } from './reported.js';
import { scan, Slices } from './scan.js';
import { type HistoryBounds, HistoryStore, type StoreOptions } from './store.js';

export interface HistorySettings extends HistoryBounds {
  readonly directory: string;
  readonly prices?: Prices | undefined;
}

export type HistoryOptions = HistorySettings & Omit<StoreOptions, 'masterId'>;

/** Takes the records of a query. */
export interface Reader {
  /** Whether records with these times are needed. */
  wants(times: Times): boolean;
  /** The record is valid only during the call. */
  add(record: HistoryRecord): void;
}

/** Gets the time of the query, and that at which the history began. */
type Begin<R extends Reader> = (nowMs: number, beginMs: number) => R;

/** What the history could and could not tell a reader. */
export interface Coverage {
  readonly beginMs: number;
  readonly totalsUntilMs: number;
  readonly gaps: readonly Gap[];
  readonly failure: string | null;
}

/** Interval of writes. */
const FLUSH_MS = 1000;

/** Maximum number of queries that run or wait. */
const MAX_QUERIES = 8;

/** Maximum number of reported tasks that wait for their look-up, which needs a readable directory. */
const MAX_REPORTED = 1_000_000;

export class TaskHistory {
  readonly prices: Prices | undefined;
  private readonly store: HistoryStore;
  private readonly lost = new LostTasks();
  private reported: Reported[] = [];
  /** Ends when all work on the files has. */
  private queue: Promise<unknown> = Promise.resolve();
  private queries = 0;
  private timer: NodeJS.Timeout | undefined;
  private previousLeader: string | null = null;
  private isLoaded = false;
  private isMaintaining = false;
  private lastFailure = '';

  constructor(
    private readonly state: MasterState,
    private readonly options: HistoryOptions,
  ) {
    this.prices = options.prices;
    this.store = new HistoryStore({ ...options, masterId: state.settings.masterInfo.id });
  }

  /** This master leads. `previousLeader` is the id of the one before it. */
  start(previousLeader: string | null): void {
    this.previousLeader = previousLeader;
    this.state.endedTasks = [];
    this.timer = setInterval(() => void this.maintain(), FLUSH_MS).unref();
    void this.maintain();
  }

  /** Takes the tasks that have ended; called after each turn of the core, while they are in the CPU's cache. */
  take(): void {
    const { endedTasks, nowMs } = this.state;
    if (endedTasks === null || endedTasks.length === 0) return;
    const { reported } = this;
    for (const { task, agentInfo, origin } of endedTasks) {
      for (const index of indicesOf(task)) {
        const record = recordOf(index, agentInfo, nowMs);
        if (origin === 'launched') this.add(record);
        else if (reported.length < MAX_REPORTED) reported.push({ record, hadEnded: origin === 'reportedEnded' });
      }
    }
    endedTasks.length = 0;
  }

  /**
   * Passes every task to a reader exactly once: those on disk, and those of the master, which end now if they still
   * run. Rejects with MeteError: OVERLOADED, UNAVAILABLE.
   */
  async read<R extends Reader>(begin: Begin<R>, isWanted: () => boolean): Promise<[R, Coverage]> {
    if (this.queries >= MAX_QUERIES) {
      const reason = 'the maximum number of concurrent queries is reached';
      throw new MeteError('OVERLOADED', { field: 'history', value: this.queries, reason, hint: 'retry later' });
    }
    this.queries++;
    try {
      return await this.inTurn(() => this.readNow(begin, isWanted));
    } catch (cause) {
      throw queryError(this.options.directory, cause);
    } finally {
      this.queries--;
    }
  }

  metrics(): Record<string, number> {
    const isFailing = this.store.failure !== null || (!this.isLoaded && this.lastFailure !== '');
    return { 'history/bytes': this.store.bytes, 'history/write_failing': isFailing ? 1 : 0 };
  }

  /** Writes what is new and enforces the bounds. Never rejects. */
  async maintain(): Promise<void> {
    await this.store.flush();
    if (this.isMaintaining) return;
    this.isMaintaining = true;
    await this.logFailure(this.inTurn(() => this.catchUp().then(() => this.store.trim())));
    this.isMaintaining = false;
  }

  /** Writes all tasks that have ended. Those that agents report again need not be looked up before. */
  async close(): Promise<void> {
    if (this.timer === undefined) return;
    clearInterval(this.timer);
    this.take();
    await this.store.flush();
    await this.logFailure(this.inTurn(() => this.catchUp()));
    await this.store.flush();
  }

  private add(record: HistoryRecord): void {
    this.lost.note(record);
    if (this.store.add(record) && this.store.failure === null) void this.store.flush();
  }

  private inTurn<T>(work: () => Promise<T>): Promise<T> {
    const result = this.queue.then(work);
    this.queue = result.catch(() => undefined);
    return result;
  }

  private async logFailure(work: Promise<void>): Promise<void> {
    const failure = await work.then(
      () => '',
      (error: Error) => error.message,
    );
    const { log, directory } = this.options;
    if (failure !== '' && failure !== this.lastFailure) log('error', `history: ${failure}; retrying`, { directory });
    this.lastFailure = failure;
  }

  /** Loads the files, and looks up the tasks that agents have reported. */
  private async catchUp(): Promise<void> {
    const { store, lost } = this;
    if (!this.isLoaded) {
      await store.load(this.previousLeader, (block) => block.hasLost && block.forEach((record) => lost.note(record)));
      this.isLoaded = true;
    }
    const reported = this.reported.slice();
    if (reported.length === 0) return;
    // A look-up fails before it adds anything, so it can be repeated.
    await addReported(store, lost, reported, (record) => this.add(record));
    this.reported = this.reported.slice(reported.length);
  }

  private async readNow<R extends Reader>(begin: Begin<R>, isWanted: () => boolean): Promise<[R, Coverage]> {
    const { store, state, lost } = this;
    this.take();
    await this.catchUp();
    // No pause from here to the copy of the tasks: one that ends is either in the snapshot or among them.
    this.take();
    const snapshot = store.snapshot();
    const nowMs = this.options.nowMs();
    const waiting = this.reported.filter(({ hadEnded }) => !hadEnded);
    const tasks: (readonly [Place, Task[], Task[]])[] = [];
    for (const agent of state.agents.values()) {
      const [launched, reported]: [Task[], Task[]] = [[], []];
      for (const task of agent.tasks) {
        if (task.origin !== null) (task.origin === 'launched' ? launched : reported).push(...indicesOf(task));
      }
      if (agent.tasks.size > 0) tasks.push([agent.info, launched, reported]);
    }
    const reader = begin(nowMs, store.beginMs);
    const addRest = (record: HistoryRecord): void => {
      const rest = lost.restOf(record);
      if (rest !== null) reader.add(rest);
    };
    const slices = new Slices();
    for (const { record } of waiting) addRest(record);
    for (const [agent, launched, reported] of tasks) {
      for (const task of launched) reader.add(recordOf(task, agent, nowMs));
      for (const task of reported) addRest(recordOf(task, agent, nowMs));
      if (slices.isOver) await slices.pause();
    }
    await scan(snapshot, {
      wants: (times) => isWanted() && reader.wants(times),
      visit: (record) => reader.add(record),
    });
    const { beginMs, totalsUntilMs, gaps, failure } = store;
    return [reader, { beginMs, totalsUntilMs, gaps, failure }];
  }
}
