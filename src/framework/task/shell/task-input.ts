/** Sends the input of a client to the command of a task, at the pace at which the command reads it. */
import { request as httpRequest, type RequestOptions } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { clientOptions } from '../../../platform/tls/tls.js';
import type { TaskOutputOptions } from './task-output.js';

export interface TaskInputOptions extends Pick<TaskOutputOptions, 'agent' | 'frameworkId' | 'executorId' | 'tls'> {
  readonly authorization?: string | undefined;
  readonly input: AsyncIterable<Uint8Array>;
  /** Aborted when the task has ended. */
  readonly signal: AbortSignal;
}

const RETRY_MS = 200;
const GONE = 410;

interface Answer {
  readonly status: number;
  readonly text: string;
}

function post(url: string, data: Uint8Array, { authorization, tls, signal }: TaskInputOptions): Promise<Answer> {
  const headers = {
    'content-type': 'application/octet-stream',
    'content-length': data.length,
    ...(authorization === undefined ? {} : { authorization }),
  };
  const options: RequestOptions = { method: 'POST', headers, signal };
  return new Promise((resolve, reject) => {
    const request =
      tls === undefined
        ? httpRequest(`http://${url}`, options)
        : httpsRequest(`https://${url}`, { ...options, agent: false, ...clientOptions(tls) });
    request.on('error', reject).on('response', (response) => {
      let text = '';
      response
        .setEncoding('utf8')
        .on('data', (piece: string) => (text += piece))
        .on('error', reject);
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
    });
    request.end(data);
  });
}

/**
 * Resolves when the command has all input or has ended; to the reason if the agent rejects the input. An agent that
 * restarts gets the data again.
 */
export async function sendInput(options: TaskInputOptions): Promise<string | null> {
  const { agent, frameworkId, executorId, input, signal } = options;
  let position = 0;
  const send = async (data: Uint8Array, isLast: boolean): Promise<string | null> => {
    const query = { framework_id: frameworkId, executor_id: executorId, position: String(position) };
    const url = `${agent}/input?${new URLSearchParams({ ...query, last: String(isLast) }).toString()}`;
    while (!signal.aborted) {
      const answer = await post(url, data, options).catch(() => null);
      if (answer?.status === 200 || answer?.status === GONE) {
        position += data.length;
        return null;
      }
      // The agent does not respond, or has not recovered yet.
      if (answer !== null && answer.status < 500) return answer.text.trim() || `status ${answer.status}`;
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
