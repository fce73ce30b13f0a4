/**
 * Sends files as responses, whole or a range. Files are streamed with backpressure, with at most two chunks
 * in memory; the read stops when the client disconnects. If a file shrinks meanwhile, the response is cut off, so that
 * clients detect the incomplete body.
 */
import { constants } from 'node:fs';
import { type FileHandle, open } from 'node:fs/promises';
import { MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { pathOf } from '../../base/file-names.js';
import { createDrain, type Drain } from './drain.js';
import { respondText } from './responses.js';
import { type ByteRange, parseRange } from './ranges.js';

const PIECE_BYTES = 256 * 1024;

export interface FileResponse {
  /** Default application/octet-stream. */
  readonly contentType?: string;
  /** Additional headers. */
  readonly headers?: Readonly<Record<string, string>>;
}

/** The status, headers and range of a response for `size` bytes; null if 416 was sent. */
function responseOf(exchange: Exchange, size: number, etag: string, { contentType, headers }: FileResponse) {
  const { range, 'if-range': ifRange } = exchange.request.headers;
  const wanted = ifRange === undefined || ifRange === etag ? parseRange(range, size) : null;
  if (wanted === 'unsatisfiable') {
    respondText(exchange, 416, '416 Range Not Satisfiable.', { 'content-range': `bytes */${size}` });
    return null;
  }
  const { from, to }: ByteRange = wanted ?? { from: 0, to: size };
  const head: Record<string, string> = {
    ...headers,
    'content-type': contentType ?? 'application/octet-stream',
    'accept-ranges': 'bytes',
    etag,
    'content-length': String(to - from),
  };
  if (wanted !== null) head['content-range'] = `bytes ${from}-${to - 1}/${size}`;
  return { status: wanted === null ? 200 : 206, head, from, to };
}

/**
 * Sends a file or the requested range; resolves when all data was written or the client disconnected. Throws MeteError
 * (NOT_FOUND) if there is no such file; other errors of the file system as they are.
 */
export async function respondFile(exchange: Exchange, path: string, options: FileResponse = {}): Promise<void> {
  await respondOpenFile(exchange, await openFile(path), options);
}

/** Like `respondFile` with an open file, which is always closed. */
export async function respondOpenFile(exchange: Exchange, file: FileHandle, options: FileResponse = {}): Promise<void> {
  let isGone = false;
  let drain: Drain | undefined;
  exchange.onAborted(() => {
    isGone = true;
    drain?.wake();
  });
  try {
    const { size, mtimeMs } = await file.stat();
    const response = responseOf(exchange, size, `"${size.toString(36)}-${Math.round(mtimeMs).toString(36)}"`, options);
    if (response === null) return;
    const { status, head, from, to } = response;
    const stream = exchange.stream(status, head);
    drain = createDrain(stream, null);
    for (let at = from; at < to && !isGone && exchange.request.method !== 'HEAD';) {
      const piece = Buffer.allocUnsafe(Math.min(PIECE_BYTES, to - at));
      const { bytesRead } = await file.read(piece, 0, piece.length, at);
      if (bytesRead === 0 || isGone) break;
      at += bytesRead;
      if (!stream.write(piece.subarray(0, bytesRead)) && stream.bufferedBytes > 0 && !isGone) await drain.wait();
    }
    stream.end();
  } finally {
    await file.close();
  }
}

async function openFile(path: string): Promise<FileHandle> {
  let cause: unknown;
  try {
    // O_NONBLOCK: opening a named pipe would block without a writer.
    const file = await open(pathOf(path), constants.O_RDONLY | constants.O_NONBLOCK);
    if ((await file.stat()).isFile()) return file;
    await file.close();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' && code !== 'ENOTDIR') throw error;
    cause = error;
  }
  const hint = 'check the path';
  throw new MeteError('NOT_FOUND', { field: 'file', value: path, reason: 'there is no such file', hint, cause });
}
