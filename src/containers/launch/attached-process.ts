/** A process whose input and output are streams, such as the command of an operator in the container of a task. */
import type { ChildProcess, ChildProcessWithoutNullStreams } from 'node:child_process';
import { closeSync } from 'node:fs';
import type { Readable, Writable } from 'node:stream';
import { MeteError } from '../../base/errors.js';
import { type Child, spawnChild } from './child.js';
import { type Command, programOf } from './command.js';
import { killAll, type Marks } from '../processes/members.js';
import { openChildPipes } from './named-pipes.js';
import { checkStart, startFailure } from './start-failure.js';
import { waitStatus } from './wait-status.js';
import { findLauncher } from './program.js';

export interface WindowSize {
  readonly rows: number;
  readonly columns: number;
}

export interface AttachedProcess {
  /** On a terminal stderr is empty. */
  readonly stdout: Readable;
  readonly stderr: Readable;
  /** Resolves to the wait status. */
  readonly ended: Promise<number>;
  /** Resolves when the process can take more. */
  write(data: Uint8Array): Promise<void>;
  /** The end of its input. */
  endInput(): void;
  resize(size: WindowSize): void;
  /** Kills it and everything that it has started. */
  kill(): void;
}

export function writeTo(stream: Writable, data: Uint8Array): Promise<void> {
  return new Promise((resolve) => {
    // A process may end without reading its input.
    if (stream.destroyed || stream.write(data)) return resolve();
    const done = (): void => {
      stream.off('drain', done).off('close', done);
      resolve();
    };
    stream.on('drain', done).on('close', done);
  });
}

/** Frames for the terminal; native/launcher/terminal.h describes them. */
const HEAD_BYTES = 3;
const MAX_FRAME_BYTES = 0xffff;

function frameOf(type: number, data: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(HEAD_BYTES + data.length);
  frame[0] = type;
  frame.writeUInt16LE(data.length, 1);
  frame.set(data, HEAD_BYTES);
  return frame;
}

/** Input for the program on a terminal. */
export function inputFrames(data: Uint8Array): Buffer {
  const frames: Buffer[] = [];
  for (let at = 0; at < data.length; at += MAX_FRAME_BYTES) {
    frames.push(frameOf(0, data.subarray(at, at + MAX_FRAME_BYTES)));
  }
  return Buffer.concat(frames);
}

export function sizeFrame({ rows, columns }: WindowSize): Buffer {
  const data = Buffer.allocUnsafe(4);
  data.writeUInt16LE(rows & 0xffff);
  data.writeUInt16LE(columns & 0xffff, 2);
  return frameOf(1, data);
}

/** The words that run a program on a terminal. Throws MeteError NOT_AVAILABLE without a native launcher. */
export function terminalWords(program: string, argv: readonly string[], { rows, columns }: WindowSize): string[] {
  const launcher = findLauncher();
  if (launcher === null) {
    throw new MeteError('NOT_AVAILABLE', {
      field: 'tty',
      value: `${columns}x${rows}`,
      reason: 'mete cannot open terminals on this machine: its native launcher is not built',
      hint: 'build it with npm run build, or run the command without a terminal',
    });
  }
  return [launcher, '--terminal', String(rows), String(columns), program, ...argv];
}

function onTerminal(command: Command, size: WindowSize): Command {
  const { program, argv } = programOf(command);
  const words = terminalWords(program, argv, size);
  return { shell: false, value: words[0]!, arguments: words };
}

/**
 * Starts a child with streams, on a terminal of this size if one is given. `variable` is one of its variables, by which
 * its members are found. Rejects with MeteError.
 */
export async function attachChild(child: Child, variable: string, size: WindowSize | null): Promise<AttachedProcess> {
  checkStart(child);
  const what = size === null ? child : { ...child, command: onTerminal(child.command, size) };
  // A terminal has names of its own.
  const pipes = size === null ? await openChildPipes(child.user).catch(() => null) : null;
  const started: ChildProcess = spawnChild(what, { stdio: pipes?.files ?? ['pipe', 'pipe', 'pipe'], detached: true });
  for (const file of pipes?.files ?? []) closeSync(file);
  const { pid } = started;
  if (pid === undefined) {
    for (const stream of pipes === null ? [] : [pipes.stdin, pipes.stdout, pipes.stderr]) stream.destroy();
    throw startFailure(child, await new Promise<Error>((resolve) => started.once('error', resolve)));
  }
  const { stdin, stdout, stderr } = pipes ?? (started as ChildProcessWithoutNullStreams);
  for (const emitter of [started, stdin]) emitter.on('error', () => undefined);
  const marks: Marks = { variable, sessions: new Set([pid]) };
  const ended = new Promise<number>((resolve) => {
    started.once('exit', (code, signal) => resolve(waitStatus(code, signal)));
  });
  // Others that it has started end with it, as in Mesos. They may keep its output open.
  void ended.then(() => killAll(marks));
  return {
    stdout,
    stderr,
    ended,
    write: (data) => writeTo(stdin, size === null ? data : inputFrames(data)),
    endInput: () => stdin.end(),
    resize: (now) => void (size !== null && writeTo(stdin, sizeFrame(now))),
    kill: () => void killAll(marks),
  };
}
