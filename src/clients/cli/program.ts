/**
 * Builds the `mete` program from its commands; each command has a file of its own. Exit codes: 0 success, 1 the work
 * failed, 64 usage error, 70 bug in mete, 75 temporary failure.
 */
import { Command } from 'commander';
import { commandLine, moduleAskedAbout } from './command-line.js';
import { asksForBriefHelp, helpFormat } from './help/format.js';
import { ExitCode, reportError, type CommandContext } from './context.js';
import { describeVersion } from './version.js';

/** Adds commands to a program; `done` receives the exit code of the command that runs. */
export type AddCommands = (program: Command, context: CommandContext, done: (code: number) => void) => void;

interface Group {
  /** The title in `--help`. */
  readonly heading: string;
  readonly commands: readonly string[];
  readonly load: () => Promise<AddCommands>;
}

const JOBS = 'Job and module commands';
const TASKS = 'Task commands';
const CLUSTER = 'Cluster commands';
const OPERATORS = 'Operator commands';
const MEASURING = 'Benchmark, load test and simulation commands';
const OTHER = 'Other commands';

/** Prints candidates for the scripts of `mete completion`. */
const ANSWER = '__complete';

/** The commands in the order of `--help`. Only the group of the running command is loaded, for a fast start. */
export const GROUPS: readonly Group[] = [
  { heading: JOBS, commands: ['start'], load: async () => (await import('./jobs/commands.js')).addStartCommand },
  { heading: JOBS, commands: ['run'], load: async () => (await import('./jobs/commands.js')).addRunCommand },
  {
    heading: JOBS,
    commands: ['execute', 'driver'],
    load: async () => (await import('./jobs/commands.js')).addExecuteCommands,
  },
  {
    heading: JOBS,
    commands: [
      'jobs',
      'job',
      'apply',
      'scale',
      'restart',
      'stop',
      'wait',
      'retry',
      'hold',
      'release',
      'requeue',
      'signal',
      'rollback',
      'delete',
      'services',
    ],
    load: async () => (await import('./jobs/managed/commands.js')).addManagedJobCommands,
  },
  {
    heading: JOBS,
    commands: ['slurm'],
    load: async () => (await import('../slurm/commands.js')).addSlurmCommands,
  },
  {
    heading: TASKS,
    commands: ['status', 'why', 'logs', 'exec', 'files', 'kill'],
    load: async () => (await import('./tasks/commands.js')).addTaskCommands,
  },
  {
    heading: TASKS,
    commands: ['history'],
    load: async () => (await import('./history/commands.js')).addHistoryCommand,
  },
  {
    heading: CLUSTER,
    commands: ['state', 'agents', 'frameworks', 'tasks', 'offers', 'masters', 'roles'],
    load: async () => (await import('./views/commands.js')).addViewCommands,
  },
  {
    heading: CLUSTER,
    commands: ['completion'],
    load: async () => (await import('./completion/commands.js')).addCompletionCommands,
  },
  {
    heading: OPERATORS,
    commands: ['up', 'master', 'agent', 'executor'],
    load: async () => (await import('./daemons/commands.js')).addDaemonCommands,
  },
  {
    heading: CLUSTER,
    commands: ['invite', 'join', 'members', 'revoke', 'ui'],
    load: async () => (await import('./members/commands.js')).addMemberCommands,
  },
  {
    heading: CLUSTER,
    commands: ['context'],
    load: async () => (await import('./contexts/commands.js')).addContextCommands,
  },
  {
    heading: OPERATORS,
    commands: ['quota', 'weight', 'maintenance', 'reserve', 'volume', 'permissions'],
    load: async () => (await import('./operators/commands.js')).addOperatorCommands,
  },
  {
    heading: OPERATORS,
    commands: ['image'],
    load: async () => (await import('./images/commands.js')).addImageCommands,
  },
  {
    heading: OPERATORS,
    commands: ['certs'],
    load: async () => (await import('./certs/commands.js')).addCertsCommands,
  },
  {
    heading: OPERATORS,
    commands: ['registry'],
    load: async () => (await import('./registry/commands.js')).addRegistryCommands,
  },
  {
    heading: MEASURING,
    commands: ['bench', 'demo'],
    load: async () => (await import('./allocator/commands.js')).addAllocatorCommands,
  },
  {
    heading: MEASURING,
    commands: ['load', 'load-part'],
    load: async () => (await import('./load/commands.js')).addLoadCommands,
  },
  {
    heading: MEASURING,
    commands: ['sim'],
    load: async () => (await import('./sim/commands.js')).addSimulationCommands,
  },
  {
    heading: MEASURING,
    commands: ['replay'],
    load: async () => (await import('./replay/commands.js')).addReplayCommand,
  },
  {
    heading: OTHER,
    commands: ['version'],
    load: async () => (await import('./allocator/commands.js')).addVersionCommand,
  },
  {
    heading: OTHER,
    commands: ['connection'],
    load: async () => (await import('./help/connection.js')).addConnectionHelp,
  },
];

interface LoadedGroup {
  readonly heading: string;
  readonly add: AddCommands;
}

function groupsFor([name = '']: readonly string[]): Promise<LoadedGroup[]> {
  const group = GROUPS.find(({ commands }) => commands.includes(name));
  const wanted = group === undefined ? GROUPS : [group];
  return Promise.all(wanted.map(async ({ heading, load }) => ({ heading, add: await load() })));
}

function buildProgram(
  groups: readonly LoadedGroup[],
  context: CommandContext,
  done: (code: number) => void,
  isBrief = false,
): Command {
  const program = new Command('mete')
    .description('A cluster resource manager: Apache Mesos rebuilt in TypeScript with a C++ allocation engine.')
    .version(describeVersion(null), '--version', 'print the version')
    .helpOption('-h, --help', 'print help; where there are many options, -h shows only the common ones')
    .configureHelp(helpFormat(isBrief))
    .exitOverride()
    .configureOutput({ writeOut: (text) => context.out(text.trimEnd()), writeErr: () => undefined });
  for (const { heading, add } of groups) {
    program.commandsGroup(heading);
    add(program, context, done);
  }
  // In the last of these groups.
  program.helpCommand(
    'help [command]',
    'print the help of a command; mete help connection explains the flags for masters and TLS',
  );
  return program;
}

/** The command that the arguments name, such as `mete registry show`. */
function commandNamed(program: Command, args: readonly string[]): Command {
  let command = program;
  for (const word of args) {
    const next = command.commands.find((inner) => [inner.name(), ...inner.aliases()].includes(word));
    if (next === undefined) break;
    command = next;
  }
  return command;
}

/** Runs `mete` with arguments (without node and script) and returns the exit code. */
export async function runCli(args: readonly string[], outer: CommandContext): Promise<number> {
  // Some commands print their own help, or that of a default command.
  if (args[0] === 'help' && args[1] !== 'help') return runCli([...args.slice(1), '--help'], outer);

  let code: number = ExitCode.OK;
  // `--output` changes the terminal of the command.
  const context: CommandContext = { ...outer, run: runCli, terminal: { ...outer.terminal } };
  if (args[0] === ANSWER) {
    const { answer } = await import('./completion/answer.js');
    const silent: CommandContext = { ...context, err: () => undefined };
    const programFor = async (words: readonly string[]): Promise<Command> =>
      buildProgram(await groupsFor(words), silent, () => undefined);
    await answer(args.slice(1), programFor, context);
    return ExitCode.OK;
  }
  // Slurm's commands have their own syntax of options.
  const slurm = args[0] === 'slurm' ? await import('../slurm/commands.js') : null;
  if (slurm?.COMMANDS.has(args[1] ?? '') === true) return slurm.runSlurm(args.slice(1), context);
  const groups = await groupsFor(args);
  const program = buildProgram(groups, context, (given) => (code = given), asksForBriefHelp(args));
  if (args.length === 0) {
    program.outputHelp();
    return ExitCode.OK;
  }
  // After `mete quota help`, commander reports `process.exitCode`, which is that of a bug until a command has ended.
  let hasHelped = false as boolean;
  program.addHelpText('afterAll', ({ error }) => {
    hasHelped = !error;
    return '';
  });

  try {
    const scratch = (): Command => buildProgram(groups, context, () => undefined);
    const module = moduleAskedAbout(() => commandNamed(scratch(), ['run']), args);
    const help = module === null ? null : await (await import('./jobs/describe-module.js')).moduleHelp(module);
    if (help !== null) {
      context.out(help);
      return ExitCode.OK;
    }

    await program.parseAsync(commandLine(program, scratch, args), { from: 'user' });
  } catch (error) {
    return hasHelped ? ExitCode.OK : reportError(error, context, commandNamed(program, args));
  }
  return code;
}
