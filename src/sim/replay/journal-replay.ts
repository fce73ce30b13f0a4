/** Replays the events of a journal on a master, one at a time. Events are numbered from 1. */
import type { EngineFactory } from '../../allocator/engine/engine.js';
import { MeteError } from '../../base/errors.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import type { MasterState } from '../../master/core/state.js';
import type { JournalHeader } from '../../platform/runner/journal-format.js';
import { type JournalReader, openJournal, type TornTail } from '../../platform/runner/journal-reader.js';
import { type MasterTarget, masterTarget } from './replay-cores.js';

export interface Step {
  readonly number: number;
  readonly event: MasterEvent;
  readonly effects: readonly MasterEffect[];
}

export class JournalReplay {
  readonly header: JournalHeader;
  /** The state after the last step. */
  readonly state: MasterState;
  readonly follower: MasterTarget['follower'];
  /** Time of the first event; displayed times are relative to it. */
  readonly startMs: number;
  /** Truncated data at the end of the journal; known at the end. */
  torn: TornTail | null = null;
  private readonly target: MasterTarget;
  private readonly turns;
  private turn: readonly MasterEvent[] = [];
  private at = 0;
  private number = 0;

  constructor(
    private readonly reader: JournalReader<MasterEvent>,
    engine: EngineFactory,
  ) {
    this.header = reader.header;
    this.target = masterTarget(reader, engine);
    this.follower = this.target.follower;
    this.state = this.target.state;
    this.turns = reader.turns();
    this.startMs = this.peek()?.at ?? 0;
  }

  /** The next event; null at the end. */
  peek(): MasterEvent | null {
    while (this.at >= this.turn.length) {
      const read = this.turns.next();
      if (read.done === true) {
        this.torn = read.value ?? this.torn;
        return null;
      }
      this.turn = read.value;
      this.at = 0;
    }
    return this.turn[this.at]!;
  }

  /** Processes the next event; null at the end. */
  next(): Step | null {
    const event = this.peek();
    if (event === null) return null;
    this.at++;
    const number = ++this.number;
    const effects: MasterEffect[] = [];
    this.target.core.reduce(this.state, event, effects);
    return { number, event, effects };
  }

  close(): void {
    this.reader.close();
  }
}

/** Throws MeteError INVALID_JOURNAL if it cannot be read or is not the journal of a master. */
export function openReplay(
  path: string,
  engine: EngineFactory,
  reader = openJournal<MasterEvent>(path),
): JournalReplay {
  const { header } = reader;
  if (header.core !== 'master') {
    reader.close();
    const reason = `it is a journal of core ${header.core}`;
    const hint = 'give the journal of a master';
    throw new MeteError('INVALID_JOURNAL', { field: 'journal', value: path, reason, hint });
  }
  return new JournalReplay(reader, engine);
}
