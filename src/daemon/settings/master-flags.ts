/** Flags passed on to a master that another command starts: `--master-flag role-sorter=hdrf`. */
import { MASTER_SETTINGS } from './master-settings.js';
import { flagOf, type ValueType, publicName, rejectValue, spellings } from '../../platform/settings/setting.js';

/** Set by the command that starts the master. It has flags of its own for some of them. */
const RESERVED: ReadonlySet<string> = new Set<keyof typeof MASTER_SETTINGS>([
  ...(['ip', 'port', 'advertiseIp', 'advertisePort', 'workDir', 'registry'] as const),
  ...(['zk', 'zkSessionTimeoutMs', 'engine', 'transport'] as const),
]);

/** Texts `name=value`, by the names of the master's flags. */
export const MASTER_FLAGS: ValueType<readonly string[]> = {
  form: '<name=value>',
  repeats: true,
  read: (value, source) => (Array.isArray(value) ? value : [value]).map((text) => checked(text, source)),
  print: (value) => value.join(' '),
};

function checked(text: unknown, source: string): string {
  const [, given = '', value = 'true'] = /^(?:--)?([\w-]+)(?:=(.*))?$/s.exec(String(text)) ?? [];
  const found = Object.entries(MASTER_SETTINGS).find(([name, entry]) => spellings(name, entry).includes(given));
  if (found === undefined) return rejectValue(source, text, 'unknown master flag', hintFor(given));
  const [name, entry] = found;
  if (RESERVED.has(name)) {
    const hint = 'leave it out, or use the flag of the same name without --master-flag, if there is one';
    return rejectValue(source, text, 'this command already sets it', hint);
  }
  entry.read(value, `${source} ${given}`);
  return `${flagName(name)}=${value}`;
}

function flagName(name: string): string {
  return flagOf(publicName(name, MASTER_SETTINGS[name as keyof typeof MASTER_SETTINGS])).slice(2);
}

/** Suggests flags that share a word with the unknown one. */
function hintFor(given: string): string {
  const words = given
    .toLowerCase()
    .split(/[-_]/)
    .filter((word) => word.length > 2);
  const names = Object.keys(MASTER_SETTINGS).map(flagName);
  const alike = names.filter((name) => words.some((word) => name.split('-').includes(word)));
  if (alike.length > 0) return `use ${alike.join(', ')}`;
  return 'use a flag listed by mete master --help, such as role-sorter=hdrf';
}
