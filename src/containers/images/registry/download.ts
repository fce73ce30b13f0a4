/**
 * Downloads a blob to a file. A download continues where the last attempt ended, even after a restart. Each chunk is
 * hashed while it is written.
 */
import { createHash, type Hash } from 'node:crypto';
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { MeteError } from '../../../base/errors.js';
import { isDiskFull } from '../../../platform/system/disk-space.js';
import type { Descriptor } from '../manifest.js';
import { withRetries } from './retries.js';

export interface DownloadOptions {
  readonly descriptor: Descriptor;
  readonly path: string;
  readonly signal: AbortSignal;
  /** Requests the blob from a position on. The response may have all of it (status 200). */
  readonly request: (from: number) => Promise<IncomingMessage>;
  /** Size of the file after each chunk. */
  readonly onBytes: (bytes: number) => void;
  /** Delay before the first retry; it doubles. */
  readonly retryMs: number;
}

/** A file that is written and hashed. */
class HashedFile {
  bytes = 0;
  private hash: Hash = createHash('sha256');

  constructor(private readonly file: FileHandle) {}

  /** Hashes what an earlier attempt left. */
  async resume(): Promise<void> {
    const buffer = Buffer.allocUnsafe(1 << 18);
    for (;;) {
      const { bytesRead } = await this.file.read(buffer, 0, buffer.length, this.bytes);
      if (bytesRead === 0) return;
      this.hash.update(buffer.subarray(0, bytesRead));
      this.bytes += bytesRead;
    }
  }

  async append(chunk: Buffer): Promise<void> {
    const at = this.bytes;
    const written = this.file.write(chunk, 0, chunk.length, at);
    this.hash.update(chunk);
    if ((await written).bytesWritten < chunk.length) throw diskFull();
    this.bytes += chunk.length;
  }

  async restart(): Promise<void> {
    await this.file.truncate(0);
    this.bytes = 0;
    this.hash = createHash('sha256');
  }

  digest(): string {
    return `sha256:${this.hash.copy().digest('hex')}`;
  }
}

function diskFull(cause?: unknown): MeteError {
  const hint = 'free up disk space, or remove unused images';
  return new MeteError('LIMIT_EXCEEDED', { field: 'image store', value: '', reason: 'the disk is full', hint, cause });
}

async function receive(file: HashedFile, options: DownloadOptions): Promise<void> {
  const { descriptor, request, onBytes } = options;
  if (file.bytes > descriptor.size) await file.restart();
  if (file.bytes === descriptor.size) return;
  const response = await request(file.bytes);
  try {
    if (response.statusCode === 200 && file.bytes > 0) await file.restart();
    for await (const chunk of response as AsyncIterable<Buffer>) {
      if (file.bytes + chunk.length > descriptor.size) {
        const detail = { field: 'layer', value: descriptor.digest, hint: 'push the image again' };
        const reason = `larger than the ${descriptor.size} bytes in its manifest`;
        throw new MeteError('LIMIT_EXCEEDED', { ...detail, reason });
      }
      await file.append(chunk);
      onBytes(file.bytes);
    }
  } catch (error) {
    response.destroy();
    if (isDiskFull(error)) throw diskFull(error);
    if (error instanceof MeteError) throw error;
  }
  if (file.bytes < descriptor.size) {
    throw new MeteError('PEER_GONE', {
      field: 'layer',
      value: descriptor.digest,
      hint: 'check the connection to the registry',
      reason: `the registry closed the connection after ${file.bytes} of ${descriptor.size} bytes`,
    });
  }
}

/** Rejects with MeteError; what was received stays in the file, unless its digest is wrong. */
export async function downloadBlob(options: DownloadOptions): Promise<void> {
  const { descriptor, path, signal, retryMs } = options;
  const handle = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600);
  const file = new HashedFile(handle);
  try {
    await file.resume();
    for (let isResumed = file.bytes > 0; ; isResumed = false) {
      let before = file.bytes;
      const hasProgress = (): boolean => {
        const hasGrown = file.bytes > before;
        before = file.bytes;
        return hasGrown;
      };
      await withRetries(() => receive(file, options), { signal, retryMs, hasProgress });
      const actual = file.digest();
      if (actual === descriptor.digest) return;
      await file.restart();
      // The rest of an earlier attempt may be corrupted.
      if (isResumed) continue;
      const reason = `digest mismatch: the registry sent ${actual}`;
      const hint = 'pull again, or push the image again';
      throw new MeteError('WRONG_DIGEST', { field: 'layer', value: descriptor.digest, reason, hint });
    }
  } finally {
    await handle.close();
  }
}
