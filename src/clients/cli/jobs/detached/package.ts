/**
 * What `mete run --detach` hands to its driver on a master with `--no-jobs`: the command line, the files it names, and
 * the credential. The agent fetches the list into the driver's sandbox; its URL contains a password, which views of the
 * cluster hide. The credential is sent once, to the driver itself, and never stored.
 */
import { MeteError } from '../../../../base/errors.js';
import type { Exchange } from '../../../../base/exchange.js';
import { DEFAULT_MASTER } from '../../../../base/mesos-defaults.js';
import type { PrincipalSecret } from '../../../../platform/settings/credentials.js';
import type { RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import { parseMasters } from '../../../../framework/driver/shell/master-source.js';
import {
  type FileServer,
  notServed,
  placeTowards,
  type ServerPlace,
  startFileServer,
} from '../../../../framework/task/shell/file-server.js';
import { respondFile } from '../../../../platform/http/files.js';
import { respondJson } from '../../../../platform/http/responses.js';
import type { Certificate } from '../../../../platform/tls/certificates.js';
import type { TlsIdentity } from '../../../../platform/tls/tls.js';

/** Name of the list in the driver's sandbox. */
export const PACKAGE_FILE = 'job.json';

/** Name of an `InputList` among the files of a job that an earlier release has submitted. */
export const INPUT_LIST_FILE = '.inputs.json';

/** Among the files of a job: the names of its inputs in the sandbox, as JSON. */
export const INPUT_NAMES_FILE = '.input-names.json';

/** A file that the driver needs. It uses an input in place if its machine has the same file at the same path. */
export interface PackedFile {
  /** Its path in the sandbox. */
  readonly name: string;
  readonly path: string;
  readonly isExecutable?: boolean;
  readonly bytes: number;
  readonly mtimeMs: number;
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

export interface PackageServerOptions extends ServerPlace {
  readonly credential?: PrincipalSecret | null;
  /** The client's certificate for connections to the master. */
  readonly certificate?: Certificate | null;
  readonly inputs?: JobPackage['inputs'];
  readonly files?: JobPackage['files'];
  /** The arguments, when the driver is about to start. */
  readonly args?: () => readonly string[];
}

/** What the driver gets once. */
export interface SentCredential extends Partial<PrincipalSecret> {
  readonly certificate?: Certificate | null;
}

/** The URL of a file at the client. A URL keeps the certificate in its fragment. */
export function urlAt(source: string, path: string): string {
  const url = new URL(path, source);
  url.hash = new URL(source).hash;
  return url.href;
}

function taken(): MeteError {
  return new MeteError('FORBIDDEN', {
    field: 'credential',
    value: undefined,
    reason: 'it was already sent',
    hint: 'start it again; if it fails again, another process on the agent may have read its sandbox',
  });
}

/** Serves a package until the driver has taken over. Throws the errors of `listen`. */
export async function servePackage(options: PackageServerOptions): Promise<FileServer> {
  const { credential = null, certificate = null, inputs = null, files = [] } = options;
  const hasCredential = credential !== null || certificate !== null;
  let isSent = false;
  const sendFile = async (exchange: Exchange, among: readonly PackedFile[], index: string): Promise<void> => {
    const file = /^\d+$/.test(index) ? among[Number(index)] : undefined;
    if (file === undefined) throw notServed('file', index);
    await respondFile(exchange, file.path);
  };
  const sendCredential = (exchange: Exchange): void => {
    if (isSent || !hasCredential) throw taken();
    isSent = true;
    respondJson(
      exchange,
      certificate === null ? credential : ({ ...credential, certificate } satisfies SentCredential),
    );
  };
  const sendPackage = (exchange: Exchange): void => {
    const args = options.args?.() ?? [];
    respondJson(exchange, { args, inputs, files, source: server.urlOf('/'), hasCredential } satisfies JobPackage);
  };
  const server = await startFileServer(options, [
    { method: 'GET', path: `/${PACKAGE_FILE}`, handle: sendPackage },
    { method: 'GET', path: '/credential', handle: sendCredential },
    { method: 'GET', path: '/inputs/:id', handle: (exchange, { id = '' }) => sendFile(exchange, inputs ?? [], id) },
    { method: 'GET', path: '/files/:id', handle: (exchange, { id = '' }) => sendFile(exchange, files, id) },
  ]);
  return server;
}

export type ServerSettings = Pick<RunConfiguration, 'master' | 'transport'> &
  Partial<Pick<RunConfiguration, 'advertiseIp' | 'port'>>;

/** Where agents reach this process. */
export function placeOf(settings: ServerSettings, tls: TlsIdentity | null): Promise<ServerPlace> {
  const { master = parseMasters([DEFAULT_MASTER]), transport, advertiseIp, port } = settings;
  const { host } = (master.type === 'election' ? master.url.servers : master.addresses)[0]!;
  return placeTowards(host, tls !== null, { transport, advertisedHost: advertiseIp, port });
}

/** Starts a server for the files of a command. */
export async function serveFiles(settings: ServerSettings, tls: TlsIdentity | null): Promise<FileServer> {
  return startFileServer(await placeOf(settings, tls));
}
