/**
 * The commands for jobs that the master looks after: services, and commands that run many times (docs/run/services.md).
 */
import type { Command } from 'commander';
import { duration, integer, oneOf } from '../../../../platform/settings/value-types.js';
import { SIGNAL_TARGETS } from '../../../../protocol/messages/task-signals.js';
import { JSON_CHANGES } from '../../changes.js';
import { withClientFlags } from '../../client-flags.js';
import type { CommandContext } from '../../context.js';
import { withOutput } from '../../output-format.js';
import { flagReader } from '../../settings-flags.js';
import type { ApplyFlags } from './apply.js';
import type { JobFlags, WaitFlags } from './change.js';
import { BALANCERS } from './balancer-formats.js';
import type { DeleteFlags } from './delete.js';
import type { ServicesFlags } from './services.js';
import type { ShowJobFlags } from './show.js';

const VERBS = [
  ['restart', 'replace all instances of services, or run jobs that have ended again'],
  ['retry', 'run the failed instances of jobs again'],
  ['hold', 'start no further instances of jobs; those that run go on'],
  ['release', 'let held jobs start'],
  ['requeue', 'start jobs again that run or have ended, or indices of one, such as sweep.7'],
] as const;

const TAKE_OVER = ['--take-over', 'from now on run the jobs as you, as after the revocation of their owner'] as const;

export function addManagedJobCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  withOutput(withClientFlags(program.command('jobs')), context, "print the master's full response as JSON")
    .description('list the services and other jobs that the master looks after')
    .argument('[word...]', 'only jobs whose name, role, principal or state contains each word')
    .option(
      '-a, --all',
      'on a terminal: list more than 1000 jobs, and all ended ones that have not moved to the history',
    )
    .option('--queue', 'only the jobs that wait for resources, in the order of the queue')
    .option('--limit <n>', 'list at most so many: services first, then running, waiting and ended jobs')
    .option('--offset <n>', 'skip so many')
    .action(async (words: string[], flags: ShowJobFlags) =>
      (await import('./show.js')).showJobs(words, flags, context),
    );
  withOutput(withClientFlags(program.command('job')), context, "print the master's full response as JSON")
    .description('show a job: its state, description and instances')
    .argument('<name>')
    .action(async (name: string, flags: ShowJobFlags) => (await import('./show.js')).showJob(name, flags, context));
  withClientFlags(program.command('apply'))
    .summary('add or change the jobs in a file')
    .description('add or change the jobs in a YAML or JSON file (docs/run/job-files.md): show what changes, ask, apply')
    .argument('[file]', "mete's format, or that of Marathon or Chronos (docs/run/marathon.md); - for standard input")
    .option('-y, --yes', 'do not ask')
    .option('--dry-run', 'print what would change')
    .option('--ignore-unsupported', 'leave out the fields of Marathon and Chronos that jobs do not have')
    .option('--convert', "only print the jobs in mete's format")
    .option('--schema', 'only print the JSON Schema of job files, for editors')
    .option(...JSON_CHANGES)
    .action(async (file: string | undefined, flags: ApplyFlags & { schema?: boolean }, command: Command) => {
      if (flags.schema === true) {
        const { jobFileSchema } = await import('../../../../jobs/files/job-schema.js');
        return context.out(JSON.stringify(jobFileSchema(), null, 2));
      }
      if (file === undefined) return command.error("missing required argument 'file'");
      done((await (await import('./apply.js')).applyFile(file, flags, context)) ? 0 : 1);
    });
  addChangeCommands(program, context, done);
  addServicesCommand(program, context, done);
}

function addChangeCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  withClientFlags(program.command('scale'))
    .description('change the number of instances of a job')
    .argument('<name>')
    .argument('<count>', 'number of instances', flagReader(integer({ min: 0, max: 100_000 }), 'count'))
    .option(...JSON_CHANGES)
    .action(async (name: string, count: number, flags: JobFlags) => {
      await (await import('./change.js')).changeJobs('scale', [name], { count }, flags, context);
    });
  withClientFlags(program.command('stop'))
    .description('end all instances of jobs; mete restart starts them again')
    .argument('<name...>', 'jobs, or indices of one, such as sweep.7 or sweep.7-20')
    .option('--no-wait', 'do not wait for the end of the instances')
    .option(...JSON_CHANGES)
    .action(async (names: string[], flags: JobFlags) => {
      await (await import('./change.js')).changeJobs('stop', names, {}, flags, context);
    });
  for (const [verb, description] of VERBS) {
    const command = withClientFlags(program.command(verb).description(description));
    if (verb === 'restart') command.option(...TAKE_OVER);

    command
      .argument('<name...>')
      .option(...JSON_CHANGES)
      .action(async (names: string[], flags: JobFlags) => {
        await (await import('./change.js')).changeJobs(verb, names, {}, flags, context);
      });
  }
  const target = flagReader(oneOf(SIGNAL_TARGETS), '--target');
  withClientFlags(program.command('signal'))
    .description('send a signal to the commands of running jobs')
    .argument('<signal>', 'such as USR1')
    .argument('<name...>', 'jobs, or indices of one, such as sweep.7')
    .option(`--target <${SIGNAL_TARGETS.join('|')}>`, 'default: command, which is its first process', target)
    .option(...JSON_CHANGES)
    .action(async (signal: string, names: string[], flags: JobFlags) => {
      await (await import('./change.js')).changeJobs('signal', names, {}, { ...flags, signal }, context);
    });
  withClientFlags(program.command('rollback'))
    .description('return services to their last healthy version')
    .argument('<name...>')
    .option('--to <revision>', 'one of those that mete job lists', flagReader(integer({ min: 1 }), '--to'))
    .option(...TAKE_OVER)
    .option(...JSON_CHANGES)
    .action(async (names: string[], flags: JobFlags) => {
      await (await import('./change.js')).changeJobs('rollback', names, {}, flags, context);
    });
  withClientFlags(program.command('delete'))
    .description('stop jobs and remove them with their versions')
    .argument('<name...>')
    .option('--volumes', 'also delete their volumes, with all data')
    .option('--keep-volumes', 'leave their volumes on the agents, for later jobs of these names')
    .option(...JSON_CHANGES)
    .action(async (names: string[], flags: DeleteFlags) => {
      await (await import('./delete.js')).deleteJobs(names, flags, context);
    });
  withClientFlags(program.command('wait'))
    .summary('wait for jobs to end')
    .description('wait until jobs have ended, or all instances of services are healthy; exit with 1 on failure')
    .argument('<name...>')
    .option('--timeout <duration>', 'default: none', flagReader(duration({ min: 1 }), '--timeout'))
    .action(async (names: string[], flags: WaitFlags) => {
      done(await (await import('./change.js')).waitForJobs(names, flags, context));
    });
}

function addServicesCommand(program: Command, context: CommandContext, done: (code: number) => void): void {
  const format = flagReader(oneOf(BALANCERS), '--format');
  withOutput(withClientFlags(program.command('services')), context)
    .summary('list the addresses of services, or configure a load balancer')
    .description('list healthy instances of services, or configure a load balancer (docs/operate/load-balancers.md)')
    .argument('[name]', 'default: all services that have ports')
    .option(`--format <${BALANCERS.join('|')}>`, 'print configuration for this load balancer', format)
    .option('--out <file>', 'replace this file atomically; with nginx and --exec: /etc/nginx/conf.d/mete.conf')
    .option('-w, --watch', 'print or write it again after every change, until Ctrl-C')
    .option('--exec <command>', 'run this shell command after the file is written, such as nginx -s reload')
    .action(async (name: string | undefined, flags: ServicesFlags) => {
      done(await (await import('./services.js')).showServices(name, flags, context));
    });
}
