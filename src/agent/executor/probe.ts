/**
 * Runs one check of a task: a command in its environment, an HTTP request, or a TCP connection to a local port. Facts:
 * the checker and health checker of Mesos.
 */
import { rmSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { startTimer } from '../../base/long-timer.js';
import { commandOf } from '../../containers/launch/command.js';
import { variablesOf } from '../../containers/launch/command-variables.js';
import { TASK_VARIABLE } from '../../containers/processes/members.js';
import { describeWaitStatus } from '../../containers/launch/wait-status.js';
import { CHECK_SUFFIX, type Launch, type Launcher } from '../../containers/launch/launcher.js';
import type { CommandInfo } from '../../protocol/messages/common.js';
import type { NetworkInfos } from '../../protocol/messages/container.js';
import type { ImageHealthCheck } from '../../containers/oci/image-health-check.js';
import { requestStatus } from './http-probe.js';
import type { TaskStatus } from '../../protocol/messages/task.js';

/** The execution environment of a task, in which command checks run. */
export interface ProbePlace {
  readonly launcher: Launcher;
  readonly launch: Launch;
  /** The networks of its container; absent or empty: that of this machine. */
  readonly networkInfos?: NetworkInfos;
  /** Its container; absent: that of its executor. */
  readonly containerId?: string;
  /** The health check of its image, for tasks without one. */
  readonly healthCheck?: ImageHealthCheck | undefined;
  /** What the tag `latest` of its image stood for. */
  readonly imageDigest?: string | undefined;
  /** For a range of indices. */
  readonly range?: {
    /** Those of its TASK_RUNNING. */
    readonly labels: NonNullable<TaskStatus['labels']>;
    /** How many indices ran before its last one, and how long that took. */
    readonly succeeded: number;
    readonly delayMs: number;
  };
}

/** Loopback address to connect to: 127.0.0.1 or ::1. */
export type IpProtocol = 'IPv4' | 'IPv6';

/** What to check. */
export type Probe =
  | { readonly type: 'COMMAND'; readonly command: CommandInfo; readonly log?: string | undefined }
  | {
      readonly type: 'HTTP';
      readonly port: number;
      readonly path?: string;
      readonly scheme?: string;
      /** Healthy as they are, even if they redirect. */
      readonly statuses?: readonly number[];
      readonly protocol?: IpProtocol;
    }
  | { readonly type: 'TCP'; readonly port: number; readonly protocol?: IpProtocol };

/** The result of a check, or the error text if it did not complete. */
export type ProbeResult =
  | { readonly type: 'COMMAND'; readonly exitCode: number }
  | { readonly type: 'HTTP'; readonly statusCode: number }
  | { readonly type: 'TCP'; readonly succeeded: boolean }
  | string;

const HOSTS = { IPv4: '127.0.0.1', IPv6: '::1' } as const;

/** The address of a task: its container may have a network of its own. Throws if it has no address there. */
function hostOf({ networkInfos = [] }: ProbePlace, wanted: IpProtocol): string {
  const addresses = networkInfos.flatMap(({ ipAddresses = [] }) => ipAddresses);
  const found = addresses.find(({ protocol = 'IPv4', ipAddress }) => protocol === wanted && ipAddress !== undefined);
  if (found === undefined && networkInfos.length > 0) throw new Error(`the container has no ${wanted} address`);
  return found?.ipAddress ?? HOSTS[wanted];
}

const NAMES = { COMMAND: 'Command', HTTP: 'HTTP request', TCP: 'TCP connection' } as const;

/** Runs one check. Settles within the timeout (0: none) or when `ended` is aborted. Never rejects. */
export async function runProbe(
  probe: Probe,
  place: ProbePlace,
  timeoutMs: number,
  ended: AbortSignal,
): Promise<ProbeResult> {
  const stop = new AbortController();
  const abort = (): void => stop.abort();
  const timer = timeoutMs > 0 ? startTimer(abort, timeoutMs) : null;
  if (ended.aborted) abort();
  ended.addEventListener('abort', abort);
  try {
    const result = await probeUntilAborted(probe, place, stop.signal);
    if (!stop.signal.aborted) return result;
  } catch (error) {
    if (!stop.signal.aborted) return `${NAMES[probe.type]} failed: ${(error as Error).message}`;
  } finally {
    if (timer !== null) clearTimeout(timer);
    ended.removeEventListener('abort', abort);
  }
  return `${NAMES[probe.type]} timed out after ${timeoutMs / 1000}secs`;
}

async function probeUntilAborted(probe: Probe, place: ProbePlace, signal: AbortSignal): Promise<ProbeResult> {
  switch (probe.type) {
    case 'COMMAND':
      return runCommand(probe, place, signal);
    case 'HTTP': {
      const { scheme = 'http', protocol = 'IPv4', port, path = '', statuses = [] } = probe;
      const address = hostOf(place, protocol);
      const host = protocol === 'IPv6' ? `[${address}]` : address;
      return { type: 'HTTP', statusCode: await requestStatus(`${scheme}://${host}:${port}${path}`, statuses, signal) };
    }
    case 'TCP':
      return { type: 'TCP', succeeded: await canConnect(hostOf(place, probe.protocol ?? 'IPv4'), probe.port, signal) };
  }
}

let checks = 0;

/**
 * Runs a command in the environment of the task. Its output goes to the `stderr` of the task, or replaces that of the
 * last check in a file of the sandbox.
 */
async function runCommand(
  { command: info, log }: Extract<Probe, { type: 'COMMAND' }>,
  { launcher, launch }: ProbePlace,
  signal: AbortSignal,
): Promise<ProbeResult> {
  const own = variablesOf(info);
  const output = log === undefined ? launch.stderr : join(launch.directory, log);
  if (log !== undefined) rmSync(output!, { force: true });
  // Without METE_TASK_ID of the task, the check is killed alone.
  const { [TASK_VARIABLE]: _mark, ...environment } = launch.environment;
  const started = await launcher.start({
    ...launch,
    id: `${launch.id}${CHECK_SUFFIX}${++checks}`,
    command: commandOf(info),
    environment: { ...environment, ...own },
    stdout: output,
    stderr: output,
  });
  const kill = (): void => void started.destroy();
  signal.addEventListener('abort', kill);
  if (signal.aborted) kill();
  const status = await started.ended;
  signal.removeEventListener('abort', kill);
  started.acknowledge();
  return (status & 0x7f) === 0 ? { type: 'COMMAND', exitCode: status >> 8 } : `Command ${describeWaitStatus(status)}`;
}

function canConnect(host: string, port: number, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, signal });
    socket.on('connect', () => {
      resolve(true);
      socket.destroy();
    });
    socket.on('error', () => resolve(false));
  });
}
