/** Command lines as getopt_long reads them, and the variables that set options. */
import { closestName } from '../../base/closest-name.js';
import { printValue } from '../../base/errors.js';
import { refused, SlurmError } from './errors.js';
import type { GivenOption, Option, OptionTable, VariableSpec, VariableSpecs } from './option-table.js';
import { plainValue } from './numerals.js';

/** Each of these replaces the others. */
export const MEMORY_OPTIONS = ['mem', 'mem-per-cpu', 'mem-per-gpu'];

/** The options that were given, in order. */
export class Options {
  constructor(readonly given: readonly GivenOption[]) {}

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
  throw new SlurmError(`option ${shown} is unknown; ${hint}`, true);
}

function meaningOf({ name, read, value: kind }: Option, text: string): readonly GivenOption[] {
  const value = plainValue(kind, text);
  return read?.(value) ?? [[name, value]];
}

export interface CommandLine {
  readonly options: Options;
  readonly operands: readonly string[];
}

/** `endsAtOperand`: the words after the first operand belong to it, as to a script. Throws SlurmError. */
export function parseOptions(table: OptionTable, words: readonly string[], endsAtOperand = false): CommandLine {
  const given: GivenOption[] = [];
  const operands: string[] = [];
  const rest = [...words];

  const take = (spelling: string, option: Option, attached: string | undefined): void => {
    if ('refused' in option) throw new SlurmError(`option --${option.name} is not supported: ${option.refused}`, true);
    if (option.value === undefined && attached !== undefined) {
      throw new SlurmError(`option ${spelling} takes no value`, true);
    }

    const needsValue = option.value !== undefined && option.isOptional !== true;
    const value = attached ?? (needsValue ? rest.shift() : '');
    if (value === undefined) throw new SlurmError(`option ${spelling} needs a value`, true);
    given.push(...meaningOf(option, value));
  };

  const takeLong = (word: string): void => {
    const [spelling = '', ...value] = word.split('=');
    take(spelling, findOption(table, spelling), value.length === 0 ? undefined : value.join('='));
  };

  // The first letter that takes a value takes the rest of the word.
  const takeLetters = (word: string): void => {
    for (let at = 1; at < word.length; at++) {
      const spelling = `-${word[at]}`;
      const option = findOption(table, spelling);
      if (option.value !== undefined) return take(spelling, option, word.slice(at + 1) || undefined);
      take(spelling, option, undefined);
    }
  };

  for (let word = rest.shift(); word !== undefined && word !== '--'; word = rest.shift()) {
    if (word.startsWith('--')) takeLong(word);
    else if (word.startsWith('-') && word !== '-') takeLetters(word);
    else operands.push(word);

    if (endsAtOperand && operands.length > 0) break;
  }
  return { options: new Options(given), operands: [...operands, ...rest] };
}

type Environment = Readonly<Record<string, string | undefined>>;

export function isInJob({ SLURM_JOB_ID: id, MESOS_SANDBOX: sandbox }: Environment): boolean {
  return id !== undefined && sandbox !== undefined;
}

/** The name of the option that a variable sets here; null if it sets none. */
function optionNameOf(spec: VariableSpec, environment: Environment): string | null {
  if (typeof spec === 'string') return spec;
  return 'outsideJob' in spec && !isInJob(environment) ? spec.outsideJob : null;
}

/** The value of the option for the text of its variable; null if the text leaves the option unset. */
function valueFor(option: Option, text: string): string | null {
  if (option.value !== undefined && option.isOptional !== true) return text === '' ? null : text;
  if (/^(?:yes|true|exclusive|[1-9]\d*)?$/i.test(text)) return '';
  return option.value !== undefined && !/^(?:no|false|0+)$/i.test(text) ? text : null;
}

/** Puts the options that variables set before the given ones, which replace them. Throws SlurmError. */
export function withVariables(
  options: Options,
  variables: VariableSpecs,
  table: OptionTable,
  environment: Environment,
): Options {
  const set: GivenOption[] = [];
  for (const [variable, spec] of Object.entries(variables)) {
    const text = environment[variable];
    if (text === undefined) continue;

    const refusal = (reason: string): SlurmError => refused(variable, text, `${reason}; unset the variable`);
    if (typeof spec === 'object' && 'refused' in spec && text !== '') throw refusal(spec.refused);

    const name = optionNameOf(spec, environment);
    if (name === null) continue;

    const conflicting = MEMORY_OPTIONS.includes(name) ? MEMORY_OPTIONS : [name];
    const option = table.get(`--${name}`)!;
    const value = valueFor(option, text);
    if (value === null || conflicting.some((other) => options.has(other))) continue;

    if ('refused' in option) throw refusal(`--${name} is not supported: ${option.refused}`);
    set.push(...meaningOf(option, value));
  }
  return new Options([...set, ...options.given]);
}
