/**
 * One listener for each AbortSignal. Node warns above ten listeners, and adding one takes time for each other one. It
 * goes with the last reaction: Node does not collect a signal of `AbortSignal.timeout` or `any` that has a listener.
 */
const listeners = new WeakMap<AbortSignal, { reactions: Set<() => void>; listener: () => void }>();

/** Calls `react` when the signal is aborted, unless the returned function was called before. */
export function onAbort(signal: AbortSignal, react: () => void): () => void {
  let entry = listeners.get(signal);
  if (entry === undefined) {
    const all = new Set<() => void>();
    entry = { reactions: all, listener: () => all.forEach((each) => each()) };
    listeners.set(signal, entry);
    signal.addEventListener('abort', entry.listener, { once: true });
  }
  const { reactions, listener } = entry;
  reactions.add(react);
  return () => {
    if (!reactions.delete(react) || reactions.size > 0) return;
    listeners.delete(signal);
    signal.removeEventListener('abort', listener);
  };
}
