/** `mete run`, `mete execute` and `mete start`: modules and commands on a cluster. */
import { type Command, Option } from 'commander';
import type { Fields } from '../../../base/fields.js';
import { EXECUTE_SETTINGS } from '../../../daemon/settings/execute-settings.js';
import { RUN_SETTINGS } from '../../../daemon/settings/run-settings.js';
import { UP_SETTINGS } from '../../../daemon/settings/up-settings.js';
import { CONTEXT_FLAG } from '../client-flags.js';
import { AS_COMMAND, collect, withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';
import { addCommandFlags } from './command-flags.js';

/** Adds `--detach` and the resources of the driver. */
function withDetach(command: Command): Command {
  return command
    .option('-d, --detach', 'run it in the background: print its id for mete logs, status and kill, and exit')
    .option('--driver-resources <resources>', 'with --detach: resources of the driver', 'cpus:0.1');
}

export function addStartCommand(program: Command, context: CommandContext, done: (code: number) => void): void {
  withSettings(program.command('start'), UP_SETTINGS)
    .summary('start a local cluster and run example modules')
    .description('start a cluster on this machine and run two example modules; the cluster runs until Ctrl-C')
    .option('--once', 'stop the cluster when the modules are done')
    .action(async (flags: Fields) => {
      const { startDemonstration } = await import('./start.js');
      done(await startDemonstration(flags, context));
    });
}

export function addRunCommand(program: Command, context: CommandContext, done: (code: number) => void): void {
  withDetach(withSettings(program.command('run'), RUN_SETTINGS))
    .usage('[options] -- <command> [arguments...]\n       mete run [options] <module> [module options...]')
    .summary('run a command or a module on a cluster')
    .description('run a command or a module on a cluster; print its output, exit with its status')
    .addOption(new Option(AS_COMMAND).hideHelp())
    .argument(
      '<module>',
      'pi (estimates π), wordcount (counts the words of --input), or the path of a JavaScript module',
    )
    .argument('[options...]', 'options of the module; mete run MODULE --describe lists them')
    .option(...CONTEXT_FLAG)
    .option('--input <path>', 'input file, directory or glob pattern; repeatable', collect)
    .option('--copies <n>', 'process each input n times, for load tests')
    .option('--out <file>', 'also write the full result to this file')
    .option('--agents <n>', 'with --local: number of agents')
    .option('--resources <text>', 'with --local: resources of each agent')
    .allowUnknownOption()
    .action(async (module: string, rest: string[], { asCommand, ...flags }: Fields) => {
      if (asCommand === true) {
        const { runAsCommand } = await import('./execute.js');
        done(await runAsCommand([module, ...rest], flags, context));
        return;
      }
      const { runCommand } = await import('./run.js');
      done(await runCommand(module, rest, flags, context));
    });
}

export function addExecuteCommands(program: Command, context: CommandContext, done: (code: number) => void): void {
  const execute = withDetach(withSettings(program.command('execute'), EXECUTE_SETTINGS))
    .summary('run a shell command and print its task states')
    .description('run a shell command as a task; print its output and task states, exit with its status')
    .option(...CONTEXT_FLAG)
    .action(async (flags: Fields) => {
      const { runExecute } = await import('./execute.js');
      done(await runExecute(flags, context));
    });
  addCommandFlags(execute);
  program
    .command('driver', { hidden: true })
    .description('run the driver of detached work (started by --detach)')
    .argument('[module...]', 'a module with its options')
    .allowUnknownOption()
    .action(async (words: string[]) => {
      const { runDriver, runModuleDriver } = await import('./detached/driver.js');
      done(await (words.length === 0 ? runDriver(context) : runModuleDriver(words, context)));
    });
}
