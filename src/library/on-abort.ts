/** One listener for each AbortSignal. Node warns above ten listeners, and adding one takes time for each other one. */
const reactions = new WeakMap<AbortSignal, Set<() => void>>();

/** Calls `react` when the signal is aborted, unless the returned function was called before. */
export function onAbort(signal: AbortSignal, react: () => void): () => void {
  const all = reactions.get(signal) ?? new Set();
  if (!reactions.has(signal)) {
    reactions.set(signal, all);
    signal.addEventListener('abort', () => all.forEach((each) => each()), { once: true });
  }
  all.add(react);
  return () => void all.delete(react);
}
