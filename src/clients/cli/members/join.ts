/** `mete join`: gets a certificate with an invitation, and saves it with a context. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join as joinPath } from 'node:path';
import { printServer } from '../../../base/ensemble-url.js';
import { errorMessage, invalid } from '../../../base/errors.js';
import { replaceFile } from '../../../base/replace-file.js';
import { MASTERS } from '../../../daemon/settings/cluster-types.js';
import { contextsPath, readContexts } from '../../../daemon/settings/saved-contexts.js';
import { readSecret } from '../../../platform/settings/credentials.js';
import { newKey } from '../../../platform/tls/certificates.js';
import { joinCluster } from '../../../platform/tls/join-cluster.js';
import { type JoinToken, readJoinToken } from '../../../platform/tls/join-token.js';
import type { ChangeFlags } from '../changes.js';
import type { CommandContext } from '../context.js';
import { checkContextName, setContext } from '../contexts/contexts.js';

export interface JoinFlags extends ChangeFlags {
  readonly tokenFile?: string;
  readonly name?: string;
}

function tokenOf(given: string | undefined, { tokenFile }: JoinFlags, { environment, err }: CommandContext): JoinToken {
  const fromFile = tokenFile && readSecret(tokenFile, '--token-file', (text) => err(`mete: warning: ${text}`));
  const text = given ?? fromFile ?? environment['METE_TOKEN'];
  if (text !== undefined) return readJoinToken(text, 'token');
  throw invalid('token', undefined, 'it is missing', 'ask an operator to run mete invite NAME');
}

/** A new directory beside the contexts. It is made first, because a token admits only once. */
function makeDirectory({ environment }: CommandContext): string {
  readContexts(environment);
  const path = contextsPath(environment);
  try {
    if (path === null) throw new Error('there is no configuration directory');
    const parent = joinPath(dirname(path), 'certificates');
    mkdirSync(parent, { recursive: true, mode: 0o700 });
    return mkdtempSync(`${parent}/`);
  } catch (cause) {
    throw invalid('contexts file', path, errorMessage(cause), 'set XDG_CONFIG_HOME to a directory of yours', cause);
  }
}

export async function join(
  address: string,
  given: string | undefined,
  flags: JoinFlags,
  context: CommandContext,
): Promise<void> {
  const place = MASTERS.read(address, 'master');
  const server = place.type === 'addresses' ? place.addresses[0] : undefined;
  if (server === undefined) throw invalid('master', address, 'it is not an address', 'give host:port');
  const token = tokenOf(given, flags, context);
  if (flags.name !== undefined) checkContextName(flags.name);

  const directory = makeDirectory(context);
  const master = printServer(server);
  const key = newKey();
  const { name, cert, ca } = await joinCluster({ kind: 'client', master, key, hostname: hostname() }, token).catch(
    (error: unknown) => {
      rmSync(directory, { recursive: true });
      throw error;
    },
  );
  const save = (file: string, text: string): string => {
    replaceFile(joinPath(directory, file), text, { survives: 'power-failure', mode: 0o600 });
    return joinPath(directory, file);
  };

  const files = { tlsCa: save('ca.crt', ca), tlsCert: save('tls.crt', cert), tlsKey: save('tls.key', key) };
  const { name: contextName = `${name}@${server.host}`, json = false } = flags;
  await setContext(contextName, { json, master: `https://${master}`, ...files, use: true }, context);
}
