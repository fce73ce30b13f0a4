/**
 * A client of the Docker Engine API over its unix socket. It negotiates the version of the API, and its errors have the
 * message of the engine. Facts: the API reference of Docker, versions 1.25 to 1.44.
 */
import type { ClientRequest, IncomingMessage, RequestOptions } from 'node:http';
import type { Socket } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { type ErrorCode, MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { openRequest } from '../../platform/tls/http-request.js';

export interface EngineCall {
  readonly method?: 'GET' | 'POST' | 'DELETE';
  /** Without the version, as `/containers/json`. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | number | boolean | undefined>>;
  /** Sent as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly signal?: AbortSignal | undefined;
}

/** The newest version of the API whose features are used, and the oldest one that has them. */
const NEWEST = '1.44';
const OLDEST = '1.25';

/** Maximum length of an error message. */
const MAX_MESSAGE_BYTES = 16 * 1024;

interface VersionResponse {
  readonly ApiVersion?: string;
  readonly MinAPIVersion?: string;
}

const numberOf = (version: string): number => Number(version.split('.')[1] ?? '0');

/** The version to use with an engine. Throws MeteError NOT_AVAILABLE if there is none. */
export function negotiate({ ApiVersion = '', MinAPIVersion = OLDEST }: VersionResponse, socket: string): string {
  const newest = numberOf(NEWEST);
  const oldest = numberOf(OLDEST);
  const chosen = Math.min(newest, numberOf(ApiVersion));
  if (chosen >= oldest && chosen >= numberOf(MinAPIVersion)) return `1.${chosen}`;
  throw new MeteError('NOT_AVAILABLE', {
    field: 'docker-socket',
    value: socket,
    reason:
      `it supports API versions ${MinAPIVersion} to ${ApiVersion}, ` + `but mete needs one from ${OLDEST} to ${NEWEST}`,
    hint: 'install another version of Docker',
  });
}

const CODES: Readonly<Record<number, ErrorCode>> = { 400: 'INVALID_ARGUMENT', 404: 'NOT_FOUND', 409: 'ALREADY_EXISTS' };

const HINTS: Readonly<Record<string, string>> = {
  ENOENT: 'start Docker, or set --docker-socket to its socket',
  ECONNREFUSED: 'start Docker; the socket is a leftover of a former run',
  EACCES: 'run the agent as root, or as a member of the group docker',
};

export class DockerEngine {
  private version: Promise<string> | null = null;

  constructor(readonly socket: string) {}

  /** Checks that the engine responds. Rejects with MeteError UNREACHABLE or NOT_AVAILABLE. */
  async check(): Promise<void> {
    await this.negotiated();
  }

  /** The JSON of a response; undefined without a body. Rejects with MeteError. */
  async json<T>(call: EngineCall): Promise<T> {
    const text = await readText(await this.open(call));
    return (text === '' ? undefined : JSON.parse(text)) as T;
  }

  /** Like `json`, but null if the engine does not have the container or image. */
  async jsonIfFound<T>(call: EngineCall): Promise<T | null> {
    try {
      return await this.json<T>(call);
    } catch (error) {
      if (error instanceof MeteError && error.code === 'NOT_FOUND') return null;
      throw error;
    }
  }

  /** The response to a call, whose body is a stream. Rejects with MeteError, also for error statuses. */
  async open(call: EngineCall): Promise<IncomingMessage> {
    const path = `/v${await this.negotiated()}${pathOf(call)}`;
    return this.checked(await this.send({ ...call, path }), path);
  }

  /** Takes over the connection of a call, as `attach` and the start of an `exec` need it. Rejects with MeteError. */
  async upgrade(call: EngineCall): Promise<Socket> {
    const path = `/v${await this.negotiated()}${pathOf(call)}`;
    return new Promise((resolve, reject) => {
      const headers = { ...call.headers, connection: 'Upgrade', upgrade: 'tcp' };
      this.start(
        { ...call, path, headers },
        (sent) => {
          sent.once('upgrade', (_response, socket, head) => {
            // Bytes of the stream that arrived with the response.
            if (head.length > 0) socket.unshift(head);
            resolve(socket);
          });
          sent.once('response', (response) => {
            this.checked(response, path).then(() => {
              response.destroy();
              reject(this.failure(path, 'it did not upgrade the connection'));
            }, reject);
          });
        },
        reject,
      );
    });
  }

  private negotiated(): Promise<string> {
    if (this.version !== null) return this.version;
    const version = this.send({ path: '/version' })
      .then(readText)
      .then((text) => negotiate(JSON.parse(text) as VersionResponse, this.socket));
    this.version = version;
    version.catch(() => this.forgetVersion());
    return version;
  }

  /** The engine may be another one after a restart. */
  private forgetVersion(): void {
    this.version = null;
  }

  private send(call: EngineCall): Promise<IncomingMessage> {
    return new Promise((resolve, reject) => this.start(call, (sent) => sent.once('response', resolve), reject));
  }

  private start(
    { method = 'GET', path, body, headers, signal }: EngineCall,
    listen: (sent: ClientRequest) => void,
    reject: (error: Error) => void,
  ): void {
    const text = body === undefined ? '' : JSON.stringify(body);
    const length = { 'content-type': 'application/json', 'content-length': Buffer.byteLength(text) };
    const options: RequestOptions = {
      socketPath: this.socket,
      method,
      path,
      agent: false,
      headers: { ...(method === 'POST' ? length : {}), ...headers },
      ...(signal === undefined ? {} : { signal }),
    };
    const sent = openRequest('http://docker', options);
    listen(sent);
    sent.on('error', (error: NodeJS.ErrnoException) => {
      if (signal?.aborted === true) return reject(error);
      this.forgetVersion();
      const hint = HINTS[error.code ?? ''] ?? 'see the log of Docker';
      const reason = `Docker does not respond: ${error.message}`;
      reject(new MeteError('UNREACHABLE', { field: 'docker-socket', value: this.socket, reason, hint, cause: error }));
    });
    sent.end(text);
  }

  private async checked(response: IncomingMessage, path: string): Promise<IncomingMessage> {
    const { statusCode = 0 } = response;
    if (statusCode < 400) return response;
    const text = (await readText(response)).slice(0, MAX_MESSAGE_BYTES);
    throw this.failure(path, messageIn(text), CODES[statusCode]);
  }

  private failure(path: string, reason: string, code: ErrorCode = 'NOT_AVAILABLE'): MeteError {
    const call = path.split('?', 1)[0];
    return new MeteError(code, { field: 'docker', value: call, reason, hint: 'see the log of Docker' });
  }
}

function pathOf({ path, query = {} }: EngineCall): string {
  const given = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) if (value !== undefined) given.set(name, String(value));
  return given.size === 0 ? path : `${path}?${given.toString()}`;
}

function messageIn(text: string): string {
  return orElse(() => String((JSON.parse(text) as { message?: string }).message ?? text), text.trim() || 'no message');
}
