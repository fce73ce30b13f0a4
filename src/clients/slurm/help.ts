/** The `--help` of a command, from its table of options. */
import { wrapWords } from '../cli/table.js';
import type { SlurmCommand } from './command.js';
import { type Option, optionTable, type OptionTable, spellingsOf } from './option-table.js';

/** The column at which the descriptions begin. */
const TEXT_COLUMN = 30;
const MIN_TEXT_WIDTH = 30;

/** Such as `-J, --job-name=NAME` or `--nice[=N]`. */
export function termOf(option: Option, table: OptionTable): string {
  const spellings = spellingsOf(option).filter((spelling) => table.get(spelling) === option);
  const value = option.value === undefined ? '' : `=${option.value}`;
  return spellings.join(', ') + (option.isOptional ? `[${value}]` : value);
}

/** Each option once, by name. */
export function optionsIn(table: OptionTable): Option[] {
  return [...new Set(table.values())].sort((a, b) => a.name.localeCompare(b.name, 'en'));
}

function entryOf(term: string, text: string, columns: number): string {
  const indent = ' '.repeat(TEXT_COLUMN);
  const lines = wrapWords(text, Math.max(columns - TEXT_COLUMN, MIN_TEXT_WIDTH)).replaceAll('\n', `\n${indent}`);
  const start = `  ${term}  `;
  return start.length > TEXT_COLUMN ? `  ${term}\n${indent}${lines}` : start.padEnd(TEXT_COLUMN) + lines;
}

export function helpOf(name: string, command: SlurmCommand, columns: number): string {
  const table = optionTable(command.options);
  const options = optionsIn(table);
  const entries = options.flatMap((option) =>
    'help' in option ? entryOf(termOf(option, table), option.help, columns) : [],
  );

  const listOf = (heading: string, support: 'ignored' | 'refused'): string[] => {
    const names = options.filter((option) => support in option).map((option) => `--${option.name}`);
    const lines = wrapWords(names.join(' '), columns - 2).replace(/^/gm, '  ');
    return names.length === 0 ? [] : [`${heading}:\n${lines}`];
  };

  return [
    wrapWords(`Usage: ${name} ${command.usage}`, columns, '  '),
    wrapWords("Slurm's command for a mete cluster. docs/run/slurm.md lists the differences.", columns),
    `Options:\n${entries.join('\n')}`,
    ...listOf('Ignored, since they cannot change a result', 'ignored'),
    ...listOf('Refused', 'refused'),
  ].join('\n\n');
}
