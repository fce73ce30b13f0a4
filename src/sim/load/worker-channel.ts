/** IPC between the main process of a load test and its workers, over Node's channel. */
import type { ChildProcess } from 'node:child_process';
import { errorMessage, MeteError } from '../../base/errors.js';
import type { SampleDetail, WorkerSample } from './measures.js';
import { createWorker, type LoadWorker, type WorkerOptions } from './load-worker.js';
import type { Setup } from './scenarios.js';
import type { Workload } from '../workloads/model/workload.js';

/** The work of one worker. */
export interface WorkerTask extends Omit<WorkerOptions, 'workload' | 'seed' | 'turnover' | 'onFault'> {
  readonly setup: Setup;
  /** The master outlives the test, so agents and frameworks must unregister at the end. */
  readonly leaves: boolean;
}

type Command =
  | { readonly type: 'open'; readonly task: WorkerTask }
  | { readonly type: 'follow'; readonly master: string }
  | { readonly type: 'prepare' }
  | { readonly type: 'begin'; readonly startMs: number }
  | { readonly type: 'submitOne' }
  | { readonly type: 'stop'; readonly withdraw: boolean }
  | { readonly type: 'sample'; readonly detail: SampleDetail };

type Reply = { readonly sample: WorkerSample } | { readonly fault: string };

/** A worker in another process. */
export interface RemoteWorker extends Pick<LoadWorker, 'follow' | 'prepare' | 'begin' | 'submitOne' | 'stop'> {
  /** As in LoadWorker. Throws MeteError UNAVAILABLE if the process has exited. */
  readonly sample: (detail: SampleDetail) => Promise<WorkerSample>;
}

export function openRemoteWorker(child: ChildProcess, task: WorkerTask, onFault: (text: string) => void): RemoteWorker {
  const waiting: { resolve: (sample: WorkerSample) => void; reject: (error: MeteError) => void }[] = [];
  const send = (command: Command): void => {
    // `connected` is still true just after a kill; the 'exit' event then rejects pending samples.
    if (child.connected) child.send(command, () => undefined);
  };
  child.on('message', (message) => {
    const answer = message as Reply;
    if ('sample' in answer) waiting.shift()?.resolve(answer.sample);
    else onFault(answer.fault);
  });
  child.once('exit', () => {
    for (const { reject } of waiting.splice(0)) reject(workerExited(task.worker));
  });
  send({ type: 'open', task });
  return {
    follow: (master) => send({ type: 'follow', master }),
    prepare: () => send({ type: 'prepare' }),
    begin: (startMs) => send({ type: 'begin', startMs }),
    submitOne: () => send({ type: 'submitOne' }),
    stop: (withdraw) => send({ type: 'stop', withdraw }),
    sample: (detail) =>
      new Promise((resolve, reject) => {
        if (!child.connected) return reject(workerExited(task.worker));
        waiting.push({ resolve, reject });
        send({ type: 'sample', detail });
      }),
  };
}

function workerExited(worker: number): MeteError {
  return new MeteError('UNAVAILABLE', {
    field: 'load generator process',
    value: worker,
    reason: 'it has exited',
    hint: 'use fewer agents, or more --processes',
  });
}

/** Runs a worker for the parent process; the returned function stops it. `open` returns the workload of a setup. */
export function serveParent(open: (setup: Setup) => Promise<Workload>): () => void {
  let worker: LoadWorker | null = null;
  let leaves = false;
  const reply = (answer: Reply): void => {
    if (process.connected) process.send?.(answer);
  };
  const onFault = createFaultLimiter((fault) => reply({ fault }));
  const handle = async (command: Command): Promise<void> => {
    if (command.type === 'open') {
      const { setup, ...task } = command.task;
      const { parameters: turnover, seed } = setup;
      worker = createWorker({ ...task, workload: await open(setup), seed, turnover, onFault });
      ({ leaves } = task);
    } else if (command.type === 'follow') worker?.follow(command.master);
    else if (command.type === 'prepare') worker?.prepare();
    else if (command.type === 'begin') worker?.begin(command.startMs);
    else if (command.type === 'submitOne') worker?.submitOne();
    else if (command.type === 'stop') worker?.stop(command.withdraw);
    else if (worker !== null) reply({ sample: worker.sample(command.detail) });
  };
  // In order: a trace is read before the commands that follow.
  let handled = Promise.resolve();
  process.on('message', (message) => {
    handled = handled
      .then(() => handle(message as Command))
      .catch((error: unknown) => {
        reply({ fault: errorMessage(error) });
        process.exitCode = 1;
        process.disconnect?.(); // the parent reports that this process has gone
      });
  });
  return () => worker?.close(leaves);
}

/** Maximum number of reported faults: they often come by the thousand. */
const MAX_FAULTS = 5;

function createFaultLimiter(reply: (text: string) => void): (error: unknown) => void {
  let count = 0;
  return (error) => {
    if (++count > MAX_FAULTS) return;
    reply(errorMessage(error));
    if (count === MAX_FAULTS) reply('further errors of this process are not shown');
  };
}
