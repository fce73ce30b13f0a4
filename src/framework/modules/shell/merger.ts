/**
 * Merges results as they arrive. Small results are part of the status. Large ones are read from files one at a time, so
 * that at most one part is in memory beside the sum. An invalid result is rejected before it changes the sum. An error
 * in the module's `start` or `merge` ends the module, since the sum is then unreliable.
 */
import { errorMessage, invalid } from '../../../base/errors.js';
import { checkTaskResult } from '../../../modules/module-task.js';
import type { AnyModule } from '../../../modules/definition.js';
import { unpackInPlace } from '../../../protocol/codec/pack.js';
import type { ModuleInput, MergeResult } from '../core/module-events.js';
import type { RunnerPart } from '../worker/module-wire.js';
import { decodeValue } from '../worker/values.js';
import type { ModuleServer } from './module-server.js';
import { type StackMapper, thrownText } from './stack-mapper.js';

export interface MergerOptions {
  readonly module: AnyModule;
  readonly options: never;
  /** Server with the large results. */
  readonly server: Pick<ModuleServer, 'takeResult' | 'dropResult'>;
  readonly now: () => number;
  /** Maps error stacks to the module's source files. */
  readonly mapStack: StackMapper;
  /** Receives ResultMerged and ResultRejected, and ModuleStopped if `start` or `merge` threw. */
  readonly push: (event: ModuleInput) => unknown;
}

export interface Merger {
  take(result: MergeResult): void;
  /** The sum, or a promise of the initial one: undefined if the module has no `start`. */
  readonly sum: unknown;
  /** Time spent in `merge`, in milliseconds. */
  readonly mergeMs: number;
}

/**
 * Merges a part and returns the new sum. Throws MeteError if `merge` returned undefined: it may or may not have changed
 * the sum in place.
 */
async function mergeInto(module: AnyModule, sum: unknown, part: unknown): Promise<unknown> {
  const merged: unknown = await module.merge(sum, part);
  if (merged !== undefined) return merged;
  const reason = 'it returned undefined, which would discard all parts merged before';
  const hint = 'end merge with `return sum;`, even if it changes the sum in place';
  throw invalid('merge of the module', merged, reason, hint);
}

export function createMerger(options: MergerOptions): Merger {
  const { module, server, now, push, mapStack } = options;
  const waiting: MergeResult[] = [];
  /** The module's `start` may be async, and may throw. */
  const started = new Promise<unknown>((resolve) => resolve(module.start?.(options.options)));
  let sum: unknown = started;
  let mergeMs = 0;
  let busy = false;
  let broken = false;

  const stop = (name: 'start' | 'merge', error: unknown): void => {
    broken = true;
    const reason = `${name} of the module threw: ${mapStack(thrownText(error))}`;
    push({ type: 'ModuleStopped', at: now(), reason, byUser: false });
  };
  started.catch((error: unknown) => stop('start', error));

  const merge = async (piece: number, part: unknown, runMs: number): Promise<void> => {
    const startMs = performance.now();
    try {
      const before = await sum;
      sum = before === undefined ? part : await mergeInto(module, before, part);
    } catch (error) {
      return stop('merge', error);
    }
    mergeMs += performance.now() - startMs;
    push({ type: 'ResultMerged', at: now(), piece, runMs });
  };

  const takeOne = async ({ piece, taskId, data }: MergeResult): Promise<void> => {
    let part: unknown;
    let runMs: number;
    try {
      const result = checkTaskResult(unpackInPlace(data));
      const sent =
        result.type === 'inline' ? result.part : unpackInPlace(await server.takeResult(taskId, result.sha256));
      const { value, setupMs } = sent as RunnerPart;
      runMs = Math.max(0, result.runMs - setupMs);
      part = decodeValue(value, mapStack);
    } catch (error) {
      push({ type: 'ResultRejected', at: now(), piece, reason: errorMessage(error) });
      return;
    } finally {
      server.dropResult(taskId);
    }
    if (!broken) await merge(piece, part, runMs);
  };

  const takeAll = async (): Promise<void> => {
    busy = true;
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) await takeOne(next);
    busy = false;
  };

  return {
    take: (result) => {
      waiting.push(result);
      if (!busy) void takeAll();
    },
    get sum() {
      return sum;
    },
    get mergeMs() {
      return mergeMs;
    },
  };
}
