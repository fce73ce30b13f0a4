/** Generates docs/reference/cli.md from the help of each command. */
import { benchHelp } from '../../../bench/harness/help.js';
import { COMMANDS as SLURM_COMMANDS } from '../../../src/clients/slurm/commands.js';
import { mete } from './run-mete.js';

interface Entry {
  readonly term: string;
  readonly text: string;
}

interface Help {
  /** `mete quota set` */
  readonly name: string;
  readonly usage: string;
  readonly description: string;
  /** Arguments and groups of options, by their headings. */
  readonly lists: ReadonlyMap<string, readonly Entry[]>;
  readonly commands: readonly Entry[];
  readonly examples: string;
  /** The flags that `mete help connection` explains. */
  readonly connection: readonly string[];
  /** Other text below the options. */
  readonly notes: readonly string[];
}

/** An entry begins at the indentation of two spaces; its text may begin or go on in further lines. */
function entriesOf(lines: string): Entry[] {
  return lines
    .split(/^ {2}(?=\S)/m)
    .slice(1)
    .map((entry) => {
      const [term = '', ...text] = entry
        .trimEnd()
        .replace(/\|\n +/, '|')
        .split(/ {2,}|\n +/);
      return { term, text: text.join(' ') };
    });
}

async function helpOf(words: readonly string[]): Promise<Help> {
  const out = words[0] === 'bench' ? benchHelp(false) : (await mete(...words, '--help')).out;
  const [usage = '', description = '', ...blocks] = out.split(/\n{2,}/);
  const examples = blocks.find((block) => block.startsWith('Examples:')) ?? '';
  // The overview of common flags ends at an underlined title.
  const complete = blocks.slice(blocks.findIndex((block) => block.endsWith('===')) + 1);

  const lists = new Map<string, Entry[]>();
  const commands: Entry[] = [];
  const connection: string[] = [];
  const notes: string[] = [];
  for (const block of complete.filter((other) => other !== examples)) {
    const [, heading = '', lines = ''] = /^([^\n]*):\n(.*)/s.exec(block) ?? [];
    const entries = entriesOf(lines).filter(({ term }) => !/^(?:-h, --help|help\b)/.test(term));
    if (heading.startsWith('Connection and TLS')) connection.push(...lines.trim().split(/,\s+/));
    else if (heading === 'Arguments' || lines.startsWith('  -')) lists.set(heading, entries);
    else if (/ommands$/.test(heading)) commands.push(...entries);
    else notes.push(block);
  }

  const text = { usage: usage.replace(/^(?:Usage:)? +/gm, ''), description: description.replaceAll('\n', ' ') };
  const shown = examples.replace('Examples:\n', '').replace(/^ {2}/gm, '');
  return { name: ['mete', ...words].join(' '), ...text, examples: shown, lists, commands, connection, notes };
}

const wordOf = ({ term }: Entry): string => /^[\w-]+/.exec(term)![0];

async function helpsBelow(words: readonly string[]): Promise<Help[]> {
  const helps = [await helpOf(words)];
  // Slurm's commands have a page of their own.
  const commands = helps[0]!.commands.filter((entry) => words[0] !== 'slurm' || !SLURM_COMMANDS.has(wordOf(entry)));
  for (const command of commands) helps.push(...(await helpsBelow([...words, wordOf(command)])));
  return helps;
}

/** Help is plain text: nothing in it is markup. */
const escaped = (text: string): string => text.replace(/[\\|<*[]/g, '\\$&');
const rowOf = ({ term, text }: Entry): string => `| \`${term.replaceAll('|', '\\|')}\` | ${escaped(text)} |`;
const tableOf = (heading: string, rows: readonly string[]): string[] =>
  rows.length === 0 ? [] : [[`| ${heading} | meaning |`, '| --- | --- |', ...rows].join('\n')];

function sectionOf({ name, usage, description, examples, lists, connection, notes }: Help): string[] {
  const flags = connection.map((flag) => `\`${flag}\``);
  return [
    `## ${name}`,
    `\`\`\`\n${usage}\n\`\`\``,
    `${escaped(description.replace(/^./, (first) => first.toUpperCase()).replace(/\.$/, ''))}.`,
    ...(examples === '' ? [] : [`\`\`\`sh\n${examples}\n\`\`\``]),
    ...[...lists].flatMap(([heading, entries]) => tableOf(heading, entries.map(rowOf))),
    ...(flags.length === 0 ? [] : [`[Connection and TLS](#connection-and-tls): ${flags.join(', ')}.`]),
    ...(notes.length === 0 ? [] : [`\`\`\`\n${notes.join('\n\n').trimEnd()}\n\`\`\``]),
  ];
}

export async function commandsPage(): Promise<string> {
  const [top, ...helps] = await helpsBelow([]);
  const connection = { ...(await helpOf(['connection'])), name: 'Connection and TLS' };
  const index = top!.commands.map((entry) => `| [${wordOf(entry)}](#mete-${wordOf(entry)}) | ${escaped(entry.text)} |`);
  return `${[
    '# Commands',
    'Generated from `mete COMMAND --help` by `npm run configuration`.\n' +
      '[The command line](../start/command-line.md) explains contexts, output formats and exit codes.\n' +
      "[Slurm's commands](slurm.md) have a page of their own.",
    ...tableOf('command', index),
    ...[connection, ...helps].flatMap(sectionOf),
  ].join('\n\n')}\n`;
}
