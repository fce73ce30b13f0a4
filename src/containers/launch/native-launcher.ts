/** The client of the native launcher (native/launcher). */
import { resolve } from 'node:path';
import { getSystemErrorName } from 'node:util';
import { MeteError } from '../../base/errors.js';
import { programOf } from './command.js';
import { TASK_VARIABLE } from '../processes/members.js';
import { type Signal, signalNumber } from '../processes/signals.js';
import { startFailure } from './start-failure.js';
import { LauncherConnection } from './connection.js';
import { type Field, type Frame, Tag, Type } from './frame.js';
import type { Launch, LaunchedProcess, Launcher, LauncherOptions } from './launcher.js';
import { UNKNOWN_STATUS } from './wait-status.js';

export interface NativeLauncherOptions extends LauncherOptions {
  readonly program: string;
  /** How long an idle launcher waits for a client; null or absent: a minute. */
  readonly idleMs?: number | null;
}

/** The fields of START; native/launcher/launch.h describes them. */
function fieldsOf(launch: Launch): Field[] {
  const { id, command, directory, user, stdout, stderr, environment } = launch;
  const { program, argv } = programOf(command);
  const mark = environment[TASK_VARIABLE] ?? id;
  const fields: Field[] = [
    [Tag.ID, id],
    [Tag.MARK, `${TASK_VARIABLE}=${mark}`],
    [Tag.PROGRAM, program],
    [Tag.DIRECTORY, directory],
    ...argv.map((text): Field => [Tag.ARGUMENT, text]),
    ...(launch.entrances ?? []).map((path): Field => [Tag.CONTROL_GROUP, path]),
  ];
  for (const name in environment) fields.push([Tag.VARIABLE, `${name}=${environment[name]}`]);
  if (environment[TASK_VARIABLE] === undefined) fields.push([Tag.VARIABLE, `${TASK_VARIABLE}=${mark}`]);
  if (launch.stdin !== undefined) fields.push([Tag.STDIN, launch.stdin]);
  if (stdout !== undefined) fields.push([Tag.STDOUT, stdout]);
  if (stderr !== undefined) fields.push([Tag.STDERR, stderr]);
  if (typeof launch.openFiles === 'number') fields.push([Tag.OPEN_FILES, launch.openFiles]);
  if (launch.pidFile !== undefined) fields.push([Tag.PID_FILE, launch.pidFile]);
  if (launch.overlay !== undefined) fields.push([Tag.OVERLAY, launch.overlay]);
  if (user === null) return fields;
  fields.push([Tag.USER, user.uid], [Tag.GROUP, user.gid]);
  if (user.accountFiles !== undefined) fields.push([Tag.ACCOUNT_FILES, user.accountFiles]);
  for (const group of user.groups) fields.push([Tag.SUPPLEMENTARY_GROUP, group]);
  return fields;
}

const HINT = 'check the permissions, the process limit, and the free memory and disk space of this machine';
const OVERLAY_HINT =
  'the file system of the work directory may not support overlayfs, as in a container: set --work-dir and ' +
  '--docker-store-dir to directories on ext4, XFS or Btrfs';

/** The error for a refused START. */
function refusalOf(launch: Launch, response: Frame): MeteError {
  const errno = response.number(Tag.ERROR);
  const step = response.text(Tag.STEP);
  const code = getSystemErrorName(-errno);
  const cause = Object.assign(new Error(`${step}: ${code}`), { code, errno: -errno });
  if (step === 'program') return startFailure(launch, cause);
  return new MeteError('NOT_AVAILABLE', {
    field: step,
    value: step === 'output' ? (launch.stdout ?? launch.stderr) : launch.directory,
    reason: `the command cannot be started: ${step} failed with ${code}`,
    hint: step === 'overlay' ? OVERLAY_HINT : HINT,
    cause,
  });
}

class NativeProcess implements LaunchedProcess {
  readonly ended: Promise<number>;
  readonly gone: Promise<void>;
  hasEnded = false;
  isGone = false;
  private missing = 0;
  private resolveEnded!: (status: number) => void;
  private resolveGone!: () => void;

  constructor(
    readonly id: string,
    readonly pid: number,
    readonly startTicks: number,
    private readonly launcher: Pick<NativeLauncher, 'notify' | 'forget'>,
  ) {
    this.ended = new Promise((settle) => (this.resolveEnded = settle));
    this.gone = new Promise((settle) => (this.resolveGone = settle));
  }

  noteEnd(status: number): void {
    this.hasEnded = true;
    this.resolveEnded(status);
  }

  noteMissing(bytes: number): void {
    this.missing = bytes;
  }

  missingOutput(): number {
    return this.missing;
  }

  noteGone(): void {
    this.isGone = true;
    this.resolveGone();
  }

  signal(name: Signal, target: 'members' | 'process' = 'members'): void {
    if (this.isGone) return;
    const alone: Field[] = target === 'process' ? [[Tag.ALONE, 1]] : [];
    this.launcher.notify(Type.SIGNAL, [[Tag.ID, this.id], [Tag.SIGNAL, signalNumber(name)], ...alone]);
  }

  destroy(): Promise<void> {
    if (!this.isGone) this.launcher.notify(Type.DESTROY, [[Tag.ID, this.id]]);
    return this.gone;
  }

  acknowledge(): void {
    if (this.hasEnded) this.launcher.forget(this);
  }
}

export class NativeLauncher implements Launcher {
  readonly followsPidFiles = true;
  runsRanges = false;
  private readonly known = new Map<string, NativeProcess>();
  /** Acknowledged processes with members that still run. */
  private readonly fading = new Map<string, NativeProcess>();
  /** Ids of acknowledgements without a response. */
  private readonly acknowledging = new Set<string>();
  /** Ids that a new connection has reported so far. */
  private listed = new Set<string>();
  private readonly connection: LauncherConnection;

  private constructor({ idleMs = null, ...options }: NativeLauncherOptions) {
    this.connection = new LauncherConnection({
      ...options,
      idleMs,
      onEvent: (frame) => this.take(frame),
      onWelcome: (welcome) => {
        this.runsRanges = welcome.has(Tag.RANGES) && welcome.number(Tag.RANGES) === 1;
        this.findLost();
      },
    });
  }

  /** Connects to the launcher of a directory, or starts it. Rejects with MeteError if that fails. */
  static async open(options: NativeLauncherOptions): Promise<NativeLauncher> {
    const launcher = new NativeLauncher({ ...options, directory: resolve(options.directory) });
    await launcher.connection.open();
    return launcher;
  }

  processes(): readonly LaunchedProcess[] {
    return [...this.known.values()];
  }

  async start(launch: Launch): Promise<LaunchedProcess> {
    await this.fading.get(launch.id)?.gone;
    const response = await this.connection.request(Type.START, fieldsOf(launch));
    if (response.type !== Type.STARTED) throw refusalOf(launch, response);
    return this.known.get(launch.id)!;
  }

  close(): void {
    this.connection.close();
  }

  /** Sends a request and ignores the response. */
  notify(type: number, fields: readonly Field[]): void {
    this.connection.request(type, fields).catch(() => undefined);
  }

  forget(process: NativeProcess): void {
    const { id } = process;
    if (this.known.get(id) !== process) return;
    this.known.delete(id);
    if (!process.isGone) this.fading.set(id, process);
    this.acknowledging.add(id);
    const done = (): void => void this.acknowledging.delete(id);
    this.connection.request(Type.ACKNOWLEDGE, [[Tag.ID, id]]).then(done, done);
  }

  private take(frame: Frame): void {
    const id = frame.text(Tag.ID);
    if (frame.type === Type.STARTED) return this.add(id, frame);
    const process = this.known.get(id) ?? this.fading.get(id);
    if (process === undefined) return;
    if (frame.has(Tag.MISSING)) process.noteMissing(frame.number(Tag.MISSING));
    if (frame.type === Type.ENDED) process.noteEnd(frame.has(Tag.STATUS) ? frame.number(Tag.STATUS) : UNKNOWN_STATUS);
    if (frame.type === Type.GONE || frame.has(Tag.GONE)) this.noteGone(process);
  }

  private add(id: string, frame: Frame): void {
    if (frame.sequence === 0) {
      this.listed.add(id);
      if (frame.has(Tag.ACKNOWLEDGED) || this.acknowledging.has(id)) return;
    }
    if (this.known.has(id)) return;
    this.known.set(id, new NativeProcess(id, frame.number(Tag.PID), frame.number(Tag.START_TICKS), this));
  }

  private noteGone(process: NativeProcess): void {
    process.noteGone();
    this.fading.delete(process.id);
  }

  /** Processes that the launcher does not know after a reconnect have an unknown end. */
  private findLost(): void {
    for (const process of [...this.known.values(), ...this.fading.values()]) {
      if (this.listed.has(process.id) || process.isGone) continue;
      process.noteEnd(UNKNOWN_STATUS);
      this.noteGone(process);
    }
    this.listed = new Set();
  }
}
