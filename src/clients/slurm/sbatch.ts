/** sbatch: submits a script as a job. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { defined } from '../../base/defined.js';
import { printValue } from '../../base/errors.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { CommandContext } from '../cli/context.js';
import { awaitJob, connect } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { directivesOf, foreignDirectiveIn } from './directives.js';
import { warningsAbout } from './environment.js';
import { malformed, refused, SlurmError } from './errors.js';
import { rowsOf } from './job-rows.js';
import { loginEnvironment } from './login-environment.js';
import type { OptionTable } from './option-table.js';
import { MEMORY_OPTIONS, Options, parseOptions } from './options.js';
import { keepReceipt } from './receipts.js';
import { SBATCH_OPTIONS, SBATCH_VARIABLES } from './sbatch-options.js';
import { jobOf, type NewJob, submit } from './submit.js';
import { MAX_PATTERN_WIDTH } from './values.js';

/** What Slurm has for `%a` outside of an array. */
export const NO_INDEX = 4294967294;

const PATTERN = /%(\d*)(.?)/gs;

function readScript(path: string | undefined): string {
  let bytes: Buffer;
  try {
    // A socket, which some clients pass, cannot be opened by its name.
    bytes = readFileSync(path === undefined || path === '/dev/stdin' ? 0 : path);
  } catch (error) {
    throw refused('script', path ?? 'standard input', (error as Error).message);
  }
  const script = bytes.toString();
  if (script.trim() === '') throw new SlurmError('the script is empty; name a file, or use --wrap');
  if (!script.startsWith('#!')) throw new SlurmError('the first line of the script must be #! and an interpreter');
  if (script.includes('\r\n')) throw new SlurmError('the script has DOS line breaks; convert it with dos2unix');
  if (!isUtf8(bytes) || script.includes('\0')) throw new SlurmError('the script is not text in UTF-8');
  return script;
}

/** The command line and variables override the script. */
function mergedOptions(script: string, given: Options, table: OptionTable): Options {
  const { options, operands } = parseOptions(table, directivesOf(script));
  const [stray] = operands;
  if (/^(?:hetjob|packjob)$/i.test(stray ?? '')) throw refused('#SBATCH', stray!, 'mete has no heterogeneous jobs');

  const hint = 'start an option with - or -- in ASCII, write no blank after =, and put a value with blanks in quotes';
  if (stray !== undefined) throw malformed('word in #SBATCH', stray, hint);
  if ([options, given].some((layer) => MEMORY_OPTIONS.filter((name) => layer.has(name)).length > 1)) {
    throw new SlurmError('give only one of --mem, --mem-per-cpu and --mem-per-gpu');
  }

  const merged = new Options([...options.given, ...given.given]);
  const foreign = merged.has('ignore-pbs') ? undefined : foreignDirectiveIn(script);
  if (foreign !== undefined) throw refused('directive', foreign, 'write it as #SBATCH, or skip it with --ignore-pbs');
  return merged;
}

/** Replaces the patterns that the master does not have, and keeps unknown ones as text. */
function patternOf(text: string, isArray: boolean): string {
  if (text.includes('\\')) return text.replaceAll('\\', '').replaceAll('%', '%%');
  return text.replace(PATTERN, (whole, digits: string, letter: string) => {
    const width = digits === '' ? '' : Math.min(Number(digits), MAX_PATTERN_WIDTH);
    if (letter === 'a' && !isArray) return String(NO_INDEX);
    if (letter === 'b' && !isArray) return String(NO_INDEX % 10);
    if (/[jJAabr]/.test(letter)) return `%${width}${letter === 'J' ? 'j' : letter}`;
    if (/[xuN%]/.test(letter)) return `%${letter}`;
    if (/[tn]/.test(letter)) return '0'.padStart(Number(width), '0');
    return letter === 's' ? 'batch' : `%${whole}`;
  });
}

function unknownPatternsIn(text: string): string[] {
  const patterns = text.includes('\\') ? [] : (text.match(PATTERN) ?? []);
  return patterns.filter((pattern) => !pattern.endsWith('%') && patternOf(pattern, true) === `%${pattern}`);
}

/** Whether `--open-mode` says to append. */
export function isAppending(options: Options): boolean {
  const mode = options.get('open-mode') ?? 'truncate';
  if (!/^[at]/i.test(mode)) throw malformed('--open-mode', mode, 'write append or truncate');
  return /^a/i.test(mode);
}

function outputOf(options: Options): Pick<NewJob, 'stdout' | 'stderr' | 'append'> {
  const isArray = options.has('array');
  const fileOf = (text: string): string => (text.toLowerCase() === 'none' ? '/dev/null' : patternOf(text, isArray));
  const stdout = fileOf(options.get('output') || (isArray ? 'slurm-%A_%a.out' : 'slurm-%j.out'));
  const stderr = fileOf(options.get('error') ?? '');
  const append = isAppending(options) || undefined;
  return defined({ stdout, stderr: stderr === '' || stderr === stdout ? undefined : stderr, append });
}

/** These are no errors: the nodes may have directories that this machine lacks, and a partition may lack agents. */
function warningsOf({ chdir = '/', anyOf, env }: NewJob, options: Options): string[] {
  const missing = existsSync(chdir) ? [] : [chdir];
  const unknown = ['output', 'error'].flatMap((name) => unknownPatternsIn(options.get(name) ?? ''));
  const used = anyOf?.['partition']?.split(',');
  const unused =
    options
      .get('partition')
      ?.split(',')
      .filter((name) => used?.includes(name) === false) ?? [];
  return missing
    .map((directory) => `it will fail unless its node has ${directory}`)
    .concat(
      unused.map((name) => `partition ${printValue(name)} has no suitable node`),
      unknown.map((pattern) => `${printValue(pattern)} has no meaning in a file name, and stays as it is`),
      warningsAbout(env),
    );
}

/** The highest exit code of the members; 1 for one that has failed without a code. */
function statusOf(job: JobRecord, { err }: CommandContext): number {
  const rows = rowsOf(job);
  const unstarted = rows.find(({ launchFailure }) => launchFailure !== '');
  if (unstarted !== undefined) err(`sbatch: error: job ${unstarted.id} could not start: ${unstarted.launchFailure}`);
  return rows.reduce((most, { state, exitCode }) => Math.max(most, exitCode || Number(state !== 'COMPLETED')), 0);
}

export const sbatch: SlurmCommand = {
  usage: '[OPTION…] [SCRIPT [ARGUMENT…]]',
  options: SBATCH_OPTIONS,
  variables: SBATCH_VARIABLES,
  hasProgram: true,
  async run(line, context, table) {
    const [path, ...args] = line.operands;
    const wrapped = line.options.get('wrap');
    if (wrapped !== undefined && path !== undefined) throw refused('argument', path, '--wrap takes the whole command');

    const script = wrapped === undefined ? readScript(path) : `#!/bin/sh\n${wrapped}\n`;
    const options = mergedOptions(wrapped === undefined ? script : '', line.options, table);
    const output = outputOf(options);
    const { environment } = context;
    const login = options.has('get-user-env') ? loginEnvironment(environment) : {};

    const defaultName = wrapped === undefined ? basename(path ?? 'sbatch') : 'wrap';
    const command = path === undefined ? undefined : resolve(path);
    const request = connect(context);
    const translated = await jobOf({ options, defaultName, command, environment }, request);
    const program = { script, ...(args.length === 0 ? {} : { args }) };
    const job = { ...translated, ...output, ...program, env: { ...login, ...translated.env } };
    if (options.has('test-only')) {
      context.err('sbatch: the options are valid; nothing was submitted');
      return 0;
    }

    const { number, warning } = await submit(request, job, options);
    if (job.displayName !== undefined) keepReceipt(context.environment, number, job.displayName);
    if (options.has('parsable')) context.out(String(number));
    else if (!options.has('quiet')) context.out(`Submitted batch job ${number}`);
    // Some clients read the id from the first line of both streams.
    for (const text of warningsOf(job, options).concat(warning || [])) context.err(`sbatch: warning: ${text}`);
    if (!options.has('wait')) return 0;

    const ended = await awaitJob(connect(context, Infinity), number, (now) => (now.ended === null ? undefined : now));
    return statusOf(ended, context);
  },
};
