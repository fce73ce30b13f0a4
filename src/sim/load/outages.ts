/** Records stalls, restarts and failovers of the master that the test has not caused, and follows a new leader. */
import { type Moment, silenceMs, SILENT_MS } from './figures.js';
import type { Counts } from './measures.js';
import type { Mark } from './result.js';
import type { Watch, WatchOptions } from './watch.js';

export interface OutageOptions extends Pick<WatchOptions, 'workers'> {
  /** Resolves to `host:port` of the leader if it has changed since the last call, else to null. Never rejects. */
  readonly findNewLeader?: (() => Promise<string | null>) | undefined;
  /** Tells the user at once what has happened. */
  readonly onNotice?: (text: string) => void;
}

const SEARCH_INTERVAL_MS = 250;

/** The master's metrics may be read this long after the time of their sample. */
const READ_DELAY_MS = 1000;

export class Outages {
  readonly events: Mark[] = [];
  private readonly expected: Counts;
  private previous: Moment;
  private isDown = false;
  /** The latest sample during an outage. That outage explains the silence until then. */
  private downAtMs = -Infinity;
  private isSilent = false;
  /** The latest notice of why the outage lasts. */
  private cause: string | null = null;
  /** A master process that has started after this time is a new one; Infinity: no outage is left to explain. */
  private lostAtMs = Infinity;
  private nextSearchMs = 0;

  /** REQUIRES: all agents and frameworks are registered. */
  constructor(
    private readonly watch: Pick<Watch, 'last' | 'elapsedMs' | 'refusal'>,
    private readonly options: OutageOptions,
  ) {
    this.previous = watch.last;
    this.expected = watch.last.counts;
  }

  /** Called with each sample. */
  update(): void {
    const { previous, expected } = this;
    const { atMs, counts, master } = this.watch.last;
    this.previous = this.watch.last;
    if (!this.isDown && counts.disconnects > previous.counts.disconnects) {
      this.isDown = true;
      this.lostAtMs = previous.atMs;
      this.record('connections to the master lost');
    }

    // Most samples repeat the master's metrics of an earlier one.
    const uptimeSecs = master === previous.master ? undefined : master['process/uptime_secs'];
    if (uptimeSecs !== undefined && atMs - 1000 * uptimeSecs > this.lostAtMs - READ_DELAY_MS) {
      this.lostAtMs = Infinity;
      this.record('the master has restarted');
    }
    if (!this.isDown) return this.recordSilence();

    this.downAtMs = atMs;
    this.isDown = counts.agents < expected.agents || counts.frameworks < expected.frameworks;
    this.noticeCause();
    if (!this.isDown) this.record('all have reconnected');
    else if (atMs >= this.nextSearchMs) void this.followLeader();
  }

  private noticeCause(): void {
    const { last, refusal } = this.watch;
    let cause: string | null = null;
    if (silenceMs(last) >= SILENT_MS) cause = 'the master is down; the test waits for it until --drain expires';
    else if (refusal !== null) cause = `the master rejects simulated agents or frameworks: ${refusal}`;

    if (this.isDown && cause !== null && cause !== this.cause) this.options.onNotice?.(cause);
    this.cause = cause;
  }

  /** A master that is frozen keeps its connections, so only its unanswered requests show it. */
  private recordSilence(): void {
    const { last } = this.watch;
    const silentMs = Math.min(silenceMs(last), last.atMs - this.downAtMs);
    if (!this.isSilent && silentMs >= SILENT_MS) {
      this.isSilent = true;
      this.record('the master has stopped answering', silentMs);
    } else if (this.isSilent && silentMs === 0) {
      this.isSilent = false;
      this.record('the master answers again');
    }
  }

  private async followLeader(): Promise<void> {
    this.nextSearchMs = Infinity;
    const leader = (await this.options.findNewLeader?.()) ?? null;
    this.nextSearchMs = this.watch.last.atMs + SEARCH_INTERVAL_MS;
    if (leader === null) return;

    this.lostAtMs = Infinity;
    this.record(`failover to ${leader}`);
    for (const worker of this.options.workers) worker.follow(leader);
  }

  private record(text: string, agoMs = 0): void {
    this.events.push({ atMs: Math.round(this.watch.elapsedMs() - agoMs), text });
    this.options.onNotice?.(text);
  }
}
