/** Replays the events of a journal on a master, one at a time. Events are numbered from 1. */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { MeteError } from '../../base/errors.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import type { MasterState } from '../../master/core/state.js';
import type { JournalHeader } from '../../platform/runner/journal-format.js';
import { openJournal, type TornTail } from '../../platform/runner/journal-reader.js';
import { masterTarget } from './replay-cores.js';

export interface Step {
  readonly number: number;
  readonly event: MasterEvent;
  readonly effects: readonly MasterEffect[];
}

export interface JournalReplay {
  readonly header: JournalHeader;
  /** The state after the last step. */
  readonly state: MasterState;
  /** Time of the first event; displayed times are relative to it. */
  readonly startMs: number;
  /** The next event; null at the end. */
  peek(): MasterEvent | null;
  /** Processes the next event; null at the end. */
  next(): Step | null;
  /** Truncated data at the end of the journal; known at the end. */
  readonly torn: TornTail | null;
  close(): void;
}

/** Throws MeteError INVALID_JOURNAL if it cannot be read or is not the journal of a master. */
export function openReplay(path: string, engine: EngineFactory): JournalReplay {
  const reader = openJournal<MasterEvent>(path);
  const { header } = reader;
  if (header.core !== 'master') {
    reader.close();
    const reason = `it is a journal of core ${header.core}`;
    const hint = 'give the journal of a master';
    throw new MeteError('INVALID_JOURNAL', { field: 'journal', value: path, reason, hint });
  }
  const { core, state } = masterTarget(header.config, engine);
  const turns = reader.turns();
  let turn: readonly MasterEvent[] = [];
  let at = 0;
  let number = 0;
  let torn: TornTail | null = null;
  const peek = (): MasterEvent | null => {
    while (at >= turn.length) {
      const read = turns.next();
      if (read.done === true) {
        torn = read.value ?? torn;
        return null;
      }
      turn = read.value;
      at = 0;
    }
    return turn[at]!;
  };
  const startMs = peek()?.at ?? 0;
  return {
    header,
    state,
    startMs,
    peek,
    next() {
      const event = peek();
      if (event === null) return null;
      at++;
      number++;
      const effects: MasterEffect[] = [];
      core.reduce(state, event, effects);
      return { number, event, effects };
    },
    get torn() {
      return torn;
    },
    close() {
      reader.close();
    },
  };
}
