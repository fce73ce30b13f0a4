/**
 * Stores the checkpoint of an agent by required durability: the agent's identity, reservations and operations in a
 * store that is flushed to disk (storage/agent-store.ts); frameworks, executors and tasks in a log that survives the
 * agent process (storage/run-log.ts); processes in files that a reboot clears (runtime-dir.ts).
 */
import { join } from 'node:path';
import { formOf, RUN_LOG_FORM } from '../../protocol/stored/checkpoint.js';
import { type AgentStore, type CheckpointWrite, openAgentStore } from '../../platform/storage/agent-store.js';
import { RunLog } from '../../platform/storage/run-log.js';
import { KEYS } from '../core/checkpoint.js';
import { ProcessRecordFiles } from './runtime-dir.js';
import { readLineage, writeLineage } from './lineage-file.js';

/** File name of the log. */
export const RUN_LOG_FILE = 'runs.log';

export interface CheckpointFiles extends Omit<AgentStore, 'commit' | 'form'> {
  /** Run records lost in a power failure, which are expected and no corruption. */
  readonly cutOff: readonly string[];
  /**
   * Writes records. Returns null if they are written, or a promise that rejects with MeteError CHECKPOINT_FAILED; can
   * also throw it.
   */
  commit(writes: readonly CheckpointWrite[]): Promise<void> | null;
}

export interface CheckpointOptions {
  readonly directory: string;
  /** Directory of process records; see runtime-dir.ts. */
  readonly runtimeDir: string;
  /** The boot id of the machine. */
  readonly bootId: string;
  /** Reports a process record that could not be written. */
  readonly onRecordFailure: (error: Error) => void;
  /** Called before each step of a commit, for crash tests. */
  readonly onStep?: ((step: string) => void) | undefined;
}

function isOfRuns(key: string): boolean {
  return key.startsWith(KEYS.runs) || key.startsWith(KEYS.frameworks);
}

/** Moves run records from the store, where earlier versions kept them, to the log. Repeated if interrupted. */
async function moveRuns(store: AgentStore, log: RunLog, { onStep }: CheckpointOptions): Promise<void> {
  const runs = store.entries.filter(([key]) => isOfRuns(key));
  await log.commit(runs.map(([key, record]) => ({ key, record })));
  const form: CheckpointWrite = { key: KEYS.form, record: { type: 'FORM', form: RUN_LOG_FORM } };
  onStep?.('commit');
  await store.commit([form, ...runs.map(([key]) => ({ key, record: null }))]);
}

/**
 * Reads the log. After a reboot, records from the first corrupted one on are ignored, and the log is rewritten before
 * the new boot id is recorded.
 */
async function readRuns(store: AgentStore, log: RunLog, bootId: string) {
  const boot = store.entries.find(([key]) => key === KEYS.boot)?.[1];
  const upToDamage = boot?.type === 'BOOT' && boot.bootId !== bootId;
  const { entries, damage } = log.read({ upToDamage });
  if (upToDamage && damage.length > 0) await log.commit([]);
  return upToDamage ? { entries, damage: [], cutOff: damage } : { entries, damage, cutOff: [] };
}

/** Opens all parts of the checkpoint. Throws MeteError CHECKPOINT_CORRUPT, CHECKPOINT_TOO_NEW, CHECKPOINT_FAILED. */
export async function openCheckpointFiles(places: CheckpointOptions): Promise<CheckpointFiles> {
  const { directory, runtimeDir, bootId, onRecordFailure, onStep } = places;
  const store = await openAgentStore(directory);
  const log = new RunLog(join(directory, RUN_LOG_FILE), onStep);
  const close = async (): Promise<void> => {
    await log.close();
    await store.close();
  };
  try {
    if (store.form < RUN_LOG_FORM) await moveRuns(store, log, places);
    let form = Math.max(store.form, RUN_LOG_FORM);
    const runs = await readRuns(store, log, bootId);
    const notes = new ProcessRecordFiles(runtimeDir, onRecordFailure);
    const lineage = readLineage(directory);
    const entries = [...store.entries.filter(([key]) => !isOfRuns(key)), ...runs.entries, ...lineage.entries];
    return {
      path: store.path,
      unreadable: [...store.unreadable, ...runs.damage, ...lineage.damage],
      cutOff: runs.cutOff,
      entries: [...entries, ...notes.read(entries)],
      commit: (all) => {
        for (const { record } of all) if (record?.type === 'LINEAGE') writeLineage(directory, record);

        const writes = all.filter(({ key }) => key !== KEYS.lineage);
        for (const write of writes) notes.follow(write);
        const ofRuns = writes.filter(({ key, record }) => isOfRuns(key) && record?.type !== 'PROCESS');
        const lasting = writes.filter(({ key }) => !isOfRuns(key));
        const needed = Math.max(form, ...writes.map(({ record }) => (record === null ? form : formOf(record))));
        if (needed > form) lasting.unshift({ key: KEYS.form, record: { type: 'FORM', form: (form = needed) } });
        if (lasting.length === 0) return ofRuns.length === 0 ? null : log.commit(ofRuns);
        onStep?.('commit');
        const stored = store.commit(lasting);
        return ofRuns.length === 0 ? stored : stored.then(() => log.commit(ofRuns) ?? undefined);
      },
      close,
    };
  } catch (error) {
    await close();
    throw error;
  }
}
