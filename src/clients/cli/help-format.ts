/**
 * The layout of `--help`: descriptions start in one column and wrap at the terminal width. Long terms have a line of
 * their own, as `--master <host:port,…|zk://…|etcd://…|file://path>`. Boolean settings are printed as `--[no-]name`.
 */
import { type Argument, type Command, Help, type HelpConfiguration, type Option } from 'commander';

const INDENT = 2;
const GAP = 2;
const MAX_TERM_COLUMNS = 26;

/** `<files...>`, `[path]` */
function argumentTerm(argument: Argument): string {
  const name = `${argument.name()}${argument.variadic ? '...' : ''}`;
  return argument.required ? `<${name}>` : `[${name}]`;
}

const BOOLEAN = / \[true\|false\]$/;

export const HELP_FORMAT: HelpConfiguration = {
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
  formatItem(term, termColumns, description, helper) {
    const columns = Math.min(termColumns, MAX_TERM_COLUMNS);
    const start = ' '.repeat(INDENT + columns + GAP);
    const text = helper.boxWrap(description, (helper.helpWidth ?? 80) - start.length).replaceAll('\n', `\n${start}`);
    const item = `${' '.repeat(INDENT)}${term}`;
    if (description === '') return item;
    return item.length > INDENT + columns ? `${item}\n${start}${text}` : `${item.padEnd(start.length)}${text}`;
  },
};
