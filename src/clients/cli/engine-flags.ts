/** Selects the allocation engine of a command. */
import { ENGINE_SETTINGS } from '../../daemon/settings/common-settings.js';
import { chooseEngine, type ChosenEngine, type EngineChoice } from '../../allocator/native/create-engine.js';
import { configOf } from './settings-flags.js';
import type { CommandContext } from './context.js';

/** Selects the engine; prints the reason if auto falls back to TypeScript. */
export function engineOf(choice: EngineChoice, context: CommandContext): ChosenEngine {
  const chosen = chooseEngine(choice);
  if (chosen.name === 'typescript' && chosen.reasons.length > 0) {
    context.err(`mete: native engine not available (${chosen.reasons.join('; ')}); using the TypeScript engine`);
  }
  return chosen;
}

/** Selects the engine from the flags of a command that has no other settings. */
export function engineOfFlags(flags: Readonly<Record<string, unknown>>, context: CommandContext): ChosenEngine {
  const { engine, config } = flags;
  return engineOf(configOf(ENGINE_SETTINGS, { engine, config }, context).engine, context);
}
