/**
 * Sends the short calls of a `map` in batches: a task costs a millisecond or more, whatever it does. Batches start with
 * one call and double while they stay short and small. An agent ends a batch that takes too long, and the rest of it
 * is sent again, so slow calls after fast ones still spread over the cluster.
 */
import { pack } from '../protocol/codec/pack.js';
import { BATCH_MS, type RemoteBatch, type RemoteResult } from './remote-function.js';

const MAX_CALLS = 256;
const MAX_BYTES = 32 * 1024;

interface Entry {
  /** Can be packed. */
  readonly argument: unknown;
  readonly done: (result: RemoteResult) => void;
  readonly failed: (error: unknown) => void;
}

export class CallBatches {
  /** The number of calls in the next batch. */
  size = 1;
  private pending: Entry[] = [];
  private isScheduled = false;

  /** `runTask` has at least one result, in the order of the arguments. */
  constructor(private readonly runTask: (given: readonly unknown[]) => Promise<RemoteBatch>) {}

  run(argument: unknown): Promise<RemoteResult> {
    return new Promise((done, failed) => this.add({ argument, done, failed }));
  }

  private add(entry: Entry): void {
    this.pending.push(entry);
    if (this.pending.length >= this.size) return this.flush();
    if (this.isScheduled) return;
    this.isScheduled = true;
    setImmediate(() => {
      this.isScheduled = false;
      this.flush();
    });
  }

  private flush(): void {
    const entries = this.pending;
    this.pending = [];
    if (entries.length > 0) void this.send(entries);
  }

  private async send(entries: readonly Entry[]): Promise<void> {
    try {
      const given = entries.map(({ argument }) => argument);
      const sentBytes = pack(given).length;
      if (entries.length > 1 && sentBytes > MAX_BYTES) {
        this.size = Math.ceil(entries.length / 2);
        for (const part of [entries.slice(0, this.size), entries.slice(this.size)]) void this.send(part);
        return;
      }
      const { results, ms } = await this.runTask(given);
      const bytes = Math.max(sentBytes / entries.length, pack(results).length / results.length);
      const fitting = Math.min((results.length * BATCH_MS) / 2 / ms, MAX_BYTES / 2 / bytes);
      this.size = Math.max(1, Math.floor(Math.min(fitting, 2 * this.size, MAX_CALLS)));
      results.forEach((result, i) => entries[i]!.done(result));
      // After an error, too: the call may be retried.
      for (const entry of entries.slice(results.length)) this.add(entry);
    } catch (error) {
      for (const { failed } of entries) failed(error);
    }
  }
}
