/**
 * The HTTP server from which agents fetch what a client has for its tasks. Only holders of its URLs can use it: they
 * contain a random secret and, on a cluster with TLS, the server's certificate in their fragment.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { MeteError } from '../../../base/errors.js';
import { isLoopback } from '../../../base/host-port.js';
import { basicAuthorization } from '../../../platform/settings/credentials.js';
import { respondText } from '../../../platform/http/responses.js';
import { createRouter, type Route } from '../../../platform/http/router.js';
import { selfSignedCertificate } from '../../../platform/tls/certificates.js';
import { pinOf } from '../../../platform/tls/pinned.js';
import { identityInMemory } from '../../../platform/tls/tls.js';
import { chooseTransport, type TransportChoice } from '../../../platform/transport/choose-transport.js';
import { hostPort, type ListenOptions, type Transport } from '../../../platform/transport/transport.js';
import { CLIENT_CONTENTS, CONTENT_ARCHIVE } from '../../../protocol/file-store.js';
import { listenHostFor, localAddressTowards } from '../../driver/shell/addresses.js';
import type { TaskTemplate } from '../core/template.js';
import { ServedContent } from './served-content.js';
import type { TreeEntry } from './tree-entry.js';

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
  /** Serves entries as one content. Throws MeteError INVALID_ARGUMENT. */
  share(entries: readonly TreeEntry[]): Promise<SharedFiles>;
  close(): Promise<void>;
}

const USER = 'mete';

/** `master`: the host of a master, or of a server of its election. Agents on other machines always get TLS. */
export async function placeTowards(master: string, hasTls: boolean, options: PlaceOptions): Promise<ServerPlace> {
  const advertisedHost = options.advertisedHost ?? (await localAddressTowards(master));
  const { transport } = await chooseTransport(options.transport);
  const isSecure = hasTls || !isLoopback(advertisedHost);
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

function contentRoute(contents: ReadonlySet<ServedContent>): Route {
  return {
    method: 'GET',
    path: `${CLIENT_CONTENTS}/:digest/:object`,
    handle(exchange, { digest = '', object = '' }) {
      const content = [...contents].find(({ packed }) => packed.id.digest === digest);
      if (content === undefined) throw notServed('files', digest);

      const bytes = content.read(object);
      if (bytes === null) throw notServed('part', object);
      exchange.respond(200, { 'content-type': 'application/octet-stream' }, bytes);
    },
  };
}

/** Serves shared files and further routes. Throws the errors of `listen`. */
export async function startFileServer(
  place: ServerPlace,
  more: readonly Route[] = [],
  maxBodyBytes?: number,
): Promise<FileServer> {
  const secret = randomBytes(16).toString('hex');
  const authorization = basicAuthorization({ principal: USER, secret });
  const contents = new Set<ServedContent>();
  let isClosed = false;
  const routes = [contentRoute(contents), ...more];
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
    async share(entries) {
      if (entries.length === 0) return { uris: [], release: () => undefined };

      const content = await ServedContent.pack(entries);
      const release = (): void => {
        contents.delete(content);
        content.close();
      };
      contents.add(content);
      if (isClosed) release();

      const value = urlOf(`${CLIENT_CONTENTS}/${content.packed.id.digest}/${CONTENT_ARCHIVE}`);
      return { uris: [{ value, cache: true }], release };
    },
    close() {
      isClosed = true;
      for (const content of contents) content.close();
      return listener.close('the client has ended');
    },
  };
}
