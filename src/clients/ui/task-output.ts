/** Reads the output of one task from its agent: the end of `stdout` and `stderr`, and then what is new. */
import type { AgentJson, TaskJson } from '../../protocol/master-responses.js';
import { awaitsRunId, directoriesOf, LIVE_STATES, runIdOf, runsAfter, runsOf } from '../columns/tasks.js';
import { agentOf } from '../common/runs.js';
import { filesOf } from './agent-client.jsx';
import { type FileSource, fileQuery, sizeOf } from './file-source.js';
import { browse } from './files.jsx';
import { isNotFound, readMaster, type RequestError } from './http-client.js';

export const STREAMS = ['stdout', 'stderr'] as const;
export type Stream = (typeof STREAMS)[number];

/** A line without an end counts as whole from this length on, so that a progress bar does not grow for ever. */
const MAX_LINE_LENGTH = 64 * 1024;

export interface OutputLine {
  readonly stream: Stream;
  readonly text: string;
  /** It is no output, but stands for bytes that were skipped. */
  readonly isGap?: true;
}

/** One file of a task. */
export class OutputFile {
  /** The last line, while it has no end. */
  rest = '';
  /** Whether some of its text was skipped. */
  isCut = false;
  private position = 0;
  private decoder = new TextDecoder();

  constructor(
    readonly stream: Stream,
    readonly path: string,
    /** Whether the agent has moved older text to other files. */
    public isRotated: boolean,
  ) {}

  /** Returns the lines that have ended since the last call; of more than `maxBytes` only the last. Throws RequestError. */
  async read(files: FileSource, maxBytes: number): Promise<OutputLine[]> {
    const { stream, path } = this;
    const size = await sizeOf(files, path);
    // A rotated file begins again.
    const hasShrunk = size < this.position;
    const from = Math.max(hasShrunk ? 0 : this.position, size - maxBytes);
    const bytes = from === size ? new Uint8Array() : await files.requestBytes(fileQuery('download', path), from, size);

    const lines: OutputLine[] = [];
    if (hasShrunk || from > this.position) {
      lines.push(...this.end(), { stream, text: `Some of ${stream} is left out here.`, isGap: true });
      this.isCut = true;
      this.isRotated ||= hasShrunk;
      this.decoder = new TextDecoder();
    }
    this.position = from + bytes.length;
    const texts = (this.rest + this.decoder.decode(bytes, { stream: true })).split('\n');
    this.rest = texts.at(-1)!.length < MAX_LINE_LENGTH ? texts.pop()! : '';
    return lines.concat(texts.map((text) => ({ stream, text })));
  }

  /** Returns the line without an end, if there is one. */
  end(): OutputLine[] {
    const { stream, rest: text } = this;
    this.rest = '';
    return text === '' ? [] : [{ stream, text }];
  }
}

/** `read`: its files were found. `waiting`: it has none yet. `removed`: it has ended, and has none. */
export type OutputState = 'loading' | 'read' | 'waiting' | 'removed' | 'no agent' | 'failed';

export class TaskOutput {
  state: OutputState = 'loading';
  /** Why the state is `failed`. */
  error: RequestError | null = null;
  agent: AgentJson | undefined;
  files: readonly OutputFile[] = [];
  /** The task has ended, and all of its output was read. */
  isDone = false;
  /** Lines that the caller has not taken yet. */
  private lines: OutputLine[] = [];
  /** The run that `files` belong to. */
  private run: TaskJson | null = null;
  private isAgentKnown = false;
  private reading: Promise<void> | null = null;

  /** The caller keeps `task` up to date. */
  constructor(public task: TaskJson) {}

  /** Reads what is new, unless an earlier call still does. `isReplaced`: the task writes no more. It never rejects. */
  read(maxBytes: number, isReplaced: boolean): Promise<void> {
    if (this.isDone) return Promise.resolve();

    const { state } = this.task;
    const isOver = isReplaced || !(LIVE_STATES.has(state) || state === 'TASK_UNREACHABLE');
    return (this.reading ??= this.readFiles(maxBytes, isOver)
      .catch((error: RequestError) => {
        [this.state, this.error] = ['failed', error];
        // The agent may return at another address.
        this.isAgentKnown = false;
      })
      .finally(() => (this.reading = null)));
  }

  /** A read may end between two polls. Its lines then wait here, although the state says that it is over. */
  get hasNewLines(): boolean {
    return this.lines.length > 0;
  }

  takeLines(): OutputLine[] {
    return this.lines.splice(0);
  }

  private async readFiles(maxBytes: number, isOver: boolean): Promise<void> {
    if (!this.isAgentKnown) this.agent = await agentOf(readMaster, this.task);
    this.isAgentKnown = this.agent !== undefined;
    if (this.agent === undefined) {
      this.state = 'no agent';
      return;
    }

    const source = filesOf(this.agent);
    const { task } = this;
    if (this.run === null || runIdOf(this.run) === undefined) this.run = runsOf(task).at(-1)!;
    for (const next of runsAfter(this.run, task)) {
      await this.readRun(source, this.run, maxBytes, true);
      [this.run, this.files] = [next, []];
    }
    await this.readRun(source, this.run, maxBytes, isOver);
    this.isDone = isOver;
  }

  private async readRun(source: FileSource, run: TaskJson, maxBytes: number, isOver: boolean): Promise<void> {
    try {
      if (this.files.length === 0 && !awaitsRunId(run)) this.files = await this.findFiles(source, run, isOver);
      for (const file of this.files)
        this.lines = this.lines.concat(await file.read(source, maxBytes), isOver ? file.end() : []);
      this.state = this.files.length > 0 ? 'read' : isOver ? 'removed' : 'waiting';
    } catch (error) {
      if (!isNotFound(error)) throw error;
      this.state = isOver || this.files.length > 0 ? 'removed' : 'waiting';
    }
  }

  /** A task that starts may have only one of its files yet; then none is returned. */
  private async findFiles(source: FileSource, run: TaskJson, isOver: boolean): Promise<OutputFile[]> {
    const paths = (await browse(source, directoriesOf(run))).map(({ path }) => path);
    const files = STREAMS.flatMap((stream) => {
      const path = paths.find((one) => one.endsWith(`/${stream}`));
      return path === undefined ? [] : new OutputFile(stream, path, paths.includes(`${path}.1`));
    });
    return isOver || this.task.state === 'TASK_RUNNING' || files.length === STREAMS.length ? files : [];
  }
}
