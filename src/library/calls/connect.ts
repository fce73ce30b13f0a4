/** `connect`: a program as the client of a cluster. What it needs is loaded on demand. */
import type { Cluster, ConnectOptions } from './cluster-types.js';

/**
 * Connects to a cluster. `master` is `host:port`, several of them separated by commas, or the URL `zk://…` or
 * `etcd://…` of an election; default: the variable METE_MASTER, else 127.0.0.1:5050. Throws MeteError:
 * INVALID_ARGUMENT, UNAVAILABLE if no master responds, FORBIDDEN if it rejects the role or the credentials.
 */
export async function connect(master?: string | ConnectOptions, options: ConnectOptions = {}): Promise<Cluster> {
  const { openCluster } = await import('./open-cluster.js');
  return typeof master === 'object' ? openCluster(undefined, master) : openCluster(master, options);
}
