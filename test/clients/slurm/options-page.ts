/** Generates docs/reference/slurm.md from the tables of options of Slurm's commands. */
import type { SlurmCommand } from '../../../src/clients/slurm/command.js';
import { COMMANDS } from '../../../src/clients/slurm/commands.js';
import { optionsIn, termOf } from '../../../src/clients/slurm/help.js';
import { JOB_OPTIONS } from '../../../src/clients/slurm/job-options.js';
import { COMMON_OPTIONS, type Option, optionTable } from '../../../src/clients/slurm/option-table.js';

const code = (text: string): string => `\`${text.replaceAll('|', '\\|')}\``;
const escaped = (text: string): string => text.replace(/[\\|<*[]/g, '\\$&');

function tableOf(headings: string, rows: readonly (readonly string[])[]): string[] {
  const lines = rows.map(([term = '', text = '']) => `| ${term} | ${escaped(text)} |`);
  return rows.length === 0 ? [] : [[`| ${headings} |`, '| --- | --- |', ...lines].join('\n')];
}

/** Options with the same reason share a row. */
function reasonsOf(options: readonly Option[], support: 'ignored' | 'refused'): string[][] {
  const byReason = new Map<string, string[]>();
  for (const option of options) {
    const reason = (option as Partial<Record<typeof support, string>>)[support];
    if (reason !== undefined) byReason.set(reason, [...(byReason.get(reason) ?? []), code(`--${option.name}`)]);
  }
  return [...byReason].map(([reason, names]) => [names.join(', '), reason]);
}

function optionTablesOf({ options: specs }: Pick<SlurmCommand, 'options'>, omitted: object): string[] {
  const table = optionTable(specs);
  const options = optionsIn(table).filter(({ name }) => !(name in omitted) && !(name in COMMON_OPTIONS));
  const supported = options.flatMap((option) => ('help' in option ? [[code(termOf(option, table)), option.help]] : []));
  return [
    ...tableOf('supported | meaning', supported),
    ...tableOf('ignored | why', reasonsOf(options, 'ignored')),
    ...tableOf('refused | why, or what to use', reasonsOf(options, 'refused')),
  ];
}

function variablesOf({ options, variables = {} }: SlurmCommand): string[] {
  const setting: string[] = [];
  const outside: string[] = [];
  const refused: string[] = [];
  const others: string[][] = [];
  for (const [variable, spec] of Object.entries(variables)) {
    if (typeof spec === 'string' && 'refused' in options[spec]!) refused.push(code(variable));
    else if (typeof spec === 'string') setting.push(`${code(variable)} (${code(`--${spec}`)})`);
    else if ('outsideJob' in spec) outside.push(`${code(variable)} (${code(`--${spec.outsideJob}`)})`);
    else if ('refused' in spec) refused.push(code(variable));
    else others.push([code(variable), spec.help]);
  }

  const listOf = (heading: string, items: string[]): string[] =>
    items.length === 0 ? [] : [`${heading}: ${items.join(', ')}.`];
  return [
    ...listOf('Variables that set options', setting),
    ...listOf('Only outside of a job', outside),
    ...listOf('Refused variables', refused),
    ...tableOf('variable | meaning', others),
  ];
}

export async function optionsPage(): Promise<string> {
  const sections: string[] = [];
  for (const [name, [, load]] of COMMANDS) {
    const command = await load();
    sections.push(
      `## ${name}`,
      `\`\`\`\n${name} ${command.usage}\n\`\`\``,
      ...optionTablesOf(command, command.hasProgram ? JOB_OPTIONS : {}),
      ...variablesOf(command),
    );
  }

  return `${[
    "# Options of Slurm's commands",
    'Generated from the tables of options by `npm run configuration`. They have the options of Slurm 26.11. Every command\n' +
      'also has `--help` and `--version`. The variables of ignored options are ignored, too.\n' +
      "[Slurm's commands](../run/slurm.md) explains the translation and the differences.",
    '## sbatch and srun',
    ...optionTablesOf({ options: JOB_OPTIONS }, {}),
    ...sections,
  ].join('\n\n')}\n`;
}
