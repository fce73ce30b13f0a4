/** sbatch: submits a script as a job. */
import { isUtf8 } from 'node:buffer';
import { existsSync, readFileSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';
import { defined } from '../../base/defined.js';
import type { JobRecord } from '../../protocol/job-records.js';
import type { CommandContext } from '../cli/context.js';
import { MEMORY_OPTIONS } from './allocation.js';
import { awaitJob, connect } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { malformed, refused, SlurmError } from './errors.js';
import { INERT_JOB_OPTIONS, JOB_OPTIONS, optionsInEnvironment } from './job-options.js';
import { rowsOf } from './job-rows.js';
import { type CommandLine, directivesOf, Options, type OptionTable, parseOptions } from './options.js';
import { jobOf, type NewJob, submit } from './submit.js';

const VARIABLES = `ACCOUNT ARRAY_INX:array CLUSTERS CONSTRAINT CPUS_PER_GPU ERROR EXCLUSIVE EXPORT GPUS GPUS_PER_NODE
  GPUS_PER_TASK GRES JOB_NAME MEM_PER_CPU MEM_PER_GPU MEM_PER_NODE:mem NO_REQUEUE OPEN_MODE OUTPUT PARTITION QOS REQUEUE
  SIGNAL TIMELIMIT:time WAIT WCKEY`;

/** What Slurm has for `%a` outside of an array. */
export const NO_INDEX = 4294967294;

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

/** The command line overrides variables, and these override the script. */
function mergedOptions(script: string, line: CommandLine, table: OptionTable, context: CommandContext): Options {
  const { options, operands: [stray] } = parseOptions(table, directivesOf(script));
  if (stray !== undefined) throw malformed('word in #SBATCH', stray, 'put a value with blanks in quotes');
  const layers = [options, optionsInEnvironment(context.environment, 'SBATCH_', VARIABLES, table), line.options];
  if (layers.some((layer) => MEMORY_OPTIONS.filter((name) => layer.has(name)).length > 1)) {
    throw new SlurmError('give only one of --mem, --mem-per-cpu and --mem-per-gpu');
  }
  return new Options(layers.flatMap(({ given }) => given));
}

/** Replaces the patterns that the master does not have, and keeps unknown ones as text. */
function patternOf(text: string, isArray: boolean): string {
  if (text.includes('\\')) return text.replaceAll('\\', '').replaceAll('%', '%%');
  return text.replace(/%(\d?\d?)(.?)/gs, (whole, width: string, letter: string) => {
    if (letter === 'a' && !isArray) return String(NO_INDEX);
    if (/[jJAa]/.test(letter)) return `%${width}${letter === 'J' ? 'j' : letter}`;
    if (/[xuN%]/.test(letter)) return `%${letter}`;
    if (/[tn]/.test(letter)) return '0'.padStart(Number(width), '0');
    return letter === 's' ? 'batch' : `%${whole}`;
  });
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

/** The nodes may have directories that this machine lacks, so these are no errors. */
function missingDirectories({ chdir = '/', stdout, stderr }: NewJob): string[] {
  const parents = [stdout, stderr].flatMap((file) => (file === undefined ? [] : dirname(resolve(chdir, file))));
  return [...new Set([chdir, ...parents])].filter((path) => !path.includes('%') && !existsSync(path));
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
  options: `${JOB_OPTIONS} array|a= no-requeue parsable requeue test-only wait|W wrap=`,
  inert: `${INERT_JOB_OPTIONS} distribution|m= get-user-env? ignore-pbs kill-on-invalid-dep= wait-all-nodes=`,
  hasProgram: true,
  async run(line, context, table) {
    const [path, ...args] = line.operands;
    const wrapped = line.options.get('wrap');
    if (wrapped !== undefined && path !== undefined) throw refused('argument', path, '--wrap takes the whole command');
    const script = wrapped === undefined ? readScript(path) : `#!/bin/sh\n${wrapped}\n`;
    const options = mergedOptions(wrapped === undefined ? script : '', line, table, context);
    const output = outputOf(options);
    const defaultName = wrapped === undefined ? basename(path ?? 'sbatch') : 'wrap';
    const command = path === undefined ? undefined : resolve(path);
    const request = connect(context);
    const translated = await jobOf({ options, defaultName, command, environment: context.environment }, request);
    const job = { ...translated, ...output, script, ...(args.length === 0 ? {} : { args }) };
    if (options.has('test-only')) return void context.err('sbatch: the options are valid; nothing was submitted');
    const { number, warning } = await submit(request, job);
    if (options.has('parsable')) context.out(String(number));
    else if (!options.has('quiet')) context.out(`Submitted batch job ${number}`);
    // Some clients read the id from the first line of both streams.
    const missing = missingDirectories(job).map((directory) => `it will fail unless its node has ${directory}`);
    for (const text of [...missing, ...(warning ? [warning] : [])]) context.err(`sbatch: warning: ${text}`);
    if (!options.has('wait')) return 0;
    const ended = await awaitJob(connect(context, Infinity), number, (now) => (now.ended === null ? undefined : now));
    return statusOf(ended, context);
  },
};
