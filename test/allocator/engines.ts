/**
 * The engines on which allocator tests run: both, if the native one can be loaded. If it is missing, tests run on the
 * other one; in CI that is an error.
 */
import { MeteError } from '../../src/base/errors.js';
import type { EngineFactory } from '../../src/allocator/engine/engine.js';
import { chooseEngine } from '../../src/allocator/native/create-engine.js';

export interface NamedEngine {
  readonly name: 'native' | 'typescript';
  readonly factory: EngineFactory;
}

/** All available engines; with `ci` a missing one is an error. */
export function availableEngines(ci: boolean = (process.env['CI'] ?? '') !== ''): readonly NamedEngine[] {
  const typescript: NamedEngine = { name: 'typescript', factory: chooseEngine('typescript').factory };
  try {
    return [typescript, { name: 'native', factory: chooseEngine('native').factory }];
  } catch (error) {
    if (ci || !(error instanceof MeteError) || error.code !== 'ENGINE_UNAVAILABLE') throw error;
    return [typescript];
  }
}

export const ENGINES: readonly NamedEngine[] = availableEngines();
