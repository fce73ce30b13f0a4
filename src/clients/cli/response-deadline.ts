/** Limits the pauses of HTTP responses, not the whole: lists of large clusters and directories take long. */
import { startTimer } from '../../base/long-timer.js';
import type { HttpResponse } from '../../platform/tls/fetch.js';

/** Aborts a request after a time, or with `cancel`. */
export interface Deadline {
  readonly signal: AbortSignal;
  readonly start: () => void;
  readonly stop: () => void;
  readonly abort: () => void;
}

export function deadlineAfter(timeoutMs: number, cancel?: AbortSignal): Deadline {
  const controller = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const abort = (): void => controller.abort();
  const stop = (): void => {
    clearTimeout(timer);
    cancel?.removeEventListener('abort', abort);
  };
  return {
    signal: controller.signal,
    start: () => {
      stop();
      timer = startTimer(() => controller.abort(new Error('timeout')), timeoutMs);
      cancel?.addEventListener('abort', abort);
      if (cancel?.aborted === true) abort();
    },
    stop,
    abort,
  };
}

/** The whole response. Each chunk starts the deadline again. */
export async function textOf(response: HttpResponse, deadline: Deadline): Promise<string> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of response.body) {
    chunks.push(chunk);
    deadline.start();
  }
  return Buffer.concat(chunks).toString();
}
