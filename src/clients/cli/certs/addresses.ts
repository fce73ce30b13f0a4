/**
 * Keeps the addresses in the settings of all machines in line with the valid certificates, after a machine has moved,
 * or a member of etcd was added or revoked. Other settings stay, and so do addresses that an operator has chosen.
 */
import type { X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { addSettings, FILES, type Settings, settingsIn } from './configuration.js';
import { environmentOf, ipOf, type Machine, type Member, membersIn, recordedMembers, serversOf } from './etcd.js';
import { certificatesIn, hostsIn, purposeIn, remoteHosts, revocationsIn } from './issued.js';
import { writeFile } from './write-file.js';

/** What a directory had before a command changed it. */
export interface Former {
  readonly certificates: ReadonlyMap<string, X509Certificate>;
  readonly members: readonly Member[];
}

export function formerOf(dir: string): Former {
  return { certificates: certificatesIn(dir), members: recordedMembers(dir) };
}

/** Replaces the machine's own addresses that only its former certificate has. */
function ownAddresses(settings: Settings, machine: Machine, formerHosts: readonly string[]): Settings {
  const wanted = { ip: ipOf(machine), advertise_ip: ipOf(machine), hostname: machine.hosts[0] };
  const lost = new Set<unknown>(formerHosts.filter((host) => !machine.hosts.includes(host)));

  return Object.fromEntries(Object.entries(wanted).filter(([name]) => lost.has(settings[name])));
}

/** Replaces each list of servers that names only former members. A URL keeps its scheme, user and path. */
function serverLists(settings: Settings, former: readonly Member[], members: readonly Member[]): Settings {
  const lists = (['zk', 'master'] as const).flatMap((name) => {
    const value = settings[name];
    const [, start, list] = /^(etcds:\/\/(?:[^/]*@)?|)([^/]+)/.exec(typeof value === 'string' ? value : '') ?? [];
    const kind = start === '' ? 'master' : 'zk';
    const known = serversOf(former)[kind];
    if (list?.split(',').every((server) => known.includes(server)) !== true) return [];

    return [[name, (value as string).replace(list, serversOf(members)[kind].join())] as const];
  });

  return members.length === 0 ? {} : Object.fromEntries(lists);
}

function updateSettings(place: string, changesOf: (settings: Settings) => Settings): void {
  for (const name of ['master.json', 'agent.json'].filter((one) => existsSync(join(place, one)))) {
    const settings = settingsIn(place, name);
    const changes = Object.entries(changesOf(settings)).filter(([key, value]) => settings[key] !== value);
    addSettings(place, { [name]: Object.fromEntries(changes) });
  }
}

/** Replaces the list of members, and the member's own URLs if it has moved. */
function updateEnvironment(place: string, member: Member, former: Former, members: readonly Member[]): void {
  const path = join(place, FILES.etcdEnvironment);
  if (!existsSync(path)) return;

  const hasMoved = former.members.find(({ name }) => name === member.name)?.ip !== member.ip;
  const wanted = environmentOf(member, members).split('\n');
  const variables = hasMoved ? /^(ETCD_INITIAL_CLUSTER|ETCD_\w+_URLS)=.*/gm : /^(ETCD_INITIAL_CLUSTER)=.*/gm;
  const text = readFileSync(path, 'utf8');
  const updated = text.replace(variables, (line, name) => wanted.find((one) => one.startsWith(`${name}=`)) ?? line);

  if (updated !== text) writeFile(path, updated);
}

/** The text of the settings that the holder of a certificate uses. */
function settingsText(place: string, certificate: X509Certificate): string {
  const ofMaster = purposeIn(certificate) === 'agent' ? [] : ['master.json', FILES.etcdEnvironment];
  const paths = ['agent.json', ...ofMaster].map((name) => join(place, name));

  return paths.map((path) => (existsSync(path) ? readFileSync(path, 'utf8') : '')).join();
}

/** Returns the names of the machines whose settings have changed. */
export function updateAddresses(dir: string, former: Former): string[] {
  const members = membersIn(dir);
  const revoked = new Set(revocationsIn(dir).map(({ serialNumber }) => serialNumber));
  const changed: string[] = [];

  for (const [name, certificate] of certificatesIn(dir)) {
    if (revoked.has(certificate.serialNumber)) continue;

    const place = join(dir, name);
    const before = settingsText(place, certificate);
    const machine = { name, hosts: remoteHosts(hostsIn(certificate)) };
    const formerHosts = remoteHosts(hostsIn(former.certificates.get(name) ?? certificate));
    updateSettings(place, (settings) => ({
      ...ownAddresses(settings, machine, formerHosts),
      ...serverLists(settings, former.members, members),
    }));

    const member = members.find((one) => one.name === name);
    if (member !== undefined) updateEnvironment(place, member, former, members);
    if (settingsText(place, certificate) !== before) changed.push(name);
  }

  return changed;
}
