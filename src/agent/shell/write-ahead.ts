/**
 * Performs the effects of a turn only after its checkpoint records are written. Turns that arrive during a commit are
 * batched into the next one: the slower the disk, the larger the commits. The order is preserved: a turn without
 * records waits for earlier turns.
 */
import type { CheckpointWrite } from '../../platform/storage/agent-store.js';

export interface GateOptions<Turn> {
  readonly writesOf: (turn: Turn) => readonly CheckpointWrite[];
  /** Returns null if the records are already written. */
  readonly commit: (writes: readonly CheckpointWrite[]) => Promise<void> | null;
  readonly perform: (turn: Turn) => void;
  /** A commit failed. No further effects are performed. */
  readonly onFailure: (error: unknown) => void;
  /** `perform` threw. No further effects are performed. */
  readonly onDefect: (error: unknown) => void;
}

export interface OutputGate<Turn> {
  pass(turn: Turn): void;
  /** Discards waiting turns. */
  close(): void;
}

export function createOutputGate<Turn>(options: GateOptions<Turn>): OutputGate<Turn> {
  let waiting: Turn[] = [];
  let closed = false;
  /** A turn is being processed; new ones are queued. */
  let busy = false;

  const performAll = (turns: readonly Turn[]): void => {
    for (const turn of turns) {
      if (closed) return;
      try {
        options.perform(turn);
      } catch (error) {
        closed = true;
        options.onDefect(error);
      }
    }
  };

  const fail = (error: unknown): void => {
    closed = true;
    options.onFailure(error);
  };

  /** Processes turns until none is left or a commit is asynchronous. */
  const work = (): void => {
    busy = true;
    while (waiting.length > 0 && !closed) {
      const turns = waiting;
      waiting = [];
      let stored: Promise<void> | null = null;
      try {
        const writes = turns.flatMap(options.writesOf);
        if (writes.length > 0) stored = options.commit(writes);
      } catch (error) {
        fail(error);
        return;
      }
      if (stored !== null) {
        const goOn = (): void => {
          performAll(turns);
          work();
        };
        stored.then(goOn, fail);
        return;
      }
      performAll(turns);
    }
    busy = false;
  };

  return {
    pass(turn) {
      if (closed) return;
      waiting.push(turn);
      if (!busy) work();
    },
    close() {
      closed = true;
      waiting = [];
    },
  };
}
