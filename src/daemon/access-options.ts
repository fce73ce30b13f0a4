/** Access options of masters and agents: loads credentials and keys from the configured files. */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { FailureLimit } from '../base/failure-limit.js';
import { RequestLimit } from '../base/request-limit.js';
import type { AgentConfiguration } from './settings/agent-settings.js';
import { type PrincipalSecret, readCredential, readCredentials, readKey } from '../platform/settings/credentials.js';
import type { MasterConfiguration } from './settings/master-settings.js';
import { rejectValue } from '../platform/settings/setting.js';
import type { AccessOptions, Realm } from '../platform/http/access.js';
import { createKnownHosts, type IsKnownHost } from '../platform/http/known-hosts.js';
import { warnIfOpen } from '../platform/tls/identity-files.js';
import { LiveCredentials } from '../platform/tls/live-credentials.js';
import { type Credentials, hasPlainSecrets } from '../platform/tls/password-hash.js';
import { type AuthenticationTimes, withCredential } from '../platform/transport/credentialed-transport.js';
import type { TlsIdentity } from '../platform/tls/tls.js';
import type { Transport } from '../platform/transport/transport.js';

type Warn = (text: string) => void;

function credentialsIn(path: string | undefined, flag: string, warn: Warn): Credentials {
  return path === undefined ? new Map() : new LiveCredentials(readCredentials(path, flag, warn));
}

/** The authentication realms that the flags enable. */
function realmsOf(
  of: 'master' | 'agent',
  flags: Readonly<Record<string, readonly [boolean, Realm | null]>>,
  known: boolean,
): Set<Realm> {
  const realms = new Set<Realm>();
  for (const [flag, [isSet, realm]] of Object.entries(flags)) {
    if (!isSet) continue;
    if (realm !== null) realms.add(realm);
    if (known) continue;
    const file = of === 'master' ? '--credentials' : '--http-credentials';
    rejectValue(flag, true, 'it requires credentials', `set ${file}`);
  }
  return realms;
}

/** Requests without credentials must name one of these hosts. */
export function knownHostsOf(config: MasterConfiguration | AgentConfiguration): IsKnownHost {
  const { hostname, advertiseIp, ip, allowedHosts } = config;
  return createKnownHosts({ own: [hostname, advertiseIp, ip], allowed: allowedHosts });
}

/** Whether other machines may connect in clear text, as far as configured certificates do not forbid it. */
export function allowsClearText(
  { insecure, tlsSupportDowngrade }: MasterConfiguration | AgentConfiguration,
  tls: TlsIdentity | null,
): boolean {
  return insecure || tlsSupportDowngrade || tls !== null;
}

/**
 * `hasCertificates`: clients can authenticate with a configured authority's certificate instead. `ownKey` signs sessions
 * unless a key is configured, or follows from the secrets. Throws MeteError (INVALID_ARGUMENT).
 */
export function masterAccess(
  config: MasterConfiguration,
  warn: Warn,
  hasCertificates = false,
  ownKey?: Uint8Array,
): AccessOptions {
  const { credentials: path, sessionKey } = config;
  const credentials = credentialsIn(path, '--credentials', warn);
  const flags = {
    '--authenticate-http-readonly': [config.authenticateHttpReadonly, 'readonly'],
    '--authenticate-http-readwrite': [config.authenticateHttpReadwrite, 'readwrite'],
    '--authenticate-http-frameworks': [config.authenticateHttpFrameworks, 'scheduler'],
    '--authenticate-frameworks': [config.authenticateFrameworks, null],
    '--authenticate-agents': [config.authenticateAgents, null],
  } as const;
  const defaultKey = hasPlainSecrets(credentials) ? undefined : ownKey;
  return {
    of: 'master',
    isClosed: !config.insecure,
    credentials,
    sessionKey: sessionKey === undefined ? defaultKey : readKey(sessionKey, '--session-key', warn),
    realms: realmsOf('master', flags, path !== undefined || hasCertificates),
    failures: new FailureLimit(),
    requestLimit: config.rateLimits === undefined ? undefined : new RequestLimit(config.rateLimits),
    isKnownHost: knownHostsOf(config),
  };
}

/** As `masterAccess`. */
export function agentAccess(config: AgentConfiguration, warn: Warn, hasCertificates = false): AccessOptions {
  const { httpCredentials: path, jwtSecretKey, authenticateHttpExecutors } = config;
  const credentials = credentialsIn(path, '--http-credentials', warn);
  const flags = {
    '--authenticate-http-readonly': [config.authenticateHttpReadonly, 'readonly'],
    '--authenticate-http-readwrite': [config.authenticateHttpReadwrite, 'readwrite'],
  } as const;
  const realms = realmsOf('agent', flags, path !== undefined || hasCertificates);
  if (authenticateHttpExecutors && jwtSecretKey === undefined) {
    const hint = 'set --jwt-secret-key';
    rejectValue('--authenticate-http-executors', true, 'it requires a key to sign tokens', hint);
  }
  const isUsed = authenticateHttpExecutors && jwtSecretKey !== undefined;
  const tokenKey = isUsed ? readKey(jwtSecretKey, '--jwt-secret-key', warn) : undefined;
  return {
    of: 'agent',
    isClosed: !config.insecure,
    credentials,
    realms,
    tokenKey,
    isKnownHost: knownHostsOf(config),
  };
}

/** Throws MeteError (INVALID_ARGUMENT) if the directory of secrets does not exist. */
export function secretDirOf({ secretDir }: AgentConfiguration, warn: Warn): string | undefined {
  if (secretDir === undefined) return undefined;
  const path = resolve(secretDir);
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory() !== true) rejectValue('--secret-dir', secretDir, 'it is not a directory', 'create it');
  warnIfOpen(path, '--secret-dir', warn);
  return path;
}

/** The credential with which an agent authenticates; null: none. Throws MeteError (INVALID_ARGUMENT). */
export function credentialOfAgent({ credential }: AgentConfiguration, warn: Warn): PrincipalSecret | null {
  return credential === undefined ? null : readCredential(credential, '--credential', warn);
}

/** The transport from an agent to its master. Each connection uses the fields that `credential` has then. */
export function transportToMaster(
  transport: Transport,
  config: AgentConfiguration,
  credential: PrincipalSecret | null,
): Transport {
  if (credential === null) return transport;
  const times: AuthenticationTimes = {
    backoffFactorMs: config.authenticationBackoffFactorMs,
    timeoutMinMs: config.authenticationTimeoutMinMs,
    timeoutMaxMs: config.authenticationTimeoutMaxMs,
  };
  return withCredential(transport, credential, times);
}
