/** The configuration of a master in a journal. */
import type { MasterConfig } from '../../src/master/core/config.js';

/** The recorded configuration of a master; the replay provides the engine. */
export function recordableConfig(config: MasterConfig): unknown {
  return { ...config, allocator: { ...config.allocator, engine: undefined, stopwatch: undefined } };
}
