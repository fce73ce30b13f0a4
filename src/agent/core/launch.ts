/**
 * Launches an executor: container, sandbox, user and environment. Facts: `addExecutor`, `executorEnvironment` of Mesos'
 * agent.
 */
import { withFields } from '../../base/with-fields.js';
import { CALLER_PREFIX, CALLER_SETTINGS } from '../../protocol/job-identity.js';
import { hasImage } from '../../protocol/container-images.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import type { AgentId, ContainerId, ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { ExecutorInfo, TaskInfo } from '../../protocol/messages/task.js';
import { checkpointExecutor, checkpointFramework, runPath } from './checkpoint.js';
import { PROGRAM } from './command-executor.js';
import { devicesOfContainer, executorDeviceVariables } from './device-state.js';
import { makeUuid, uuidText } from './random.js';
import { durationText } from './durations.js';
import type { Effects, LaunchExecutor } from './events.js';
import { mountsOf } from './mounts.js';
import { addExecutorDeadline, log } from './send.js';
import { graceMsOf } from './shutdown.js';
import { agentIdOf, type AgentState, type Executor, type Framework } from './state.js';
import { roleOf, userOfFramework } from './task-users.js';
import { hasOwnCgroups } from '../../protocol/messages/container.js';

/** The longest pause that executors are told to make between attempts. A restarted agent registers after the last one. */
const SUBSCRIPTION_BACKOFF_MS = 2000;

/** The sandbox path of an executor run, in Mesos' layout. */
export function sandboxPath(
  workDir: string,
  agentId: AgentId,
  frameworkId: FrameworkId,
  executorId: ExecutorId,
  containerId: ContainerId,
): string {
  return `${workDir}/slaves/${agentId}/frameworks/${frameworkId}/executors/${executorId}/runs/${containerId}`;
}

type ExecutorRun = Pick<Executor, 'framework' | 'info' | 'containerId' | 'directory' | 'user' | 'generated' | 'mounts'>;

/** Adds a new or recovered executor, which has yet to subscribe. */
export function addExecutor(state: AgentState, run: ExecutorRun): Executor {
  const { framework, info, containerId } = run;
  const { endpoint } = state.config;
  const ipAddress = endpoint.slice(0, endpoint.lastIndexOf(':'));
  const executor: Executor = {
    id: info.executorId,
    ...run,
    path: runPath(containerId),
    state: 'REGISTERING',
    link: null,
    formerLink: null,
    pid: null,
    containerStatus: { containerId, networkInfos: [{ ipAddresses: [{ ipAddress }] }] },
    pendingTermination: null,
    everSentTask: false,
    queued: new Map(),
    queuedGroups: new Set(),
    launched: new Map(),
    terminated: new Map(),
    completed: [],
  };
  framework.executors.set(executor.id, executor);
  state.containers.set(containerId, executor);
  return executor;
}

export function setPid(executor: Executor, pid: number): void {
  executor.pid = pid;
  executor.containerStatus = withFields(executor.containerStatus, { executorPid: pid });
}

/**
 * Creates an executor and launches it for its first tasks. Its id must be unused in the framework. `defaultUser` is the
 * one that the master permits in place of root.
 */
export function launchExecutor(
  state: AgentState,
  framework: Framework,
  info: ExecutorInfo,
  tasks: readonly TaskInfo[],
  generated: boolean,
  defaultUser: string | undefined,
  effects: Effects,
): Executor {
  const { config } = state;
  const role = roleOf([info, ...tasks], framework.info);
  // Root stands for the default user, which on an agent without privileges is its own.
  const keepsOwnUser = !config.isRoot && (framework.info.runsJobs === true || framework.info.user === 'root');
  const usual = keepsOwnUser ? null : userOfFramework(config, framework.info, role, defaultUser, info.container);
  const user = config.switchUser ? (info.command?.user ?? usual) : null;
  return launchRun(state, { framework, info, user, generated }, tasks, effects);
}

/** Launches a run of an executor, in a new container and sandbox. */
export function launchRun(
  state: AgentState,
  { framework, info, user, generated }: Omit<ExecutorRun, 'containerId' | 'directory'>,
  tasks: readonly TaskInfo[],
  effects: Effects,
): Executor {
  const containerId = uuidText(makeUuid(state.random)) as ContainerId;
  const directory = sandboxPath(state.config.workDir, agentIdOf(state), framework.id, info.executorId, containerId);
  const mounts = generated ? undefined : mountsOf(info, tasks);
  const executor = addExecutor(state, { framework, info, containerId, directory, user, generated, mounts });
  if (!framework.stored) checkpointFramework(framework, effects);
  checkpointExecutor(executor, effects);
  // Otherwise it is started when it has its devices (devices.ts).
  if (state.devices.all.length === 0) startExecutor(state, executor, tasks, effects);
  return executor;
}

export function startExecutor(
  state: AgentState,
  executor: Executor,
  tasks: readonly TaskInfo[],
  effects: Effects,
): void {
  const { framework, id, containerId } = executor;
  log(effects, 'info', 'launching an executor', { frameworkId: framework.id, executorId: id, containerId });
  effects.push(describeLaunch(state, executor, tasks));
  const dueMs = state.nowMs + state.config.executorRegistrationTimeoutMs;
  addExecutorDeadline(state, executor, 'REGISTRATION', dueMs, effects);
}

/** How an executor is started for its first tasks. */
export function describeLaunch(state: AgentState, executor: Executor, tasks: readonly TaskInfo[]): LaunchExecutor {
  const { containerId, framework, id, info, directory, user, generated } = executor;
  const resources = [...(info.resources ?? []), ...tasks.flatMap((task) => task.resources ?? [])];
  return {
    type: 'LaunchExecutor',
    containerId,
    frameworkId: framework.id,
    executorId: id,
    executorInfo: { ...withProgram(info), resources },
    frameworkInfo: framework.info,
    directory,
    environment: executorEnvironment(state, framework.info, executor),
    user,
    task: generated ? (tasks[0] ?? null) : null,
    ...(state.devices.all.length === 0 ? {} : { devices: devicesOfContainer(state.devices, executor) }),
    ...containersOf(info, tasks),
  };
}

/** What the default executor needs for a task group. Only the agent can create volumes and cgroups. */
function containersOf(
  { type }: ExecutorInfo,
  tasks: readonly TaskInfo[],
): Pick<LaunchExecutor, 'startsContainers' | 'startsImages'> {
  if (type !== 'DEFAULT') return {};
  const startsImages = tasks.some(({ container }) => hasImage(container));
  const hasVolumes = tasks.some(({ container, resources = [] }) => {
    return (container?.volumes ?? []).length > 0 || resources.some(({ disk }) => disk?.persistence !== undefined);
  });
  const hasCgroups = tasks.some(({ container }) => hasOwnCgroups(container));
  return { startsContainers: startsImages || hasVolumes || hasCgroups, startsImages };
}

/**
 * The built-in executor as the command of a default executor. Only used for the launch; other messages have the
 * original ExecutorInfo.
 */
function withProgram(info: ExecutorInfo): ExecutorInfo {
  return info.type === 'DEFAULT' && info.command === undefined ? { ...info, command: PROGRAM } : info;
}

/**
 * The environment of an executor. Variables of its own command override all others, except those for devices. Variables
 * of a command task are for the command, not for its generated executor.
 */
function executorEnvironment(
  state: AgentState,
  frameworkInfo: FrameworkInfo,
  executor: Executor,
): Readonly<Record<string, string>> {
  const { config } = state;
  const { info, directory } = executor;
  const checkpoint = frameworkInfo.checkpoint === true;
  const environment: Record<string, string> = withFields(config.executorEnvironment, {
    LIBPROCESS_PORT: '0',
    MESOS_FRAMEWORK_ID: executor.framework.id,
    MESOS_EXECUTOR_ID: executor.id,
    MESOS_DIRECTORY: directory,
    MESOS_SANDBOX: directory,
    MESOS_AGENT_ID: agentIdOf(state),
    MESOS_SLAVE_ID: agentIdOf(state),
    MESOS_SLAVE_PID: `slave(1)@${config.endpoint}`,
    MESOS_AGENT_ENDPOINT: config.endpoint,
    MESOS_CHECKPOINT: checkpoint ? '1' : '0',
    MESOS_HTTP_COMMAND_EXECUTOR: config.httpCommandExecutor ? '1' : '0',
    MESOS_EXECUTOR_SHUTDOWN_GRACE_PERIOD: durationText(graceMsOf(state, executor)),
  });
  if (checkpoint) {
    environment['MESOS_RECOVERY_TIMEOUT'] = durationText(config.recoveryTimeoutMs);
    environment['MESOS_SUBSCRIPTION_BACKOFF_MAX'] = durationText(
      Math.min(config.executorReregistrationTimeoutMs, SUBSCRIPTION_BACKOFF_MS),
    );
  }

  const variables = info.command?.environment?.variables ?? [];
  Object.assign(environment, callerSettings(variables, environment));

  const own = executor.generated ? [] : variables;
  // The driver adds secrets.
  for (const { name, value, secret } of own) if (secret === undefined) environment[name] = value ?? '';
  return Object.assign(environment, executorDeviceVariables(state, executor));
}

/** The settings of the program that has sent code, without the groups of which a variable is set already. */
function callerSettings(
  variables: readonly { readonly name: string; readonly value?: string }[],
  environment: Readonly<Record<string, string>>,
): Record<string, string> {
  if (!variables.some(({ name }) => name.startsWith(CALLER_PREFIX))) return {};

  const given = new Map(variables.map(({ name, value = '' }) => [name, value]));
  const free = CALLER_SETTINGS.filter((group) => !group.some((name) => name in environment || given.has(name))).flat();
  const sent = free.filter((name) => given.has(CALLER_PREFIX + name));
  return Object.fromEntries(sent.map((name) => [name, given.get(CALLER_PREFIX + name)!]));
}
