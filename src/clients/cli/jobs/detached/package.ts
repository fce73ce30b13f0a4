/**
 * What `mete run --detach` hands to its driver: the command line, the files it names, and the credential. The agent
 * fetches the list into the driver's sandbox; its URL contains a password, which views of the cluster hide. The
 * credential is sent once, to the driver itself, and never stored.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { MeteError } from '../../../../base/errors.js';
import type { Exchange } from '../../../../base/exchange.js';
import { DEFAULT_MASTER } from '../../../../base/mesos-defaults.js';
import { basicAuthorization, type PrincipalSecret } from '../../../../daemon/settings/credentials.js';
import { respondFile } from '../../../../platform/http/files.js';
import { respondJson, respondText } from '../../../../platform/http/responses.js';
import { createRouter } from '../../../../platform/http/router.js';
import type { RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import { listenHostFor, localAddressTowards } from '../../../../framework/driver/shell/addresses.js';
import { jobCertificate } from '../../../../framework/modules/shell/job-server.js';
import { parseMasters } from '../../../../framework/driver/shell/master-source.js';
import type { CommandInfo } from '../../../../protocol/messages/common.js';
import type { Certificate } from '../../../../platform/tls/certificates.js';
import { pinOf } from '../../../../platform/tls/pinned.js';
import { identityInMemory, type TlsIdentity } from '../../../../platform/tls/tls.js';
import { chooseTransport } from '../../../../platform/transport/choose-transport.js';
import { hostPort, type Transport } from '../../../../platform/transport/transport.js';

/** Name of the list in the driver's sandbox. */
export const PACKAGE_FILE = 'job.json';

/** Name of an `InputList` among the files of a job. */
export const INPUT_LIST_FILE = '.inputs.json';

/** A file that the driver needs. */
export interface PackedFile {
  /** Its path in the sandbox. */
  readonly name: string;
  /** Its path on the client's machine. The driver uses the file in place if its machine has the same one there. */
  readonly path: string;
  readonly bytes: number;
  readonly mtimeMs: number;
  readonly isExecutable?: boolean;
}

export interface InputList {
  /** Null: the job has no inputs. */
  readonly inputs: readonly PackedFile[] | null;
  /** URL of the client, with the password. */
  readonly source: string;
}

export interface JobPackage extends InputList {
  /** The arguments of `mete`, without the inputs. */
  readonly args: readonly string[];
  /** Files that are always copied. */
  readonly files: readonly PackedFile[];
  readonly hasCredential: boolean;
}

export interface PackageServerOptions {
  readonly transport: Transport;
  /** Serve with TLS. */
  readonly isSecure: boolean;
  /** Listen address; port 0 selects a free port. */
  readonly host: string;
  readonly port: number;
  /** The host in the URL for agents. */
  readonly advertisedHost: string;
  readonly credential?: PrincipalSecret | null;
  /** The client's certificate for connections to the master. */
  readonly certificate?: Certificate | null;
  readonly inputs?: JobPackage['inputs'];
  readonly files?: JobPackage['files'];
  /** The arguments, when the driver is about to start. */
  readonly args?: () => readonly string[];
  /** The driver has reported that it has the inputs. */
  readonly onCopied?: () => void;
}

/** What the driver gets once. */
export interface SentCredential extends Partial<PrincipalSecret> {
  readonly certificate?: Certificate | null;
}

export interface PackageServer {
  /** URL of the list. */
  readonly url: string;
  close(): Promise<void>;
}

/** The URL of a file at the client. A URL keeps the certificate in its fragment. */
export function urlAt(source: string, path: string): string {
  const url = new URL(path, source);
  url.hash = new URL(source).hash;
  return url.href;
}

const USER = 'mete';

function isSame(given: string | undefined, expected: string): boolean {
  const [a, b] = [Buffer.from(given ?? ''), Buffer.from(expected)];
  return a.length === b.length && timingSafeEqual(a, b);
}

function taken(): MeteError {
  return new MeteError('FORBIDDEN', {
    field: 'credential',
    value: undefined,
    reason: 'it was already sent',
    hint: 'start the job again; if it fails again, another process on the agent may have read its sandbox',
  });
}

function missing(value: string): MeteError {
  const hint = 'request only files that the job lists';
  return new MeteError('NOT_FOUND', { field: 'file', value, reason: 'not found', hint });
}

/** Serves a package until the driver has taken over. Throws the errors of `listen`. */
export async function servePackage(options: PackageServerOptions): Promise<PackageServer> {
  const { credential = null, certificate: own = null, inputs = null, files = [], advertisedHost } = options;
  const hasCredential = credential !== null || own !== null;
  const secret = randomBytes(24).toString('hex');
  const authorization = basicAuthorization({ principal: USER, secret });
  let isSent = false;
  const certificate = options.isSecure ? jobCertificate() : null;
  const [scheme, pin] = certificate === null ? ['http', ''] : ['https', pinOf(certificate.cert)];
  const sourceOf = (port: number): string =>
    `${scheme}://${USER}:${secret}@${hostPort(advertisedHost, port)}${pin === '' ? '' : `/${pin}`}`;

  const sendFile = async (exchange: Exchange, list: readonly PackedFile[] | null, index: string): Promise<void> => {
    const file = /^\d+$/.test(index) ? list?.[Number(index)] : undefined;
    if (file === undefined) throw missing(index);
    await respondFile(exchange, file.path);
  };
  const sendCredential = (exchange: Exchange): void => {
    if (isSent || !hasCredential) throw taken();
    isSent = true;
    respondJson(exchange, own === null ? credential : { ...credential, certificate: own } satisfies SentCredential);
  };
  const sendPackage = (exchange: Exchange): void => {
    const source = sourceOf(listener.port);
    const content: JobPackage = { args: options.args?.() ?? [], inputs, files, source, hasCredential };
    respondJson(exchange, content);
  };
  const noteCopied = (exchange: Exchange): void => {
    respondText(exchange, 200, '');
    options.onCopied?.();
  };
  const route = createRouter([
    { method: 'GET', path: '/copied', handle: noteCopied },
    { method: 'GET', path: `/${PACKAGE_FILE}`, handle: sendPackage },
    { method: 'GET', path: '/credential', handle: sendCredential },
    { method: 'GET', path: '/inputs/:id', handle: (exchange, { id = '' }) => sendFile(exchange, inputs, id) },
    { method: 'GET', path: '/files/:id', handle: (exchange, { id = '' }) => sendFile(exchange, files, id) },
  ]);
  const listener = await options.transport.listen({
    host: options.host,
    port: options.port,
    ...(certificate === null ? {} : { tls: identityInMemory(certificate) }),
    onExchange: (exchange) => {
      if (isSame(exchange.request.headers['authorization'], authorization)) route(exchange);
      else respondText(exchange, 401, '401 Unauthorized', { 'www-authenticate': 'Basic realm="mete"' });
    },
  });
  return {
    url: urlAt(sourceOf(listener.port), `/${PACKAGE_FILE}`),
    close: () => listener.close('the driver has taken over'),
  };
}

export type ServerSettings = Pick<RunConfiguration, 'master' | 'transport'>
  & Partial<Pick<RunConfiguration, 'advertiseIp' | 'port'>>;

/** Where agents reach this process. */
export async function placeOf(
  { master = parseMasters([DEFAULT_MASTER]), transport: kind, advertiseIp, port = 0 }: ServerSettings,
  tls: TlsIdentity | null,
): Promise<Pick<PackageServerOptions, 'transport' | 'isSecure' | 'host' | 'port' | 'advertisedHost'>> {
  const towards = (master.type === 'election' ? master.url.servers : master.addresses)[0]!.host;
  const advertisedHost = advertiseIp ?? (await localAddressTowards(towards));
  const { transport } = await chooseTransport(kind);
  return { transport, isSecure: tls !== null, host: listenHostFor(advertisedHost), port, advertisedHost };
}

export interface ServedFiles {
  readonly uris: CommandInfo['uris'];
  close(): Promise<void>;
}

/** Serves files to the agent that fetches them for a command. */
export async function serveFiles(
  files: readonly PackedFile[],
  settings: ServerSettings,
  tls: TlsIdentity | null,
): Promise<ServedFiles> {
  const server = await servePackage({ ...(await placeOf(settings, tls)), files });
  const uris = files.map(({ name, isExecutable = false }, i) =>
    ({ value: urlAt(server.url, `/files/${i}`), outputFile: name, executable: isExecutable, extract: false }));
  return { uris, close: () => server.close() };
}
