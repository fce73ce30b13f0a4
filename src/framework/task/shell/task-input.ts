/** Sends the input of a client to the command of a task, at the pace at which the command reads it. */
import { globalAgent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { defined } from '../../../base/defined.js';
import { StatusError } from '../../../platform/http/read-remote-file.js';
import { sendRequest } from '../../../platform/tls/fetch.js';
import type { AgentWay } from './agent-reader.js';
import type { TaskOutputOptions } from './task-output.js';

export interface TaskInputOptions extends Omit<TaskOutputOptions, 'onOutput'> {
  readonly input: AsyncIterable<Uint8Array>;
  /** Aborted when the task has ended. */
  readonly signal: AbortSignal;
}

const RETRY_MS = 200;
const GONE = 410;

/** Throws StatusError unless the agent takes the data, or the command has ended. */
async function post(
  url: string,
  body: Uint8Array,
  { authorization, tls }: AgentWay,
  signal: AbortSignal,
): Promise<void> {
  const headers = { 'content-type': 'application/octet-stream', ...defined({ authorization }) };
  const request = { method: 'POST', headers, body, signal, server: 'agent' } as const;
  const response = await sendRequest(tls, `${tls === null ? 'http' : 'https'}://${url}`, {
    ...request,
    pool: tls === null ? globalAgent : undefined,
  });
  const text = await response.text();
  if (response.status !== 200 && response.status !== GONE) throw new StatusError(response.status, text);
}

/**
 * Resolves when the command has all input or has ended; to the reason if the agent rejects the input. An agent that
 * restarts gets the data again.
 */
export async function sendInput(options: TaskInputOptions): Promise<string | null> {
  const { agent, frameworkId, executorId, authenticated, input, signal } = options;
  let position = 0;
  const send = async (data: Uint8Array, isLast: boolean): Promise<string | null> => {
    const query = { framework_id: frameworkId, executor_id: executorId, position: String(position) };
    const url = `${agent}/input?${new URLSearchParams({ ...query, last: String(isLast) }).toString()}`;
    while (!signal.aborted) {
      try {
        await authenticated((way) => post(url, data, way, signal));
        position += data.length;
        return null;
      } catch (error) {
        // Otherwise the agent does not respond, or has not recovered yet.
        if (error instanceof StatusError && error.status < 500) return error.message;
      }
      await sleep(RETRY_MS);
    }
    return null;
  };
  for await (const data of input) {
    const refusal = signal.aborted ? null : await send(data, false);
    if (refusal !== null) return refusal;
    if (signal.aborted) return null;
  }
  return send(new Uint8Array(), true);
}
