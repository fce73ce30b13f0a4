/**
 * Chooses the allocation engine: C++ if the addon loads, otherwise TypeScript. They agree bit for bit and differ in
 * speed only. `reasons` explains why the native engine is not used.
 */
import type { EngineFactory } from '../engine/engine.js';
import { TypeScriptEngine } from '../engine/typescript-engine.js';
import { invalid, MeteError } from '../../base/errors.js';
import { type AddonLoad, loadAddon } from './load-addon.js';
import { NativeEngine } from './native-engine.js';

/** 'auto' is the native engine if it can be loaded and the sorters are built in, else the TypeScript engine. */
export type EngineChoice = 'auto' | 'native' | 'typescript';

const CHOICES: readonly string[] = ['auto', 'native', 'typescript'] satisfies EngineChoice[];

export interface ChosenEngine {
  readonly name: 'native' | 'typescript';
  readonly factory: EngineFactory;
  /** Why the native engine could not be used; empty if it is used or was not wanted. */
  readonly reasons: readonly string[];
}

/** Caches loaded addons by the value of METE_ADDON, because finding the addon takes longer than creating an engine. */
const loads = new Map<string | undefined, AddonLoad>();

function loadOnce(): AddonLoad {
  const path = process.env['METE_ADDON'];
  const known = loads.get(path) ?? loadAddon();
  loads.set(path, known);
  return known;
}

function createTypeScript(...args: Parameters<EngineFactory>): TypeScriptEngine {
  return new TypeScriptEngine(...args);
}

/**
 * Chooses an engine. Without a choice the environment's METE_ENGINE decides, else 'auto'.
 * Throws MeteError: INVALID_ARGUMENT for another word, ENGINE_UNAVAILABLE if 'native' cannot be loaded.
 */
export function chooseEngine(
  wanted?: EngineChoice,
  environment: Readonly<Record<string, string | undefined>> = process.env,
  load: () => AddonLoad = loadOnce,
): ChosenEngine {
  const choice = wanted ?? (environment['METE_ENGINE'] || 'auto');
  if (!CHOICES.includes(choice)) {
    const hint = "use 'auto', 'native' or 'typescript'";
    throw invalid(wanted === undefined ? 'METE_ENGINE' : 'engine', choice, 'unknown engine', hint);
  }
  if (choice === 'typescript') return { name: 'typescript', factory: createTypeScript, reasons: [] };
  const loaded = load();
  if ('addon' in loaded) {
    const { addon } = loaded;
    const factory: EngineFactory = (options) => {
      if (options.sortKeys === undefined) return new NativeEngine(addon, options);
      if (choice === 'auto') return createTypeScript(options);
      throw invalid(
        'engine',
        choice,
        'a sorter of your own runs only in the TypeScript engine',
        "use 'typescript' or 'auto'",
      );
    };
    return { name: 'native', factory, reasons: [] };
  }
  if (choice === 'auto') return { name: 'typescript', factory: createTypeScript, reasons: loaded.reasons };
  throw new MeteError('ENGINE_UNAVAILABLE', {
    field: 'engine',
    value: choice,
    reason: `it could not be loaded (${loaded.reasons.join('; ')})`,
    hint: "build it with 'npm run build', or use 'typescript'",
  });
}

/** The factory of the engine that `chooseEngine` chooses. */
export function createEngineFactory(wanted?: EngineChoice): EngineFactory {
  return chooseEngine(wanted).factory;
}
