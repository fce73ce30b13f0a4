/** Finds the script that a command runs, which travels with it. */
import { statSync } from 'node:fs';
import { basename, isAbsolute } from 'node:path';
import { orElse } from '../../../../base/or-else.js';

interface Interpreter {
  readonly program: RegExp;
  /** Flags with which it runs no script. The words after them are data. */
  readonly inline: RegExp;
  /** Flags whose value is the next word. That may be a file which must stay here, as in `--env-file .env`. */
  readonly valued?: RegExp;
  readonly subcommand?: RegExp;
}

const INTERPRETERS: readonly Interpreter[] = [
  {
    program: /^(node|nodejs|tsx)$/,
    inline: /^(-[ep]+|--(eval|print|run)(=.*)?)$/,
    valued: /^(-[rC]|--(require|import|(experimental-)?loader|env-file(-if-exists)?|watch-path|test-reporter))$/,
  },
  { program: /^deno$/, inline: /^eval$/, valued: /^(-[cL]|--(config|import-map|cert))$/, subcommand: /^(run|serve)$/ },
  {
    program: /^bun$/,
    inline: /^(-[ep]|--eval|--print)$/,
    valued: /^(-[rdl]|--(preload|env-file))$/,
    subcommand: /^run$/,
  },
  { program: /^python[\d.]*$/, inline: /^-[bBdEiIOPqsSuvx]*[cm]/, valued: /^-[bBdEiIOPqsSuvx]*[WX]$/ },
  { program: /^ruby$/, inline: /^-[alnpsvw]*e/, valued: /^-[IrE]$/ },
  { program: /^perl$/, inline: /^-[\dalnpstTwW]*[eE]/, valued: /^-I$/ },
  { program: /^php$/, inline: /^-[rBRE]$/, valued: /^-[cdzSt]$/ },
  { program: /^Rscript$/, inline: /^-e$/ },
  { program: /^julia$/, inline: /^(-[eE]|--eval|--print)$/, valued: /^(-[tpLJC]|--load)$/ },
  { program: /^(ba|da|z)?sh$/, inline: /^-[a-z]*[cs]/, valued: /^([-+][a-z]*[oO]|--rcfile|--init-file)$/ },
];

const SCRIPT_NAME = /\.([cm]?[jt]sx?|py|rb|pl|php|[Rr]|jl|(ba|z)?sh)$/;

function isFile(path: string): boolean {
  return orElse(() => statSync(path).isFile(), false);
}

/** The first operand; '' if there is none. */
function scriptAmong(words: readonly string[], { inline, valued, subcommand }: Interpreter): string {
  for (const [i, word] of words.entries()) {
    const before = words[i - 1] ?? '';
    if (before === '--') return word;
    if (valued?.test(before) === true) continue;
    if (word === '-' || inline.test(word)) return '';
    if (/^[-+]/.test(word) || subcommand?.test(word) === true) continue;

    // Interpreters keep gaining long flags. A word after one is its value, unless it looks like a script.
    const mayBeValue = /^--[^=]+$/.test(before);
    if (!mayBeValue || SCRIPT_NAME.test(word) || (!basename(word).includes('.') && isFile(word))) return word;
  }
  return '';
}

/** The file that a command runs, if it is here: `./backup.sh`, `node server.js`. An empty sandbox would not have it. */
export function scriptOf([program = '', ...words]: readonly string[]): string[] {
  if (/^(\w+=.*|exec|(\/usr\/bin\/)?env)$/.test(program)) return scriptOf(words);

  const interpreter = INTERPRETERS.find((one) => one.program.test(basename(program)));
  if (interpreter === undefined && !program.includes('/')) return [];

  const script = interpreter === undefined ? program : scriptAmong(words, interpreter);
  return !isAbsolute(script) && !script.split('/').includes('..') && isFile(script) ? [script] : [];
}
