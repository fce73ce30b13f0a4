/** `mete status`, `why`, `logs`, `exec`, `files` and `kill`: work with a task, framework or agent. */
import type { Command } from 'commander';
import { duration, integer } from '../../../platform/settings/value-types.js';
import { JSON_CHANGES } from '../changes.js';
import { type ShowFlags, withClientFlags } from '../client-flags.js';
import { untilClosedOutput } from '../closed-output.js';
import type { CommandContext } from '../context.js';
import { withOutput } from '../output-format.js';
import { collect, flagReader } from '../settings-flags.js';
import type { ExecFlags } from './exec.js';
import type { FilesFlags } from './files.js';
import type { KillFlags } from './kill.js';
import type { LogFlags } from './logs.js';

const OBJECT = 'its id, a unique part of the id, or its name';
/** Of commands that change it. */
const TARGET = 'its id, also without the prefix of the master (0007-driver), or its name';

const PREVIOUS = ['--previous', 'use the run before the newest, such as the one that crashed'] as const;

export function addTaskCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  withOutput(withClientFlags(program.command('status')), context)
    .summary('show a task, framework, agent, or the cluster')
    .description('show a task, framework or agent: state, resources, times, reasons of failures')
    .argument('[task|framework|agent]', `${OBJECT}; without one, the cluster is shown`)
    .action(async (text: string | undefined, flags: ShowFlags) => {
      const { showStatus } = await import('./status.js');
      await showStatus(text, flags, context);
    });
  withOutput(withClientFlags(program.command('why')), context, "print the master's full response as JSON")
    .summary('explain why a job, framework, task or role waits')
    .description('explain why a job, framework, task or role waits: the reasons why agents are not offered to it')
    .argument('<job|framework|task|role>', OBJECT)
    .action(async (text: string, flags: ShowFlags) => {
      const { explainWaiting } = await import('./why.js');
      await explainWaiting(text, flags, context);
    });
  withClientFlags(program.command('logs'))
    .description('print the output of tasks')
    .argument('<task...>', `${OBJECT}, or the name of a job; of several runs the newest`)
    .option('-f, --follow', 'print new output until the task ends, then exit with its status')
    .option('-k, --keep-order', 'as --follow, but print each index of an array in one piece, by index')
    .option('--headers', 'name the task before its output also in a file or a pipe')
    .option('--stderr', 'print stderr instead of stdout')
    .option(...PREVIOUS)
    .option('-n, --tail <lines>', 'print only the last lines', flagReader(integer({ min: 0 }), '--tail'))
    .option('--since <time|duration>', 'leave out rotated files that were last written to before this time')
    .action(async (texts: string[], flags: LogFlags) => {
      const { printLogs } = await import('./logs.js');
      done(await untilClosedOutput(() => printLogs(texts, flags, context)));
    });
  withClientFlags(program.command('exec'))
    .usage('[options] <task> -- <command> [arguments...]')
    .summary('run a command in the container of a task')
    .description('run a command in the container of a running task; without a command: a shell')
    .argument('<task>', TARGET)
    .argument('[command...]', 'the command and its arguments')
    .option('-i, --interactive', 'forward standard input to the command')
    .option('-t, --tty', 'allocate a terminal for the command')
    .option('-u, --user <name>', 'user of the command (default: that of the task)')
    .option('-e, --env <NAME=value>', 'environment variable of the command; repeatable', collect)
    .action(async (text: string, words: string[], flags: ExecFlags) => {
      const { runInTask } = await import('./exec.js');
      done(await runInTask(text, words, flags, context));
    });
  withOutput(withClientFlags(program.command('files')), context, 'print a directory as JSON')
    .description("list a directory in a task's sandbox, print a file, or download files")
    .argument('<task>', OBJECT)
    .argument('[path]', 'path in the sandbox')
    .option('--download <directory>', 'copy the path, or all files; those of each index of a job to DIRECTORY/INDEX')
    .option(...PREVIOUS)
    .action(async (text: string, path: string | undefined, flags: FilesFlags) => {
      const { showFiles } = await import('./files.js');
      done(await showFiles(text, path, flags, context));
    });
  withClientFlags(program.command('kill'))
    .summary('kill tasks, or frameworks with all their tasks')
    .description('kill tasks, or remove frameworks with all their tasks; a framework may start a killed task again')
    .argument('<task|framework...>', TARGET)
    .option(
      '--grace-period <duration>',
      'time between SIGTERM and SIGKILL of a task (default: set by its framework)',
      flagReader(duration(), '--grace-period'),
    )
    .option('--no-wait', 'do not wait for the end of the tasks')
    .option('--dry-run', 'print what would be killed')
    .option(...JSON_CHANGES)
    .action(async (texts: string[], flags: KillFlags) => {
      const { killObjects } = await import('./kill.js');
      await killObjects(texts, flags, context);
    });
}
