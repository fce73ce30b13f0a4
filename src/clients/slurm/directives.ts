/** The `#SBATCH` lines of a script. */
import { SlurmError } from './errors.js';

/** Slurm still reads the old word. */
const DIRECTIVE = /^#(?:SBATCH|SLURM(?=\s+-))/;

/** Quotes keep blanks and `#` in a word. A backslash protects the next character, unless that is a blank. */
function wordsOfLine(line: string, number: number): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = '';

  for (let at = 0; at < line.length; at++) {
    const character = line[at]!;
    if (character === '\\') {
      word ??= '';
      if (/\S/.test(line[at + 1] ?? '')) word += line[++at]!;
    } else if (character === quote) {
      quote = '';
    } else if (quote === '' && (character === '"' || character === "'")) {
      quote = character;
      word ??= '';
    } else if (quote === '' && character === '#') {
      break;
    } else if (quote !== '' || (character !== ' ' && character !== '\t')) {
      word = (word ?? '') + character;
    } else if (word !== null) {
      words.push(word);
      word = null;
    }
  }

  if (quote !== '') throw new SlurmError(`line ${number} of the script has an unmatched ${quote}`);
  return word === null ? words : [...words, word];
}

/** The lines before the first command. */
function headerOf(script: string): string[] {
  const lines = script.split('\n');
  const end = lines.findIndex((line) => !/^\s*(?:#|$)/.test(line));
  return end < 0 ? lines : lines.slice(0, end);
}

/** The words of the directives. Throws SlurmError. */
export function directivesOf(script: string): string[] {
  return headerOf(script).flatMap((line, i) =>
    DIRECTIVE.test(line) ? wordsOfLine(line.replace(DIRECTIVE, ''), i + 1) : [],
  );
}

/** The first directive for PBS or LSF. Slurm translates these, and mete does not. */
export function foreignDirectiveIn(script: string): string | undefined {
  return headerOf(script).find((line) => /^#(?:PBS|BSUB)\s+-/.test(line));
}
