/** Adds up the progress of an image's layers, and reports it to all callers that wait for the image. */
import type { PullProgress } from '../images.js';

export interface LayerSize {
  readonly id: string;
  readonly bytes: number;
}

type Listener = (progress: PullProgress) => void;

const INTERVAL_MS = 250;

export class ProgressReports {
  private readonly listeners = new Map<string, Set<Listener>>();

  /** Adds a listener while `work` runs. */
  async during<T>(key: string, listener: Listener | undefined, work: () => Promise<T>): Promise<T> {
    if (listener === undefined) return work();
    const all = this.listeners.get(key) ?? new Set();
    this.listeners.set(key, all.add(listener));
    try {
      return await work();
    } finally {
      all.delete(listener);
      if (all.size === 0 && this.listeners.get(key) === all) this.listeners.delete(key);
    }
  }

  /** Returns the function that takes the received bytes of a layer. */
  start(key: string, layers: readonly LayerSize[]): (id: string, bytes: number) => void {
    const done = new Map<string, number>();
    const totalBytes = sum(new Map(layers.map(({ id, bytes }) => [id, bytes])));
    let reportedMs = -Infinity;
    return (id, bytes) => {
      done.set(id, bytes);
      const doneBytes = sum(done);
      const nowMs = performance.now();
      if (doneBytes < totalBytes && nowMs - reportedMs < INTERVAL_MS) return;
      reportedMs = nowMs;
      for (const listener of this.listeners.get(key) ?? []) listener({ doneBytes, totalBytes });
    };
  }
}

function sum(bytes: ReadonlyMap<string, number>): number {
  let total = 0;
  for (const count of bytes.values()) total += count;
  return total;
}
