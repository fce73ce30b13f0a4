/** Command lines as getopt_long reads them, and the `#SBATCH` lines of a script. */
import { closestName } from '../../base/closest-name.js';
import { printValue } from '../../base/errors.js';
import { refused, SlurmError } from './errors.js';

interface Option {
  readonly name: string;
  /** `=`: it needs a value. `?`: it may have one, in the same word. */
  readonly value: '' | '=' | '?';
}

/** Each of these replaces the others. */
export const MEMORY_OPTIONS = ['mem', 'mem-per-cpu', 'mem-per-gpu'];

/** By each spelling, such as `-J` and `--job-name`. */
export type OptionTable = ReadonlyMap<string, Option>;

/** Reads words such as `job-name|J=`: the name, other spellings, and the mark of a value. */
export function optionTable(text: string): OptionTable {
  const table = new Map<string, Option>();
  for (const word of text.trim().split(/\s+/)) {
    const value = (/[=?]$/.exec(word)?.[0] ?? '') as Option['value'];
    const spellings = word.slice(0, word.length - value.length).split('|');
    const option = { name: spellings[0]!, value };
    for (const spelling of spellings) table.set(spelling.length === 1 ? `-${spelling}` : `--${spelling}`, option);
  }
  return table;
}

/** The options that were given, in order. One without a value has the empty text. */
export class Options {
  constructor(readonly given: readonly (readonly [name: string, value: string])[]) {}

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  get(name: string): string | undefined {
    return this.given.findLast(([other]) => other === name)?.[1];
  }

  /** Which of these options was given last. */
  lastOf(...names: string[]): string | undefined {
    return this.given.findLast(([name]) => names.includes(name))?.[0];
  }

  /** All values of an option, split at commas; undefined if it was not given. */
  list(name: string): string[] | undefined {
    const values = this.given.filter(([other]) => other === name).flatMap(([, value]) => value.split(','));
    return values.length === 0 ? undefined : values.filter((value) => value !== '');
  }
}

/** A long option may be abbreviated. */
function findOption(table: OptionTable, spelling: string): Option {
  const exact = table.get(spelling);
  if (exact !== undefined) return exact;
  const longer = spelling.startsWith('--') ? [...table].filter(([other]) => other.startsWith(spelling)) : [];
  const [first, ...others] = new Set(longer.map(([, option]) => option));
  if (first !== undefined && others.length === 0) return first;
  const shown = printValue(spelling);
  if (first !== undefined) {
    throw new SlurmError(`option ${shown} is ambiguous: ${longer.map(([other]) => other).join(', ')}`, true);
  }
  const like = spelling.length > 2 ? closestName(spelling, table.keys()) : null;
  const hint = like === null ? '--help lists the options' : `did you mean ${like}?`;
  throw new SlurmError(`option ${shown} is unknown or not supported; ${hint}`, true);
}

export interface CommandLine {
  readonly options: Options;
  readonly operands: readonly string[];
}

/** `endsAtOperand`: the words after the first operand belong to it, as to a script. Throws SlurmError. */
export function parseOptions(table: OptionTable, words: readonly string[], endsAtOperand = false): CommandLine {
  const given: [string, string][] = [];
  const operands: string[] = [];
  let next = 0;
  const take = (spelling: string, { name, value }: Option, attached: string | undefined): void => {
    const text = attached ?? (value === '=' ? words[next++] : '');
    if (text === undefined) throw new SlurmError(`option ${spelling} needs a value`, true);
    if (value === '' && attached !== undefined) throw new SlurmError(`option ${spelling} takes no value`, true);
    given.push([name, text]);
  };
  while (next < words.length) {
    const word = words[next++]!;
    if (word === '--') break;
    if (word.startsWith('--')) {
      const [spelling = '', ...value] = word.split('=');
      take(spelling, findOption(table, spelling), value.length === 0 ? undefined : value.join('='));
    } else if (word.startsWith('-') && word !== '-') {
      for (let at = 1; at < word.length; at++) {
        const option = findOption(table, `-${word[at]}`);
        const hasValue = option.value !== '';
        take(`-${word[at]}`, option, hasValue && at + 1 < word.length ? word.slice(at + 1) : undefined);
        if (hasValue) break;
      }
    } else {
      operands.push(word);
      if (endsAtOperand) break;
    }
  }
  return { options: new Options(given), operands: [...operands, ...words.slice(next)] };
}

/**
 * Puts the options that variables set before the given ones, which replace them. A variable is written as
 * `SBATCH_JOB_NAME` for `--job-name`, or as `NAME:option`. Throws SlurmError if the table lacks its option.
 */
export function withVariables(
  options: Options,
  variables: string,
  table: OptionTable,
  environment: Readonly<Record<string, string | undefined>>,
): Options {
  const set = variables
    .trim()
    .split(/\s+/)
    .flatMap((word) => {
      const [
        variable = '',
        name = variable
          .replace(/^[A-Z]+_/, '')
          .toLowerCase()
          .replaceAll('_', '-'),
      ] = word.split(':');
      const value = environment[variable];
      const conflicting = MEMORY_OPTIONS.includes(name) ? MEMORY_OPTIONS : [name];
      if (value === undefined || conflicting.some((other) => options.has(other))) return [];
      const option = table.get(`--${name}`);
      if (option === undefined && value !== '') throw refused(variable, value, `--${name} is not supported; unset it`);
      if (option === undefined || option.value === '=') return value === '' ? [] : [[name, value] as const];
      if (/^(?:yes|true|exclusive|[1-9]\d*)?$/i.test(value)) return [[name, ''] as const];
      return option.value === '?' && !/^(?:no|false|0+)$/i.test(value) ? [[name, value] as const] : [];
    });
  return new Options([...set, ...options.given]);
}

/** Quotes keep blanks and `#` in a word. A backslash protects the next character, unless that is a blank. */
function wordsOfLine(line: string, number: number): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';
  for (let at = 0; at < line.length; at++) {
    const character = line[at]!;
    if (character === '\\') word = (word ?? '') + (/\S/.test(line[at + 1] ?? '') ? line[++at]! : '');
    else if (character === quote) quote = '';
    else if (quote !== '') word = (word ?? '') + character;
    else if (character === '"' || character === "'") [quote, word] = [character, word ?? ''];
    else if (character === '#') break;
    else if (character !== ' ' && character !== '\t') word = (word ?? '') + character;
    else if (word !== null) {
      words.push(word);
      word = null;
    }
  }
  if (quote !== '') throw new SlurmError(`line ${number} of the script has an unmatched ${quote}`);
  return word === null ? words : [...words, word];
}

const DIRECTIVE = '#SBATCH';

/** The words of the `#SBATCH` lines before the first command. Throws SlurmError. */
export function directivesOf(script: string): string[] {
  const lines = script.split('\n');
  const end = lines.findIndex((line) => !/^\s*(?:#|$)/.test(line));
  return lines
    .slice(0, end < 0 ? undefined : end)
    .flatMap((line, i) => (line.startsWith(DIRECTIVE) ? wordsOfLine(line.slice(DIRECTIVE.length), i + 1) : []));
}
