/**
 * The two setups in which end-to-end tests run. The secured one follows the docs: `mete certs` makes certificates and
 * settings (deploy.md), the master runs under a service account (systemd.md), agents have `--task-users`, and the ACLs
 * are docs/examples/acls.json. Commands run as alice of the team `ads`, unless they get `as('bob')`.
 */
import {
  chmodSync,
  chownSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe } from 'node:test';
import { ROOT } from '../../scripts/lib/process.mjs';
import { canSwitchUser, findUser } from '../../src/containers/launch/users.js';
import { Tls, type TlsIdentity } from '../../src/platform/tls/tls.js';
import type { Ground, SpawnOptions } from './ground.js';

export interface Setup {
  readonly name: 'open' | 'secured';
  /** The role in which the usual user may run work. Commands get it by METE_ROLE; job files must name it. */
  readonly role: string;
  /** The file of ACLs in docs/examples; default: acls.json. */
  readonly acls?: string;
  /** Why the setup is unavailable. */
  readonly missing: string | false;
}

export const OPEN: Setup = { name: 'open', role: '*', missing: false };
export const SECURED: Setup = { name: 'secured', role: 'ads', missing: !canSwitchUser() && 'it needs root' };
export const SECURED_TEAMS: Setup = { ...SECURED, acls: 'teams.json' };

/** Defines tests once for each setup. */
export function forEachSetup(define: (setup: Setup) => void): void {
  for (const setup of [OPEN, SECURED]) void describe(setup.name, { skip: setup.missing }, () => define(setup));
}

const ROLES = { alice: 'ads', carol: 'ads', bob: 'web', ops: '*' } as const;
export type Person = keyof typeof ROLES;

/** Stands in for the account `mete`; every Linux has it. */
const SERVICE_ACCOUNT = 'daemon';

/** What the processes and clients of a setup need. */
export interface Site {
  readonly masterFlags: readonly string[];
  readonly masterOptions: SpawnOptions;
  /** Agents on one machine need different uids, so each has its own range. */
  agentFlags(index: number): readonly string[];
  /** The options of a command of this person. */
  as(person: Person): SpawnOptions;
  /** The paths of a person's certificate, as `connect` takes them; undefined in the open setup. */
  filesOf(person: Person): { readonly ca: string; readonly cert: string; readonly key: string } | undefined;
  tlsOf(person: Person): TlsIdentity | null;
}

const OPEN_SITE: Site = {
  masterFlags: [],
  masterOptions: {},
  agentFlags: () => [],
  as: () => ({}),
  filesOf: () => undefined,
  tlsOf: () => null,
};

/** A new directory in which the tasks of all users can write. */
export function sharedDirectory({ directory }: Ground): string {
  const path = mkdtempSync(join(directory, 'shared-'));
  chmodSync(path, 0o1777);
  return path;
}

/** `masterFlags`: the directories that they name are given to the service account. */
export async function prepareSite(ground: Ground, setup: Setup, masterFlags: readonly string[] = []): Promise<Site> {
  if (setup.name === 'open') return OPEN_SITE;
  chmodSync(ground.directory, 0o1777);
  await ground.succeed(['certs', 'init']);
  const machines = ['m1', 'm2', 'm3'].map((name) => `${name}=127.0.0.1`);
  await ground.succeed(['certs', 'issue', ...machines, ...Object.keys(ROLES)]);
  const certs = join(ground.directory, 'mete-certs');
  const etc = join(ground.directory, 'etc');
  cpSync(join(certs, 'm1'), etc, { recursive: true });
  const acls = readFileSync(join(ROOT, 'docs/examples', setup.acls ?? 'acls.json'), 'utf8');
  writeFileSync(join(etc, 'acls.json'), acls.replace('["a1", "a2"]', '["m2", "m3"]'));
  const config = join(etc, 'master.json');
  const settings = JSON.parse(readFileSync(config, 'utf8')) as object;
  writeFileSync(config, JSON.stringify({ ...settings, operators: undefined, acls: 'acls.json' }));
  const { uid, gid } = findUser(SERVICE_ACCOUNT);
  const given = masterFlags.filter((flag) => flag.startsWith(ground.directory) && existsSync(flag));
  for (const path of [etc, ...readdirSync(etc).map((name) => join(etc, name)), ...given]) chownSync(path, uid, gid);
  const filesOf = (person: Person): { ca: string; cert: string; key: string } => {
    const [ca = '', cert = '', key = ''] = ['ca.crt', 'tls.crt', 'tls.key'].map((name) => join(certs, person, name));
    return { ca, cert, key };
  };
  const as = (person: Person): SpawnOptions => {
    const { ca, cert, key } = filesOf(person);
    return { env: { METE_TLS_CA: ca, METE_TLS_CERT: cert, METE_TLS_KEY: key, METE_ROLE: ROLES[person] } };
  };
  Object.assign(ground.clientEnvironment, as('alice').env);
  return {
    masterFlags: ['--config', config],
    masterOptions: { through: ['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--clear-groups'] },
    agentFlags(index) {
      const first = 60578 + 20 * index;
      return ['--config', join(certs, `m${2 + (index % 2)}`, 'agent.json'), '--task-users', `${first}-${first + 19}`];
    },
    as,
    filesOf,
    tlsOf: (person) => new Tls(filesOf(person)),
  };
}
