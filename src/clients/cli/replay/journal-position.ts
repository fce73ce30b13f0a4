/**
 * A position in a journal that can be moved: the state of the master after an event. Going back replays the journal
 * from its start. Long replays pause, so that the process keeps serving.
 */
import { pause, SLICE_MS } from '../../../platform/http/time-slices.js';
import type { MasterEvent } from '../../../master/core/events.js';
import { createRecentUse, type RecentUse, SAMPLE_MS } from '../../../master/shell/recent-use.js';
import type { JournalReader } from '../../../platform/runner/journal-reader.js';
import { createReplayStepper, type ReplayStepper } from '../../../sim/replay/replay-stepper.js';
import type { JournalReplay } from '../../../sim/replay/journal-replay.js';

/** Number of events, and the times of the first and last one in milliseconds. */
export interface JournalExtent {
  readonly events: number;
  readonly startMs: number;
  readonly endMs: number;
}

/** Where to go: after an event, to the first one at a time, or to the next event with new offers or any change. */
export type Target = { readonly event: number } | { readonly atMs: number } | { readonly next: 'offers' | 'change' };

/** Reads the whole journal, with pauses. */
export async function measureJournal(reader: JournalReader<MasterEvent>): Promise<JournalExtent> {
  let events = 0;
  let startMs = 0;
  let endMs = 0;
  let sinceMs = performance.now();
  for (const turn of reader.turns()) {
    if (events === 0) startMs = turn[0]?.at ?? 0;
    events += turn.length;
    endMs = turn.at(-1)?.at ?? endMs;
    if (performance.now() - sinceMs < SLICE_MS) continue;
    await pause();
    sinceMs = performance.now();
  }
  return { events, startMs, endMs };
}

/** Starts before the first event. `open` starts a replay of the journal; the constructor throws its errors. */
export class JournalPosition {
  /** The last event, its effects, and what it changed. */
  lines: readonly string[] = [];
  recentUse: RecentUse = createRecentUse();
  private walk: ReplayStepper;
  private sampledMs = -Infinity;
  private busy: Promise<void> = Promise.resolve();
  private waiting = 0;
  /** Number of the latest move. */
  private latest = 0;

  constructor(private readonly open: () => JournalReplay) {
    this.walk = createReplayStepper(open());
  }

  get replay(): JournalReplay {
    return this.walk.replay;
  }

  /** Number of the last replayed event. */
  get event(): number {
    return this.walk.done;
  }

  /** Whether a move is not complete; the state is that of an event on the way. */
  get isMoving(): boolean {
    return this.waiting > 0;
  }

  /** A later move replaces one that is not complete. */
  move(target: Target): Promise<void> {
    const move = ++this.latest;
    this.waiting++;
    const moved = this.busy.then(() => this.go(target, move)).finally(() => this.waiting--);
    this.busy = moved.catch(() => undefined);
    return moved;
  }

  /** Resolves when no move is in progress, even after a failed one. */
  moved(): Promise<void> {
    return this.busy;
  }

  close(): void {
    this.replay.close();
  }

  private async go(target: Target, move: number): Promise<void> {
    if (move !== this.latest) return;
    if ('next' in target) {
      const found = target.next === 'offers' ? this.walk.toOffers() : this.walk.toChange();
      this.lines = found ?? [`no further ${target.next} until the end of the journal`];
      return;
    }
    const isBack = 'event' in target ? target.event <= this.event : target.atMs <= this.replay.state.nowMs;
    if ('event' in target && target.event === this.event) return;
    if (isBack) this.restart();
    await this.skip(move, (number, atMs) => ('event' in target ? number < target.event : atMs < target.atMs));
    if (move === this.latest) this.lines = this.walk.step() ?? ['the end of the journal'];
  }

  private restart(): void {
    const fresh = createReplayStepper(this.open());
    this.close();
    this.walk = fresh;
    this.recentUse = createRecentUse();
    this.sampledMs = -Infinity;
  }

  /** Replays events while the condition holds for the next one, until there is a later move. */
  private async skip(move: number, holds: (number: number, atMs: number) => boolean): Promise<void> {
    for (let isDone = false; !isDone && move === this.latest;) {
      const endMs = performance.now() + SLICE_MS;
      isDone = true;
      this.walk.skipWhile(({ number, atMs }) => {
        const nowMs = atMs + this.replay.startMs;
        this.sample(nowMs);
        if (!holds(number, nowMs)) return false;
        isDone = performance.now() < endMs;
        return isDone;
      });
      if (!isDone) await pause();
    }
  }

  private sample(nowMs: number): void {
    if (nowMs - this.sampledMs < SAMPLE_MS) return;
    this.recentUse.record(this.replay.state, nowMs);
    this.sampledMs = nowMs;
  }
}
