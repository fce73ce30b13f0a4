/** Generates docs/reference/cli.md from the help of each command. */
import { USAGE } from '../../../bench/harness/options.js';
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
  /** Examples and other text below the options. */
  readonly notes: readonly string[];
}

/** An option that so many commands have, with the same text, is described once. */
const COMMON = 8;

/** An entry begins at the indentation of two spaces; its text may begin or go on in further lines. */
function entriesOf(lines: string): Entry[] {
  return lines
    .split(/^ {2}(?=\S)/m)
    .slice(1)
    .map((entry) => {
      const [term = '', ...text] = entry.trimEnd().split(/ {2,}|\n +/);
      return { term, text: text.join(' ') };
    });
}

async function helpOf(words: readonly string[]): Promise<Help> {
  // The benchmarks have their own command line, whose help is shown as it is.
  if (words[0] === 'bench') {
    const description = 'runs benchmarks';
    return { name: 'mete bench', usage: USAGE.trim(), description, lists: new Map(), commands: [], notes: [] };
  }
  const { out } = await mete(...words, '--help');
  const [usage = '', description = '', ...blocks] = out.split(/\n{2,}/);
  const lists = new Map<string, Entry[]>();
  const commands: Entry[] = [];
  const notes: string[] = [];
  for (const block of blocks) {
    const [, heading = '', lines = ''] = /^([^\n]*):\n(.*)/s.exec(block) ?? [];
    const entries = entriesOf(lines).filter(({ term }) => !/^(?:-h, --help|help\b)/.test(term));
    if (/^(?:Arguments|Options)/.test(heading)) lists.set(heading, entries);
    else if (/^(?:\w+ c|C)ommands$/.test(heading)) commands.push(...entries);
    else notes.push(block);
  }
  const text = { usage: usage.replace(/^(?:Usage:)? +/gm, ''), description: description.replaceAll('\n', ' ') };
  return { name: ['mete', ...words].join(' '), ...text, lists, commands, notes };
}

const wordOf = ({ term }: Entry): string => /^[\w-]+/.exec(term)![0];

async function helpsBelow(words: readonly string[]): Promise<Help[]> {
  const helps = [await helpOf(words)];
  for (const command of helps[0]!.commands) helps.push(...(await helpsBelow([...words, wordOf(command)])));
  return helps;
}

/** Help is plain text: nothing in it is markup. */
const escaped = (text: string): string => text.replace(/[\\|<*[]/g, '\\$&');
const rowOf = ({ term, text }: Entry): string => `| \`${term.replaceAll('|', '\\|')}\` | ${escaped(text)} |`;
const tableOf = (heading: string, rows: readonly string[]): string[] =>
  rows.length === 0 ? [] : [[`| ${heading} | meaning |`, '| --- | --- |', ...rows].join('\n')];

function sectionOf({ name, usage, description, lists, notes }: Help, common: ReadonlySet<string>): string[] {
  const shared = [...lists.values()].flat().filter((entry) => common.has(rowOf(entry)));
  const flags = shared.map(({ term }) => `\`${/--\S+/.exec(term)![0]}\``);
  return [
    `## ${name}`,
    `\`\`\`\n${usage}\n\`\`\``,
    `${escaped(description.replace(/^./, (first) => first.toUpperCase()).replace(/\.$/, ''))}.`,
    ...[...lists].flatMap(([heading, entries]) =>
      tableOf(
        heading.toLowerCase(),
        entries.map(rowOf).filter((row) => !common.has(row)),
      ),
    ),
    ...(flags.length === 0 ? [] : [`[Common options](#common-options): ${flags.join(', ')}.`]),
    ...(notes.length === 0 ? [] : [`\`\`\`\n${notes.join('\n\n').trimEnd()}\n\`\`\``]),
  ];
}

export async function commandsPage(): Promise<string> {
  const [top, ...helps] = await helpsBelow([]);
  const counts = new Map<string, number>();
  for (const entry of helps.flatMap(({ lists }) => [...lists.values()].flat())) {
    if (entry.term.startsWith('-')) counts.set(rowOf(entry), (counts.get(rowOf(entry)) ?? 0) + 1);
  }
  const common = new Set([...counts].filter(([, count]) => count >= COMMON).map(([row]) => row));
  const index = top!.commands.map((entry) => `| [${wordOf(entry)}](#mete-${wordOf(entry)}) | ${escaped(entry.text)} |`);
  return `${[
    '# Commands',
    'Generated from `mete COMMAND --help` by `npm run configuration`.\n' +
      '[The command line](../start/command-line.md) explains contexts, output formats and exit codes.',
    ...tableOf('command', index),
    '## Common options',
    ...tableOf('option', [...common]),
    ...helps.flatMap((help) => sectionOf(help, common)),
  ].join('\n\n')}\n`;
}
