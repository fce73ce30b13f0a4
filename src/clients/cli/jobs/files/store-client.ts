/** The client of the master's file store (docs/internals/file-store.md). It uploads only the parts that it lacks. */
import { backoffMs } from '../../../../base/backoff.js';
import { counted } from '../../../../base/counted.js';
import { invalid, MeteError } from '../../../../base/errors.js';
import { MIB, printRoundBytes } from '../../../../base/size.js';
import { sleep } from '../../../../base/wait.js';
import { Semaphore } from '../../../../containers/images/store/concurrency.js';
import {
  type ContentId,
  describePart,
  type HashedPart,
  packContent,
} from '../../../../framework/task/shell/pack-content.js';
import { bytesOfParts, IN_USE_MS, type StoreStatus } from '../../../../protocol/file-store.js';
import { type MasterClient, RateLimitError, unlessNotFound } from '../../master-client.js';
import { bytesOfEntries, type TreeEntry } from '../../../../framework/task/shell/tree-entry.js';

/** For the `MasterClient` of uploads: a request carries up to 4 MiB. */
export const UPLOAD_TIMEOUT_MS = 120_000;

const UPLOADS_AT_ONCE = 4;

/** The attempts of a request outlast a restart or a failover of the master. */
const MAX_ATTEMPTS = 9;
const FIRST_RETRY_MS = 250;
const MAX_RETRY_MS = 4_000;

const PROGRESS_MS = 2_000;
/** The upload of a smaller content is not reported. */
const REPORTED_BYTES = MIB;

/** Why the store cannot be used. */
export interface StoreObstacle {
  readonly reason: string;
  readonly hint: string;
}

const NO_JOBS: StoreObstacle = { reason: 'the master has --no-jobs', hint: 'start it without --no-jobs' };

export interface StoredContent {
  readonly id: ContentId;
  /** With a ticket, for the command of a task. */
  readonly uri: string;
}

export interface StoreClientOptions {
  readonly request: MasterClient;
  /** With `UPLOAD_TIMEOUT_MS`. */
  readonly upload: MasterClient;
  readonly report: (line: string) => void;
}

/** What an upload would return. */
export async function contentIdOf(entries: readonly TreeEntry[], all = entries): Promise<ContentId> {
  return (await packContent(entries, all)).id;
}

export class StoreClient {
  private status: Promise<StoreStatus | null> | null = null;
  private readonly uploads = new Semaphore(UPLOADS_AT_ONCE);

  constructor(private readonly options: StoreClientOptions) {}

  /** Null if the store can be used. Throws the errors of the client. */
  async obstacle(): Promise<StoreObstacle | null> {
    const status = await this.readStatus();
    return status === null ? NO_JOBS : status.unavailable;
  }

  /** False if the master has `--no-jobs`, and so no store either. Throws the errors of the client. */
  async takesJobs(): Promise<boolean> {
    return (await this.readStatus()) !== null;
  }

  /** The limit of each principal; 0 without a store. */
  async quotaBytes(): Promise<number> {
    return (await this.readStatus())?.quota_bytes ?? 0;
  }

  /**
   * Resolves when the content is durable. `all`: the entries of all contents of its job, among which times keep their
   * order. Throws MeteError. REQUIRES: there is no obstacle.
   */
  async upload(entries: readonly TreeEntry[], all = entries): Promise<StoredContent> {
    const totalBytes = bytesOfEntries(entries);
    const total = printRoundBytes(totalBytes);
    const quotaBytes = await this.quotaBytes();
    if (totalBytes > quotaBytes) {
      const reason = `the files exceed this limit of the master: they have ${total}`;
      const hint = 'leave files out with .meteignore, or raise the limit';
      throw invalid('--store-quota', printRoundBytes(quotaBytes), reason, hint);
    }

    let doneBytes = 0;
    let sentBytes = 0;
    let reportedMs = performance.now();
    let sending = Promise.resolve(0);
    const { id, manifest, sent } = await packContent(entries, all, async (batch) => {
      // The next batch is read while this one is sent.
      sentBytes += await sending;
      sending = this.sendMissing(batch);
      sending.catch(() => undefined);

      if (performance.now() - reportedMs >= PROGRESS_MS) {
        reportedMs = performance.now();
        const done = printRoundBytes(Math.min(totalBytes, doneBytes));
        this.options.report(`mete: ${sentBytes === 0 ? 'checking' : 'uploading'} files: ${done} of ${total}`);
      }
      doneBytes += bytesOfParts(batch.map(describePart));
    });
    sentBytes += await sending;

    await this.send(manifest);
    const uri = await this.confirm(manifest.digest);

    const files = counted(sent.filter(({ kind }) => kind === 'file').length, 'file');
    if (totalBytes >= REPORTED_BYTES)
      this.options.report(`mete: sent ${printRoundBytes(sentBytes)} for ${files} of ${total}`);
    return { id, uri };
  }

  /** Keeps a content that no job names from being collected, until the result is called. */
  hold({ id: { digest } }: StoredContent): () => void {
    const renew = (): void => void this.confirm(digest).catch(() => undefined);
    const timer = setInterval(renew, IN_USE_MS / 3).unref();
    return () => clearInterval(timer);
  }

  private readStatus(): Promise<StoreStatus | null> {
    return (this.status ??= unlessNotFound(this.options.request('/store') as Promise<StoreStatus>));
  }

  /** Returns the bytes that it has sent. */
  private async sendMissing(batch: readonly HashedPart[]): Promise<number> {
    const { missing } = (await this.post('/store/missing', { parts: batch.map(describePart) })) as {
      missing: string[];
    };
    const parts = missing.flatMap((wanted) => batch.find(({ digest }) => digest === wanted) ?? []);

    await Promise.all(parts.map((part) => this.send(part)));
    return bytesOfParts(parts.map(describePart));
  }

  private async send({ digest, content }: HashedPart): Promise<void> {
    await this.uploads.run(() => this.post(`/store/objects/${digest}`, content));
  }

  private async confirm(digest: string): Promise<string> {
    return ((await this.post(`/store/contents/${digest}`, {})) as { uri: string }).uri;
  }

  /** All requests to the store are idempotent. */
  private async post(path: string, body: object): Promise<unknown> {
    for (let failures = 0; ;) {
      try {
        return await this.options.upload(path, body);
      } catch (error) {
        if (!(error instanceof MeteError)) throw error;

        if (error.cause instanceof RateLimitError) await sleep(error.cause.waitMs);
        else if (error.code !== 'UNAVAILABLE' || ++failures === MAX_ATTEMPTS) throw error;
        else await sleep(backoffMs(failures - 1, FIRST_RETRY_MS, MAX_RETRY_MS));
      }
    }
  }
}
