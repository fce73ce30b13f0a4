/** Debian's Slurm on one machine, unpacked below a directory. It needs the namespaces of bench/harness/peers.ts. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { debianEnvironment, installDebian, librariesIn } from '../../agent/command-tasks/peers/packages.js';
import { outputOf, startDaemon } from '../../agent/command-tasks/peers/programs.js';

const POLL_MS = 100;
const START_TIMEOUT_MS = 120_000;
const FIRST_NODE_PORT = 6820;

export interface SlurmSetup {
  /** The fields of each node in slurm.conf, such as `CPUs=4`, by its name. */
  readonly nodes: Readonly<Record<string, string>>;
  /** With slurmdbd and MariaDB, which sacct needs. */
  readonly accounting?: boolean;
  /** Further lines of slurm.conf. */
  readonly settings?: Readonly<Record<string, string>>;
}

/** Returns the version. */
export function installSlurm(directory: string, accounting = false): string {
  const database = accounting ? ['slurmdbd', 'mariadb-server'] : [];
  installDebian(directory, ['slurmctld', 'slurmd', 'slurm-client', 'munge', ...database]);
  return /\d+\.[\d.]+/.exec(outputOf('slurmctld-wlm', ['-V'], { env: debianEnvironment(directory) }))?.[0] ?? '';
}

function linesOf(settings: Readonly<Record<string, string>>): string {
  return Object.entries(settings)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('');
}

/**
 * As Slurm's guide for high throughput recommends. The delays of its example are for thousands of nodes. On a few, they
 * would leave the cpus idle, so the two parameters that it names for them are 0.
 */
function configuration(directory: string, { nodes, accounting = false, settings }: SlurmSetup): string {
  const storage = {
    AccountingStorageType: 'accounting_storage/slurmdbd',
    AccountingStorageHost: '127.0.0.1',
    AccountingStoragePass: `${directory}/munge-socket`,
  };
  const general = linesOf({
    ClusterName: 'mete',
    SlurmctldHost: `${hostname()}(127.0.0.1)`,
    StateSaveLocation: directory,
    SlurmdSpoolDir: `${directory}/spool-%n`,
    SlurmctldPidFile: `${directory}/slurmctld.pid`,
    SlurmdPidFile: `${directory}/slurmd-%n.pid`,
    SlurmctldDebug: 'error',
    SlurmdDebug: 'error',
    SlurmdParameters: 'config_overrides',
    ProctrackType: 'proctrack/pgid',
    TaskPlugin: 'task/none',
    JobAcctGatherType: 'jobacct_gather/none',
    JobCompType: 'jobcomp/none',
    PriorityType: 'priority/basic',
    SchedulerType: 'sched/builtin',
    SchedulerParameters: 'default_queue_depth=1000,batch_sched_delay=0,sched_min_interval=0',
    MinJobAge: '10',
    SelectType: 'select/cons_tres',
    SelectTypeParameters: 'CR_CPU',
    ...(accounting ? storage : {}),
    ...settings,
  });
  const machines = Object.entries(nodes).map(
    ([name, fields], i) =>
      `NodeName=${name} NodeHostname=${hostname()} NodeAddr=127.0.0.1 Port=${FIRST_NODE_PORT + i} ${fields}\n`,
  );
  return `${general}${machines.join('')}PartitionName=main Nodes=ALL Default=YES\n`;
}

/** Polls until `isDone` returns true without throwing. */
async function until(what: string, isDone: () => boolean): Promise<void> {
  for (const endMs = performance.now() + START_TIMEOUT_MS; performance.now() < endMs; await sleep(POLL_MS)) {
    try {
      if (isDone()) return;
    } catch {
      // Its daemon does not listen yet.
    }
  }
  throw new Error(`${what} did not start in time`);
}

/** `shared`: the settings that the controller has, too. */
async function startDatabase(debian: string, directory: string, env: NodeJS.ProcessEnv, shared: string): Promise<void> {
  const place = ['--no-defaults', `--basedir=${debian}/usr`, `--datadir=${directory}/database`, '--user=root'];
  outputOf('mariadb-install-db', [...place, '--skip-test-db'], { env });
  const socket = `${directory}/database-socket`;
  const access = [`--socket=${socket}`, '--bind-address=127.0.0.1', '--skip-grant-tables'];
  startDaemon('mariadbd', [...place, ...access], env, directory);
  await until('MariaDB', () => existsSync(socket));
  const own = linesOf({
    DbdHost: hostname(),
    DbdAddr: '127.0.0.1',
    PidFile: `${directory}/slurmdbd.pid`,
    StorageType: 'accounting_storage/mysql',
    StorageHost: '127.0.0.1',
    StorageUser: 'root',
    CommitDelay: '1',
  });
  writeFileSync(join(directory, 'slurmdbd.conf'), shared + own, { mode: 0o600 });
  startDaemon('slurmdbd', ['-D'], env, directory);
  await until('slurmdbd', () => outputOf('sacctmgr', ['list', 'cluster'], { env }) !== '');
}

/** Returns the environment of its commands. */
export async function startSlurm(installed: string, directory: string, setup: SlurmSetup): Promise<NodeJS.ProcessEnv> {
  const file = join(directory, 'slurm.conf');
  const env = { ...debianEnvironment(installed), SLURM_CONF: file };
  const plugins = librariesIn(installed).find((path) => existsSync(join(path, 'auth_munge.so')));
  const shared = linesOf({
    SlurmUser: 'root',
    AuthType: 'auth/munge',
    AuthInfo: `socket=${directory}/munge-socket`,
    ...(plugins === undefined ? {} : { PluginDir: plugins }),
  });
  writeFileSync(file, shared + configuration(directory, setup));
  const key = join(directory, 'munge.key');
  writeFileSync(key, randomBytes(128), { mode: 0o400 });
  const files = ['socket', 'pid-file', 'log-file', 'seed-file'].map((name) => `--${name}=${directory}/munge-${name}`);
  startDaemon('munged', ['--foreground', '--force', '--num-threads=10', `--key-file=${key}`, ...files], env, directory);
  await until('munged', () => existsSync(join(directory, 'munge-socket')));
  const debian = join(installed, 'debian');
  if (setup.accounting === true) await startDatabase(debian, directory, env, shared);
  // With accounting, the controller crashes unless it runs under its plain name.
  const controller = join(directory, 'slurmctld');
  symlinkSync(outputOf('sh', ['-c', 'command -v slurmctld-wlm'], { env }).trim(), controller);
  startDaemon('slurmctld', ['-D', '-c'], { ...env, PATH: directory }, directory);
  const step = join(debian, 'usr', 'sbin', 'slurmstepd-wlm');
  const names = Object.keys(setup.nodes);
  for (const name of names) {
    mkdirSync(join(directory, `spool-${name}`));
    startDaemon('slurmd-wlm', ['-D', '-N', name, ...(existsSync(step) ? ['-d', step] : [])], env, directory);
  }
  const states = (): string => outputOf('sinfo', ['--noheader', '--format=%T %D'], { env });
  await until('Slurm', () => states() === `idle ${names.length}\n`);
  return env;
}
