/**
 * Stores the checkpoint of an agent by required durability: the agent's identity, reservations and operations in a
 * store that is flushed to disk (storage/agent-store.ts); frameworks, executors and tasks in a log that survives the
 * agent process (storage/run-log.ts); processes in files that a reboot clears (runtime-dir.ts).
 */
import { join } from 'node:path';
import { type AgentStore, type CheckpointWrite, NEW_FORM, openAgentStore } from '../../platform/storage/agent-store.js';
import { RunLog } from '../../platform/storage/run-log.js';
import { CHECKPOINT_FORM } from '../../protocol/stored/checkpoint.js';
import { migrateRecord } from '../../protocol/stored/migrations/checkpoint.js';
import { KEYS } from '../core/checkpoint.js';
import { CheckpointWriter, withRoom, type WriterOptions } from './checkpoint-writer.js';
import { ProcessRecordFiles } from './runtime-dir.js';
import { readLineage } from './lineage-file.js';

/** File name of the log. */
export const RUN_LOG_FILE = 'runs.log';

export interface CheckpointFiles extends Omit<AgentStore, 'commit'> {
  /** Run records lost in a power failure, which are expected and no corruption. */
  readonly cutOff: readonly string[];
  /**
   * Writes records. Returns null if they are written, or a promise that rejects with MeteError CHECKPOINT_FAILED; can
   * also throw it. If the cause is a full disk, the next commit repeats the writes.
   */
  commit(writes: readonly CheckpointWrite[]): Promise<void> | null;
  /** The writes that a full disk has left over. */
  unstored(): readonly CheckpointWrite[];
}

export interface CheckpointOptions extends WriterOptions {
  /** Directory of process records; see runtime-dir.ts. */
  readonly runtimeDir: string;
  /** The boot id of the machine. */
  readonly bootId: string;
  /** Reports a process record that could not be written. */
  readonly onRecordFailure: (error: Error) => void;
}

/** Completes a new checkpoint, in which a missing log is then an error. Repeated if interrupted. */
async function createLog(store: AgentStore, log: RunLog, { onStep }: CheckpointOptions): Promise<void> {
  await log.commit([]);
  onStep?.('commit');
  await store.commit([{ key: KEYS.form, record: { type: 'FORM', form: CHECKPOINT_FORM } }]);
}

/**
 * Reads the log. After a reboot, records from the first corrupted one on are ignored, and the log is rewritten before
 * the new boot id is recorded.
 */
async function readRuns(store: AgentStore, log: RunLog, places: CheckpointOptions) {
  const boot = store.entries.find(([key]) => key === KEYS.boot)?.[1];
  const upToDamage = boot?.type === 'BOOT' && boot.bootId !== places.bootId;
  const { entries, damage } = log.read({ upToDamage });
  if (upToDamage && damage.length > 0) await withRoom(places, () => log.commit([]));
  return upToDamage ? { entries, damage: [], cutOff: damage } : { entries, damage, cutOff: [] };
}

/** Opens all parts of the checkpoint. Throws MeteError CHECKPOINT_CORRUPT, CHECKPOINT_TOO_NEW, CHECKPOINT_FAILED. */
export async function openCheckpointFiles(places: CheckpointOptions): Promise<CheckpointFiles> {
  const { directory, runtimeDir, onRecordFailure, onStep, makeRoom } = places;
  const store = await openAgentStore(directory);
  const log = new RunLog(join(directory, RUN_LOG_FILE), onStep, makeRoom);
  const close = async (): Promise<void> => {
    await log.close();
    await store.close();
  };
  try {
    if (store.form === NEW_FORM) await createLog(store, log, places);
    const writer = new CheckpointWriter(store, log, places);
    const runs = await readRuns(store, log, places);
    const notes = new ProcessRecordFiles(runtimeDir, onRecordFailure);
    const lineage = readLineage(directory);
    const migrated = runs.entries.map(([key, record]) => [key, migrateRecord(record)] as const);
    const entries = [...store.entries, ...migrated, ...lineage.entries];
    return {
      path: store.path,
      form: store.form,
      unreadable: [...store.unreadable, ...runs.damage, ...lineage.damage],
      cutOff: runs.cutOff,
      entries: [...entries, ...notes.read(entries)],
      commit: (writes) => {
        for (const write of writes) notes.follow(write);
        return writer.commit(writes);
      },
      unstored: () => writer.unstored(),
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
