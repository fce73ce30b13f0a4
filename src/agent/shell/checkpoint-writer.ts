/** Writes records to the files of the checkpoint. Those for which the disk has no space stay queued, in their order. */
import { equalItems } from '../../base/equal-items.js';
import { type AgentStore, type CheckpointWrite, NEW_FORM } from '../../platform/storage/agent-store.js';
import type { RunLog } from '../../platform/storage/run-log.js';
import { isDiskFull } from '../../platform/system/disk-space.js';
import { CHECKPOINT_FORM, type CheckpointRecord, encodeCheckpoint } from '../../protocol/stored/checkpoint.js';
import { KEYS } from '../core/checkpoint.js';
import { writeLineage } from './lineage-file.js';

/** What is freed for one more attempt of a write of unknown size. */
const RETRY_BYTES = 1 << 16;

export interface WriterOptions {
  readonly directory: string;
  /** Frees so many bytes on a full disk; false if it cannot. */
  readonly makeRoom?: ((bytes: number) => boolean) | undefined;
  /** Called before each step of a commit, for crash tests. */
  readonly onStep?: ((step: string) => void) | undefined;
}

export function isOfRuns(key: string): boolean {
  return key.startsWith(KEYS.runs) || key.startsWith(KEYS.frameworks);
}

/** Repeats a write on a full disk for as long as room can be made. */
export async function withRoom({ makeRoom }: WriterOptions, write: () => Promise<void> | null | void): Promise<void> {
  for (let bytes = RETRY_BYTES; ; bytes *= 2) {
    try {
      await write();
      return;
    } catch (error) {
      if (!isDiskFull(error) || makeRoom?.(bytes) !== true) throw error;
    }
  }
}

export class CheckpointWriter {
  private lineage: CheckpointWrite | null = null;
  private lasting: CheckpointWrite[] = [];
  private ofRuns: CheckpointWrite[] = [];
  /** The format, and the record of the agent, once all queued writes are stored. */
  private form: number;
  private agent: CheckpointRecord | null;

  constructor(
    private readonly store: AgentStore,
    private readonly log: RunLog,
    private readonly options: WriterOptions,
  ) {
    this.form = store.form === NEW_FORM ? CHECKPOINT_FORM : store.form;
    this.agent = store.entries.find(([key]) => key === KEYS.agent)?.[1] ?? null;
  }

  unstored(): CheckpointWrite[] {
    return [...(this.lineage === null ? [] : [this.lineage]), ...this.lasting, ...this.ofRuns];
  }

  commit(writes: readonly CheckpointWrite[]): Promise<void> | null {
    for (const write of writes) this.enqueue(write);

    const isLogOnly = this.lineage === null && this.lasting.length === 0;
    return isLogOnly ? this.commitRuns() : withRoom(this.options, () => this.commitAll());
  }

  private enqueue(write: CheckpointWrite): void {
    const { key, record } = write;
    if (key === KEYS.lineage) {
      this.lineage = write;
      return;
    }

    if (key === KEYS.agent) this.enqueueAgent(write);
    else if (!isOfRuns(key)) this.lasting.push(write);
    else if (record?.type !== 'PROCESS') this.ofRuns.push(write);
  }

  /** Each reregistration repeats this record, which must not need space. */
  private enqueueAgent(write: CheckpointWrite): void {
    // Until it registers, an agent stores nothing that the last release lacks. So that can still start in its place.
    if (this.form < CHECKPOINT_FORM) {
      this.form = CHECKPOINT_FORM;
      this.lasting.push({ key: KEYS.form, record: { type: 'FORM', form: CHECKPOINT_FORM } });
    }

    const { agent } = this;
    const { record } = write;
    if (agent !== null && record !== null && equalItems(encodeCheckpoint(agent), encodeCheckpoint(record))) return;

    this.agent = record;
    this.lasting.push(write);
  }

  private async commitAll(): Promise<void> {
    const { lineage, options } = this;
    if (lineage?.record != null) writeLineage(options.directory, lineage.record);
    this.lineage = null;

    const lasting = [...this.lasting];
    if (lasting.length > 0) {
      options.onStep?.('commit');
      await this.store.commit(lasting);
      this.lasting = this.lasting.slice(lasting.length);
    }
    await this.commitRuns();
  }

  private commitRuns(): Promise<void> | null {
    const writes = this.ofRuns;
    if (writes.length === 0) return null;

    const compaction = this.log.commit(writes);
    this.ofRuns = [];
    if (compaction === null) return null;

    return compaction.catch((error: unknown) => {
      this.ofRuns = [...writes, ...this.ofRuns];
      throw error;
    });
  }
}
