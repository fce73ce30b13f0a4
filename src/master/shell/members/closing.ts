/**
 * A master that closes an open cluster would refuse its agents on other machines, and report their tasks as lost. So it
 * does not start until these agents have joined.
 */
import { MeteError } from '../../../base/errors.js';
import { isOwnHost } from '../../../platform/system/own-addresses.js';
import type { Registry } from '../../../protocol/stored/registry.js';
import type { MasterRegistrar } from '../drive-master.js';
import { AGENT_PREFIX } from './membership.js';

export interface Closing {
  readonly isClosed: boolean;
  /** Agents on other machines can join with a token. */
  readonly hasAuthority: boolean;
  /** An agent with a password or a certificate from elsewhere can still connect. */
  readonly keepsPrincipals: boolean;
}

const MOST_NAMED = 3;

const WITH_TOKENS =
  'to close it, start with --insecure, run mete invite --agent, restart each agent with its --token, and then ' +
  'restart the master without --insecure; no task ends. To leave it open, keep --insecure';
const WITH_CERTIFICATES =
  'to close it, start with --insecure and --tls-support-downgrade, restart each agent with a certificate (mete certs ' +
  'issue), and then restart the master without these flags. To leave it open, keep --insecure';

async function strandedHosts({ agents, principals }: Registry, { keepsPrincipals }: Closing): Promise<string[]> {
  const hosts = new Set<string>();
  for (const [id, { hostname }] of agents) {
    const principal = principals.get(id);
    if (principal === undefined || !(keepsPrincipals || principal.startsWith(AGENT_PREFIX))) hosts.add(hostname);
  }

  // Only the first few are named, and a look-up may take seconds.
  const stranded: string[] = [];
  for (const host of hosts) if (stranded.length > MOST_NAMED || (await isOwnHost(host)) !== true) stranded.push(host);
  return stranded;
}

/** For a master that other machines can reach. Throws MeteError INVALID_ARGUMENT. */
export async function checkClosing(registrar: MasterRegistrar, closing: Closing): Promise<void> {
  const { wasClosed = false, invitations = [] } = registrar.registry.admission ?? {};
  if (wasClosed === closing.isClosed) return;

  const stranded = closing.isClosed ? await strandedHosts(registrar.registry, closing) : [];
  if (stranded.length > 0) {
    const more = stranded.length > MOST_NAMED ? ` and ${stranded.length - MOST_NAMED} more` : '';
    const reason = `the registry is of an open cluster, and the agents on ${stranded.slice(0, MOST_NAMED).join(', ')}${more} have not joined`;
    const hint = closing.hasAuthority ? WITH_TOKENS : WITH_CERTIFICATES;
    throw new MeteError('INVALID_ARGUMENT', { field: '--insecure', value: false, reason, hint });
  }
  const admission = { wasClosed: closing.isClosed, invitations };
  await new Promise((resolve) => registrar.store([{ type: 'SET_ADMISSION', admission }], resolve));
}
