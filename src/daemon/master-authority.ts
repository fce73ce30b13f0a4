/** The certificates of a master that has none configured, and the settings with which it cannot be closed. */
import { printEnsembleUrl } from '../base/ensemble-url.js';
import { invalid } from '../base/errors.js';
import { isLoopback } from '../base/host-port.js';
import { machineNames } from '../platform/http/known-hosts.js';
import { isOwnHost, ownAddresses } from '../platform/system/own-addresses.js';
import { Authority } from '../platform/tls/authority.js';
import type { TlsIdentity } from '../platform/tls/tls.js';
import type { AgentConfiguration } from './settings/agent-settings.js';
import type { MasterConfiguration } from './settings/master-settings.js';

/** The names and addresses under which clients may know a master or an agent. */
export function hostsOf({
  hostname,
  advertiseIp,
  ip,
  allowedHosts = [],
}: MasterConfiguration | AgentConfiguration): string[] {
  const hosts = [hostname, advertiseIp, ip, ...machineNames(), 'localhost', ...ownAddresses(), ...allowedHosts];
  return [...new Set(hosts)].filter(
    (host): host is string => host !== undefined && !['*', '0.0.0.0', '::'].includes(host),
  );
}

/** Throws MeteError INVALID_ARGUMENT if strangers could use the masters of an election, or write to its servers. */
async function checkElection({ zk, zkTrusted, ip }: MasterConfiguration, tls: TlsIdentity | null): Promise<void> {
  if (zk === undefined) return;
  const url = printEnsembleUrl(zk);
  if (tls === null && !isLoopback(ip)) {
    const hint = 'give each master and agent a certificate (mete certs); or leave the cluster open with --insecure';
    throw invalid('--zk', url, 'masters with an election make no authority, and these have no TLS', hint);
  }

  const hasCertificate = zk.isSecure === true && tls?.material.identity != null;
  if (zkTrusted || zk.credentials !== null || hasCertificate) return;
  const own = await Promise.all(zk.servers.map(({ host }) => isOwnHost(host)));
  if (own.every((isOwn) => isOwn === true)) return;
  const hint = `use ${zk.scheme}s:// or user:password@; if only the masters reach these servers, add --zk-trusted`;
  throw invalid('--zk', url, 'whoever reaches its servers could take over the cluster', hint);
}

/** Null: the master has certificates of its own, or an election. Throws MeteError INVALID_ARGUMENT. */
export async function openAuthority(config: MasterConfiguration, tls: TlsIdentity | null): Promise<Authority | null> {
  if (!config.insecure) await checkElection(config, tls);
  return tls === null && config.zk === undefined ? new Authority(config.workDir, () => hostsOf(config)) : null;
}
