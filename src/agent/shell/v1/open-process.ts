/**
 * Starts the command of an operator in the container of an executor, or of a task in its group: beside its processes,
 * with its user and variables, in its sandbox; if the container has an image, inside of it.
 */
import { MeteError } from '../../../base/errors.js';
import { attachChild, type AttachedProcess, type WindowSize } from '../../../containers/launch/attached-process.js';
import type { Child } from '../../../containers/launch/child.js';
import { commandOf, programOf } from '../../../containers/launch/command.js';
import { variablesOf } from '../../../containers/launch/command-variables.js';
import { isNested } from '../../../containers/container-names.js';
import type { ContainerSetup } from '../../../containers/containerizer.js';
import { SESSION_VARIABLE, TASK_VARIABLE } from '../../../containers/processes/members.js';
import { environmentOf, parseVariables, readProcessTable, realUserOf } from '../../../containers/processes/proc.js';
import { readSpec } from '../../../containers/oci/bundle.js';
import { type ContainerUser, containerUserOf } from '../../../containers/oci/image-user.js';
import { execCall, lastError, startErrorIn } from '../../../containers/oci/runtime.js';
import { isOciSetup, type OciSetup } from '../../../containers/oci/setup.js';
import { type OciSpec, withProcess } from '../../../containers/oci/spec.js';
import { openInEngine } from '../../../containers/launch/container-launcher.js';
import { childSoftLimit } from '../../../containers/launch/open-files.js';
import { canSwitchUser, userToRunAs } from '../../../containers/launch/users.js';
import { waitStatus } from '../../../containers/launch/wait-status.js';
import { hasProc } from '../../../platform/system/system.js';
import type { AgentOperatorCallBody } from '../../../protocol/messages/agent-operator.js';
import { START_EXIT_CODES } from '../../../protocol/messages/command-exit.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { Executor, Task } from '../../core/state.js';

/** The container beside whose processes a command runs: that of an executor, or a standalone one. */
export interface ParentContainer extends Pick<
  Executor,
  'containerId' | 'directory' | 'generated' | 'info' | 'launched' | 'pid' | 'queued' | 'user'
> {
  readonly framework: Pick<Executor['framework'], 'info'>;
}

export type OperatorLaunch = AgentOperatorCallBody<'LAUNCH_NESTED_CONTAINER_SESSION'>;

/** Variables of executors that commands of operators do not inherit. */
const PRIVATE = ['MESOS_EXECUTOR_AUTHENTICATION_TOKEN', 'METE_CACHE_DIR', 'METE_OPEN_FILES', SESSION_VARIABLE];

const USUAL_SIZE: WindowSize = { rows: 24, columns: 80 };

/** The size of the requested terminal; null: none is requested. */
export function terminalOf({ container }: OperatorLaunch): WindowSize | null {
  const { ttyInfo } = container ?? {};
  return ttyInfo === undefined ? null : (ttyInfo.windowSize ?? USUAL_SIZE);
}

/** Marks the processes of a command. Names are only unique below their parents. */
function markOf({ containerId: { value, parent } }: OperatorLaunch): string {
  return `${parent?.value ?? ''}.${value}`;
}

/** The variables of a command: those of the processes beside which it runs, then its own. */
function variablesFor(launch: OperatorLaunch, inherited: ReadonlyMap<string, string>): Record<string, string> {
  const variables = new Map(inherited);
  for (const name of PRIVATE) variables.delete(name);
  // Bash reads .bashrc if its input is a socket, unless a shell seems to have started it.
  const own = { SHLVL: '1', [SESSION_VARIABLE]: markOf(launch) };
  return { ...Object.fromEntries(variables), ...variablesOf(launch.command), ...own };
}

/** The task of a group in a container of its own; undefined for the container of an executor. */
export function taskIn({ launched }: ParentContainer, containerId: string): Task | undefined {
  if (!isNested(containerId)) return undefined;
  const isThere = ({ containerStatus }: TaskStatus): boolean => containerStatus?.containerId === containerId;
  return [...launched.values()].find(({ statuses }) => statuses.some(isThere));
}

/**
 * The variables of a task without an image in a group, whose container has no other trace than its processes. Anyone
 * can give a process the same mark, so it must be one of the task's user.
 */
function variablesOfTask({ user }: ParentContainer, task: Task | undefined, containerId: string): Map<string, string> {
  const expected = userToRunAs(task?.info.command?.user ?? user ?? undefined, canSwitchUser());
  const uid = expected?.uid ?? process.getuid?.();
  const { processes, variableOf } = readProcessTable();
  const mark = `${TASK_VARIABLE}=${containerId}/`;
  const isMarked = (pid: number): boolean => variableOf(pid, TASK_VARIABLE)?.startsWith(mark) === true;
  const found = processes.find(({ pid }) => isMarked(pid) && realUserOf(pid) === uid);
  if (task !== undefined && found !== undefined) return environmentOf(found.pid);
  throw new MeteError('NOT_FOUND', {
    field: 'container_id',
    value: containerId,
    reason: `Container '${containerId}' cannot be found`,
    hint: 'its task may have ended, or has no process that runs as its user',
  });
}

/** A command outside of images, as a child of this agent. Throws MeteError if it is empty or the user unknown. */
function childOf(executor: ParentContainer, launch: OperatorLaunch): Child {
  const {
    command: info = {},
    containerId: { parent },
  } = launch;
  const nestedId = parent !== undefined && isNested(parent.value) ? parent.value : null;
  const task = nestedId === null ? undefined : taskIn(executor, nestedId);
  const ofTask = nestedId === null ? null : variablesOfTask(executor, task, nestedId);
  // Without /proc the variables of a process are unknown.
  const known = new Map([
    ['PATH', process.env['PATH'] ?? ''],
    ['MESOS_SANDBOX', executor.directory],
  ]);
  const variables = ofTask ?? (hasProc() ? environmentOf(executor.pid!) : known);
  // A generated executor does not have the variables of its command.
  const [{ info: given } = executor] = executor.launched.values();
  const own = executor.generated ? (given.command?.environment?.variables ?? []) : [];
  for (const { name, value, secret } of own) if (secret === undefined) variables.set(name, value ?? '');
  const user = info.user ?? task?.info.command?.user ?? executor.user ?? undefined;
  return {
    command: commandOf(info),
    directory: ofTask?.get('MESOS_SANDBOX') ?? executor.directory,
    environment: variablesFor(launch, variables),
    user: userToRunAs(user, executor.user !== null),
    openFiles: childSoftLimit(),
  };
}

/** The user that a command names, else that of the container. */
function userIn({ process }: OciSpec, name: string | undefined): ContainerUser {
  return name === undefined ? process.user : containerUserOf(userToRunAs(name, canSwitchUser()));
}

async function openInOci({ oci }: OciSetup, launch: OperatorLaunch, size: WindowSize | null): Promise<AttachedProcess> {
  const { command: info = {}, containerId } = launch;
  const spec = readSpec(oci.bundle);
  const environment = variablesFor(launch, parseVariables(spec.process.env));
  const { process } = withProcess(spec, programOf(commandOf(info)).argv, environment);
  const terminal = size === null ? {} : { terminal: true, consoleSize: { height: size.rows, width: size.columns } };
  const wanted = { ...process, user: userIn(spec, info.user), ...terminal };
  const mark = markOf(launch);
  const options = size === null ? [] : ['--tty'];
  const call = execCall(oci, `session-${containerId.value}`, wanted, { [SESSION_VARIABLE]: mark }, options);
  const { child, log, clear } = call;
  try {
    const opened = await attachChild(child, `${SESSION_VARIABLE}=${mark}`, size);
    const ended = opened.ended.then((status) => {
      // The runtime has a status of its own for a missing program.
      const code = startErrorIn(lastError(oci, log));
      clear();
      return code === null ? status : waitStatus(START_EXIT_CODES[code], null);
    });
    return { ...opened, ended };
  } catch (error) {
    clear();
    throw error;
  }
}

export interface ParentPlace {
  /** How the parent container was created; null: it has no image. */
  readonly setup: ContainerSetup | null;
  /** The `cgroup.procs` files of the executor, whose limits hold for the command. */
  readonly entrances: readonly string[];
  /** Resolves at the end of the executor's container. */
  readonly ended: Promise<unknown> | undefined;
}

/** Rejects with MeteError. */
export async function openProcess(
  executor: ParentContainer,
  launch: OperatorLaunch,
  { setup, entrances }: ParentPlace,
): Promise<AttachedProcess> {
  const size = terminalOf(launch);
  if (setup !== null && isOciSetup(setup)) return openInOci(setup, launch, size);
  const inEngine = setup === null ? null : openInEngine(setup, launch.command ?? {}, size);
  if (inEngine !== null) return inEngine;
  return attachChild({ ...childOf(executor, launch), entrances }, `${SESSION_VARIABLE}=${markOf(launch)}`, size);
}
