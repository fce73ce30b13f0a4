/**
 * The configuration files that `mete certs issue` writes for a machine. Paths are relative to them. Files that the
 * operator has changed are kept; others are replaced when a certificate is renewed.
 */
import type { Purpose } from '../../../base/peer-certificate.js';
import { TASK_UIDS } from '../../../daemon/settings/task-users.js';

type Settings = Readonly<Record<string, unknown>>;

/** Files in the directory of a machine or user. */
export const FILES = {
  ca: 'ca.crt',
  cert: 'tls.crt',
  key: 'tls.key',
  /** Of masters only: principals, with hashes of their passwords. */
  credentials: 'credentials.json',
  /** Of masters only: signs the sessions of the web UI. */
  sessions: 'sessions.key',
  /** Signs the tokens of executors. */
  executors: 'executors.key',
} as const;

const TLS: Settings = { tls_cert: FILES.cert, tls_key: FILES.key, tls_ca: FILES.ca, tls_verify: 'server' };

const MASTER: Settings = {
  authenticate_agents: true,
  authenticate_frameworks: true,
  authenticate_http_frameworks: true,
  authenticate_http_readonly: true,
  authenticate_http_readwrite: true,
};

const FORMER_AGENT: Settings = {
  authenticate_http_readonly: true,
  authenticate_http_readwrite: true,
  authenticate_http_executors: true,
  jwt_secret_key: FILES.executors,
  default_task_user: 'nobody',
};

const AGENT: Settings = { ...FORMER_AGENT, task_users: TASK_UIDS };

export type ConfigurationName = 'master.json' | 'agent.json';

/** Those of earlier versions, which gave each machine the passwords of the cluster. */
const FORMER: Readonly<Record<ConfigurationName, Settings>> = {
  'master.json': { ...TLS, credentials: FILES.credentials, ...MASTER },
  'agent.json': { ...TLS, http_credentials: FILES.credentials, ...FORMER_AGENT },
};

const printed = (settings: Settings): string => `${JSON.stringify(settings, null, 2)}\n`;

/**
 * All clients must authenticate, by a certificate or a password of the master. `isStrict`: all certificates of the
 * cluster say what they are for.
 */
export function configurationsFor(purpose: Purpose | null, isStrict: boolean): Record<ConfigurationName, string> {
  const tls = { ...TLS, ...(isStrict ? { tls_require_purpose: true } : {}) };
  const passwords = purpose === 'agent' ? {} : { credentials: FILES.credentials, session_key: FILES.sessions };
  return { 'master.json': printed({ ...tls, ...passwords, ...MASTER }), 'agent.json': printed({ ...tls, ...AGENT }) };
}

/** Whether a configuration is as some version of `mete certs issue` has written it. */
export function isGenerated(name: ConfigurationName, text: string): boolean {
  const known = [true, false].flatMap((isStrict) =>
    (['master', 'agent'] as const).map((purpose) => configurationsFor(purpose, isStrict)[name]),
  );
  return [printed(FORMER[name]), ...known].includes(text);
}
