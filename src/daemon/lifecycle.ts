/**
 * Lifecycle of the long-running commands: report the address, run until stopped, shut down cleanly. SIGINT and SIGTERM
 * stop the daemon; a second signal exits immediately. A daemon started by another process of this program reports its
 * address over the IPC channel, and stops when the channel closes, so that no child survives a killed parent.
 */
import { MeteError } from '../base/errors.js';

export interface Daemon {
  /** `host:port`. */
  readonly address: string;
  /** It uses TLS. */
  readonly isSecure?: boolean;
  close(): Promise<void>;
  /** Reads certificates, credentials and ACLs again. */
  readonly reload?: () => void;
  /** Returns the command that adds the first machine, with a new token; null if there is none to show. */
  readonly invitation?: () => Promise<string | null>;
  /** Resolves when the daemon ends by itself, with the reason and exit code; a reason alone means exit code 1. */
  readonly ended?: Promise<string | { readonly reason: string; readonly code: number }>;
}

export function urlOf({ address, isSecure }: Pick<Daemon, 'address' | 'isSecure'>): string {
  return `${isSecure === true ? 'https' : 'http'}://${address}`;
}

/** The message of a child when it is ready. */
export interface ReadyMessage {
  readonly ready: string;
}

export function isReadyMessage(message: unknown): message is ReadyMessage {
  return typeof message === 'object' && message !== null && typeof (message as ReadyMessage).ready === 'string';
}

/** The message of a child when it fails to start: the fields of its MeteError. */
export interface StartFailedMessage {
  readonly failed: Pick<MeteError, 'code' | 'field' | 'value' | 'reason' | 'hint'>;
}

export function isStartFailedMessage(message: unknown): message is StartFailedMessage {
  return typeof message === 'object' && message !== null && 'failed' in message;
}

/** Runs a daemon command; also reports a failure to the parent process. */
export async function reportFailure(command: Promise<number>): Promise<number> {
  try {
    return await command;
  } catch (error) {
    if (process.send !== undefined && error instanceof MeteError) {
      const { code, field, value, reason, hint } = error;
      process.send({ failed: { code, field, value: value ?? null, reason, hint } } satisfies StartFailedMessage);
    }
    throw error;
  }
}

/** Resolves with the reason to stop: a signal or the exit of the parent. */
export function untilStopped(): Promise<string> {
  return new Promise((resolve) => {
    let isStopping = false;
    for (const signal of ['SIGINT', 'SIGTERM'] as const) {
      process.on(signal, () => {
        if (isStopping) process.exit(signal === 'SIGINT' ? 130 : 143);
        isStopping = true;
        resolve(signal);
      });
    }
    if (process.send !== undefined) process.once('disconnect', () => resolve('the parent process exited'));
  });
}

/** Starts a daemon that SIGHUP reloads. A signal during the start takes effect after it. */
export function reloadingOnHangup(start: () => Promise<Daemon>): Promise<Daemon> {
  const started = start();
  const reload = (daemon: Daemon): void => daemon.reload?.();
  process.on('SIGHUP', () => void started.then(reload, () => undefined));
  return started;
}

/**
 * Runs a started daemon until it is stopped or ends. Returns the exit code. `announce` prints its address. The signal
 * handlers are installed first, since a parent process may send SIGTERM as soon as it reads the address.
 */
export async function serve(daemon: Daemon, announce: () => void, out: (line: string) => void): Promise<number> {
  const stopped = untilStopped().then((reason) => ({ reason, code: 0 }));
  announce();
  process.send?.({ ready: daemon.address } satisfies ReadyMessage);

  const end = await Promise.race([stopped, ...(daemon.ended === undefined ? [] : [daemon.ended])]);
  const { reason, code } = typeof end === 'string' ? { reason: end, code: 1 } : end;
  out(`stopping: ${reason}`);
  await daemon.close();
  // An open IPC channel would keep the process alive.
  if (process.connected) process.disconnect?.();
  return code;
}
