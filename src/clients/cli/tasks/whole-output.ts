/**
 * Prints the output of many tasks, each in one piece and in the given order. The output stays on the agents until its
 * turn, so the client needs little memory and no disk.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { MeteError } from '../../../base/errors.js';
import { LogReader } from '../../../platform/http/log-reader.js';
import type { LineSource } from '../../../platform/system/line-merger.js';
import { MAX_OUTPUT_DIRECTORIES } from '../../../protocol/agent-responses.js';
import type { TaskJson } from '../../../protocol/master-responses.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { directoriesOf } from '../../columns/tasks.js';
import type { CommandContext } from '../context.js';
import { printableCell } from '../table.js';
import type { AgentFiles } from './agent-files.js';
import type { Output } from './output-reader.js';
import { hasStarted, noSandbox, removedText, type TaskAgents } from './sandbox.js';

/** So many tasks are read before their turn, each up to so many bytes of a stream. */
const READ_AHEAD_TASKS = 16;
const READ_AHEAD_BYTES = 256 * 1024;
const RETRY_MS = 500;

const STREAMS = ['stdout', 'stderr'] as const;

export interface WholeOutputOptions {
  readonly agents: TaskAgents;
  readonly streams: readonly Output['name'][];
  /** Where a stream of a task goes. It is ended after its last output. */
  readonly open: (task: TaskJson, stream: Output['name']) => LineSource;
  /** How long to retry an agent that does not respond; it may be restarting. */
  readonly retryMs: number;
  readonly signal?: AbortSignal | undefined;
}

/** A stream of a task that is not empty, or was removed. */
interface Stream {
  readonly name: Output['name'];
  readonly path: string;
  /** Where it ended when it was listed. */
  readonly end: number;
  /** The position after the data that was read. */
  position: number;
  readonly ahead: Uint8Array[];
  /** Bytes that the rotation of logs has removed. */
  missing: number;
  /** Its file is gone, as after `rm *` in the task. */
  readonly isRemoved?: boolean;
}

export class WholeOutput {
  /** False if output could not be read. */
  isComplete = true;
  /** Whether a task had a stream that was not empty and not wanted. */
  hasOtherOutput = false;
  /** By agent, since when it fails. */
  private readonly failingMs = new Map<string, number>();

  constructor(
    private readonly options: WholeOutputOptions,
    private readonly context: CommandContext,
  ) {}

  /** Reports missing output on standard error. Throws only if the signal is aborted. */
  async print(tasks: readonly TaskJson[]): Promise<void> {
    for (let at = 0; at < tasks.length; at += MAX_OUTPUT_DIRECTORIES) {
      await this.printBatch(tasks.slice(at, at + MAX_OUTPUT_DIRECTORIES));
    }
  }

  private async printBatch(tasks: readonly TaskJson[]): Promise<void> {
    const byAgent = [...Map.groupBy(tasks, ({ slave_id }) => slave_id)];
    const short = new Map(byAgent.map(([agentId, own]) => [agentId, this.readShort(own)]));
    const reads: Promise<Stream[]>[] = [];
    let started = 0;

    for (const task of tasks) {
      while (reads.length < READ_AHEAD_TASKS && started < tasks.length) {
        const next = tasks[started++]!;
        const read = short.get(next.slave_id)!.then((found) => found.get(next) ?? this.readAhead(next));
        // Its error is handled at its turn.
        read.catch(() => undefined);
        reads.push(read);
      }

      this.options.signal?.throwIfAborted();
      try {
        for (const stream of await reads.shift()!) await this.printStream(task, stream);
      } catch (error) {
        if (!(error instanceof MeteError)) throw error;
        this.reportMissing(task, error.reason);
      }
    }
  }

  private reportMissing({ name }: TaskJson, reason: string): void {
    this.context.err(`mete: output of ${printableCell(name)} is missing: ${reason}`);
    this.isComplete = false;
  }

  /** The streams of those tasks of one agent that it can send in one response. Never rejects. */
  private async readShort(tasks: readonly TaskJson[]): Promise<Map<TaskJson, Stream[]>> {
    const found = new Map<TaskJson, Stream[]>();
    if (this.failingMs.has(tasks[0]!.slave_id)) return found;

    const directories = tasks.map((task) => directoriesOf(task)[0]!);
    // The reads of single tasks retry, and report what fails.
    const outputs = await this.options.agents
      .filesOf(tasks[0]!)
      .then((files) => files.readShort(directories))
      .catch(() => []);

    for (const [i, output] of outputs.entries()) {
      if (output === null) continue;

      const names = STREAMS.filter((name) => output[name] !== '' && this.isWanted(name));
      const streams = names.map((name): Stream => {
        const bytes = Buffer.from(output[name], 'base64');
        const end = bytes.length;
        return { name, path: `${directories[i]}/${name}`, end, position: end, ahead: [bytes], missing: 0 };
      });
      found.set(tasks[i]!, streams);
    }
    return found;
  }

  /** Call it for a stream that is not empty. */
  private isWanted(name: Output['name']): boolean {
    const isWanted = this.options.streams.includes(name);
    this.hasOtherOutput ||= !isWanted;
    return isWanted;
  }

  private async readAhead(task: TaskJson): Promise<Stream[]> {
    const streams = await this.withAgent(task, (files) => this.list(files, task));

    for (const stream of streams) {
      if (stream.end <= READ_AHEAD_BYTES) await this.read(task, stream, (bytes) => void stream.ahead.push(bytes));
    }
    return streams;
  }

  private async list(files: AgentFiles, task: TaskJson): Promise<Stream[]> {
    for (const directory of directoriesOf(task)) {
      const entries = await files.list(directory);
      if (entries === null) continue;

      const sizes = new Map(entries.map(({ path, size }) => [path.slice(path.lastIndexOf('/') + 1), size]));
      const streams: Stream[] = [];
      for (const name of STREAMS) {
        const path = `${directory}/${name}`;
        const isRotated = sizes.has(`${name}.1`);
        // The rotation of a running task's log renames the file before it creates the next one.
        const isRemoved = !sizes.has(name) && hasStarted(task) && (!isRotated || isTerminal(task.state));
        if (isRemoved && this.options.streams.includes(name)) {
          streams.push({ name, path, end: 0, position: 0, ahead: [], missing: 0, isRemoved });
          continue;
        }

        const size = sizes.get(name) ?? 0;
        if ((size === 0 && !isRotated) || !this.isWanted(name)) continue;

        const end = isRotated ? await files.readLog(path, { position: -1 }, () => undefined) : size;
        streams.push({ name, path, end, position: 0, ahead: [], missing: 0 });
      }
      return streams;
    }
    throw noSandbox(task);
  }

  /** Reads the rest of a stream. After a failure it continues where it was. */
  private async read(task: TaskJson, stream: Stream, write: Output['write']): Promise<void> {
    if (stream.position >= stream.end) return;

    await this.withAgent(task, (files) => {
      const reader = new LogReader(files, stream.path, stream.position);
      return reader.read((bytes) => {
        stream.missing += Math.max(0, reader.position - bytes.length - stream.position);
        stream.position = reader.position;
        // A reader that has left would otherwise be sent the rest of a large file.
        return this.options.signal?.aborted === true
          ? Promise.reject(this.options.signal.reason as Error)
          : write(bytes);
      }, stream.end);
    });
  }

  private async printStream(task: TaskJson, stream: Stream): Promise<void> {
    const source = this.options.open(task, stream.name);
    try {
      for (const bytes of stream.ahead) await source.write(bytes);
      await this.read(task, stream, source.write);
    } finally {
      await source.end();
    }

    const { isRemoved = false } = stream;
    if (stream.missing === 0 && !isRemoved) return;

    const rotated = `the agent has rotated away ${stream.missing} bytes of ${stream.name} (--container-log-max)`;
    const reason = isRemoved ? removedText(stream.name) : rotated;
    if (stream.name === 'stdout') this.reportMissing(task, reason);
    else this.context.err(`mete: ${printableCell(task.name)}: ${reason}`);
  }

  /** Retries until the agent has failed for `retryMs`, so a dead agent delays its tasks once, not once each. */
  private async withAgent<T>(task: TaskJson, use: (files: AgentFiles) => Promise<T>): Promise<T> {
    const { agents, retryMs, signal } = this.options;

    for (let attempt = 0; ; attempt++) {
      try {
        const result = await use(await agents.filesOf(task));
        this.failingMs.delete(task.slave_id);
        return result;
      } catch (error) {
        signal?.throwIfAborted();
        agents.forget(task);
        if (!(error instanceof MeteError) || error.code !== 'UNAVAILABLE') throw error;

        const sinceMs = this.failingMs.get(task.slave_id) ?? performance.now();
        this.failingMs.set(task.slave_id, sinceMs);
        if (performance.now() - sinceMs > retryMs) throw error;
      }

      // The first failure may be that of a reused connection which the agent has closed.
      await sleep(attempt === 0 ? 0 : RETRY_MS, undefined, { signal });
    }
  }
}
