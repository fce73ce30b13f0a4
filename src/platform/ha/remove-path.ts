/** Removes the data of a decommissioned cluster from ZooKeeper or etcd. */
import { ignoreCode } from './zookeeper-errors.js';
import type { OpenElection } from './open-election.js';
import type { ZooKeeperSession } from './zookeeper-session.js';

/** Removes an absolute path and everything below it; does nothing if it does not exist. Throws MeteError. */
export async function removePath(opened: OpenElection, path: string): Promise<void> {
  if (opened.scheme === 'zk') return removeZnode(opened.election.session, path);

  const { client } = opened.election;
  await client.retry(client.callTimeoutMs, (api) => api.delete().prefix(`${path}/`).exec());
}

async function removeZnode(session: ZooKeeperSession, path: string): Promise<void> {
  const names = await session.children(path);
  if (names === null) return;
  await Promise.all(names.map((name) => removeZnode(session, `${path}/${name}`)));
  await session.remove(path, -1).catch((error: unknown) => ignoreCode(error, 'NOT_FOUND'));
}
