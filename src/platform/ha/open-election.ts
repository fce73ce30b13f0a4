/** Opens the leader election of a URL. */
import type { Election, ElectionOptions } from './election.js';
import type { EtcdElection } from './etcd-election.js';
import type { ZooKeeperElection } from './zookeeper-election.js';

/** An election and its connection, which can also hold the registry. */
export type OpenElection =
  | { readonly scheme: 'zk'; readonly election: ZooKeeperElection }
  | { readonly scheme: 'etcd'; readonly election: EtcdElection };

/** Imports only the client that the URL needs, so that other processes start faster. */
export async function openElection(options: ElectionOptions): Promise<OpenElection & { readonly election: Election }> {
  if (options.url.scheme === 'zk') {
    const zookeeper = await import('./zookeeper-election.js');
    return { scheme: 'zk', election: new zookeeper.ZooKeeperElection(options) };
  }
  const etcd = await import('./etcd-election.js');
  return { scheme: 'etcd', election: new etcd.EtcdElection(options) };
}
