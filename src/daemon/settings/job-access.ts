/**
 * How a client within a task reaches the cluster of that task. Agents give their tasks the cluster's authority, and the
 * master gives a token to Slurm jobs and to the drivers of modules. Neither applies to another cluster.
 */
import { isIP } from 'node:net';
import { type EnsembleServer, type MasterLocator, printServer } from '../../base/ensemble-url.js';
import { isLoopback } from '../../base/host-port.js';
import { isOwnAddress } from '../../platform/system/own-addresses.js';
import { isText, type TlsIdentity } from '../../platform/tls/tls.js';
import { DRIVER_TOKEN_VARIABLE } from '../../protocol/job-identity.js';
import { MASTERS } from './cluster-types.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** The address of the master that has started this job; undefined unless the job has a token. */
export function masterOfJob(environment: Environment): string | undefined {
  return environment[DRIVER_TOKEN_VARIABLE] ? environment['METE_LEADER'] || undefined : undefined;
}

/** Whether a setting has the authorities that this task was given. Tasks get them as text, whereas users name a file. */
export function isTaskAuthority(ca: string | undefined, environment: Environment): boolean {
  return environment['MESOS_SANDBOX'] !== undefined && ca === environment['METE_TLS_CA'] && isText(ca ?? '');
}

function serversOf(place: MasterLocator): readonly EnsembleServer[] {
  return place.type === 'addresses' ? place.addresses : [];
}

function leaderOf({ METE_LEADER: address }: Environment): EnsembleServer | undefined {
  return address ? serversOf(MASTERS.read(address, 'METE_LEADER'))[0] : undefined;
}

/** Whether these are masters on loopback other than the job's, such as that of a `mete up` within the job. */
export function isPrivateMaster(place: MasterLocator, environment: Environment): boolean {
  const leader = leaderOf(environment);
  if (leader === undefined || place.type === 'election') return false;

  // The leader's name may be one of this machine, so only an address shows that the leader is elsewhere.
  const isElsewhere = isIP(leader.host) !== 0 && !isOwnAddress(leader.host);
  return place.addresses.every(({ host, port }) => isLoopback(host) && (isElsewhere || port !== leader.port));
}

function isOwnCluster(place: MasterLocator, tls: TlsIdentity | null, environment: Environment): boolean {
  const textOf = (server: EnsembleServer): string => printServer(server).replace(/^localhost:/, '127.0.0.1:');
  const leader = leaderOf(environment);
  if (leader !== undefined && serversOf(place).some((server) => textOf(server) === textOf(leader))) return true;

  // Another name, or a new leader, must be certified by the job's authority.
  return tls !== null && tls.verify !== 'none' && isTaskAuthority(tls.files?.ca, environment);
}

/** The token of this job for a client of its own cluster that has no certificate; otherwise null. */
export function jobCredential(
  place: MasterLocator,
  tls: TlsIdentity | null,
  environment: Environment,
): { readonly token: string } | null {
  const token = environment[DRIVER_TOKEN_VARIABLE];
  return token && tls?.material.identity == null && isOwnCluster(place, tls, environment) ? { token } : null;
}
