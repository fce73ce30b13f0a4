/** Everything that the steps and checks of one play share. */
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { startEtcdOn } from '../platform/ha/etcd-server.js';
import { Access } from './access.js';
import { Client } from './client.js';
import { Cluster, type Machine, SILENCE_MS } from './cluster.js';
import { mountDisk, shareFolder } from './disks.js';
import { Model, type Snapshot } from './model.js';
import { isFinal, type Step } from './plan.js';
import { Judge, type PromiseName, usedAllowances } from './promises.js';
import type { Random } from './random.js';
import { openWitness, followLines } from './witness.js';
import { BRIDGE_HOST, Network } from './network.js';

export interface PlayOptions {
  readonly steps: readonly Step[];
  /** The mete under test, and the one from which it is upgraded. */
  readonly program: string;
  readonly formerProgram: string;
  readonly ignored: readonly string[];
  readonly timeoutMs: number;
  /** For the logs. */
  readonly directory: string;
}

/** What a step leaves in place until the next step has been taken. */
export interface Condition {
  /** Set for a fault, which may hold up the next step. It ends after this time, even if that step is not complete. */
  readonly faultMs?: number;
  /** It may hold up the commands of operators, too. */
  readonly blocksOperators?: boolean;
  end(): void | Promise<void>;
}

export type World = Awaited<ReturnType<typeof createWorld>>;
export type Action = (world: World, random: Random) => Promise<Condition | void>;

async function startElection(): Promise<string> {
  const etcd = await startEtcdOn('0.0.0.0');
  return `etcd://${BRIDGE_HOST}:${etcd.port}/mete`;
}

/** Only for a process in the namespaces of a play. Its TMPDIR becomes a new disk. */
export async function createWorld(options: PlayOptions, onFailure: (error: Error) => void) {
  const { steps, timeoutMs, directory: logs } = options;
  const has = (kind: string): boolean => steps.some((step) => step.kind === kind || step.kind === `${kind}-for-good`);
  const log = (line: string): void => appendFileSync(join(logs, 'play.log'), `${new Date().toISOString()} ${line}\n`);

  const directory = join(logs, 'd');
  mountDisk(directory, '1g');
  process.env['TMPDIR'] = directory;
  mountDisk('/dev/shm'); // libfaketime names its files there by process id
  const network = new Network(directory);

  const access = new Access(directory);
  access.write();
  const shared = await shareFolder(join(directory, 'shared'));
  const election = has('failover') || has('cut-leader') ? await startElection() : null;
  const program = has('upgrade') ? options.formerProgram : options.program;
  // A short timeout would hide that services wait for it.
  const reregisterTimeout = steps.some(({ kind }) => isFinal(kind)) ? '10mins' : '30secs';
  const cluster = new Cluster({
    directory,
    logs,
    program,
    access,
    shared,
    network,
    election,
    reregisterTimeout,
    onFailure,
  });

  const judge = new Judge(options.ignored, timeoutMs);
  const model = new Model(judge);
  const witnessFile = join(directory, 'witness');
  const readTasks = openWitness(witnessFile, model, log);
  const hostsById = new Map<string, string>();
  const counters = new WeakMap<object, Map<string, number>>();
  const masterLogs = new Map(cluster.masters.map((one) => [one, followLines(join(logs, `master-${one.host}.log`))]));

  const electedMs = new Map<Machine, number>();
  const timeOf = (line: string) => Date.parse(JSON.parse(line).time);

  // An agent may be unreachable too briefly for a poll to see it, so the logs are read.
  function noteLine(master: Machine, line: string): void {
    const isLate = line.includes('"agent reregistered"') && timeOf(line) - electedMs.get(master)! >= SILENCE_MS;
    const id = isLate || line.includes('marking agent unreachable') ? JSON.parse(line).agent : undefined;
    if (id !== undefined && hostsById.has(id)) model.becameUnreachable(hostsById.get(id)!);
    if (!line.includes('elected as the leading master')) return;

    electedMs.set(master, timeOf(line));
    if (master.process === null) return;

    counters.delete(master.process);
    if (cluster.leader !== null) cluster.leader = master;
  }

  function readWitness(): void {
    for (const [master, read] of masterLogs) for (const line of read()) noteLine(master, line);
    readTasks();
  }

  return {
    options,
    directory,
    log,
    access,
    shared,
    network,
    cluster,
    client: new Client(cluster, access, timeoutMs, log),
    judge,
    model,
    witnessFile,
    readWitness,
    hostsById,
    /** Whether the masters and the users have the mete under test. */
    isUpgraded: !has('upgrade'),
    /** Whether all jobs were as their users had asked when this step began. */
    isSettled: true,
    /** Resolves when the fault of the previous step has ended; null if that step was no fault. */
    faultEnd: null as Promise<void> | null,
    /** Agents that are drained, full or without power. */
    impaired: new Set<Machine>(),
    drained: new Set<Machine>(),
    isSharedFolderFull: false,
    /** Ids of the agents that the operator has given up. */
    gone: [] as string[],
    /** Hosts that may have lost sandboxes, with their disk or to make room on it. */
    cleaned: new Set<string>(),
    backups: [] as { file: string; snapshot: Snapshot; agents: Machine[] }[],
    /** Agents that joined after a backup that was restored. The master knows them only once they register again. */
    forgotten: new Set<Machine>(),
    /** The last values of the counters, by process of a master. */
    counters,
  };
}

/** Runs a command that must succeed. If it fails during a fault, the user repeats it afterwards. */
export async function succeed(world: World, user: string, args: readonly string[], promise: PromiseName = 'statuses') {
  let result = await world.client.mete(user, args);
  if (result.status !== 0 && world.faultEnd !== null) {
    usedAllowances.add('a command failed during a fault');
    await world.faultEnd;
    // Agents need a moment to reconnect, and a volume is destroyed only through its agent.
    await world.judge.eventually('progress', async () => {
      result = await world.client.mete(user, args);
      return /its agent \S+ is away/.test(result.summary) ? result.summary : null;
    });
  }

  world.judge.check(promise, result.status === 0, result.summary);
}

export async function expectStatus(world: World, user: string, args: readonly string[], expected: number) {
  const { status, summary } = await world.client.mete(user, args);
  world.judge.check('statuses', status === expected, `expected status ${expected}, but ${summary}`);
}
