/** Runs scenario scripts: the commands of each block in order; the output of a block is everything shown meanwhile. */
import { MeteError } from '../../base/errors.js';
import { ownValue } from '../../base/fields.js';
import { Scenario, type ScenarioOptions } from './scenario.js';
import { COMMANDS } from './script-commands.js';
import { type Command, invalid, parseScript, printScript } from './script-parse.js';

export interface ScriptRun {
  /** The script with the outputs of this run. */
  readonly text: string;
  readonly scenario: Scenario;
}

/** Runs a script. An invalid command prints its error to the output and is skipped. */
export function runScript(text: string, options: ScenarioOptions): ScriptRun {
  const blocks = parseScript(text);
  const scenario = new Scenario(options);
  const outputs = blocks.map((block) => {
    for (const command of block.commands) {
      const failure = runCommand(scenario, command);
      if (failure !== null) scenario.print(failure);
    }
    return scenario.takeOutput();
  });
  return { text: printScript(blocks, outputs), scenario };
}

/** Runs a command. Returns the error, or null. */
export function runCommand(scenario: Scenario, command: Command): string | null {
  try {
    const run = ownValue(COMMANDS, command.name);
    if (run === undefined) throw invalid(command, 'unknown command', `use ${Object.keys(COMMANDS).join(', ')}`);
    run(scenario, command);
    return null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return `cannot ${command.name}: ${error.reason}; ${error.hint}`;
  }
}
