/** A cluster of mete with the nodes of cases.ts, and Slurm's commands in a directory. */
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Cluster, FAST, PORTABLE, startCluster } from '../../e2e/cluster.js';
import { type Ground, waitFor } from '../../e2e/ground.js';
import { HOSTS, NODE } from './cases.js';

export interface SlurmCluster extends Cluster {
  /** With the commands first in PATH. */
  readonly env: Readonly<Record<string, string>>;
}

export function flagsOfNode(host: string): string[] {
  return ['--ip', host, '--hostname', host, ...(host === HOSTS[0] ? ['--attributes', 'fast:true'] : [])];
}

export async function startForSlurm(
  ground: Ground,
  flags: readonly string[] = [],
  hosts: readonly string[] = HOSTS,
): Promise<SlurmCluster> {
  const { directory } = ground;
  const cluster = await startCluster(ground, FAST.missing === false ? FAST : PORTABLE, {
    agents: 0,
    resources: `cpus:${NODE.cpus};mem:${NODE.mem};disk:0;ports:[31000-31099]`,
    masterFlags: ['--work-dir', join(directory, 'master'), ...flags],
  });
  await Promise.all(hosts.map((host) => cluster.addAgent(flagsOfNode(host))));
  await waitFor('agents to register', async () => (await cluster.state()).activated_slaves === hosts.length);
  const bin = join(directory, 'bin');
  await ground.succeed(['slurm', 'link', bin]);
  const PATH = `${bin}:${process.env['PATH']}`;
  return { ...cluster, env: { PATH, METE_MASTER: cluster.master, HOME: directory, TMPDIR: directory } };
}

/** Makes a backup. Returns a function that restores it after the loss of the master's work directory. */
export async function backUp(cluster: SlurmCluster): Promise<() => Promise<void>> {
  const { ground } = cluster;
  const workDir = join(ground.directory, 'master');
  const registry = (verb: string): Promise<string> =>
    ground.succeed(['registry', verb, 'backup.json', '--force', '--work-dir', workDir]);
  await registry('backup');

  return () => cluster.restartMaster(undefined, () => rm(workDir, { recursive: true }).then(() => registry('restore')));
}
