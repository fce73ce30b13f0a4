/**
 * `--output json|table|tsv` of commands that print data. Without it, a terminal gets a table, and scripts get
 * tab-separated lines.
 */
import type { Command } from 'commander';
import { oneOf } from '../../platform/settings/value-types.js';
import { rejectValue } from '../../platform/settings/setting.js';
import type { CommandContext } from './context.js';

export const OUTPUT_FORMATS = ['json', 'table', 'tsv'] as const;

interface FormatFlags {
  readonly json?: boolean;
  readonly output?: string;
}

/**
 * Adds `--json` and `--output`. The latter changes `context.terminal` and the flag `json` before the command runs.
 * A table in a pipe is not truncated. The command itself prints any further `formats`.
 */
export function withOutput(
  command: Command,
  context: CommandContext,
  json = 'print as JSON',
  formats: readonly string[] = OUTPUT_FORMATS,
): Command {
  return command
    .option('--json', json)
    .option(
      `-o, --output <${formats.join('|')}>`,
      'tsv: tab-separated, safe for spreadsheets (default: table on a terminal)',
      (text) => oneOf(formats).read(text, '--output'),
    )
    .hook('preAction', () => {
      const { json: isJson, output } = command.opts<FormatFlags>();
      if (output === undefined) return;
      if (isJson === true && output !== 'json') {
        rejectValue('--output', output, '--json is given, too', 'use only one of these flags');
      }
      if (output === 'json') command.setOptionValue('json', true);
      const { isTerminal, columns } = context.terminal;
      const forTable = { isTerminal: true, columns: isTerminal ? columns : Infinity };
      Object.assign(context.terminal, output === 'table' ? forTable : { isTerminal: false, isTsv: output === 'tsv' });
    });
}
