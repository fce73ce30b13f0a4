/**
 * Runs a CNI plugin: a program that gets its configuration as JSON on standard input and its parameters as variables,
 * and prints a result or an error as JSON. Facts: the CNI specification 1.0, "Execution Protocol".
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { createBackoff } from '../../base/backoff.js';
import { timerMs } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';
import { orElse } from '../../base/or-else.js';
import { DEFAULT_PATH } from '../launch/command.js';
import { withoutOpenFiles } from '../launch/open-files.js';

export type PluginCommand = 'ADD' | 'DEL' | 'CHECK' | 'VERSION';

/** The interface that a plugin creates, removes or checks. */
export interface Attachment {
  readonly containerId: string;
  /** The path of the network namespace. */
  readonly namespace: string;
  /** Its name in the container. */
  readonly interfaceName: string;
}

/** The code of errors that a later call may not have. */
const TRY_LATER = 11;
const MAX_ATTEMPTS = 6;
const RETRY_MS = 500;
const MAX_RETRY_MS = 5000;

interface PluginError {
  readonly code?: number;
  readonly msg?: string;
  readonly details?: string;
}

/** A plugin may wait for a DHCP server. */
const TIMEOUT_MS = 60_000;
const MAX_OUTPUT_BYTES = 2 ** 20;

function failure(type: string, command: PluginCommand, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('NOT_AVAILABLE', {
    field: 'network',
    value: type,
    reason: `the CNI plugin failed to ${command}: ${reason}`,
    hint,
    cause,
  });
}

function isTemporary(stdout: string): boolean {
  return orElse(() => (JSON.parse(stdout) as PluginError).code === TRY_LATER, false);
}

function reasonIn(stdout: string, stderr: string): string {
  try {
    const { msg = '', details = '' } = JSON.parse(stdout) as PluginError;
    return [msg, details].filter((text) => text !== '').join(': ') || 'it gives no reason';
  } catch {
    return stderr.trim() || 'it gives no reason';
  }
}

/**
 * Resolves to the result; null for commands without one. Rejects with MeteError: NOT_AVAILABLE, or UNAVAILABLE if the
 * plugin asks to try again later, and that did not help.
 */
export async function runPlugin(...call: Parameters<typeof runOnce>): Promise<object | null> {
  const backoff = createBackoff(RETRY_MS, MAX_RETRY_MS);
  for (let attempt = 1; ; attempt++) {
    try {
      return await runOnce(...call);
    } catch (error) {
      if ((error as MeteError).code !== 'UNAVAILABLE' || attempt === MAX_ATTEMPTS) throw error;
      await pause(timerMs(backoff.next()));
    }
  }
}

function runOnce(
  directory: string,
  command: PluginCommand,
  configuration: { readonly type: string; readonly cniVersion?: unknown },
  { containerId, namespace, interfaceName }: Attachment,
): Promise<object | null> {
  const { type } = configuration;
  return new Promise((resolve, reject) => {
    const child = spawn(join(directory, type), [], {
      env: {
        PATH: DEFAULT_PATH,
        CNI_COMMAND: command,
        CNI_CONTAINERID: containerId,
        CNI_NETNS: namespace,
        CNI_IFNAME: interfaceName,
        CNI_PATH: directory,
      },
      stdio: withoutOpenFiles(['pipe', 'pipe', 'pipe']),
      timeout: TIMEOUT_MS,
      killSignal: 'SIGKILL',
    });
    const output = { stdout: '', stderr: '' };
    for (const name of ['stdout', 'stderr'] as const) {
      child[name]!.on('data', (chunk: Buffer) => {
        if (output[name].length < MAX_OUTPUT_BYTES) output[name] += chunk.toString();
      });
    }
    child.once('error', (error) => {
      const hint = 'install the CNI plugins, and set --network-cni-plugins-dir to their directory';
      reject(failure(type, command, error.message, hint, error));
    });
    child.once('close', (code, signal) => {
      const { stdout, stderr } = output;
      if (code !== 0) {
        const reason = signal === null ? reasonIn(stdout, stderr) : `it was killed by ${signal}`;
        const error = failure(type, command, reason, 'check the configuration of the network');
        return reject(isTemporary(stdout) ? new MeteError('UNAVAILABLE', error) : error);
      }
      try {
        resolve(stdout.trim() === '' ? null : (JSON.parse(stdout) as object));
      } catch (error) {
        reject(failure(type, command, 'its result is not JSON', 'check the version of the plugin', error));
      }
    });
    // It may end without reading its configuration.
    child.stdin!.on('error', () => undefined).end(JSON.stringify(configuration));
  });
}
