/** Opens journals so that a long replay prints its progress. */
import type { EngineFactory } from '../../../allocator/engine/engine.js';
import type { MasterEvent } from '../../../master/core/events.js';
import { type JournalReader, openJournal } from '../../../platform/runner/journal-reader.js';
import { type JournalReplay, openReplay } from '../../../sim/replay/journal-replay.js';
import { createProgressLog } from '../live-display.js';

export function openJournalWithProgress(path: string): JournalReader<MasterEvent> {
  const reader = openJournal<MasterEvent>(path);
  const log = createProgressLog();
  let count = 0;
  const counted = (events: readonly MasterEvent[]): readonly MasterEvent[] => {
    log.show([`events replayed: ${count}`]);
    count += events.length;
    return events;
  };

  return {
    header: reader.header,
    close: () => reader.close(),
    eachTurn(callback) {
      count = 0;
      return reader.eachTurn((events) => callback(counted(events)));
    },
    *turns() {
      count = 0;
      const turns = reader.turns();
      for (;;) {
        const read = turns.next();
        if (read.done === true) return read.value;
        yield counted(read.value);
      }
    },
  };
}

export function openReplayWithProgress(path: string, engine: EngineFactory): JournalReplay {
  return openReplay(path, engine, openJournalWithProgress(path));
}
