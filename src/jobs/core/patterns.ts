/**
 * Patterns of file names and variables, such as `out-%A_%4a.log`. The shell before the command expands them, because
 * one task may run many indices (ranges.ts). The letters are those that users of batch systems know.
 */
import { MAX_DURATION_MS } from '../../allocator/demand/demand-checks.js';
import { shellQuote } from '../../base/shell-quote.js';
import { timeLimitMsOf } from '../../framework/task/core/template.js';
import type { JobSpec } from '../../protocol/messages/job.js';

/** Expansions of the shell, by letter. */
const NUMBERS: Readonly<Record<string, string>> = {
  j: '$METE_NUMBER',
  A: '$METE_NUMBER',
  a: '$METE_INDEX',
  b: '$(($METE_INDEX % 10))',
  c: '$METE_CPUS',
  r: '$METE_RESTARTS',
};
const GPUS = '${CUDA_VISIBLE_DEVICES:-${ROCR_VISIBLE_DEVICES:-$HIP_VISIBLE_DEVICES}}';
/** The shell reads the clock once, so that start and end differ by exactly the time limit. */
const START = '${mete_start:=$(command -p date +%s)}';
const TEXTS: Readonly<Record<string, string>> = {
  N: '$METE_HOST',
  L: '${METE_HOSTS:-$METE_HOST}',
  D: '$METE_COUNT',
  C: '${METE_HOST_CPUS:-$METE_CPUS}',
  T: '$METE_HOST_TASKS',
  m: '$METE_MEM',
  u: '$(id -un)',
  R: '${METE_RESTARTS#0}',
  S: START,
  P: '$$',
  I: `\${METE_ASSIGNED_GPUS_NUMBERS:-${GPUS}}`,
  G: GPUS,
  g: `$(IFS=,; set -- ${GPUS}; echo \${1:+$#})`,
};

/** The numbers of consecutive indices are consecutive. */
const NUMBER_OF_INDEX = '$(($METE_NUMBER_BASE + $METE_INDEX))';

const SPECIFIER = /(%\d{0,2}[^]?)/;

export const PATTERN_HINT =
  'use %j, %A, %a, %b, %c or %r, also with a width as in %4a; %x, %u, %N, %L, %D, %C, %T, %m, %R, %S, %E, %P, %I, %G, %g; or %% for %';

function expansionOf(specifier: string, spec: JobSpec): string | undefined {
  const [width, letter] = [specifier.slice(1, -1), specifier.slice(-1)];
  const number = letter === 'j' && spec.indices !== undefined ? NUMBER_OF_INDEX : NUMBERS[letter];
  if (number !== undefined) return width === '' ? `"${number}"` : `"$(printf %0${width}d "${number}")"`;
  if (specifier === '%%') return '%';
  if (specifier === '%E') return `"$((${START} + ${Math.ceil((timeLimitMsOf(spec) ?? MAX_DURATION_MS) / 1000)}))"`;
  if (specifier === '%x') return spec.displayName === undefined ? '"$METE_JOB"' : shellQuote(spec.displayName);
  return width === '' && letter in TEXTS ? `"${TEXTS[letter]}"` : undefined;
}

/** The first specifier of a pattern that has no meaning. */
export function unknownSpecifier(pattern: string, spec: JobSpec): string | undefined {
  return pattern.split(SPECIFIER).find((part) => part.startsWith('%') && expansionOf(part, spec) === undefined);
}

/** A pattern as one word for the shell. REQUIRES: it has no unknown specifier. */
export function wordOf(pattern: string, spec: JobSpec): string {
  const parts = pattern.split(SPECIFIER).filter((part) => part !== '');
  return parts.map((part) => (part.startsWith('%') ? expansionOf(part, spec) : shellQuote(part))).join('');
}
