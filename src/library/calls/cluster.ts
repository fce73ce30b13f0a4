/** The client of a cluster: functions and commands of a program run on agents. */
import { defined } from '../../base/defined.js';
import type { Credential } from '../../base/credential.js';
import { createMasterSource, defaultConnectMs, type Masters } from '../../framework/driver/shell/master-source.js';
import { currentSettings } from '../../framework/modules/shell/program-settings.js';
import { placeTowards } from '../../framework/task/shell/file-server.js';
import type { Tls } from '../../platform/tls/tls.js';
import type { CallCode } from './call.js';
import { CallClient, type CallHost } from './call-client.js';
import { CallFiles } from './call-files.js';
import { checkNames } from '../check-options.js';
import { REAL_CLOCK } from './clock.js';
import type { Cluster, ConnectOptions, ExecOptions, ExecResult } from './cluster-types.js';
import { type Command, execCommand } from './exec-command.js';
import { type Bundles, codeOf } from './functions/function-code.js';
import { type AnyFunction, siteOf } from './functions/function-place.js';
import { LeaseServer } from './leases/lease-server.js';
import { onAbort } from '../on-abort.js';
import { closed, type Connection, warnOnce } from './leases/role-framework.js';
import { copyOfOptions, EXEC_OPTIONS } from './task-options.js';

export interface ClusterPlace {
  readonly masters: Masters;
  readonly tls?: Tls;
  readonly credential?: Credential;
  /** Stops what `connect` started. */
  readonly release: () => Promise<void>;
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
  private readonly server = new LeaseServer();
  private readonly files = new CallFiles((entries) => this.server.files!.share(entries));
  private readonly bundles: Bundles = new Map();
  private hasWarnedOfTimers = false;
  private closing: Promise<void> | null = null;

  constructor(
    private readonly place: ClusterPlace,
    private readonly options: ConnectOptions,
  ) {
    const { masters, tls, credential } = place;
    const connection: Connection = { masters, ...defined({ tls, credential }) };
    const host: CallHost = {
      connection,
      clock: REAL_CLOCK,
      hasSingleCalls: false,
      codeOf: (call) => this.codeFor(call),
      share: (paths) => this.files.share(paths, 'function'),
      settings: currentSettings,
      open: (lease, memMb) => this.server.open(lease, memMb),
      wait: (promise) => promise,
    };
    this.calls = new CallClient(host, options);
    this.run = this.calls.run.bind(this.calls);
    this.map = this.calls.map.bind(this.calls);
  }

  /** Throws MeteError UNAVAILABLE if no master responds. */
  async open(): Promise<this> {
    this.checkTimers();
    try {
      const source = createMasterSource(this.place.masters, undefined, this.place.tls);
      await source.close();
      await this.server.start(await placeTowards(source.towards, source.tls !== null, this.options));
      await this.calls.open();
      return this;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  /** The fake timers of Jest, Vitest and Sinon have a `clock`. They are no error: the test may advance them. */
  private checkTimers(): void {
    if (this.hasWarnedOfTimers || !('clock' in setTimeout || 'clock' in setImmediate)) return;
    this.hasWarnedOfTimers = true;
    const text = 'timers are faked, so a real cluster waits until they advance; use real timers, or mete/testing';
    (this.options.onLog ?? warnOnce())('warn', text);
  }

  private codeFor(call: AnyFunction): Promise<CallCode> {
    this.checkTimers();
    const known = this.codes.get(call);
    if (known !== undefined) return known;
    const site = siteOf(call);
    const make = async (): Promise<CallCode> => {
      const [code] = await Promise.all([
        codeOf(call, this.options.external ?? [], this.bundles),
        this.server.prepare(),
      ]);
      // The exports that one expression creates differ in the variables around them.
      if (code.isExport && site !== null) this.codesBySite.delete(site);
      return { ...code, ...(await this.server.sharePackages(code)), project: this.server.projectOf(code), cost: 1 };
    };
    const shared = site === null ? undefined : this.codesBySite.get(site);
    const made = shared?.then((code) => (code.isExport ? make() : code), make) ?? make();
    if (site !== null && shared === undefined) this.codesBySite.set(site, made);
    this.codes.set(call, made);
    // The cause may pass, as when a module is still being evaluated.
    made.catch(() => this.codes.delete(call));
    return made;
  }

  async exec(command: Command, options: ExecOptions = {}): Promise<ExecResult> {
    checkNames(options, EXEC_OPTIONS);
    const { signal } = options;
    signal?.throwIfAborted();
    this.calls.checkOpen();
    this.checkTimers();
    const { masters, tls, credential } = this.place;
    const { connectTimeoutMs = defaultConnectMs(masters), onLog, role } = this.options;
    const client = { masters, connectTimeoutMs, ...defined({ tls, credential }), onLog: onLog ?? warnOnce() };
    const stop = new AbortController();
    const ignoreSignal = signal && onAbort(signal, () => stop.abort(signal.reason));
    const ended = execCommand(command, copyOfOptions(options), { client, files: this.files, role, stop });
    this.commands.set(stop, ended);
    try {
      return await ended;
    } finally {
      this.commands.delete(stop);
      ignoreSignal?.();
    }
  }

  close(): Promise<void> {
    this.closing ??= this.shut();
    return this.closing;
  }

  private async shut(): Promise<void> {
    for (const stop of this.commands.keys()) stop.abort(closed());
    await Promise.allSettled([this.calls.close(), ...this.commands.values()]);
    this.files.close();
    await this.server.close();
    await this.place.release();
  }
}
