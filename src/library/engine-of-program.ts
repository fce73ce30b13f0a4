/** The allocation engine in a user's program. */
import { chooseEngine, type ChosenEngine, type EngineChoice } from '../allocator/native/create-engine.js';

let hasWarned = false;

/** Chooses the engine. If `auto` falls back to TypeScript, the process gets one warning with the reason. */
export function engineOfProgram(wanted: EngineChoice | undefined): ChosenEngine {
  const chosen = chooseEngine(wanted);
  if (chosen.reasons.length > 0 && !hasWarned) {
    hasWarned = true;
    const text = `mete uses its slower TypeScript engine: ${chosen.reasons.join('; ')}`;
    process.emitWarning(`${text}. The option engine: 'typescript' turns this warning off.`);
  }
  return chosen;
}
