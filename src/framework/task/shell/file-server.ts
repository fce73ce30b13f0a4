/**
 * The HTTP server from which agents fetch what a client has for its tasks. Only holders of its URLs can use it: they
 * contain a random secret and, on a cluster with TLS, the server's certificate in their fragment.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { MeteError } from '../../../base/errors.js';
import { basicAuthorization } from '../../../platform/settings/credentials.js';
import { respondFile } from '../../../platform/http/files.js';
import { respondText } from '../../../platform/http/responses.js';
import { createRouter, type Route } from '../../../platform/http/router.js';
import { selfSignedCertificate } from '../../../platform/tls/certificates.js';
import { pinOf } from '../../../platform/tls/pinned.js';
import { identityInMemory } from '../../../platform/tls/tls.js';
import { chooseTransport, type TransportChoice } from '../../../platform/transport/choose-transport.js';
import { hostPort, type ListenOptions, type Transport } from '../../../platform/transport/transport.js';
import { listenHostFor, localAddressTowards } from '../../driver/shell/addresses.js';
import type { TaskTemplate } from '../core/template.js';

/** Where a client listens for agents. */
export interface ServerPlace extends Pick<ListenOptions, 'onUpgrade'> {
  readonly transport: Transport;
  /** Listen address; port 0 selects a free port. */
  readonly host: string;
  readonly port: number;
  /** The host in the URLs for agents. */
  readonly advertisedHost: string;
  /** Serve with TLS. */
  readonly isSecure?: boolean;
}

export interface PlaceOptions {
  /** Default: the address of this machine on the route to the master. */
  readonly advertisedHost?: string | undefined;
  readonly port?: number | undefined;
  readonly transport?: TransportChoice | undefined;
}

/** A file of this machine for the sandbox of a task. */
export interface SentFile {
  /** Its path in the sandbox. */
  readonly name: string;
  readonly path: string;
  readonly isExecutable?: boolean;
}

export interface SharedFiles {
  readonly uris: NonNullable<TaskTemplate['uris']>;
  /** Stops serving them. */
  release(): void;
}

export interface FileServer {
  /** A URL with the secret as its password, which views of tasks hide. For the URIs of commands. */
  urlOf(path: string): string;
  /** A URL with the secret in its path. For executors, which get it in the data of a task and send no passwords. */
  secretUrlOf(path: string): string;
  /** Serves files that the agent copies as they are. The first files of a server are at /files/0, /files/1, … */
  share(files: readonly SentFile[]): SharedFiles;
  close(): Promise<void>;
}

const USER = 'mete';

/** `master`: the host of a master, or of a server of its election. */
export async function placeTowards(master: string, isSecure: boolean, options: PlaceOptions): Promise<ServerPlace> {
  const advertisedHost = options.advertisedHost ?? (await localAddressTowards(master));
  const { transport } = await chooseTransport(options.transport);
  return { transport, isSecure, host: listenHostFor(advertisedHost), port: options.port ?? 0, advertisedHost };
}

export function notServed(field: string, value: string): MeteError {
  return new MeteError('NOT_FOUND', { field, value, reason: 'not found', hint: 'use the URLs of the task' });
}

function isSame(given: string, expected: string): boolean {
  const givenBytes = Buffer.from(given);
  const expectedBytes = Buffer.from(expected);
  return givenBytes.length === expectedBytes.length && timingSafeEqual(givenBytes, expectedBytes);
}

/** Serves shared files and further routes. Throws the errors of `listen`. */
export async function startFileServer(
  place: ServerPlace,
  more: readonly Route[] = [],
  maxBodyBytes?: number,
): Promise<FileServer> {
  const secret = randomBytes(16).toString('hex');
  const authorization = basicAuthorization({ principal: USER, secret });
  const paths = new Map<string, string>();
  let nextId = 0;
  const sendFile: Route['handle'] = async (exchange, { id = '' }) => {
    const path = paths.get(id);
    if (path === undefined) throw notServed('file', id);
    await respondFile(exchange, path);
  };
  const routes: Route[] = [{ method: 'GET', path: '/files/:id', handle: sendFile }, ...more];
  const withPassword = createRouter(routes);
  const withPath = createRouter(routes.map((route) => ({ ...route, path: `/${secret}${route.path}` })));
  const certificate = place.isSecure === true ? selfSignedCertificate({ name: 'job', days: 3650 }) : null;
  const listener = await place.transport.listen({
    host: place.host,
    port: place.port,
    ...(place.onUpgrade && { onUpgrade: place.onUpgrade }),
    ...(maxBodyBytes === undefined ? {} : { limits: { maxBodyBytes } }),
    ...(certificate === null ? {} : { tls: identityInMemory(certificate) }),
    onExchange: (exchange) => {
      const { headers, path } = exchange.request;
      if (isSame(headers['authorization'] ?? '', authorization)) withPassword(exchange);
      else if (isSame(path.split('/')[1] ?? '', secret)) withPath(exchange);
      else respondText(exchange, 401, '401 Unauthorized', { 'www-authenticate': 'Basic realm="mete"' });
    },
  });
  const scheme = certificate === null ? 'http' : 'https';
  const pin = certificate === null ? '' : pinOf(certificate.cert);
  const server = hostPort(place.advertisedHost, listener.port);
  const urlOf = (path: string): string => `${scheme}://${USER}:${secret}@${server}${path}${pin}`;
  return {
    urlOf,
    secretUrlOf: (path) => `${scheme}://${server}/${secret}${path}${pin}`,
    share(files) {
      const ids: string[] = [];
      const uris = files.map(({ name, path, isExecutable = false }) => {
        const id = String(nextId++);
        ids.push(id);
        paths.set(id, path);
        return { value: urlOf(`/files/${id}`), outputFile: name, executable: isExecutable, extract: false };
      });
      return { uris, release: () => ids.forEach((id) => paths.delete(id)) };
    },
    close: () => listener.close('the client has ended'),
  };
}
