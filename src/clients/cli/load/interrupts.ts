/** How SIGINT, SIGTERM and SIGHUP end a load test. A second signal exits immediately. */
import { tolerateLostTerminal } from '../../../platform/system/lost-terminal.js';
import { ExitCode } from '../context.js';
import { createCancelController } from '../interrupts.js';
import { CancelledError } from '../report-error.js';

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

export interface Interrupts {
  /** Aborted by a signal while no test is measuring. */
  readonly start: AbortSignal;
  /** From now on, a signal ends the test with the results so far. Throws CancelledError if there was one. */
  readonly begin: () => void;
  /** The test has its results; another one may start. */
  readonly end: () => void;
  readonly isStopped: () => boolean;
  readonly close: () => void;
}

export function watchSignals(): Interrupts {
  const start = createCancelController();
  let isMeasuring = false;
  let isStopped = false;
  const onSignal = (signal: NodeJS.Signals): void => {
    // A terminal that closes may send SIGHUP twice.
    if (isStopped && signal !== 'SIGHUP') process.exit(ExitCode.CANCELLED);
    isStopped = true;
    if (!isMeasuring) start.abort(new CancelledError());
  };
  for (const signal of SIGNALS) process.on(signal, onSignal);
  tolerateLostTerminal();

  return {
    start: start.signal,
    begin: () => {
      start.signal.throwIfAborted();
      isMeasuring = true;
    },
    end: () => {
      isMeasuring = false;
      if (isStopped) start.abort(new CancelledError());
    },
    isStopped: () => isStopped,
    close: () => SIGNALS.forEach((signal) => process.off(signal, onSignal)),
  };
}
