/**
 * Node ignores SIGPIPE, so a command has to notice that its output has no reader any more, as in `mete run … | head`.
 * A command with work in progress stops that work, and the program then exits as if the signal had killed it.
 */
const listeners = new Set<() => void>();

/** Calls `stop` when the output cannot be written any more. Returns a function that removes the listener. */
export function onClosedOutput(stop: () => void): () => void {
  listeners.add(stop);
  return () => void listeners.delete(stop);
}

/** Stops the work in progress. Returns false if there is none. */
export function closeOutput(): boolean {
  const stops = [...listeners];
  listeners.clear();
  for (const stop of stops) stop();
  return stops.length > 0;
}

/** Runs work that needs no cleanup, but whose exit status must not say that it has succeeded if it was cut short. */
export async function untilClosedOutput<T>(work: () => Promise<T>): Promise<T> {
  const remove = onClosedOutput(() => process.exit());
  try {
    return await work();
  } finally {
    remove();
  }
}
