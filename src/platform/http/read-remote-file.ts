/** Reads files of agents and masters with requests to `/files/download` and `/files/archive`. */
import type { Agent, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { requestResponse } from '../tls/http-request.js';
import { clientOptions, type TlsIdentity } from '../tls/tls.js';
import { POSITION_HEADER, rangeHeader } from './ranges.js';

/** Takes data; a promise makes the sender wait. */
export type TakeData = (bytes: Uint8Array) => void | Promise<void>;

/** Takes data of a log with the position after it. */
export type TakeLog = (bytes: Uint8Array, end: number) => void | Promise<void>;

export interface LogRequest {
  /** In all that was ever written; -1: the end. */
  readonly position: number;
  /** The most bytes to read; default: as many as the agent sends. */
  readonly length?: number;
}

export interface RemoteSource {
  /** `host:port` of the process that has the file. */
  readonly server: string;
  /** The virtual path. */
  readonly path: string;
  /** Value of the Authorization header. */
  readonly authorization?: string | undefined;
  /** Null or absent: clear text. */
  readonly tls?: TlsIdentity | null | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Connections to reuse, from `clusterPool`. */
  readonly pool?: Agent | undefined;
  readonly onData: TakeData;
}

export interface RemoteRead extends RemoteSource {
  /** The first byte. */
  readonly from: number;
  /** The byte after the last one; default: the end of the file. */
  readonly to?: number;
}

/** Most characters of an error response in messages. */
const REFUSAL_LENGTH = 200;

/** An unexpected HTTP status. */
export class StatusError extends Error {
  constructor(
    readonly status: number,
    text: string,
  ) {
    super(`HTTP status ${status}: ${text.trim().slice(0, REFUSAL_LENGTH)}`);
  }
}

/** Timeout of a read without data. */
const READ_TIMEOUT_MS = 10_000;

/** Reads a part of a file; nothing beyond its end. Throws StatusError, and the errors of node:http. */
export async function readRemoteFile({ from, to, ...source }: RemoteRead): Promise<void> {
  const isWanted = ({ statusCode }: IncomingMessage): boolean =>
    statusCode === 206 || (statusCode === 200 && from === 0);
  await receive(source, '', { range: rangeHeader(from, to) }, isWanted);
}

/** Reads a directory as a tar archive. Throws as `readRemoteFile`. */
export function readRemoteArchive(source: RemoteSource): Promise<void> {
  return receive(source, '', {}, ({ statusCode }) => statusCode === 200, 'archive');
}

/**
 * Reads the next part of a log. Resolves to the position after it, which is the requested one at the end of the log.
 * Throws as `readRemoteFile`.
 */
export async function readRemoteLog(
  source: Omit<RemoteSource, 'onData'>,
  { position, length }: LogRequest,
  onData: TakeLog,
): Promise<number> {
  let end = NaN;
  const isWanted = ({ statusCode, headers }: IncomingMessage): boolean => {
    end = Number(headers[POSITION_HEADER]);
    return statusCode === 200 && !Number.isNaN(end);
  };
  const take: TakeData = (bytes) => {
    end += bytes.length;
    return onData(bytes, end);
  };
  const query = `&position=${position}${length === undefined ? '' : `&length=${length}`}`;
  await receive({ ...source, onData: take }, query, {}, isWanted);
  return end;
}

async function receive(
  { server, path, authorization, tls = null, signal, pool, onData }: RemoteSource,
  query: string,
  more: OutgoingHttpHeaders,
  isWanted: (response: IncomingMessage) => boolean,
  endpoint = 'download',
): Promise<void> {
  const url = `${tls === null ? 'http' : 'https'}://${server}/files/${endpoint}?path=${encodeURIComponent(path)}${query}`;
  const headers = { ...more, ...(authorization === undefined ? {} : { authorization }) };
  const silence = new AbortController();
  const arm = (): NodeJS.Timeout =>
    setTimeout(() => silence.abort(new Error('request to the agent timed out')), READ_TIMEOUT_MS);
  let timer = arm();
  const signals = signal === undefined ? [silence.signal] : [signal, silence.signal];
  try {
    const route = tls === null ? { agent: pool } : { agent: pool ?? false, ...clientOptions(tls, 'agent') };
    const response = await requestResponse(url, { headers, signal: AbortSignal.any(signals), ...route });
    // No new data. An empty file has no valid range.
    if (response.statusCode === 416) return void response.resume();
    const isExpected = isWanted(response);
    let refusal = '';
    for await (const bytes of response) {
      clearTimeout(timer);
      if (isExpected) await onData(bytes as Uint8Array);
      else if (refusal.length < REFUSAL_LENGTH) refusal += (bytes as Buffer).toString();
      timer = arm();
    }
    if (!isExpected) throw new StatusError(response.statusCode ?? 0, refusal);
  } catch (error) {
    throw silence.signal.aborted ? silence.signal.reason : error;
  } finally {
    clearTimeout(timer);
  }
}
