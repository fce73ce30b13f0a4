/**
 * Makes and revokes certificates of a cluster. The directory has the authority (`ca.crt`, `ca.key`) and a directory for
 * each machine and user, which is copied there. Existing certificates are only replaced with `--renew`.
 */
import { randomBytes, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { MeteError } from '../../../base/errors.js';
import { orElse } from '../../../base/or-else.js';
import { PURPOSES, type Purpose } from '../../../base/peer-certificate.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import { integer, oneOf } from '../../../platform/settings/value-types.js';
import {
  type Certificate,
  createAuthority,
  issueCertificate,
  type Revocation,
} from '../../../platform/tls/certificates.js';
import type { CommandContext } from '../context.js';
import { wrapWords } from '../table.js';
import { formerOf, updateAddresses } from './addresses.js';
import { AUTHORITY_KEY, readAuthority, writeEtcdTrust, writeTrust } from './authority.js';
import {
  addSettings,
  configurationsFor,
  type ConfigurationName,
  FILES,
  givenSettings,
  isGenerated,
  type Settings,
  settingsIn,
} from './configuration.js';
import { environmentOf, membersIn, settingsOfCluster, withMembers, withPort, writeMembers } from './etcd.js';
import {
  certificatesIn,
  hostsIn,
  type Issued,
  issuedIn,
  LOOPBACK,
  purposeIn,
  remoteHosts,
  revocationsIn,
  writeIssued,
  writeRevocations,
} from './issued.js';
import { hashedCredentials, hasPassword, randomPassword } from './passwords.js';
import { writeFile as write } from './write-file.js';

export interface InitFlags {
  readonly dir: string;
  readonly name: string;
  readonly days: string;
}

export interface IssueFlags {
  readonly dir: string;
  readonly days: string;
  readonly renew?: boolean;
  /** What the certificates are for. */
  readonly for?: string;
  /** The machines are masters, and members of etcd. */
  readonly etcd?: boolean;
  /** Further settings of the machines, as `NAME=VALUE`. */
  readonly set?: readonly string[];
}

export const DAYS = integer({ min: 1, max: 36_500 });

/** The principal whose password `mete certs init` makes. */
const ADMIN = 'admin';

const PURPOSE = oneOf(PURPOSES);

export const DAY_MS = 24 * 3600 * 1000;

function exists(path: string, hint: string): MeteError {
  return new MeteError('ALREADY_EXISTS', { field: 'certificate', value: path, reason: 'it exists already', hint });
}

export function initAuthority({ dir, name, days }: InitFlags, { out }: CommandContext): void {
  const lifetime = DAYS.read(days, '--days');
  const cert = join(dir, FILES.ca);
  const key = join(dir, AUTHORITY_KEY);
  const found = [cert, key].find((path) => existsSync(path));
  if (found !== undefined) throw exists(found, 'use it, or another directory with --dir');
  mkdirSync(dir, { recursive: true });
  const made = createAuthority({ name, days: lifetime });
  write(key, made.key, true);
  write(cert, made.cert);
  const credentials = { credentials: [{ principal: ADMIN, secret: randomPassword() }] };
  write(join(dir, FILES.credentials), `${JSON.stringify(credentials, null, 2)}\n`, true);
  out(`made a certificate authority in ${dir}; keep ${key} secret: it is needed only to issue certificates`);
  out(`the password of admin for the web UI is in ${join(dir, FILES.credentials)}`);
  out(`next: mete certs issue NAME=HOST …${dir === 'mete-certs' ? '' : ` --dir ${dir}`}`);
}

interface Wanted {
  readonly name: string;
  readonly hosts: readonly string[];
}

function wantedOf(text: string): Wanted {
  const [, name = '', list = ''] = /^([^=]*)(?:=(.*))?$/s.exec(text)!;
  if (!/^[\w][\w.@-]{0,63}$/.test(name)) {
    return rejectValue('name', name, 'it is not a name', 'use up to 64 letters, digits and . _ @ -, as m1=10.77.0.1');
  }
  const hosts = list
    .split(',')
    .map((host) => host.trim())
    .filter((host) => host !== '');
  const invalid = hosts.find((host) => isIP(host) === 0 && !/^(\*\.)?[a-z\d]([a-z\d.-]*[a-z\d])?$/i.test(host));
  if (invalid === undefined) return { name, hosts };
  return rejectValue(name, invalid, 'it is neither a host name nor an IP address', 'write NAME=HOST,ADDRESS');
}

/**
 * What a certificate is for, if `--for` does not say it: a renewed one for the same as before; the first machine of a
 * cluster is for its master, others are for agents.
 */
function purposeOf(hosts: readonly string[], former: X509Certificate | undefined, isFirst: boolean): Purpose | null {
  if (hosts.length === 0) return 'user';
  if (former !== undefined) return purposeIn(former);
  return isFirst ? 'master' : 'agent';
}

interface Planned {
  readonly name: string;
  readonly hosts: readonly string[];
  /** Null: the certificate does not state it. */
  readonly purpose: Purpose | null;
}

/** Throws MeteError before anything is written. */
function planOf(
  wanted: readonly Wanted[],
  known: ReadonlyMap<string, X509Certificate>,
  issued: readonly Issued[],
  given: Purpose | undefined,
): Planned[] {
  const hasMaster = issued.some(([name, , purpose]) => purpose === 'master' && name !== wanted[0]?.name);
  let isFirst = !hasMaster && [...known.values()].every((certificate) => hostsIn(certificate).length === 0);
  return wanted.map(({ name, hosts: named }) => {
    const former = known.get(name);
    const kept = named.length === 0 && former !== undefined ? hostsIn(former) : named;
    const hosts = kept.length === 0 ? [] : [...new Set([...kept, ...LOOPBACK])];
    const purpose = given ?? purposeOf(hosts, former, isFirst);
    checkPurpose(name, purpose, hosts);
    isFirst &&= hosts.length === 0;
    return { name, hosts, purpose };
  });
}

function checkPurpose(name: string, purpose: Purpose | null, hosts: readonly string[]): void {
  if (purpose === 'user' && hosts.length > 0) {
    rejectValue('--for', purpose, `${name} has hosts, and users have none`, 'write master or agent, or only the name');
  }
  if (purpose !== 'user' && hosts.length === 0) {
    rejectValue('--for', purpose, `${name} has no host`, `write ${name}=HOST`);
  }
}

/** A certificate is useless after the end of its authority. It ends then, too, so that its holder is warned in time. */
function daysLeftOf(authority: Certificate, dir: string): number {
  const { validTo } = new X509Certificate(authority.cert);
  const days = (Date.parse(validTo) - Date.now()) / DAY_MS;
  if (days > 0) return days;
  return rejectValue('--dir', dir, `its authority expired on ${validTo}`, 'replace it with mete certs rotate');
}

/**
 * The setting `operators` of new masters: that of the masters in the directory, since all must agree. The first ones get
 * admin, and the first user that is named with them.
 */
function operatorsOf(dir: string, known: ReadonlyMap<string, X509Certificate>, planned: readonly Planned[]): Settings {
  const masters = [...known].filter(([name, certificate]) => {
    return purposeIn(certificate) !== 'agent' && existsSync(join(dir, name, 'master.json'));
  });
  const user = planned.find(({ purpose }) => purpose === 'user');
  if (masters.length === 0) return { operators: user === undefined ? [ADMIN] : [...new Set([ADMIN, user.name])] };

  const named = masters.map(([name]) =>
    orElse(() => settingsIn(join(dir, name), 'master.json')['operators'], undefined),
  );
  const operators = named.find((found) => found !== undefined);
  return operators === undefined ? {} : { operators };
}

const TEXTS = { master: 'a master', agent: 'an agent', user: 'a user', any: 'any purpose' } as const;

/** The purpose that the flags ask for. Throws MeteError. */
function givenPurpose({ for: text, etcd = false }: IssueFlags): Purpose | undefined {
  const given = text === undefined ? undefined : PURPOSE.read(text, '--for');
  if (!etcd) return given;
  if (given === undefined || given === 'master') return 'master';
  return rejectValue('--for', given, 'the machines of --etcd are masters', 'leave it out');
}

const machineOf = ({ name, hosts }: Planned): Wanted => ({
  name,
  hosts: remoteHosts(hosts),
});

export function issueCertificates(names: readonly string[], flags: IssueFlags, { out }: CommandContext): void {
  const { dir, renew = false, etcd = false, set = [] } = flags;
  const wantedDays = DAYS.read(flags.days, '--days');
  const given = givenPurpose(flags);
  const authority = readAuthority(dir);
  const days = Math.min(wantedDays, daysLeftOf(authority, dir));
  const wanted = names.map(wantedOf);

  const before = formerOf(dir);
  const known = before.certificates;
  const found = wanted.find(({ name }) => known.has(name));
  if (found !== undefined && !renew) throw exists(join(dir, found.name, FILES.cert), 'add --renew to replace it');

  const issued = issuedIn(dir, known);
  const planned = planOf(wanted, known, issued, given);
  if (set.length > 0 && planned.every(({ hosts }) => hosts.length === 0)) {
    rejectValue('--set', set[0], 'users have no settings', 'name a machine, or leave it out');
  }

  // A member that is renewed follows its new certificate, also without `--etcd`.
  const masters = planned.filter(({ purpose }) => purpose === 'master').map(machineOf);
  const joining = masters.filter(({ name }) => etcd || before.members.some((member) => member.name === name));
  const recorded = withPort(
    withMembers(before.members, joining),
    masters.map(({ name }) => name),
    set,
  );
  const purposes = new Map([...known].map(([name, certificate]) => [name, purposeIn(certificate)]));
  for (const { name, purpose } of planned) purposes.set(name, purpose);
  const isStrict = ![...purposes.values()].includes(null);

  const operators = operatorsOf(dir, known, planned);
  const certificates = planned.map((plan) => {
    const { name, hosts, purpose } = plan;
    const settings = hosts.length === 0 ? {} : givenSettings(set, purpose);
    const made = issueCertificate(authority, { name, hosts, days, purposes: purpose === null ? [] : [purpose] });
    issued.push([name, new X509Certificate(made.cert).serialNumber, purpose]);
    return { ...plan, settings, made };
  });
  writeIssued(dir, issued);
  if (recorded.length > 0) writeMembers(dir, recorded);
  const members = membersIn(dir);

  for (const certificate of certificates) {
    const { name, hosts, purpose, settings, made } = certificate;
    const place = join(dir, name);
    mkdirSync(place, { recursive: true });
    write(join(place, FILES.key), made.key, true);
    write(join(place, FILES.cert), made.cert);

    // A renewal changes nothing but the certificate and its key, and what the flags ask for.
    const former = known.get(name);
    const isRenewal = former !== undefined && purpose !== null && purposeIn(former) === purpose;
    const isNewMachine = hosts.length > 0 && !isRenewal;
    if (!isRenewal || !existsSync(join(place, FILES.ca))) write(join(place, FILES.ca), authority.cert);
    if (isNewMachine) writeConfiguration(dir, place, purpose, isStrict);
    if (members.length > 0 && (isNewMachine || etcd))
      addSettings(place, settingsOfCluster(place, machineOf(certificate), members));
    addSettings(place, settings);
    if (isNewMachine && purpose !== 'agent' && lacksRules(place)) addSettings(place, { 'master.json': operators });

    const member = members.find((other) => other.name === name);
    if (member !== undefined && (etcd || !isRenewal)) {
      write(join(place, FILES.etcdEnvironment), environmentOf(member, members));
      writeEtcdTrust(dir, name);
    }
  }

  const changed = updateAddresses(dir, before);
  for (const { name, hosts, purpose } of certificates) {
    const place = join(dir, name);
    out(`${place}: for ${[TEXTS[purpose ?? 'any'], ...hosts].join(', ')}, ${Math.round(days)} days`);
    if (days < wantedDays) out('  it ends with the authority');
    if (purpose === null) out('  add --for master or --for agent, so that its key is good for nothing else');
    const hasSameSettings = hosts.length > 0 && known.has(name) && !etcd && set.length === 0 && !changed.includes(name);
    if (hasSameSettings) out(`  copy only ${join(place, 'tls.*')}, to keep the machine's settings`);
  }
  const master = certificates.find(({ name, purpose }) => purpose === 'master' && !known.has(name));
  if (master !== undefined) reportOperators(join(dir, master.name), out);
  reportAddresses(changed, out);
}

function lacksRules(place: string): boolean {
  const { acls, operators } = settingsIn(place, 'master.json');
  return (acls ?? operators) === undefined;
}

function reportOperators(place: string, out: CommandContext['out']): void {
  const { operators } = settingsIn(place, 'master.json');
  if (Array.isArray(operators)) out(`the operators are ${operators.join(', ')}; other users have only their own work`);
}

function reportAddresses(names: readonly string[], out: CommandContext['out']): void {
  if (names.length === 0) return;

  const advice = 'change them in the files on these machines, too: a copy would undo your edits there';
  out(wrapWords(`the addresses in the settings of ${names.join(', ')} have changed; ${advice}`, 80, '  '));
}

/** Makes a key once, and returns it. */
function keyIn(path: string): string {
  if (!existsSync(path)) write(path, `${randomBytes(32).toString('base64')}\n`, true);
  return readFileSync(path, 'utf8');
}

/** Writes keys and settings. Only masters get hashes of the passwords, and the key for sessions of the web UI. */
function writeConfiguration(dir: string, place: string, purpose: Purpose | null, isStrict: boolean): void {
  const credentials = join(place, FILES.credentials);
  const sessions = join(place, FILES.sessions);
  if (purpose === 'agent') for (const path of [credentials, sessions]) rmSync(path, { force: true });
  else {
    write(credentials, hashedCredentials(dir), true);
    write(sessions, keyIn(join(dir, FILES.sessions)), true);
  }
  keyIn(join(place, FILES.executors));
  for (const [name, text] of Object.entries(configurationsFor(purpose, isStrict))) {
    const path = join(place, name);
    const isOwn = !existsSync(path) || isGenerated(name as ConfigurationName, readFileSync(path, 'utf8'));
    if (isOwn) write(path, text);
  }
}

export function revokeCertificates(
  names: readonly string[],
  { dir }: { readonly dir: string },
  { out }: CommandContext,
): void {
  readAuthority(dir); // fails with a hint if the directory has none
  const atMs = Date.now();
  const removal = (name: string): string => `mete certs password ${name} --remove`;
  const issued = issuedIn(dir, certificatesIn(dir));
  const revoked = names.flatMap((name): Revocation[] => {
    const hint = hasPassword(dir, name) ? `use ${removal(name)}` : 'give a name used with mete certs issue';
    const reason = `it has no certificate in ${dir}`;
    const found = issued.filter(([other]) => other === name);
    if (found.length === 0) throw new MeteError('INVALID_ARGUMENT', { field: 'name', value: name, reason, hint });
    return found.map(([, serialNumber]) => ({ serialNumber, atMs }));
  });
  const before = formerOf(dir);
  const listed = revocationsIn(dir);
  const known = new Set(listed.map(({ serialNumber }) => serialNumber));
  const all = [...listed, ...revoked.filter(({ serialNumber }) => !known.has(serialNumber))];
  writeRevocations(dir, all);
  writeTrust(dir);
  out(`revoked ${names.join(', ')}; copy ${join(dir, FILES.ca)} to all machines, which read it within a second`);

  const hasUser = issued.some(([name, , purpose]) => (purpose ?? 'user') === 'user' && names.includes(name));
  if (hasUser) {
    out('warning: the jobs that they submitted last will start no more instances, not');
    out('even after a crash. To keep one, a colleague takes it over with mete apply,');
    out('before or after the copy; mete jobs then shows those that are still blocked');
  }

  const members = membersIn(dir).filter(({ name }) => existsSync(join(dir, name)));
  const hasMaster = issued.some(([name, , purpose]) => purpose === 'master' && names.includes(name));
  if (hasMaster && members.length > 0) {
    out(
      `also copy ${join(dir, members[0]!.name, FILES.etcdRevocations)} to all masters, and restart their etcd in turn`,
    );
  }
  reportAddresses(updateAddresses(dir, before), out);

  for (const name of names) if (hasPassword(dir, name)) out(`${name} also has a password; to end it: ${removal(name)}`);
}
