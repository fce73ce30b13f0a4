/** A registrar without storage, for tests and the simulator. Results of operations are those of a durable registrar. */
import { applyToRegistry, emptyRegistry } from '../../protocol/stored/registry.js';
import type { Registrar } from './registrar.js';

/** `later` must call back asynchronously. */
export function createMemoryRegistrar(later: (callback: () => void) => void = setImmediate): Registrar {
  const registry = emptyRegistry();
  return {
    registry,
    isInMemory: true,
    store(operations, done) {
      const outcomes = operations.map((operation) => applyToRegistry(registry, operation));
      later(() => {
        done(
          outcomes.every((outcome) => outcome.ok),
          outcomes,
        );
      });
    },
    metrics: () => ({}),
    close: () => Promise.resolve(),
  };
}
