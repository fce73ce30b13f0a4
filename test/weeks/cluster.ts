/**
 * The processes of a play: masters, agents and etcd. A play has its own network, mounts and process ids, so addresses
 * are fixed, and nothing outlives it.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Access, AGENT } from './access.js';
import { mountDisk, type SharedFolder } from './disks.js';
import { Violation } from './promises.js';
import type { Network } from './network.js';

export interface Machine {
  /** Its IP address. */
  host: string;
  address: string;
  /** Absent: its IP address. */
  hostname?: string;
  memoryMb: number;
  /** Additional variables of its server. */
  env: Record<string, string>;
  readonly directory: string;
  /** The mete that is installed on it. */
  program: string;
  process: ChildProcess | null;
}

export interface ClusterOptions {
  readonly directory: string;
  readonly logs: string;
  readonly program: string;
  readonly access: Access;
  readonly shared: SharedFolder;
  readonly network: Network;
  /** The URL of etcd; null for a single master with its registry on its disk. */
  readonly election: string | null;
  readonly reregisterTimeout: string;
  readonly onFailure: (error: Error) => void;
}

export const AGENT_COUNT = 3;
export const AGENT_CPUS = 4;

const PING_MS = 3000;
/** After five missed pings, or as long after an election, a master replaces the instances of an agent. */
export const SILENCE_MS = 5 * PING_MS;

/** Runs a command with the boot id in the file of its first argument. */
const WITH_BOOT_ID = [
  'unshare',
  '--mount',
  'sh',
  '-c',
  'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"',
];

const COMMON_FLAGS = ['--authenticate-http-readonly', '--authenticate-http-readwrite'];

/** The team has passwords and ACLs, but no TLS. The last release would refuse this setting as a flag. */
const CLEAR_TEXT = { METE_INSECURE: 'true' };

const MASTER_FLAGS = [
  '--authenticate-agents',
  '--authenticate-frameworks',
  `--agent-ping-timeout=${PING_MS}ms`,
  '--preemption',
  '--preemption-wait=500ms',
  '--preemption-notice=500ms',
];

const AGENT_FLAGS = [
  '--task-users=62000-62050',
  '--devices=none',
  '--registration-backoff-factor=50ms',
  '--authentication-backoff-factor=50ms',
  '--status-update-retry-min=1secs',
  '--disk-watch-interval=1secs',
];

/** The processes that work below this directory, or whose arguments or variables name a path there. */
function processesOf(directory: string): number[] {
  const pids = readdirSync('/proc').map(Number).filter(Number.isInteger);
  return pids.filter((pid) => {
    try {
      if (readlinkSync(`/proc/${pid}/cwd`).startsWith(`${directory}/`)) return true;
      return ['cmdline', 'environ'].some((file) => readFileSync(`/proc/${pid}/${file}`).includes(`${directory}/`));
    } catch {
      return false; // it has ended
    }
  });
}

/** Returns false if the process has ended. */
export function signal(pid: number, name: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(pid, name);
  } catch {
    return false;
  }
}

export class Cluster {
  readonly masters: Machine[];
  readonly agents: Machine[] = [];
  /** The master that must answer; null while the operator has stopped all. */
  leader: Machine | null = null;
  /** The mete of users, and of new machines. */
  program: string;

  constructor(private readonly options: ClusterOptions) {
    this.program = options.program;
    this.masters = Array.from({ length: options.election === null ? 1 : 2 }, () => this.newMachine(5050));
  }

  /** Where masters and `mete registry` find the registry and the files of jobs. */
  get storageFlags(): string[] {
    const { election, shared } = this.options;
    const registry = election === null ? `--work-dir=${this.masters[0]!.directory}` : `--zk=${election}`;
    return [registry, `--store=${shared.path}/store`];
  }

  /** REQUIRES: no master runs. */
  async eraseRegistry(): Promise<void> {
    const { election } = this.options;
    if (election === null) return rmSync(this.masters[0]!.directory, { recursive: true });

    const allKeys = JSON.stringify({ key: btoa('\0'), range_end: btoa('\0') });
    const response = await fetch(`http://${new URL(election).host}/v3/kv/deleterange`, {
      method: 'POST',
      body: allKeys,
    });
    if (!response.ok) throw new Error(`etcd keeps its keys: ${await response.text()}`);
  }

  startMaster(
    master: Machine,
    storage = [...this.storageFlags, `--history-dir=${this.options.shared.path}/history`],
  ): void {
    const { access, reregisterTimeout } = this.options;
    this.start(master, 'master', [
      ...MASTER_FLAGS,
      `--agent-reregister-timeout=${reregisterTimeout}`,
      ...storage,
      `--credentials=${access.fileOf('passwords')}`,
      `--acls=${access.fileOf('acls.json')}`,
    ]);
  }

  /** Starts the master of another cluster. */
  startOtherMaster(): Machine {
    const master = this.newMachine(5050);
    this.startMaster(master, [`--work-dir=${master.directory}`]);
    return master;
  }

  /** A machine with an empty disk, which is not in the cluster yet. */
  newAgent(): Machine {
    const agent = this.newMachine(5051);
    mountDisk(agent.directory);
    return agent;
  }

  addAgent(): Machine {
    const agent = this.newAgent();
    this.agents.push(agent);
    this.startAgent(agent);
    return agent;
  }

  startAgent(agent: Machine, otherMaster?: Machine): void {
    const { access, election } = this.options;
    this.start(agent, 'agent', [
      ...AGENT_FLAGS,
      `--resources=cpus:${AGENT_CPUS};mem:${agent.memoryMb};disk:100`,
      `--master=${otherMaster?.address ?? election ?? this.masters[0]!.address}`,
      `--work-dir=${agent.directory}/state`,
      `--runtime-dir=${agent.directory}/run`,
      `--credential=${access.fileOf(AGENT)}`,
      `--http-credentials=${access.fileOf('passwords')}`,
    ]);
  }

  async stop(machine: Machine, name: NodeJS.Signals): Promise<void> {
    machine.process?.kill(name);
    await this.awaitExit(machine);
  }

  /** From now on, the exit of its server is no failure. */
  async awaitExit(machine: Machine): Promise<void> {
    const child = machine.process;
    if (child === null) return;

    machine.process = null;
    await once(child, 'exit');
  }

  /** REQUIRES: the agent has no power. */
  readdress(agent: Machine): void {
    agent.host = this.options.network.newHost();
    agent.address = `${agent.host}:5051`;
  }

  /** Ends an agent with its executors and tasks. All are stopped first, so that none reports the end of another. */
  async cutPower(agent: Machine): Promise<void> {
    for (const pid of processesOf(agent.directory)) signal(pid, 'SIGSTOP');
    this.options.network.unplug(agent.host);

    const stopped = this.stop(agent, 'SIGKILL');
    for (const pid of processesOf(agent.directory)) signal(pid, 'SIGKILL');
    await stopped;
  }

  private newMachine(port: number): Machine {
    const host = this.options.network.newHost();
    const directory = join(this.options.directory, host);
    return {
      host,
      address: `${host}:${port}`,
      directory,
      memoryMb: 8192,
      env: {},
      program: this.program,
      process: null,
    };
  }

  private boot({ host, directory }: Machine): void {
    this.options.network.plug(host);
    writeFileSync(`${directory}.boot`, `${randomUUID()}\n`);
    rmSync(join(directory, 'run'), { recursive: true, force: true });
  }

  private start(machine: Machine, command: 'master' | 'agent', flags: readonly string[]): void {
    const { host, hostname = host, program, directory, env } = machine;
    const { network } = this.options;
    if (!network.isPlugged(host)) this.boot(machine);

    const log = openSync(join(this.options.logs, `${command}-${host}.log`), 'a');
    const args = [program, command, `--ip=${host}`, `--hostname=${hostname}`, ...COMMON_FLAGS, ...flags];
    const variables = Object.entries({ ...CLEAR_TEXT, ...env }).map(([name, value]) => `${name}=${value}`);
    const [first, ...rest] = [...network.enter(host), ...WITH_BOOT_ID, `${directory}.boot`, 'env', ...variables];
    const child = spawn(first, [...rest, process.execPath, ...args], { stdio: ['ignore', log, log] });
    closeSync(log);

    machine.process = child;
    child.on('exit', (code, name) => {
      if (machine.process !== child) return;
      const promise = command === 'master' ? 'leader' : 'continuity';
      this.options.onFailure(new Violation(promise, `the ${command} ${host} has exited with ${code ?? name}`));
    });
  }
}
