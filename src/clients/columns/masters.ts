/** The columns of masters, for `mete masters` and the web UI. */
import type { MasterJson, MasterListJson } from '../../protocol/master-responses.js';
import type { SharedColumn } from './column.js';

function aclsText({ state, has_acls: hasAcls, same_acls: isSame }: MasterJson): string {
  if (hasAcls !== undefined) return hasAcls ? 'in force' : 'none';
  if (state === 'leading' || isSame === null) return 'unknown';
  return isSame ? 'same' : 'DIFFERENT';
}

export const MASTER_LIST = ['address', 'host', 'state', 'version', 'acls'] as const;

export const MASTER_COLUMNS: Readonly<Record<(typeof MASTER_LIST)[number], SharedColumn<MasterJson>>> = {
  address: { title: 'Address', value: ({ address }) => address },
  host: { title: 'Host', value: ({ hostname }) => hostname },
  state: { title: 'State', value: ({ state }) => state },
  version: { title: 'Version', value: ({ release }) => release ?? 'unknown' },
  acls: { title: 'ACLs', value: aclsText },
};

/** A line for each member of etcd that is down. */
export function electionProblems({ election_servers: servers = [] }: Partial<MasterListJson>): string[] {
  return servers.filter(({ up }) => !up).map(({ address }) => `etcd at ${address} does not respond, or has no quorum`);
}
