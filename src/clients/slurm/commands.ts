/** `mete slurm`: the commands of Slurm as translators for mete's jobs (docs/run/slurm.md). */
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import type { Command } from 'commander';
import { invalid, MeteError, printValue } from '../../base/errors.js';
import { printableCell } from '../../base/printable.js';
import { replaceFile } from '../../base/replace-file.js';
import { shellQuote } from '../../base/shell-quote.js';
import type { CommandContext } from '../cli/context.js';
import { checkUtf8 } from '../cli/raw-arguments.js';
import { CancelledError, ExitCode } from '../cli/report-error.js';
import { checkClusters } from './cluster.js';
import type { SlurmCommand } from './command.js';
import type { Environment } from './environment.js';
import { refused, SlurmError } from './errors.js';
import { optionTable } from './option-table.js';
import { parseOptions, withVariables } from './options.js';

/** The release whose behaviour the commands have. Open MPI reads the number. */
const VERSION = 'slurm 22.05.8';
const MARK = '# Written by mete slurm link.';
const USAGE_STATUS = 255;

export const COMMANDS = new Map<string, readonly [summary: string, load: () => Promise<SlurmCommand>]>([
  ['sbatch', ['submit a script', async () => (await import('./sbatch.js')).sbatch]],
  ['srun', ['start tasks in a job, or as a job', async () => (await import('./srun.js')).srun]],
  ['squeue', ['list waiting and running jobs', async () => (await import('./squeue.js')).squeue]],
  ['sacct', ['list jobs of the history', async () => (await import('./sacct.js')).sacct]],
  ['scancel', ['cancel or signal jobs', async () => (await import('./scancel.js')).scancel]],
  ['sinfo', ['list partitions and nodes', async () => (await import('./sinfo.js')).sinfo]],
  ['scontrol', ['show, hold, release or requeue jobs', async () => (await import('./scontrol.js')).scontrol]],
  ['sacctmgr', ['list the accounts of a user', async () => (await import('./accounts.js')).accounts]],
  ['sshare', ['the same', async () => (await import('./accounts.js')).accounts]],
]);

/** Applies `SLURM_UMASK` to this process, whose umask a job and the tasks of a step get. Throws SlurmError. */
function applyUmask({ SLURM_UMASK: mask = '' }: Environment): void {
  if (mask === '') return;
  if (!/^0?[0-7]{1,3}$/.test(mask)) throw refused('SLURM_UMASK', mask, 'write an octal number, such as 027');
  process.umask(parseInt(mask, 8));
}

function statusAfter(error: SlurmError | MeteError, { hasProgram }: SlurmCommand, environment: Environment): number {
  if (hasProgram !== true) return ExitCode.FAILED;

  const wanted = Number(environment['SLURM_EXIT_ERROR']);
  if (Number.isInteger(wanted) && wanted > 0 && wanted <= USAGE_STATUS) return wanted;
  return error instanceof SlurmError && error.isUsage ? USAGE_STATUS : ExitCode.FAILED;
}

async function run(name: string, command: SlurmCommand, args: string[], context: CommandContext): Promise<number> {
  if (command.hasProgram) checkUtf8('argument', args);
  const table = optionTable(command.options);
  const line = parseOptions(table, args, command.hasProgram);

  if (line.options.has('version')) {
    context.out(VERSION);
    return ExitCode.OK;
  }
  if (line.options.has('help')) {
    const { helpOf } = await import('./help.js');
    context.out(helpOf(name, command, context.terminal.columns));
    return ExitCode.OK;
  }

  const options = withVariables(line.options, command.variables ?? {}, table, context.environment);
  checkClusters(options);
  if (command.hasProgram) applyUmask(context.environment);
  return (await command.run({ ...line, options }, context, table)) ?? ExitCode.OK;
}

/** Returns the exit status. REQUIRES: `COMMANDS` has the name. */
export async function runSlurm([name = '', ...args]: readonly string[], context: CommandContext): Promise<number> {
  // Jobs get this signal as a warning. Without a listener, Node opens its debugger to all users of the machine.
  process.on('SIGUSR1', () => undefined);

  const command = await COMMANDS.get(name)![1]();
  try {
    return await run(name, command, args, context);
  } catch (error) {
    if (error instanceof CancelledError) return ExitCode.CANCELLED;
    if (!(error instanceof SlurmError) && !(error instanceof MeteError)) throw error;

    context.err(`${name}: error: ${printableCell(error.message.replace(/^[A-Z_]+: /, ''))}`);
    return statusAfter(error, command, context.environment);
  }
}

/** Scripts instead of symbolic links, so that they also work where `node` is not in PATH. */
async function link(directory: string, { self, environment, out, err }: CommandContext): Promise<void> {
  const { SHELL } = await import('./step.js');
  const program = [self.execPath, ...self.args].map(shellQuote).join(' ');
  const paths = [...COMMANDS.keys()].map((name) => [name, join(directory, name)] as const);
  const taken = paths.find(([, path]) => existsSync(path) && !readFileSync(path, 'latin1').includes(MARK));
  if (taken !== undefined) throw invalid('file', taken[1], 'it exists', 'remove it, or use another directory');
  mkdirSync(directory, { recursive: true });
  for (const [name, path] of paths) {
    const script = `#!${SHELL.join(' ')}\n${MARK}\nexec ${program} slurm ${name} "$@"\n`;
    replaceFile(path, script, { survives: 'process-crash', mode: 0o755 });
  }
  out(`${directory} now has ${[...COMMANDS.keys()].join(', ')}`);
  const first = environment['PATH']?.split(delimiter).find((one) => existsSync(join(one, 'sbatch')));
  if (first === undefined || resolve(first) !== directory) err(`mete: put ${printValue(directory)} first in PATH`);
}

export function addSlurmCommands(program: Command, context: CommandContext): void {
  const slurm = program.command('slurm').description("Slurm's commands, for workflow tools and batch scripts");
  slurm
    .command('link')
    .description('install the commands under their own names')
    .argument('<directory>', 'a directory in PATH, such as ~/.local/bin')
    .action((directory: string) =>
      link(resolve(directory), context).catch((error: unknown) => {
        if (error instanceof MeteError || !(error instanceof Error && 'syscall' in error)) throw error;
        throw invalid('directory', directory, error.message, 'use one that you can write');
      }),
    );
  slurm
    .command('supervise', { hidden: true })
    .description('run the tasks of a step for srun')
    .argument('<protocol>', 'the version of its messages')
    .action(async (protocol: string) => (await import('./step-supervisor.js')).supervise(protocol, context));
  // For help and completion; `runSlurm` runs them.
  for (const [name, [summary]] of COMMANDS) slurm.command(name).description(summary);
}
