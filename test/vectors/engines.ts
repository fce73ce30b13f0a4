/** The engines on which vectors can run. An engine that cannot be loaded has a reason instead of an error. */
import { chooseEngine } from '../../src/allocator/native/create-engine.js';
import { oracleSubjects } from './oracle-subjects.js';
import { productSubjects } from './product-subjects.js';
import { messageOf } from './schema.js';
import type { Subjects } from './subjects.js';

/** An unavailable engine with the reason. */
export interface MissingEngine {
  readonly engine: string;
  readonly missing: string;
}

export type Engine = Subjects | MissingEngine;

const OPENERS: Readonly<Record<string, () => Subjects>> = {
  native: () => productSubjects('native', chooseEngine('native').factory),
  typescript: () => productSubjects('typescript', chooseEngine('typescript').factory),
  oracle: () => oracleSubjects,
};

/** The values of `--engine`, with their engines. */
export const ENGINE_CHOICES: Readonly<Record<string, readonly string[]>> = {
  both: ['native', 'typescript'],
  native: ['native'],
  typescript: ['typescript'],
  oracle: ['oracle'],
};

export function openEngine(engine: string): Engine {
  try {
    const open = OPENERS[engine];
    return open === undefined ? { engine, missing: 'no such engine' } : open();
  } catch (error) {
    return { engine, missing: messageOf(error) };
  }
}
