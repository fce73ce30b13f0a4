/**
 * A cluster on this machine: a master and agents, each in a child process of this program. They exit when the parent
 * exits, even if it is killed. Their output goes to log files in the work directory.
 */
import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { makeTemporaryDirectory } from '../platform/system/temporary-directory.js';
import { MeteError } from '../base/errors.js';
import { FOUND_RESOURCES } from '../containers/devices/find-devices.js';
import { checkAgentPlatform } from '../platform/system/system.js';
import type { Host } from './host.js';
import { withoutTls } from './settings/tls-settings.js';
import { lastLine, logPath, type ChildDaemon, waitUntilReady, startChild, stopChild } from './child-process.js';

export interface LocalClusterOptions {
  readonly agents: number;
  /** IP address to listen on. */
  readonly ip: string;
  /** Port of the master; 0: any free port. */
  readonly port: number;
  /** Resources of an agent (index from 0) as a string. */
  readonly resourcesOf: (index: number) => string;
  /** Additional flags for the master and for the agents. */
  readonly masterFlags: readonly string[];
  readonly agentFlags: readonly string[];
  /** Directory for logs and sandboxes; undefined: a temporary one, removed by `close`. */
  readonly workDir: string | undefined;
  readonly self: Host['self'];
  /** Aborting it ends the start; the cluster then rejects with its reason. */
  readonly signal?: AbortSignal | undefined;
}

export interface LocalCluster {
  /** `host:port` of the master. */
  readonly master: string;
  readonly workDir: string;
  /** Resolves with the name and reason when a process exits unexpectedly. */
  readonly broken: Promise<string>;
  close(): Promise<void>;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** Whether masters started in this environment have credentials, and so may require those of their clients. */
export function hasCredentials(environment: Environment): boolean {
  return ['METE_CREDENTIALS', 'MESOS_CREDENTIALS'].some((name) => (environment[name] ?? '') !== '');
}

/** The environment without what belongs to another cluster: its TLS, its election, and the credential of a client. */
export function ownEnvironment(environment: Environment): Record<string, string | undefined> {
  const foreign = hasCredentials(environment)
    ? /^(METE|MESOS)_(ZK|DRIVER_TOKEN)$/
    : /^(METE|MESOS)_(ZK|DRIVER_TOKEN|CREDENTIAL)$/;
  return Object.fromEntries(Object.entries(withoutTls(environment)).filter(([name]) => !foreign.test(name)));
}

/** The first agent has the devices of the machine, so that no two agents assign the same one. */
function withDevicesOnce(resources: string, n: number): string {
  if (n === 1) return resources;
  const unstated = FOUND_RESOURCES.filter((name) => !new RegExp(`(^|;)\\s*${name}[:(]`).test(resources));
  return [resources, ...unstated.map((name) => `${name}:0`)].join(';');
}

/** Starts the master, then the agents. If one fails, or the signal is aborted, all are stopped. */
export async function startLocalCluster(options: LocalClusterOptions): Promise<LocalCluster> {
  const { self, signal } = options;
  signal?.throwIfAborted();
  if (options.agents > 0) checkAgentPlatform();
  const workDir = options.workDir ?? makeTemporaryDirectory('mete-');
  mkdirSync(workDir, { recursive: true });
  const children: ChildDaemon[] = [];
  // The web UI shows the log that `startChild` writes.
  const logFlags = (name: string): string[] => ['--external-log-file', logPath(workDir, name)];
  const close = async (): Promise<void> => {
    const [master, ...agents] = children;
    // Agents first: they stop their executors while the master can still receive the status updates.
    await Promise.all(agents.map(stopChild));
    if (master !== undefined) await stopChild(master);
  };
  const removeWorkDir = (): void => {
    if (options.workDir === undefined) rmSync(workDir, { recursive: true, force: true });
  };
  try {
    const { ip } = options;
    // In a permanent directory the registry is kept, so a restart continues the same cluster.
    const temporary = ['--temporary', '--history-dir', join(workDir, 'history'), '--store', join(workDir, 'store')];
    const kept = options.workDir === undefined ? temporary : ['--work-dir', join(workDir, 'master')];
    const masterArgs = ['master', '--ip', ip, '--port', String(options.port), ...kept, ...options.masterFlags];
    const environment = ownEnvironment(process.env);
    const master = startChild('master', [...masterArgs, ...logFlags('master')], workDir, self, environment);
    children.push(master);
    const address = await waitUntilReady(master, signal);
    for (let n = 1; n <= options.agents; n++) {
      const where = ['--ip', ip, '--port', '0', '--master', address, '--work-dir', join(workDir, `agent-${n}`)];
      // A few agents on the same machine need no registration backoff.
      const prompt = ['--registration-backoff-factor', '20ms'];
      const resources = ['--resources', withDevicesOnce(options.resourcesOf(n - 1), n), ...logFlags(`agent-${n}`)];
      const args = ['agent', '--end-tasks', ...where, ...prompt, ...resources, ...options.agentFlags];
      children.push(startChild(`agent-${n}`, args, workDir, self, environment));
    }
    await Promise.all(children.slice(1).map((agent) => waitUntilReady(agent, signal)));
    const ends = children.map(
      ({ name, child, log }) =>
        new Promise<string>((resolve) => child.once('exit', () => resolve(`${name} exited: ${lastLine(log)}`))),
    );
    return { master: address, workDir, broken: Promise.race(ends), close: () => close().then(removeWorkDir) };
  } catch (error) {
    await close();
    // Keep the directory if the error refers to a log in it.
    if (!(error instanceof MeteError && error.hint.includes(workDir))) removeWorkDir();
    throw error;
  }
}
