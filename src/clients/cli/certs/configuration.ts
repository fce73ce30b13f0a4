/**
 * The configuration files that `mete certs issue` writes for a machine. Paths are relative to them. Files that the
 * operator has changed are kept; others are replaced when a certificate is renewed.
 */
import { join } from 'node:path';
import type { Purpose } from '../../../base/peer-certificate.js';
import { AGENT_SETTINGS } from '../../../daemon/settings/agent-settings.js';
import { MASTER_SETTINGS } from '../../../daemon/settings/master-settings.js';
import { TASK_UIDS } from '../../../daemon/settings/task-users.js';
import { flagOf, publicName, rejectValue, type Setting, spellings } from '../../../platform/settings/setting.js';
import { readJsonFile } from '../../../platform/settings/text-file.js';
import { writeFile } from './write-file.js';

export type Settings = Readonly<Record<string, unknown>>;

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
  /** Of members of etcd only. */
  etcdEnvironment: 'etcd.env',
  etcdAuthority: 'etcd-ca.crt',
  etcdRevocations: 'etcd.crl',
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

export type MachineSettings = Readonly<Partial<Record<ConfigurationName, Settings>>>;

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

/** As `addSettings` appends it to a generated file. */
const OPERATORS = /,\n {2}"operators": \[[^\]]*\]\n/;

/** Whether a configuration is as some version of `mete certs issue` has written it. */
export function isGenerated(name: ConfigurationName, text: string): boolean {
  const known = [true, false].flatMap((isStrict) =>
    (['master', 'agent'] as const).map((purpose) => configurationsFor(purpose, isStrict)[name]),
  );
  return [printed(FORMER[name]), ...known].includes(text.replace(OPERATORS, '\n'));
}

/**
 * The settings of `--set NAME=VALUE` for a machine. Only the names are checked: values may name files that exist only
 * on that machine. Throws MeteError.
 */
export function givenSettings(texts: readonly string[], purpose: Purpose | null): MachineSettings {
  const daemon = purpose === 'agent' ? 'agent' : 'master';
  const table = Object.entries<Setting<unknown>>(purpose === 'agent' ? AGENT_SETTINGS : MASTER_SETTINGS);

  const entries = texts.map((text): [string, string] => {
    const [, given, value] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
    if (given === undefined || value === undefined)
      return rejectValue('--set', text, 'it has no value', 'write NAME=VALUE');

    const found = table.find(([name, entry]) => spellings(name, entry).includes(given));
    if (found !== undefined)
      return [
        flagOf(publicName(...found))
          .slice(2)
          .replaceAll('-', '_'),
        value,
      ];
    return rejectValue('--set', given, `it is no setting of mete ${daemon}`, `see mete ${daemon} --help`);
  });
  return { [`${daemon}.json`]: Object.fromEntries(entries) };
}

export function settingsIn(place: string, name: string): Settings {
  return readJsonFile(join(place, name), '--dir') as Settings;
}

/** Changes settings in the configuration files of a machine, and keeps the others. */
export function addSettings(place: string, added: MachineSettings): void {
  for (const [name, settings] of Object.entries(added)) {
    if (Object.keys(settings).length === 0) continue;

    writeFile(join(place, name), printed({ ...settingsIn(place, name), ...settings }));
  }
}
