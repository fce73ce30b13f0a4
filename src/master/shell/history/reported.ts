/**
 * Tasks that agents report may be in the history already: an earlier master recorded them, or gave them up as lost.
 * This file decides what is new about them, so that no task and no second counts twice.
 */
import { evictOldest } from '../../core/history.js';
import { detached, type HistoryRecord, keyOf } from './record.js';
import { scan, Slices } from './scan.js';
import type { HistoryStore } from './store.js';

/** How far the times of one event may differ between machines. */
const CLOCK_TOLERANCE_MS = 60_000;

/** Number of lost tasks that are remembered; older ones are evicted in batches. */
const MAX_LOST = 100_000;
const EVICTED = 10_000;

type End = Pick<HistoryRecord, 'endMs' | 'state'>;

/** The tasks that masters have recorded as lost. They may come back at any later time, so no scan could find them. */
export class LostTasks {
  private readonly ends = new Map<string, End>();

  note(record: HistoryRecord): void {
    if (!record.isLost) return;
    const key = detached(keyOf(record));
    const { endMs, state } = record;
    if (endMs >= (this.ends.get(key)?.endMs ?? 0)) this.ends.set(key, { endMs, state });
    if (this.ends.size > MAX_LOST + EVICTED) evictOldest(this.ends, MAX_LOST);
  }

  /** The part of a reported task that follows its record as a lost task; null if nothing is new. */
  restOf(record: HistoryRecord): HistoryRecord | null {
    const lost = this.ends.size === 0 ? undefined : this.ends.get(keyOf(record));
    if (lost === undefined || lost.endMs < record.startMs - CLOCK_TOLERANCE_MS) return record;
    if (lost.state === record.state && record.endMs < lost.endMs + CLOCK_TOLERANCE_MS) return null;
    const startMs = Math.max(record.startMs, lost.endMs);
    return { ...record, startMs, endMs: Math.max(startMs, record.endMs), tasks: 0 };
  }
}

export interface Reported {
  readonly record: HistoryRecord;
  /** It had ended when it was reported, so an earlier master may have seen its end. */
  readonly hadEnded: boolean;
}

/** The latest end with which the history has each of these tasks, other than as lost. */
async function recordedEnds(store: HistoryStore, records: readonly HistoryRecord[]): Promise<Map<string, number>> {
  const ends = new Map<string, number>();
  const slices = new Slices();
  const byAgent = new Map<string | undefined, { fromMs: number; readonly ids: Set<string> }>();
  let fromMs = Infinity;
  for (const { id, agent, endMs } of records) {
    const wanted = byAgent.get(agent.id) ?? { fromMs: Infinity, ids: new Set<string>() };
    byAgent.set(agent.id, wanted);
    wanted.ids.add(id);
    wanted.fromMs = Math.min(wanted.fromMs, endMs - CLOCK_TOLERANCE_MS);
    fromMs = Math.min(fromMs, wanted.fromMs);
    if (slices.isOver) await slices.pause();
  }
  const visit = (record: HistoryRecord): void => {
    if (record.endMs < fromMs || record.isLost) return;
    const wanted = byAgent.get(record.agent.id);
    if (wanted === undefined || record.endMs < wanted.fromMs || !wanted.ids.has(record.id)) return;
    const key = detached(keyOf(record));
    ends.set(key, Math.max(record.endMs, ends.get(key) ?? 0));
  };
  await scan(store.snapshot(), { wants: ({ lastEndMs }) => lastEndMs >= fromMs, visit });
  return ends;
}

/** Passes on what the history does not have yet. A task that is too old to be looked up is dropped. */
export async function addReported(
  store: HistoryStore,
  lost: LostTasks,
  all: readonly Reported[],
  add: (record: HistoryRecord) => void,
): Promise<void> {
  const horizonMs = store.searchableAfterMs + CLOCK_TOLERANCE_MS;
  const recent = all.filter(({ record, hadEnded }) => !hadEnded || record.endMs > horizonMs);
  const ended = recent.filter(({ hadEnded }) => hadEnded).map(({ record }) => record);
  const ends = ended.length === 0 ? new Map<string, number>() : await recordedEnds(store, ended);
  const slices = new Slices();
  for (const { record, hadEnded } of recent) {
    if (slices.isOver) await slices.pause();
    const key = keyOf(record);
    if (hadEnded && (ends.get(key) ?? 0) >= record.endMs - CLOCK_TOLERANCE_MS) continue;
    const rest = lost.restOf(record);
    if (rest === null) continue;
    if (!rest.isLost) ends.set(key, rest.endMs);
    add(rest);
  }
}
