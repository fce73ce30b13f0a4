/** Types of the client that `connect` returns. */
import type { COMMAND_FIELDS, TaskSpec } from '../../protocol/messages/task-spec.js';
import type { RemoteContext } from './functions/remote-function.js';
import type { TlsFiles } from '../../platform/tls/tls.js';
import type { LogListener } from '../services/service-types.js';

export interface ConnectOptions {
  /** Starts a master and an agent in this process, and stops them with `close`. */
  readonly local?: boolean;
  /** The role of calls that name none; default `*`. */
  readonly role?: string;
  /** Certificates for the cluster; default: the variables `METE_TLS_*`, unless its address has `http://`. */
  readonly tls?: TlsFiles;
  readonly credential?: { readonly principal: string; readonly secret: string };
  /** How long `connect` waits for a master; default 10,000, or 30,000 with several masters. */
  readonly connectTimeoutMs?: number;
  /** The host and port at which agents reach this process; default: the route to the master, and any free port. */
  readonly advertisedHost?: string;
  readonly port?: number;
  /** Packages that are not bundled with functions, but loaded on the agents. Those with native code always are. */
  readonly external?: readonly string[];
  /** Without it, warnings are those of the process. */
  readonly onLog?: LogListener;
}

/** The fields of a task that job files have, too, such as `role`, `priority`, `constraints` and `env`. */
export interface TaskOptions extends Readonly<Omit<TaskSpec, (typeof COMMAND_FIELDS)[number] | 'timeout' | 'env'>> {
  /** Environment variables, such as `process.env`; undefined ones are left out. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Default 1. */
  readonly cpus?: number;
  /** Memory; a call that uses more fails with LIMIT_EXCEEDED. Default 128. */
  readonly memMb?: number;
  /** Milliseconds, or text such as `2m`; then the call fails with TIMED_OUT. Default, and 0: no timeout. */
  readonly timeout?: number | string;
  /** The same as `env`. */
  readonly environment?: Readonly<Record<string, string | undefined>>;
}

export interface CallOptions extends TaskOptions {
  /** Files and folders to copy into its working directory. Relative paths below yours stay the same. */
  readonly files?: readonly string[];
  /** Aborting it cancels the call, which rejects with the reason. */
  readonly signal?: AbortSignal;
  /** How often to run a function again that threw or crashed; default 0. Lost calls are always run again. */
  readonly retries?: number;
  /** The pause before the first retry, as `timeout`; it doubles with each one, up to a minute. Default: none. */
  readonly backoff?: number | string;
  /** Receives what the function writes, as with `console.log`. Default: the streams of this process. */
  readonly onOutput?: (stream: 'stdout' | 'stderr', bytes: Uint8Array) => void | Promise<void>;
  /** Receives the numbers that the function passes to `context.progress`: the first, the last, and two a second. */
  readonly onProgress?: (done: number) => void;
}

export interface MapOptions extends CallOptions {
  /** Most calls at a time; default: as many as the cluster runs. */
  readonly concurrency?: number;
  /** False: results come as soon as they are there. Default: in the order of the items. */
  readonly ordered?: boolean;
}

export interface ExecOptions extends Omit<CallOptions, 'retries' | 'backoff' | 'onProgress'> {
  /** The image of its container, as in `docker pull`. */
  readonly image?: string;
  /** Receives the output as it is written; `stdout` and `stderr` of the result are then empty. */
  readonly onOutput?: (stream: 'stdout' | 'stderr', bytes: Uint8Array) => void | Promise<void>;
}

export interface ExecResult {
  readonly stdout: string;
  readonly stderr: string;
  readonly exitCode: number;
}

/** A function that runs on agents. */
export type RemoteCall<A, R> = (argument: A, context: RemoteContext) => R;

export interface Cluster {
  /** Runs a function on an agent. Rejects with what it throws, or with MeteError. */
  run<R>(call: () => R): Promise<Awaited<R>>;
  run<A, R>(call: RemoteCall<A, R>, argument: A, options?: CallOptions): Promise<Awaited<R>>;
  /** Runs a function for each item. Items are read as their calls find room, so there may be any number of them. */
  map<A, R>(
    call: RemoteCall<A, R>,
    items: Iterable<A> | AsyncIterable<A>,
    options?: MapOptions,
  ): AsyncGenerator<Awaited<R>, void, undefined>;
  /** Runs a command in a shell, or a program with arguments, and resolves when it has exited. */
  exec(
    command: string | readonly [program: string, ...arguments: string[]],
    options?: ExecOptions,
  ): Promise<ExecResult>;
  /** Cancels all calls and disconnects. */
  close(): Promise<void>;
}
