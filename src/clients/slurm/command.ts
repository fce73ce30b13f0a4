/** What each Slurm command provides. */
import type { CommandContext } from '../cli/context.js';
import type { OptionSpecs, OptionTable, VariableSpecs } from './option-table.js';
import type { CommandLine } from './options.js';

export interface SlurmCommand {
  /** What follows the name in `--help`. */
  readonly usage: string;
  readonly options: OptionSpecs;
  readonly variables?: VariableSpecs;
  /** Whether it starts a program, whose arguments follow its own. It then exits with 255 for bad options. */
  readonly hasProgram?: true;
  /** Returns the exit status, or nothing for 0. Throws SlurmError or MeteError. */
  run(line: CommandLine, context: CommandContext, table: OptionTable): Promise<number | undefined>;
}
