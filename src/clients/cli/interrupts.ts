/** Ctrl-C: SIGINT and SIGTERM cancel the work of a command, which then cleans up, instead of ending the process. */
import { setMaxListeners } from 'node:events';
import { onClosedOutput } from './closed-output.js';
import { CancelledError } from './report-error.js';

/** Its signal may have many listeners, such as one for each process that a command starts. */
export function createCancelController(): AbortController {
  const cancel = new AbortController();
  setMaxListeners(0, cancel.signal);
  return cancel;
}

/** Runs `work` with a controller that SIGINT, SIGTERM and a closed output abort with a CancelledError. */
export async function cancellable<T>(work: (cancel: AbortController) => Promise<T>): Promise<T> {
  const cancel = createCancelController();
  const onSignal = (): void => cancel.abort(new CancelledError());
  process.on('SIGINT', onSignal).on('SIGTERM', onSignal);
  const remove = onClosedOutput(onSignal);
  try {
    return await work(cancel);
  } catch (error) {
    // Node's timers and streams reject with an AbortError of their own.
    throw cancel.signal.aborted && (error as Error).name === 'AbortError' ? cancel.signal.reason : error;
  } finally {
    remove();
    process.off('SIGINT', onSignal).off('SIGTERM', onSignal);
  }
}
