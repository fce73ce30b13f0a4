/** Finds out what the word at the cursor is: a command, a flag, the value of a flag, or an argument. */
import type { Command, Option } from 'commander';

export interface TypedCommand {
  readonly command: Command;
  /** Values of the flags before the cursor, by their name as `secretFile`. */
  readonly flags: Readonly<Record<string, string>>;
  /** The flag whose value is typed. */
  readonly option: Option | null;
  /** Number of arguments before the cursor. */
  readonly argumentCount: number;
  /** After `--`. */
  readonly isPlain: boolean;
}

function takesValue({ required, optional, flags }: Option): boolean {
  return required || (optional && !flags.endsWith('[true|false]'));
}

export function optionNamed({ options }: Command, word: string): Option | undefined {
  return options.find(({ long, short }) => long === word || short === word);
}

/** The last option of a group such as `-itu`, if the next word is its value. */
function lastOfGroup(command: Command, word: string): Option | null {
  if (!/^-[a-z]{2,}$/i.test(word)) return null;
  const options = [...word.slice(1)].map((letter) => optionNamed(command, `-${letter}`));
  const first = options.findIndex((option) => option !== undefined && takesValue(option));
  return first === options.length - 1 ? options[first]! : null;
}

/** Follows the words of a line; the name of the program is not among them. */
export function readWords(program: Command, words: readonly string[]): TypedCommand {
  let command = program;
  let option: Option | null = null;
  let argumentCount = 0;
  let isPlain = false;
  const flags: Record<string, string> = {};
  for (const word of words) {
    if (option !== null) {
      flags[option.attributeName()] = word;
      option = null;
    } else if (word === '--') {
      isPlain = true;
    } else if (word.startsWith('-') && !isPlain) {
      const [, name = word, value] = /^(--[^=]+)=(.*)$/s.exec(word) ?? [];
      const found = optionNamed(command, name);
      if (found === undefined) option = lastOfGroup(command, word);
      if (found === undefined || !takesValue(found)) continue;
      if (value === undefined) option = found;
      else flags[found.attributeName()] = value;
    } else {
      const inner =
        argumentCount > 0
          ? undefined
          : command.commands.find((one) => one.name() === word || one.aliases().includes(word));
      if (inner === undefined) argumentCount++;
      else command = inner;
    }
  }
  return { command, flags, option, argumentCount, isPlain };
}
