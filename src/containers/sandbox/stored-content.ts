/** Reads contents (docs/internals/file-store.md) from the master's store or a client, through the cache of an agent. */
import { readFile, writeFile } from 'node:fs/promises';
import { backoffMs } from '../../base/backoff.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import { startTimer } from '../../base/long-timer.js';
import { sleep } from '../../base/wait.js';
import { basicAuthorization } from '../../platform/settings/credentials.js';
import { digestOf } from '../../platform/storage/objects/object-backend.js';
import { type HttpResponse, sendRequest } from '../../platform/tls/fetch.js';
import { pinnedIdentity } from '../../platform/tls/pinned.js';
import type { TlsIdentity } from '../../platform/tls/tls.js';
import { factsOfResponse } from '../../protocol/error-header.js';
import {
  agesInManifest,
  bytesOfParts,
  CLIENT_CONTENTS,
  type ClientUri,
  type Grant,
  MAX_OBJECT_BYTES,
  parseManifest,
  type Part,
  TICKET_HEADER,
} from '../../protocol/file-store.js';
import { parseAges } from './content-times.js';
import type { FetchCache } from './fetch-cache.js';

/** How an agent reaches the store. */
export interface StoreSource {
  /** `host:port` of the leading master; null while none is known. */
  readonly master: () => string | null;
  readonly tls: TlsIdentity | null;
}

/** The server of one content. */
export interface ContentOrigin {
  readonly name: 'master' | 'client';
  /** Whose contents may share cached parts. */
  readonly space: string;
  /** What gives access to the content. */
  readonly ticket: string;
  /** What to do if it cannot be reached. */
  readonly hint: string;
  readonly maxAttempts: number;
  get(object: string, signal: AbortSignal): Promise<HttpResponse>;
}

export function storeOrigin(source: StoreSource, digest: string, { space, ticket }: Grant): ContentOrigin {
  return {
    name: 'master',
    space,
    ticket,
    hint: 'check the connection of the agent to the master, and the log of the master',
    maxAttempts: Infinity,
    get(object, signal) {
      const master = source.master();
      if (master === null) throw new Error('no master leads');

      const url = `${source.tls === null ? 'http' : 'https'}://${master}/store/contents/${digest}/${object}`;
      const headers = { [TICKET_HEADER]: `${space}:${ticket}` };
      // The agent has judged the listener when it registered.
      return sendRequest(source.tls, url, { headers, signal, server: 'master', checksListener: false });
    },
  };
}

/** `owner` names the principal and the user of the task. */
export function clientOrigin({ digest, url }: ClientUri, owner: string): ContentOrigin {
  const { origin, host, username, password, hash } = new URL(url);
  const headers = { authorization: basicAuthorization({ principal: username, secret: password }) };
  return {
    name: 'client',
    space: `client ${owner}`,
    ticket: url,
    hint: `the agent must reach it at ${host}; --advertise-ip or advertisedHost sets that address`,
    // Unlike a master, a client that has ended has no successor.
    maxAttempts: 3,
    get: (object, signal) =>
      sendRequest(pinnedIdentity(hash), `${origin}${CLIENT_CONTENTS}/${digest}/${object}`, { headers, signal }),
  };
}

export interface ContentRequest {
  readonly origin: ContentOrigin;
  readonly cache: FetchCache;
  readonly digest: string;
  /** How long a request may take, and how long failed ones are retried, as during a failover. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

const PARTS_AHEAD = 4;
const MAX_ERROR_BYTES = 2000;
const FIRST_RETRY_MS = 100;
const MAX_RETRY_MS = 3_000;

/** Throws MeteError if the origin rejects the request, and Error if a retry may help. */
async function requestObject(request: ContentRequest, object: string): Promise<Buffer> {
  const { origin, digest, timeoutMs } = request;
  const cancel = new AbortController();
  const abort = (): void => cancel.abort(new Error('timeout'));
  const timer = startTimer(abort, timeoutMs);
  request.signal.addEventListener('abort', abort);

  try {
    const response = await origin.get(object, cancel.signal);
    const pieces: Uint8Array[] = [];
    let bytes = 0;
    for await (const piece of response.body) {
      // A framework may name any server as its client.
      bytes += piece.length;
      if (bytes > MAX_OBJECT_BYTES) throw new Error(`the response has more than ${MAX_OBJECT_BYTES} bytes`);
      pieces.push(piece);
      timer.refresh();
    }

    const content = Buffer.concat(pieces);
    if (!response.ok) {
      const text = content.toString('utf8', 0, MAX_ERROR_BYTES);
      if (response.status < 400 || response.status >= 500) throw new Error(text || `status ${response.status}`);

      const { cause: reason = text, hint = `check the log of the ${origin.name}` } = factsOfResponse(response.headers);
      throw new MeteError('NOT_FOUND', { field: 'files', value: digest, reason, hint });
    }

    if ((await digestOf(content)) !== object) throw new Error(`checksum mismatch of ${object}`);
    return content;
  } finally {
    clearTimeout(timer);
    request.signal.removeEventListener('abort', abort);
  }
}

async function downloadObject(request: ContentRequest, object: string): Promise<Buffer> {
  const { origin, digest, timeoutMs, signal } = request;
  const endMs = performance.now() + timeoutMs;

  for (let attempt = 0; ; attempt++) {
    signal.throwIfAborted();
    try {
      return await requestObject(request, object);
    } catch (cause) {
      if (cause instanceof MeteError) throw cause;
      if (performance.now() >= endMs || attempt + 1 >= origin.maxAttempts) {
        const reason = `they cannot be read from the ${origin.name}: ${errorMessage(cause)}`;
        const { hint } = origin;
        throw new MeteError('UNREACHABLE', { field: 'files', value: digest, reason, hint, cause });
      }
    }
    await sleep(backoffMs(attempt, FIRST_RETRY_MS, MAX_RETRY_MS), signal);
  }
}

/** `scope`: whose requests may share the cached object. */
async function readObject(request: ContentRequest, scope: string, object: string): Promise<Buffer> {
  let content = null as Buffer | null;

  const load = async (path: string): Promise<number> => {
    content = await downloadObject(request, object);
    await writeFile(path, content, { mode: 0o600 });
    return content.length;
  };
  const take = async (path: string): Promise<void> => {
    content ??= await readFile(path);
  };

  try {
    await request.cache.use(`${scope} ${object}`, load, take);
  } catch (cause) {
    if (cause instanceof MeteError || request.signal.aborted) throw cause;
    const reason = `the cache of the agent failed: ${errorMessage(cause)}`;
    const hint = 'check the free disk space of the agent';
    throw new MeteError('NOT_AVAILABLE', { field: 'files', value: request.digest, reason, hint, cause });
  }
  return content!;
}

export interface OpenContent {
  readonly bytes: number;
  /** Of the entries of the archive; empty if all are 0. */
  readonly ages: readonly number[];
  /** The tar archive, in parts. It may be larger than the cache. Throws MeteError. */
  readonly archive: AsyncIterable<Uint8Array>;
}

/** Throws MeteError. */
export async function openContent(request: ContentRequest): Promise<OpenContent> {
  const { digest, origin } = request;

  // A cached manifest proves that the origin has accepted this ticket, and so the space of the parts.
  const manifest = await readObject(request, `${origin.space}:${origin.ticket}`, digest);
  const parts = parseManifest(manifest.toString());
  const agesText = parts === null ? undefined : agesInManifest(manifest.toString());
  const ages = agesText === undefined ? [] : parseAges(agesText);
  if (parts === null || ages === null) {
    const reason = 'the format of their manifest is unknown';
    throw new MeteError('INVALID_ARGUMENT', { field: 'files', value: digest, reason, hint: 'upgrade the agent' });
  }

  return { bytes: bytesOfParts(parts), ages, archive: readParts(request, parts) };
}

async function* readParts(request: ContentRequest, parts: readonly Part[]): AsyncGenerator<Uint8Array> {
  const ahead: Promise<Buffer>[] = [];
  for (const [part] of parts) {
    const reading = readObject(request, request.origin.space, part);
    // Its error is thrown when it is the next part.
    reading.catch(() => undefined);
    ahead.push(reading);
    if (ahead.length === PARTS_AHEAD) yield await ahead.shift()!;
  }
  for (const reading of ahead) yield await reading;
}
