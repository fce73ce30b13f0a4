/**
 * What `mete certs issue --etcd` adds for a cluster whose masters each run a member of etcd. A master's certificate is
 * also the server, peer and client certificate of its member. etcd accepts only certificates with the purpose `master`,
 * so it needs no users or passwords; agents and clients find the leader by the addresses of the masters.
 */
import { existsSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { hostPort } from '../../../base/host-port.js';
import { rejectValue } from '../../../platform/settings/setting.js';
import { readJsonFile } from '../../../platform/settings/text-file.js';
import { integer } from '../../../platform/settings/value-types.js';
import { namesOfPurposes } from '../../../platform/tls/purposes.js';
import { FILES, givenSettings, type MachineSettings, type Settings, settingsIn } from './configuration.js';
import { certificatesIn, issuedIn, revocationsIn } from './issued.js';
import { writeFile } from './write-file.js';

const MEMBERS = 'etcd.json';

/** Where the directory of a machine is copied. etcd's settings need absolute paths. */
const INSTALLED = '/etc/mete';

const PORTS = { client: 2379, peer: 2380, master: 5050 } as const;

const PORT = integer({ min: 1, max: 65_535 });

export interface Machine {
  readonly name: string;
  /** Without the loopback addresses. */
  readonly hosts: readonly string[];
}

export interface Member {
  readonly name: string;
  readonly ip: string;
  /** Of its master, if `--set` has named one. */
  readonly port?: number;
}

export const ipOf = ({ hosts }: Machine): string | undefined => hosts.find((host) => isIP(host) !== 0);

/** The machines that were ever issued with `--etcd`, also the revoked ones. */
export function recordedMembers(dir: string): Member[] {
  const path = join(dir, MEMBERS);
  return existsSync(path) ? (readJsonFile(path, '--dir') as Member[]) : [];
}

/** The members of a directory's cluster: the recorded ones that have a master's certificate that is not revoked. */
export function membersIn(dir: string): Member[] {
  const known = certificatesIn(dir);
  const revoked = new Set(revocationsIn(dir).map(({ serialNumber }) => serialNumber));
  const latest = new Map(issuedIn(dir, known).map(([name, serial, purpose]) => [name, { serial, purpose }]));

  return recordedMembers(dir).filter(({ name }) => {
    const certificate = latest.get(name);
    return (
      certificate === undefined || (!revoked.has(certificate.serial) && (certificate.purpose ?? 'master') === 'master')
    );
  });
}

/** The former members, with these machines added or at their new addresses. Throws MeteError. */
export function withMembers(former: readonly Member[], machines: readonly Machine[]): Member[] {
  const members = new Map(former.map((member) => [member.name, member]));
  for (const machine of machines) {
    const { name } = machine;
    const ip = ipOf(machine) ?? rejectValue('--etcd', name, 'it has no IP address', `write ${name}=ADDRESS`);
    members.set(name, { ...members.get(name), name, ip });
  }
  return [...members.values()];
}

/** Notes the port that `--set` gives these masters, since agents may be issued later. Throws MeteError. */
export function withPort(members: readonly Member[], names: readonly string[], set: readonly string[]): Member[] {
  return members.map((member) => {
    const text = names.includes(member.name) ? givenSettings(set, 'master')['master.json']?.['port'] : undefined;
    return typeof text === 'string' ? { ...member, port: PORT.read(text, '--set port') } : member;
  });
}

export function writeMembers(dir: string, members: readonly Member[]): void {
  writeFile(join(dir, MEMBERS), `${JSON.stringify(members, null, 2)}\n`);
}

/** `HOST:PORT` of the members' etcd servers, and of their masters, by the setting that lists them. */
export function serversOf(members: readonly Member[]): { zk: string[]; master: string[] } {
  return {
    zk: members.map(({ ip }) => hostPort(ip, PORTS.client)),
    master: members.map(({ ip, port = PORTS.master }) => hostPort(ip, port)),
  };
}

/**
 * The settings with which a machine joins the cluster. Its files in `place` may be edited, or those of another master:
 * their work directory stays, and so do the user and path of etcd. The default directories are those of the systemd units.
 */
export function settingsOfCluster(place: string, machine: Machine, members: readonly Member[]): MachineSettings {
  const { zk, master } = serversOf(members);
  const ip = ipOf(machine);
  const ownIn = (settings: Settings, daemon: string): Settings => ({
    ip,
    hostname: machine.hosts[0],
    ...(members.some((member) => member.ip === settings['advertise_ip']) ? { advertise_ip: ip } : {}),
    work_dir: settings['work_dir'] ?? `/var/lib/mete-${daemon}`,
  });

  const ofMaster = settingsIn(place, 'master.json');
  const [, user = '', path = '/mete'] = /^etcds:\/\/([^/]*@)?[^/]+(.*)$/.exec(String(ofMaster['zk'])) ?? [];
  return {
    'master.json': { ...ownIn(ofMaster, 'master'), zk: `etcds://${user}${zk.join()}${path}` },
    'agent.json': { ...ownIn(settingsIn(place, 'agent.json'), 'agent'), master: master.join() },
  };
}

/** The variables of a member, for `/etc/default/etcd`. */
export function environmentOf({ name, ip }: Member, members: readonly Member[]): string {
  const url = (host: string, port: number): string => `https://${hostPort(host, port)}`;
  const purpose = namesOfPurposes(['master']).join();
  const variables = {
    NAME: name,
    DATA_DIR: '/var/lib/etcd/mete',
    INITIAL_CLUSTER: members.map((member) => `${member.name}=${url(member.ip, PORTS.peer)}`).join(','),

    LISTEN_CLIENT_URLS: url(ip, PORTS.client),
    ADVERTISE_CLIENT_URLS: url(ip, PORTS.client),
    CERT_FILE: `${INSTALLED}/${FILES.cert}`,
    KEY_FILE: `${INSTALLED}/${FILES.key}`,
    TRUSTED_CA_FILE: `${INSTALLED}/${FILES.etcdAuthority}`,
    CLIENT_CRL_FILE: `${INSTALLED}/${FILES.etcdRevocations}`,
    CLIENT_CERT_AUTH: 'true',
    CLIENT_CERT_ALLOWED_HOSTNAME: purpose,
    // With the line above, the gateway fails to connect to its own server, and logs that for ever. mete uses gRPC.
    ENABLE_GRPC_GATEWAY: 'false',

    LISTEN_PEER_URLS: url(ip, PORTS.peer),
    INITIAL_ADVERTISE_PEER_URLS: url(ip, PORTS.peer),
    PEER_CERT_FILE: `${INSTALLED}/${FILES.cert}`,
    PEER_KEY_FILE: `${INSTALLED}/${FILES.key}`,
    PEER_TRUSTED_CA_FILE: `${INSTALLED}/${FILES.etcdAuthority}`,
    PEER_CRL_FILE: `${INSTALLED}/${FILES.etcdRevocations}`,
    PEER_CLIENT_CERT_AUTH: 'true',
    PEER_CERT_ALLOWED_HOSTNAME: purpose,
  };
  return Object.entries(variables)
    .map(([variable, value]) => `ETCD_${variable}=${value}\n`)
    .join('');
}
