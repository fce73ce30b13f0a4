/** The process `mete executor`: connects an executor to its agent. It kills all running tasks before it exits. */
import { join } from 'node:path';
import { Executor } from './executor.js';
import { HOST_VARIABLE } from './protocol/messages.js';
import { openSessionRecords } from '../../containers/processes/sessions.js';
import { SpawnLauncher } from '../../containers/launch/spawn-launcher.js';
import { pack } from '../../protocol/codec/pack.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import { connect } from '../../platform/transport/ws-connect.js';
import { openAgentLink, type AgentLink } from './agent-link.js';
import { startCommandTask } from './command-task.js';
import { readEnvironment, TOKEN_VARIABLE, type Variables, variablesForTasks } from './environment.js';
import { enterWorkingFolder, WORKING_FOLDER_VARIABLE } from '../../containers/sandbox/working-folder.js';
import { isClosed, OWN_DIRECTORY } from '../../platform/system/closed-directory.js';
import { createModuleCodeCache } from './modules/module-code.js';
import type { ModulePool } from './modules/module-pool.js';
import { limiterOf } from './soft-limit.js';
import { sandboxCommands } from './sandbox-commands.js';
import { isRemoved, onStopSignals } from './stop-signals.js';
import type { TaskEvents, TaskHandle } from './task-handle.js';

type OpenPool = Pick<ModulePool, 'start' | 'warm' | 'close'>;

export interface ExecutorRunOptions {
  /** Expect module tasks: starts a worker thread at once, in parallel to the connection to the agent. */
  readonly forJobs?: boolean;
}

/** Connection timeout of an executor that has never reached its agent. */
const FIRST_LINK_MS = 60_000;

function log(text: string): void {
  process.stderr.write(`mete executor: ${text}\n`);
}

/** Piscina and its threads are loaded with the first module task; executors of commands do not need them. */
async function openPool(cacheDirectory: string, link: () => AgentLink): Promise<OpenPool> {
  const [pools, { createHttpClient }] = await Promise.all([
    import('./modules/module-pool.js'),
    import('../../platform/http/client.js'),
  ]);
  const http = createHttpClient();
  const pool = new pools.ModulePool({
    code: createModuleCodeCache(cacheDirectory, http),
    http,
    progress: (taskId, doneUnits) =>
      link().send({ type: 'EXECUTOR_SEND', data: pack({ type: 'progress', taskId, doneUnits }) }),
  });
  const close = async (): Promise<void> => {
    await pool.close();
    http.close();
  };
  return { start: pool.start, warm: pool.warm, close };
}

/** Starts module tasks in a pool that is created with the first one. */
function createModuleStarter(open: () => Promise<OpenPool>): {
  start: (info: TaskInfo, events: TaskEvents) => TaskHandle;
  /** Creates the pool and its first thread ahead of the first task. */
  warm: () => void;
  close: () => Promise<void>;
} {
  let opening: Promise<OpenPool> | null = null;
  let pool: OpenPool | null = null;
  const opened = (): Promise<OpenPool> => (opening ??= open().then((ready) => (pool = ready)));
  return {
    start: (info, events) => {
      if (pool !== null) return pool.start(info, events);
      let handle: TaskHandle | null = null;
      let over = false;
      opened().then(
        (ready) => {
          if (!over) handle = ready.start(info, events);
        },
        (error: Error) => events.ended({ state: 'TASK_FAILED', message: `No worker threads: ${error.message}` }),
      );
      return {
        kill: (graceMs) => {
          if (handle !== null || over) return handle?.kill(graceMs);
          over = true;
          events.ended({ state: 'TASK_KILLED', message: 'Killed before it started' });
        },
      };
    },
    // Errors are reported by the tasks that need the pool.
    warm: () =>
      void opened().then(
        (ready) => ready.warm(),
        () => undefined,
      ),
    close: async () => {
      await (await opening)?.close();
    },
  };
}

/** The certificate of the agent may lack the address by which this machine knows it. */
async function connectorOf(variables: Variables): Promise<typeof connect> {
  const { [TOKEN_VARIABLE]: token, METE_TLS_CA: ca, METE_TLS_VERIFY: verify } = variables;
  let open = connect;
  if (verify) {
    const { Tls } = await import('../../platform/tls/tls.js');
    const identity = new Tls({ ca: ca || undefined, verify: verify === 'none' ? 'none' : 'server' });
    const { supportsDowngrade } = identity;
    open = (options) => {
      const { material } = identity;
      const tls = { verify: identity.verify, supportsDowngrade, material, acceptsAnyName: true };
      return connect({ ...options, tls });
    };
  }
  if (token === undefined || token === '') return open;
  const { connectWith } = await import('../../platform/transport/credentialed-transport.js');
  return connectWith(open, { token });
}

/**
 * Runs an executor with the environment set by its agent. Resolves to the exit code when all tasks have ended. Rejects
 * with MeteError INVALID_ARGUMENT if the environment is invalid.
 */
export async function runExecutor(
  variables: Variables = process.env,
  { forJobs = false }: ExecutorRunOptions = {},
): Promise<number> {
  const host = variables[HOST_VARIABLE];
  if (host !== undefined) return (await import('./host/command-host.js')).runCommandHost(host);
  const environment = readEnvironment(variables);
  const connectAs = await connectorOf(variables);
  const { directory, containerId } = environment;
  // Users other than the agent's may not have access to all parents of the sandbox, but the executor is started in it.
  const isOutOfReach = isClosed(directory);
  const place = isOutOfReach ? '.' : directory;

  const workingFolder = variables[WORKING_FOLDER_VARIABLE];
  if (workingFolder !== undefined && !isOutOfReach) enterWorkingFolder(directory, workingFolder);

  const sessions = openSessionRecords(place, (error) => log(error.message));
  // The shared directory is beside the sandboxes.
  const cacheDirectory = isOutOfReach ? join(OWN_DIRECTORY, 'cache') : environment.cacheDirectory;
  const jobs = createModuleStarter(() => openPool(cacheDirectory, () => link));
  const launcher = new SpawnLauncher();
  const forTasks = { environment: variablesForTasks(variables), openFiles: limiterOf(environment.openFiles) };
  const commands = { ...forTasks, launcher, directory, place, containerId, sessions };
  if (forJobs) jobs.warm();
  let link!: AgentLink;
  let ignoreSignals!: () => void;
  const code = await new Promise<number>((resolve) => {
    const executor = new Executor({
      environment,
      send: (call) => link.send(call),
      startTask: (info, alone, events) => {
        if (info.command === undefined) return jobs.start(info, events);
        return startCommandTask(info, sandboxCommands(commands, alone), events);
      },
      now: Date.now,
      log,
      done: resolve,
    });
    let reached = false;
    const startMs = performance.now();
    link = openAgentLink({
      connect: connectAs,
      host: environment.host,
      port: environment.port,
      maxBackoffMs: environment.maxBackoffMs,
      onUp: () => {
        reached = true;
        executor.linkUp();
      },
      onEvent: executor.event,
      onDown: (reason) => {
        // An agent that returns would not look for an executor without a sandbox.
        if (isRemoved(place)) executor.shutdown('its sandbox was removed', environment.shutdownGracePeriodMs, 1);
        if (reached || performance.now() - startMs > FIRST_LINK_MS) executor.linkDown(reason);
      },
    });
    const graceMs = environment.shutdownGracePeriodMs;
    ignoreSignals = onStopSignals((name) => executor.shutdown(name, graceMs, 0), graceMs);
  });
  ignoreSignals();
  link.close();
  launcher.close();
  await jobs.close();
  return code;
}
