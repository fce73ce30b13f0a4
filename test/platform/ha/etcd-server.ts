/** Real etcd servers for tests, single or as a cluster, from Debian's packages `etcd-server` and `etcd-client`. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { waitFor } from '../../wait.js';
import { createServerProcess, freePorts, hasProgram, missing, type ServerProcess } from './server-process.js';

/** The reason for `skip` if etcd is missing; false if it is installed. CI requires it. */
export const NO_ETCD =
  hasProgram('etcd') && hasProgram('etcdctl') ? false : missing('etcd and etcdctl are not installed');

export interface EtcdServer extends ServerProcess {
  readonly port: number;
  url(path: string): string;
  /** Runs etcdctl and returns its output. */
  control(...args: string[]): Promise<string>;
  close(): Promise<void>;
}

async function isHealthy(port: number): Promise<boolean> {
  try {
    const response = await fetch(`http://127.0.0.1:${port}/health`, { signal: AbortSignal.timeout(1000) });
    return response.ok && (await response.text()).includes('true');
  } catch {
    return false;
  }
}

async function control(port: number, args: readonly string[]): Promise<string> {
  const env = { ...process.env, ETCDCTL_API: '3' };
  return (await promisify(execFile)('etcdctl', ['--endpoints', `http://127.0.0.1:${port}`, ...args], { env })).stdout;
}

interface Member {
  readonly name: string;
  readonly host?: string;
  readonly port: number;
  readonly peerPort: number;
}

/** A server with its data below the directory. It is ready when its cluster has a leader. */
function createMember(
  directory: string,
  { name, host = '127.0.0.1', port, peerPort }: Member,
  all: readonly Member[],
  options: readonly string[] = [],
): ServerProcess {
  const client = `http://127.0.0.1:${port}`;
  const peer = `http://127.0.0.1:${peerPort}`;
  const cluster = all.map((member) => `${member.name}=http://127.0.0.1:${member.peerPort}`).join();
  const places = ['--listen-client-urls', `http://${host}:${port}`, '--advertise-client-urls', client];
  const own = ['--listen-peer-urls', peer, '--initial-advertise-peer-urls', peer];
  const more = ['--initial-cluster', cluster, '--heartbeat-interval', '50', '--election-timeout', '500'];
  const command = ['etcd', '--name', name, '--data-dir', join(directory, name), ...places, ...own, ...more, ...options];
  return createServerProcess(command, () => isHealthy(port));
}

/** Before 3.4.31 and 3.5.13, a leader that resumes after a freeze may revoke leases that its successor has renewed. */
async function revokesRenewedLeases(): Promise<boolean> {
  const { stdout } = await promisify(execFile)('etcd', ['--version']);
  const [, minor, patch] = /etcd Version: 3\.(\d+)\.(\d+)/.exec(stdout) ?? [];
  return (minor === '4' && Number(patch) < 31) || (minor === '5' && Number(patch) < 13);
}

/** Ends the freeze of a member. One that might revoke renewed leases is restarted instead. */
export async function resumeMember(member: ServerProcess): Promise<void> {
  if (!(await revokesRenewedLeases())) return member.thaw();

  await member.kill();
  await member.start();
}

export interface EtcdCluster {
  readonly servers: readonly ServerProcess[];
  /** Replaces a member by a new one, without data, at the same address. */
  replace(index: number): Promise<void>;
  /** The URL of all servers. */
  url(path: string): string;
  close(): Promise<void>;
}

/** Starts the members of one cluster. A killed member keeps its data. */
export async function startEtcdCluster(count: number): Promise<EtcdCluster> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-etcd-'));
  const ports = await freePorts(2 * count);
  const members = Array.from({ length: count }, (_, i): Member => ({
    name: `member-${i}`,
    port: ports[2 * i]!,
    peerPort: ports[2 * i + 1]!,
  }));
  const servers = members.map((member) => createMember(directory, member, members));
  const close = async (): Promise<void> => {
    await Promise.all(servers.map((server) => server.kill()));
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await Promise.all(servers.map((server) => server.start()));
  } catch (error) {
    await close();
    throw error;
  }
  const hosts = members.map(({ port }) => `127.0.0.1:${port}`).join();
  const replace = async (index: number): Promise<void> => {
    const member = members[index]!;
    const { port } = members[(index + 1) % count]!;
    const peer = `http://127.0.0.1:${member.peerPort}`;
    // etcd rejects a change of its members until they have been connected for some seconds.
    const change = (...args: string[]) =>
      waitFor(`etcdctl ${args.join(' ')}`, () => control(port, args).catch(() => null));
    const listed = (await change('member', 'list')).split('\n').find((line) => line.includes(`${peer},`))!;
    await servers[index]!.kill();
    await change('member', 'remove', listed.split(',')[0]!);
    rmSync(join(directory, member.name), { recursive: true });

    await change('member', 'add', member.name, '--peer-urls', peer);
    servers[index] = createMember(directory, member, members, ['--initial-cluster-state', 'existing']);
    await servers[index].start();
  };
  return { servers, replace, url: (path) => `etcd://${hosts}${path}`, close };
}

export function startEtcd(...options: string[]): Promise<EtcdServer> {
  return startEtcdOn('127.0.0.1', options);
}

/** `host`: where it listens for clients. */
export async function startEtcdOn(host: string, options: readonly string[] = []): Promise<EtcdServer> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-etcd-'));
  const [port, peerPort] = (await freePorts(2)) as [number, number];
  const member = { name: 'a', host, port, peerPort };
  const server = createMember(directory, member, [member], options);
  const close = async (): Promise<void> => {
    await server.kill();
    rmSync(directory, { recursive: true, force: true });
  };
  try {
    await server.start();
  } catch (error) {
    await close();
    throw error;
  }
  const url = (path: string): string => `etcd://127.0.0.1:${port}${path}`;
  return Object.assign(server, { port, url, control: (...args: string[]) => control(port, args), close });
}
