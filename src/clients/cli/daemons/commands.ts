/**
 * `mete master`, `mete agent`, `mete executor` and `mete up`: the long-running processes. Each loads its modules on
 * demand, so that the many executors start fast.
 */
import { type Command, Option } from 'commander';
import type { Fields } from '../../../base/fields.js';
import { AGENT_SETTINGS } from '../../../daemon/settings/agent-settings.js';
import { MASTER_SETTINGS } from '../../../daemon/settings/master-settings.js';
import { UP_SETTINGS } from '../../../daemon/settings/up-settings.js';
import { type DaemonKind, defaultWorkDir, openDefaultWorkDir } from '../../../daemon/work-dir.js';
import { createLogger, type Logger } from '../../../platform/telemetry/logger.js';
import { engineOf } from '../engine-flags.js';
import { addAgentVerbs } from '../operators/agent-commands.js';
import { type Daemon, reloadingOnHangup, reportFailure, serve, urlOf } from '../../../daemon/lifecycle.js';
import { stopEsbuild } from '../../../framework/modules/shell/esbuild-package.js';
import { configOf, sourceOf, withSettings } from '../settings-flags.js';
import type { CommandContext } from '../context.js';

type Done = (code: number) => void;

/** Users of tasks and images can read what an agent creates for them. Private files have modes of their own. */
const READABLE = 0o022;

async function serveAndAnnounce(
  name: string,
  daemon: Daemon,
  logger: Logger,
  { out }: CommandContext,
): Promise<number> {
  // The output of a child of `mete up` goes to a log, which is no place for a token.
  const invitation = process.send === undefined ? ((await daemon.invitation?.()) ?? null) : null;
  const announce = (): void => {
    out(`mete ${name} on ${urlOf(daemon)}`);
    if (invitation !== null) out(`To add a machine within 24 hours, run this on it:\n${invitation}`);
  };
  return serve(daemon, announce, (line) => logger.log('info', line));
}

function withWorkDir<C extends { readonly workDir: string | undefined; readonly port: number }>(
  kind: DaemonKind,
  config: C,
  logger: Logger,
  { environment }: CommandContext,
): C & { readonly workDir: string } {
  const warn = (text: string): void => logger.log('warn', text);
  return { ...config, workDir: config.workDir ?? openDefaultWorkDir(kind, config.port, environment, warn) };
}

async function runMaster(flags: Fields, context: CommandContext): Promise<number> {
  const { temporary, ...settings } = flags;
  const given = configOf(MASTER_SETTINGS, settings, context);
  const logger = createLogger('master', given);
  const { startMasterProcess } = await import('../../../daemon/master.js');
  const { needsWorkDir } = await import('../../../daemon/open-registry.js');
  const lasting = (): typeof given => (needsWorkDir(given) ? withWorkDir('master', given, logger, context) : given);
  const config = temporary === true ? { ...given, workDir: undefined, registry: undefined } : lasting();
  const daemon = await reloadingOnHangup(() =>
    startMasterProcess(config, engineOf(config.engine, context), {
      logger,
      source: sourceOf(MASTER_SETTINGS, settings, context),
      environment: context.environment,
      // At once: a master that lost its leadership must not send anything.
      exit: (_reason, code) => process.exit(code),
    }),
  );
  // A master needs esbuild only to load its sorters.
  await stopEsbuild();

  return serveAndAnnounce('master', daemon, logger, context);
}

async function runAgent(flags: Fields, context: CommandContext): Promise<number> {
  const { explainIsolation: explains, endTasks, ...given } = flags;
  const config = configOf(AGENT_SETTINGS, given, context);
  if (explains === true) {
    const { explainIsolation } = await import('./explain-isolation.js');
    const workDir = config.workDir ?? defaultWorkDir('agent', config.port, context.environment);
    for (const line of await explainIsolation({ ...config, workDir })) context.out(line);
    return 0;
  }
  // Other accounts can read the command line of a process.
  if (given['token'] !== undefined)
    process.title = [process.argv0, ...process.argv.slice(1)].join(' ').replace(/METE1\.\S+/, '-');
  const logger = createLogger('agent', config);
  const { startAgentProcess } = await import('../../../daemon/agent.js');
  const stop = endTasks === true ? 'end' : 'leave';
  process.umask(READABLE);
  const source = sourceOf(AGENT_SETTINGS, given, context);
  const placed = withWorkDir('agent', config, logger, context);
  const daemon = await reloadingOnHangup(() =>
    startAgentProcess(placed, { ...context, logger, source, stop: () => stop, handlesSignals: true }),
  );
  return serveAndAnnounce('agent', daemon, logger, context);
}

async function runUp(flags: Fields, context: CommandContext): Promise<number> {
  const { serveCluster, upConfigOf } = await import('./up.js');
  return serveCluster(upConfigOf(flags, context), context);
}

export function addDaemonCommands(program: Command, context: CommandContext, done: Done): void {
  withSettings(program.command('up'), UP_SETTINGS)
    .description('start a master and agents on this machine')
    .action(async (flags: Fields) => done(await runUp(flags, context)));
  withSettings(program.command('master'), MASTER_SETTINGS)
    .description('run a master, which shares the cluster among jobs and frameworks')
    .addOption(new Option('--temporary', 'keep the registry in memory (set by local clusters)').hideHelp())
    .action(async (flags: Fields) => done(await reportFailure(runMaster(flags, context))));
  const agent = withSettings(program.command('agent'), AGENT_SETTINGS)
    .summary('run an agent; drain, deactivate or reactivate agents')
    .description('run an agent, which provides resources and runs tasks; or drain an agent')
    .option('--explain-isolation', 'print what a task may do on an agent with these settings, and exit')
    .addOption(new Option('--end-tasks', 'end all tasks when the agent stops (set by local clusters)').hideHelp())
    .action(async (flags: Fields) => done(await reportFailure(runAgent(flags, context))));
  addAgentVerbs(agent, context);
  program
    .command('executor', { hidden: true })
    .description('run the built-in executor (started by agents)')
    .option('--jobs', 'start a worker thread in advance, for tasks of modules')
    .action(async ({ jobs = false }: { jobs?: boolean }) => {
      const { runExecutor } = await import('../../../agent/executor/run-executor.js');
      done(await runExecutor(process.env, { forJobs: jobs }));
    });
}
