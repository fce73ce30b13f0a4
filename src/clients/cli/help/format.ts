/**
 * The layout of all help: usage, examples, an overview if the command has one, then every flag by topic. `-h` ends after
 * the overview. Descriptions start in one column and wrap at the terminal width; long terms have a line of their own.
 */
import { type Argument, type Command, Help, type HelpConfiguration, type Option } from 'commander';
import { type Example, EXAMPLES } from './examples.js';
import { type Overview, OVERVIEWS } from './overviews.js';
import { placeIn, TOPICS, type Topics } from './topics.js';

const INDENT = 2;
const GAP = 2;
const MAX_TERM_COLUMNS = 26;
const DEFAULT_WIDTH = 80;
const BOOLEAN = / \[true\|false\]$/;
/** Matches up to the place where a list of choices must wrap. */
const OVERLONG_CHOICE = /^(?=.{81}).{1,79}\|/;

/** The hidden command whose help explains the flags of `CONNECTION`. */
export const CONNECTION_COMMAND = 'connection';

const CONNECTION: Topics = {
  'Finding the master': 'master context connect-timeout reconnect-timeout zk-session-timeout',
  Credentials: 'principal secret-file credential',
  TLS: 'tls-*',
};

const nameOf = (option: Option): string => option.name().replace(/^no-/, '');

export function isConnectionFlag(option: Option): boolean {
  return Object.values(CONNECTION).some((topic) => placeIn(topic, nameOf(option)) >= 0);
}

/** The words after `mete`: `quota set`. */
export function pathOf(command: Command): string {
  return command.parent === null ? '' : `${pathOf(command.parent)} ${command.name()}`.trimStart();
}

/** `<files...>`, `[path]` */
function argumentTerm(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
}

function block(heading: string, lines: readonly string[]): string[] {
  return lines.length === 0 ? [] : [[`${heading}:`, ...lines].join('\n')];
}

function item(term: string, text: string, helper: Help): string {
  const start = ' '.repeat(INDENT + MAX_TERM_COLUMNS + GAP);
  const wrapped = helper.boxWrap(text, (helper.helpWidth ?? DEFAULT_WIDTH) - start.length);
  const indented = wrapped.replaceAll('\n', `\n${start}`);
  const first = `${' '.repeat(INDENT)}${term}`.replace(OVERLONG_CHOICE, `$&\n${' '.repeat(2 * INDENT)}`);
  if (text === '') return first;

  return term.length > MAX_TERM_COLUMNS ? `${first}\n${start}${indented}` : `${first.padEnd(start.length)}${indented}`;
}

/** Names with commas between them, in as few lines as possible. */
function nameList(names: readonly string[], helper: Help): string[] {
  if (names.length === 0) return [];

  const text = helper.boxWrap(names.join(', '), (helper.helpWidth ?? DEFAULT_WIDTH) - INDENT);
  return text.split('\n').map((line) => `${' '.repeat(INDENT)}${line}`);
}

/** Lists whose terms are given as text. */
export function plainBlocks(lists: Overview, helper = new Help()): string[] {
  return Object.entries(lists).flatMap(([heading, lines]) => {
    const items = lines.map(([term, text]) => item(term, text, helper));
    return block(heading, items);
  });
}

function examplesOf(command: Command): readonly Example[] {
  return EXAMPLES[pathOf(command)] ?? command.commands.flatMap((inner) => examplesOf(inner).slice(0, 1));
}

function exampleLines(examples: readonly Example[]): string[] {
  const commented = examples.filter(([, comment]) => comment !== undefined);
  const columns = Math.max(0, ...commented.map(([line]) => line.length));
  return examples.map(([line, comment]) => {
    return comment === undefined ? `  ${line}` : `  ${line.padEnd(columns)}  # ${comment}`;
  });
}

function optionBlocks(command: Command, helper: Help): string[] {
  const isExplanation = pathOf(command) === CONNECTION_COMMAND;
  const topics = isExplanation ? CONNECTION : (TOPICS[pathOf(command)] ?? {});
  const line = (option: Option): string => item(helper.optionTerm(option), helper.optionDescription(option), helper);
  let rest = helper.visibleOptions(command).filter(({ long }) => !isExplanation || long !== '--help');

  const byTopic = Object.entries(topics).flatMap(([heading, topic]) => {
    const place = (option: Option): number => placeIn(topic, nameOf(option));
    const options = rest.filter((option) => place(option) >= 0).sort((a, b) => place(a) - place(b));
    rest = rest.filter((option) => place(option) < 0);
    return block(heading, options.map(line));
  });

  // In commands that connect to nothing, a flag such as `--secret-file` has another meaning.
  const connects = rest.some(({ long }) => long === '--tls-ca');
  const shared = connects ? rest.filter(isConnectionFlag) : [];
  const sharedNames = shared.map((option) => helper.optionTerm(option).split(' ')[0]!);
  return [
    ...block('Options', rest.filter((option) => !shared.includes(option)).map(line)),
    ...byTopic,
    ...block(`Connection and TLS (see mete help ${CONNECTION_COMMAND})`, nameList(sharedNames, helper)),
  ];
}

function commandBlocks(command: Command, helper: Help): string[] {
  const heading = (inner: Command): string => inner.helpGroup() || 'Commands';
  const line = (inner: Command): string =>
    item(helper.subcommandTerm(inner), helper.subcommandDescription(inner), helper);
  const groups = helper.groupItems([...command.commands], helper.visibleCommands(command), heading);
  return [...groups].flatMap(([title, commands]) => block(title, commands.map(line)));
}

function completeBlocks(command: Command, helper: Help): string[] {
  const operands = helper.visibleArguments(command).map((argument) => {
    return item(argument.name(), helper.argumentDescription(argument), helper);
  });
  return [...block('Arguments', operands), ...commandBlocks(command, helper), ...optionBlocks(command, helper)];
}

function helpText(command: Command, helper: Help, isBrief: boolean): string {
  const path = pathOf(command);
  const start = [
    `Usage: ${path === CONNECTION_COMMAND ? 'mete COMMAND [options]' : helper.commandUsage(command)}`,
    helper.boxWrap(command.description(), helper.helpWidth ?? DEFAULT_WIDTH),
    ...block('Examples', exampleLines(examplesOf(command))),
  ];
  const overview = OVERVIEWS[path];
  if (overview === undefined) return [...start, ...completeBlocks(command, helper)].join('\n\n');

  const common = plainBlocks(overview, helper);
  const listed = path === '' ? 'commands' : 'options';
  const title = `All ${listed}`;
  const typed = `mete ${path.replace(/^load run$/, 'load')}`.trimEnd();
  const more = path === '' ? '; mete COMMAND -h shows how to use one' : '';
  const end = isBrief
    ? [`${typed} --help lists all ${listed}${more}.`]
    : [`${title}\n${'='.repeat(title.length)}`, ...completeBlocks(command, helper)];
  return [...start, ...common, ...end].join('\n\n');
}

/** Whether a command line asks for the short help. Words after `--` belong to the command that runs. */
export function asksForBriefHelp(args: readonly string[]): boolean {
  const end = args.indexOf('--');
  const own = end < 0 ? args : args.slice(0, end);
  return own.length === 0 || (own.includes('-h') && !own.includes('--help'));
}

export function helpFormat(isBrief: boolean): HelpConfiguration {
  return {
    formatHelp: (command, helper) => `${helpText(command, helper, isBrief)}\n`,
    visibleOptions(command: Command): Option[] {
      const options = Help.prototype.visibleOptions.call(this, command);
      const booleans = options.filter(({ flags }) => BOOLEAN.test(flags)).map((option) => option.attributeName());
      return options.filter((option) => !(option.negate && booleans.includes(option.attributeName())));
    },
    optionTerm: ({ flags }) => (BOOLEAN.test(flags) ? flags.replace(/^--/, '--[no-]').replace(BOOLEAN, '') : flags),
    subcommandTerm(command) {
      const name = [command.name(), ...command.aliases()].join('|');
      const names = command.registeredArguments.map(argumentTerm);
      const term = [name, ...names].join(' ');
      return term.length > MAX_TERM_COLUMNS ? name : term;
    },
  };
}
