/**
 * Real ZooKeeper servers for tests, single or as an ensemble, from Debian's package `zookeeper`. Session timeouts from
 * 400 ms are allowed; fsync is off, because no machine fails here.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { askTcp, createServerProcess, freePorts, hasProgram, missing, type ServerProcess } from './server-process.js';

const JAVA = '/usr/share/java';
const JARS = ['zookeeper.jar', 'slf4j-simple.jar'].map((name) => join(JAVA, name));

function whyMissing(): string | false {
  if (!hasProgram('java')) return missing('there is no java');
  const lacking = JARS.find((jar) => !existsSync(jar));
  return lacking === undefined ? false : missing(`ZooKeeper is not installed (no ${lacking})`);
}

/** The reason for `skip` if ZooKeeper is missing; false if it is installed. CI requires it. */
export const NO_ZOOKEEPER = whyMissing();

export type ZooKeeperRole = 'standalone' | 'leader' | 'follower';

export interface ZooKeeperServer extends ServerProcess {
  readonly port: number;
  /** Null if it does not respond. */
  role(): Promise<ZooKeeperRole | null>;
}

export interface ZooKeeperServers {
  readonly servers: readonly ZooKeeperServer[];
  /** The URL `zk://…` of all servers; `user:password` for digest authentication. */
  url(path: string, credentials?: string): string;
  /** Waits for the leader of the ensemble. */
  leader(): Promise<ZooKeeperServer>;
  /**
   * Waits until the ensemble commits writes. After all servers were frozen, the leader of ZooKeeper 3.8.0 at times logs
   * proposals for ever without committing one. Such a leader is restarted, as an operator would do.
   */
  repair(): Promise<void>;
  /** Replaces a server by one without data, at the same address. */
  replace(index: number): Promise<void>;
  close(): Promise<void>;
}

const TICK_MS = 200;
const INIT_TICKS = 25;

/**
 * A session timeout that survives a new election in the ensemble. The next leader may miss the acceptance of a follower
 * that still has to write data; then both wait for `initLimit` and start again (ZOOKEEPER-4685), up to twice.
 */
export const OUTLIVES_LEADER_MS = 6 * INIT_TICKS * TICK_MS;

function configuration(
  directory: string,
  host: string,
  port: number,
  ensemble: readonly string[],
  settings: readonly string[],
): string {
  const alone = [
    `tickTime=${TICK_MS}`,
    'minSessionTimeout=400',
    'maxSessionTimeout=120000',
    `dataDir=${directory}`,
    `clientPortAddress=${host}`,
    `clientPort=${port}`,
    'maxClientCnxns=0',
    'admin.enableServer=false',
    '4lw.commands.whitelist=*',
    ...settings,
  ];
  const together = [`initLimit=${INIT_TICKS}`, 'syncLimit=10', 'quorumListenOnAllIPs=false', ...ensemble];
  return [...alone, ...(ensemble.length > 1 ? together : [])].join('\n');
}

function command(file: string): string[] {
  const jvm = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1', '-cp', JARS.join(':')];
  const quiet = ['-Dzookeeper.forceSync=no', '-Dzookeeper.preAllocSize=64'];
  const level = '-Dorg.slf4j.simpleLogger.defaultLogLevel=error';
  return ['java', ...jvm, ...quiet, level, 'org.apache.zookeeper.server.quorum.QuorumPeerMain', file];
}

async function roleOf(host: string, port: number): Promise<ZooKeeperRole | null> {
  const mode = /^Mode: (\w+)$/m.exec((await askTcp(port, 'srvr', host)) ?? '')?.[1];
  return mode === undefined ? null : (mode as ZooKeeperRole);
}

/** Asks for a new session, which is a write; the bytes are those of a ConnectRequest with a timeout of 1 s. */
function opensSession(host: string, port: number): Promise<boolean> {
  const request = Buffer.alloc(48);
  request.writeInt32BE(44, 0);
  request.writeInt32BE(1000, 16);
  request.writeInt32BE(16, 28);
  return new Promise((resolve) => {
    const socket = connect(port, host, () => socket.write(request));
    const end = (isOpen: boolean): void => {
      socket.destroy();
      resolve(isOpen);
    };
    socket.setTimeout(2 * INIT_TICKS * TICK_MS, () => end(false));
    socket
      .once('data', () => end(true))
      .on('error', () => end(false))
      .once('end', () => end(false));
  });
}

/**
 * A member of an ensemble responds before it has applied the writes that it has missed; a write through it waits for
 * them. Before 3.9.3, a member that loses its leader in between may keep wrong data (ZOOKEEPER-4712).
 */
async function isReady(host: string, port: number, members: number): Promise<boolean> {
  if ((await roleOf(host, port)) === null) return false;

  return members === 1 || opensSession(host, port);
}

/** Starts one server or an ensemble on an address of this machine; resolves when they respond. */
export async function startZooKeeper(
  count = 1,
  host = '127.0.0.1',
  settings: readonly string[] = [],
): Promise<ZooKeeperServers> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-zookeeper-'));
  const ports = await freePorts(count * 3);
  const portsOf = (index: number): [number, number, number] => [
    ports[index * 3]!,
    ports[index * 3 + 1]!,
    ports[index * 3 + 2]!,
  ];
  const indices = Array.from({ length: count }, (_, index) => index);
  const ensemble = indices.map((index) => {
    const [, quorum, election] = portsOf(index);
    return `server.${index + 1}=127.0.0.1:${quorum}:${election}`;
  });
  const servers = indices.map((index): ZooKeeperServer => {
    const [port] = portsOf(index);
    const own = join(directory, String(index + 1));
    mkdirSync(own);
    writeFileSync(join(own, 'myid'), String(index + 1));
    writeFileSync(join(own, 'zoo.cfg'), configuration(own, host, port, ensemble, settings));
    const server = createServerProcess(command(join(own, 'zoo.cfg')), () => isReady(host, port, count));
    return Object.assign(server, { port, role: () => roleOf(host, port) });
  });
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
  const leader = async (): Promise<ZooKeeperServer> => {
    for (;;) {
      const roles = await Promise.all(servers.map((server) => server.role()));
      const index = roles.findIndex((role) => role === 'leader' || role === 'standalone');
      if (index >= 0) return servers[index]!;
    }
  };
  const hosts = servers.map(({ port }) => `${host}:${port}`).join(',');
  return {
    servers,
    url: (path, credentials) => `zk://${credentials === undefined ? '' : `${credentials}@`}${hosts}${path}`,
    leader,
    async replace(index) {
      await servers[index]!.kill();
      rmSync(join(directory, String(index + 1), 'version-2'), { recursive: true });
      await servers[index]!.start();
    },
    async repair() {
      for (let failures = 1, first = await leader(); !(await opensSession(host, first.port)); first = await leader()) {
        // The first attempt may have met an election.
        if (failures++ % 2 === 1) continue;
        await first.kill();
        await first.start();
      }
    },
    close,
  };
}
