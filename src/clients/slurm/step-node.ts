/** The tasks on one node, as srun sees them. They are the same whether they run here or behind a connection. */
import type { Readable } from 'node:stream';
import type { Environment } from './environment.js';
import { SlurmError } from './errors.js';
import type { Order, OutputStream, Report, TaskLaunch, TaskOrder, Variables } from './step-messages.js';
import { TaskRunner } from './task-runner.js';

export interface NodeLink {
  send(order: Order): void;
  /** Resolves when the link has closed. `isOrderly`: after `finish` has been delivered, if that is possible. */
  close(isOrderly: boolean): Promise<void>;
}

/** `fail`: the tasks of the node are lost. */
export type OpenLink = (receive: (report: Report) => void, fail: (error: Error) => void) => NodeLink;

export interface TaskHandlers {
  /** More output of the stream follows when the promise has resolved. */
  readonly output: (stream: OutputStream, data: Uint8Array) => Promise<void>;
  readonly pmi?: (data: Uint8Array) => void;
  readonly needsPmix?: () => void;
}

export interface RunningTask {
  /** Resolves to its exit status after its last output. Rejects if it has not started, or is lost. */
  readonly ended: Promise<number>;
  readonly send: (order: TaskOrder) => void;
  /** Passes a stream on as its input, until the stream or the task ends. */
  readonly feed: (input: Readable) => void;
}

interface Entry extends TaskHandlers {
  readonly resolve: (status: number) => void;
  readonly reject: (error: Error) => void;
  input?: Readable;
}

/** Runs tasks as children of this process. */
export function localLink(environment: Environment): OpenLink {
  return (receive) => {
    const runner = new TaskRunner(environment, receive);
    process.once('exit', () => runner.kill());
    return { send: (order) => runner.handle(order), close: () => Promise.resolve() };
  };
}

export class StepNode {
  private readonly link: NodeLink;
  private readonly running = new Map<number, Entry>();
  private next = 0;
  private failure: Error | null = null;
  private isFinished = false;
  private closed = Promise.resolve();

  constructor(
    private readonly host: string,
    open: OpenLink,
  ) {
    this.link = open(
      (report) => this.receive(report),
      (error) => this.fail(error),
    );
  }

  /** Sets variables for all tasks that follow. */
  export(env: Variables): void {
    this.link.send({ type: 'export', env });
  }

  start(launch: TaskLaunch, handlers: TaskHandlers): RunningTask {
    const task = this.next++;
    const ended = new Promise<number>((resolve, reject) => this.running.set(task, { ...handlers, resolve, reject }));
    const entry = this.running.get(task)!;
    const send = (order: TaskOrder): void => this.send(task, order);

    const feed = (input: Readable): void => {
      entry.input = input;
      input.once('end', () => send({ type: 'end-input' }));
      input.on('data', (data: Buffer) => {
        input.pause();
        send({ type: 'input', data });
      });
    };

    if (this.failure === null) send({ type: 'start', launch });
    else this.fail(this.failure);
    return { ended, send, feed };
  }

  /** No other task follows. The link closes when the last one has ended. */
  finish(): void {
    this.isFinished = true;
    this.closeIfDone();
  }

  /** Gives up the tasks that still run, and resolves when the link has closed. */
  async close(): Promise<void> {
    if (this.running.size > 0 || !this.isFinished) await this.link.close(false);
    await this.closed;
  }

  private send(task: number, order: TaskOrder): void {
    if (this.running.has(task)) this.link.send({ ...order, task });
  }

  private receive(report: Report): void {
    const { task } = report;
    const entry = this.running.get(task);
    if (entry === undefined) return;

    if (report.type === 'output') {
      const { stream, data } = report;
      entry.output(stream, data).then(() => this.send(task, { type: 'output-taken', stream }), entry.reject);
    } else if (report.type === 'input-taken') entry.input?.resume();
    else if (report.type === 'pmi') entry.pmi?.(report.data);
    else if (report.type === 'needs-pmix') entry.needsPmix?.();
    else {
      if (report.type === 'exited') entry.resolve(report.status);
      else entry.reject(new SlurmError(`${this.host}: cannot start a task: ${report.reason}`));
      this.running.delete(task);
      this.closeIfDone();
    }
  }

  private closeIfDone(): void {
    if (!this.isFinished || this.running.size > 0) return;
    this.link.send({ type: 'finish' });
    this.closed = this.link.close(true);
  }

  private fail(error: Error): void {
    this.failure = error;
    for (const { reject } of this.running.values()) reject(error);
    this.running.clear();
  }
}
