/** The client of a cluster: functions and commands of a program run on agents. */
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { randomBytes } from 'node:crypto';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { defined } from '../base/defined.js';
import { invalid, MeteError } from '../base/errors.js';
import type { PrincipalSecret } from '../daemon/settings/credentials.js';
import { timeLimitMsOf } from '../framework/task/core/template.js';
import { executeCommand } from '../framework/task/shell/execute.js';
import { type JobServer, startJobServer } from '../framework/modules/shell/job-server.js';
import { createMasterSource, type Masters } from '../framework/driver/shell/master-source.js';
import { exitCodeOf, interruptionOf } from '../framework/task/shell/exit-code.js';
import { placeTowards, type SentFile } from '../framework/task/shell/file-server.js';
import { checkTaskResult } from '../modules/job-task.js';
import { unpack } from '../protocol/codec/pack.js';
import type { Tls } from '../platform/tls/tls.js';
import { CallClient, type CallCode, type CallHost, CONNECT_MS } from './call-client.js';
import type { Cluster, ConnectOptions, ExecOptions, ExecResult } from './cluster-types.js';
import { codeOf } from './function-code.js';
import { type AnyFunction, siteOf } from './function-place.js';
import { closed } from './role-client.js';
import { templateOf } from './task-options.js';

type Command = Parameters<Cluster['exec']>[0];

export interface ClusterPlace {
  readonly masters: Masters;
  readonly tls?: Tls;
  readonly credential?: PrincipalSecret;
  /** Stops what `connect` started. */
  readonly release: () => Promise<void>;
}

async function sentFile(path: string): Promise<SentFile> {
  const full = resolve(path);
  const found = await stat(full).catch(() => null);
  if (found?.isFile() !== true) throw invalid('files', path, 'it is not a file', 'give paths of files');
  return { name: basename(full), path: full, isExecutable: (found.mode & 0o100) !== 0 };
}

export class ClusterClient implements Cluster {
  readonly run: Cluster['run'];
  readonly map: Cluster['map'];
  private readonly calls: CallClient;
  private readonly codes = new WeakMap<AnyFunction, Promise<CallCode>>();
  /** A function in a loop or a handler is a new one each time, with the same code. */
  private readonly codesBySite = new Map<string, Promise<CallCode>>();
  /** The running commands. */
  private readonly commands = new Map<AbortController, Promise<unknown>>();
  private server: JobServer | undefined;
  private directory: string | undefined;
  private closing: Promise<void> | null = null;

  constructor(
    private readonly place: ClusterPlace,
    private readonly options: ConnectOptions,
  ) {
    const { masters, tls, credential } = place;
    const host: CallHost = {
      connection: { masters, ...(tls && { tls }), ...(credential && { credential }) },
      hasBatches: true,
      codeOf: (call) => this.codeFor(call),
      resultUrl: (_call, taskId) => this.server!.resultUrl(taskId),
      takeResult: (_call, taskId, data) => this.takeResult(taskId, data),
      wait: (promise) => promise,
    };
    this.calls = new CallClient(host, options);
    this.run = this.calls.run.bind(this.calls);
    this.map = this.calls.map.bind(this.calls);
  }

  /** Throws MeteError UNAVAILABLE if no master responds. */
  async open(): Promise<this> {
    try {
      await this.startServer();
      await this.calls.open();
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  private async startServer(): Promise<void> {
    const source = createMasterSource(this.place.masters, undefined, this.place.tls);
    await source.close();
    this.directory = await mkdtemp(join(tmpdir(), 'mete-cluster-'));
    this.server = await startJobServer({
      ...(await placeTowards(source.towards, source.tls !== null, this.options)),
      code: { sha256: '', bytes: new Uint8Array() },
      inputs: [],
      directory: this.directory,
      expects: (taskId) => this.calls.expects(taskId),
    });
  }

  private codeFor(call: AnyFunction): Promise<CallCode> {
    const known = this.codes.get(call);
    if (known !== undefined) return known;
    const site = siteOf(call);
    const make = async (): Promise<CallCode> => {
      const { name, sha256, code, mapStack, isExport } = await codeOf(call);
      // The exports that one expression creates differ in the variables around them.
      if (isExport && site !== null) this.codesBySite.delete(site);
      const url = this.server!.addCode({ sha256, bytes: code });
      return { job: { name, sha256, bytes: code.length, url }, mapStack };
    };
    const shared = site === null ? undefined : this.codesBySite.get(site);
    const made = shared?.then((code) => (this.codesBySite.get(site!) === shared ? code : make()), make) ?? make();
    if (site !== null && shared === undefined) this.codesBySite.set(site, made);
    this.codes.set(call, made);
    return made;
  }

  private async takeResult(taskId: string, data: Uint8Array): Promise<unknown> {
    try {
      const result = checkTaskResult(unpack(data));
      return result.type === 'inline' ? result.part : unpack(await this.server!.takeResult(taskId, result.sha256));
    } finally {
      this.server!.dropResult(taskId);
    }
  }

  async exec(command: Command, options: ExecOptions = {}): Promise<ExecResult> {
    const { signal } = options;
    signal?.throwIfAborted();
    this.calls.checkOpen();
    const stop = new AbortController();
    const abort = (): void => stop.abort(signal!.reason);
    signal?.addEventListener('abort', abort);
    const ended = this.execute(command, options, stop.signal);
    this.commands.set(stop, ended);
    try {
      return await ended;
    } finally {
      this.commands.delete(stop);
      signal?.removeEventListener('abort', abort);
    }
  }

  private async execute(command: Command, options: ExecOptions, signal: AbortSignal): Promise<ExecResult> {
    const { files = [], environment, image, onOutput } = options;
    const { masters, tls, credential } = this.place;
    const template = templateOf({ ...options, env: { ...environment, ...options.env } }, this.options.role);
    const program = typeof command === 'string' ? { command } : { args: [...command] };
    const sent = await Promise.all(files.map(sentFile));
    signal.throwIfAborted();
    const shared = this.server!.share(sent);
    const output = { stdout: [] as Uint8Array[], stderr: [] as Uint8Array[] };
    let lost: string | null = null;
    const last = await executeCommand({
      masters,
      ...(tls && { tls }),
      ...(credential && { credential }),
      name: `exec-${randomBytes(6).toString('hex')}`,
      task: { ...template, ...program, ...defined({ image }), uris: shared.uris },
      connectTimeoutMs: this.options.connectTimeoutMs ?? CONNECT_MS,
      onOutput: (stream, bytes) => {
        if (onOutput === undefined) output[stream].push(Uint8Array.from(bytes));
        else return onOutput(stream, bytes);
      },
      onOutputLost: (reason) => (lost = reason),
      ...(this.options.onLog && { onLog: this.options.onLog }),
      signal,
    }).finally(() => shared.release());
    signal.throwIfAborted();
    const failure = (code: 'TIMED_OUT' | 'UNAVAILABLE', reason: string): MeteError =>
      new MeteError(code, { field: 'command', value: String(command), reason, hint: 'run it again' });
    if (last === null) throw failure('UNAVAILABLE', 'the connection was closed');
    if (last.reason === 'REASON_MAX_COMPLETION_TIME_REACHED') {
      throw failure('TIMED_OUT', `it took over ${timeLimitMsOf(template)} ms`);
    }
    const interruption = interruptionOf(last);
    if (interruption !== null) throw failure('UNAVAILABLE', `it ${interruption}`);
    if (lost !== null) throw failure('UNAVAILABLE', `its output is missing: ${String(lost)}`);
    const text = (parts: readonly Uint8Array[]): string => Buffer.concat(parts).toString();
    return { stdout: text(output.stdout), stderr: text(output.stderr), exitCode: exitCodeOf(last) };
  }

  close(): Promise<void> {
    this.closing ??= this.shut();
    return this.closing;
  }

  private async shut(): Promise<void> {
    for (const stop of this.commands.keys()) stop.abort(closed());
    await Promise.allSettled([this.calls.close(), ...this.commands.values()]);
    await this.server?.close();
    if (this.directory !== undefined) await rm(this.directory, { recursive: true, force: true });
    await this.place.release();
  }
}
