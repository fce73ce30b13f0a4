/**
 * The syntax of scenarios. A file consists of blocks separated by empty lines. A block has commands, a line `----`, and
 * their recorded output. Lines starting with `#` are comments. A command consists of words; a part in parentheses
 * belongs to the word before it: `t1(cpus:1;mem:64 for:5s)`.
 */
import { DURATION_EXAMPLES, parseDuration } from '../../base/duration.js';
import { MeteError } from '../../base/errors.js';

export interface Command {
  readonly line: number;
  readonly name: string;
  /** Words other than `key=value`. */
  readonly words: readonly string[];
  readonly options: ReadonlyMap<string, string>;
}

export interface Block {
  /** Comments and commands in their original form. */
  readonly source: readonly string[];
  readonly commands: readonly Command[];
  readonly output: readonly string[];
}

export function parseScript(text: string): Block[] {
  const blocks: Block[] = [];
  let source: string[] = [];
  let output: string[] | null = null;
  let commands: Command[] = [];
  const finish = (): void => {
    if (source.length > 0) blocks.push({ source, commands, output: output ?? [] });
    source = [];
    commands = [];
    output = null;
  };
  text.split('\n').forEach((given, index) => {
    const line = given.trimEnd();
    if (line === '') finish();
    else if (output !== null) output.push(line);
    else if (line === '----') output = [];
    else {
      source.push(line);
      if (!line.startsWith('#')) commands.push(parseCommand(line, index + 1));
    }
  });
  finish();
  return blocks;
}

/** The text of a script with new outputs. */
export function printScript(blocks: readonly Block[], outputs: readonly (readonly string[])[]): string {
  const texts = blocks.map(({ source, commands }, i) =>
    (commands.length === 0 ? source : [...source, '----', ...outputs[i]!]).join('\n'),
  );
  return `${texts.join('\n\n')}\n`;
}

export function parseCommand(line: string, number: number): Command {
  const [name = '', ...rest] = line.match(/[^\s(]*\([^)]*\)|\S+/g) ?? [];
  const options = new Map<string, string>();
  const words: string[] = [];
  for (const part of rest) {
    const at = part.indexOf('=');
    if (at > 0 && !part.includes('(')) options.set(part.slice(0, at), part.slice(at + 1));
    else words.push(part);
  }
  return { line: number, name, words, options };
}

/** An argument of a command. Throws MeteError if it is missing. */
export function argument(command: Command, index: number, what: string): string {
  const found = command.words[index];
  if (found !== undefined) return found;
  throw invalid(command, `${what} is missing`, `write it after ${command.name}`);
}

/** Milliseconds of `5s`, `200ms`, `10m`, `1h`. Throws MeteError. */
export function parseMs(command: Command, text: string): number {
  const ms = parseDuration(text);
  if (ms === null) throw invalid(command, `${text} is not a duration`, `write ${DURATION_EXAMPLES}`);
  return Math.round(ms);
}

/** A number of at least `least`. Throws MeteError. */
export function parseNumber(command: Command, text: string, least = 0): number {
  const value = text === '' ? NaN : Number(text);
  if (value >= least && value < Infinity) return value;
  throw invalid(command, `${text} is not a number`, `write a number of at least ${least}`);
}

/** The same for an option. */
export function numberOption(command: Command, name: string, fallback: number, least = 0): number {
  return parseNumber(command, command.options.get(name) ?? String(fallback), least);
}

/** One of the words; null if there is no text. Throws MeteError. */
export function oneOf<T extends string>(
  command: Command,
  field: string,
  text: string | undefined,
  words: readonly T[],
): T | null {
  if (text === undefined) return null;
  const found = words.find((candidate) => candidate === text);
  if (found === undefined) throw invalid(command, `${field}:${text} is unknown`, `write one of ${words.join(', ')}`);
  return found;
}

export function invalid(command: Command, reason: string, hint: string): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field: `line ${command.line}`, value: command.name, reason, hint });
}
