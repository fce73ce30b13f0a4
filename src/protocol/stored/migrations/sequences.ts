/** Until 0.7.0, the times of events served as their sequence numbers (jobs/core/sequence.ts). */

export function formerSequence(atMs: number): number {
  return Math.floor(atMs);
}

interface FormerRun {
  readonly beginMs: number;
  readonly sequence?: number;
}

/** A run in the label of a task, or in a note of the history. */
export function migrateRun<T extends FormerRun>(run: T): T & { sequence: number } {
  return { ...run, sequence: run.sequence ?? formerSequence(run.beginMs) };
}

export function migrateNote<T extends { run: FormerRun; changedMs: number; changedSequence?: number }>(note: T): T {
  return { changedSequence: formerSequence(note.changedMs), ...note, run: migrateRun(note.run) };
}
