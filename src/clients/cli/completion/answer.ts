/**
 * `mete __complete`: prints candidates for a shell, one a line; zsh and fish get a description after a tab. The line
 * `:files` asks the shell for the names of files.
 */
import type { Command } from 'commander';
import type { CommandContext } from '../context.js';
import { printableCell } from '../table.js';
import { type Candidates, complete } from './complete.js';
import { quoteWord, splitLine, type TypedLine } from './shell-words.js';

/** Descriptions are cut, so that they fit beside the candidates. */
const MAX_ABOUT = 60;

/** Bash replaces only the part of a word after the last separator, such as `=` or `:`. */
function forBash({ current, quote }: TypedLine, separators: string, value: string): string | null {
  const places = [...separators.replace(/\s/g, '')].map((separator) => current.lastIndexOf(separator));
  const start = quote === '' ? Math.max(-1, ...places) + 1 : 0;
  return quoteWord(value.slice(start), quote);
}

/**
 * `given`: the shell, the command line up to the cursor, and for bash COMP_WORDBREAKS. `programFor` returns the program
 * with at least the command in some words.
 */
export async function answer(
  [shell = '', line = '', separators = '']: readonly string[],
  programFor: (words: readonly string[]) => Promise<Command>,
  context: CommandContext,
): Promise<void> {
  const typed = splitLine(line);
  // Variables may precede the program: METE_MASTER=… mete agents.
  const start = typed.words.findIndex((word) => !/^\w+=/.test(word));
  if (start < 0) return;
  const words = typed.words.slice(start + 1);
  print(shell, await complete(await programFor(words), words, typed.current, context), typed, separators, context);
}

function print(
  shell: string,
  candidates: Candidates,
  typed: TypedLine,
  separators: string,
  { out }: CommandContext,
): void {
  if (candidates === 'files') return out(':files');
  const lines = candidates.flatMap(({ value, about }) => {
    if (shell === 'bash') return forBash(typed, separators, value) ?? [];
    return about === undefined ? value : `${value}\t${printableCell(about).slice(0, MAX_ABOUT)}`;
  });
  if (lines.length > 0) out([...new Set(lines)].join('\n'));
}
