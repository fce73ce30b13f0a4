/**
 * Runs one command on a cluster and waits for its end, like mesos-execute. The framework has a single task, accepts the
 * first sufficient offer and declines all others.
 */
import type { LogFunction } from '../../../base/core.js';
import { startTimer } from '../../../base/long-timer.js';
import { MeteError } from '../../../base/errors.js';
import type { ContainerInfo, HealthCheck, NetworkInfos } from '../../../protocol/messages/container.js';
import type { DemandMessage, UnmetRequest } from '../../../protocol/messages/demand.js';
import type { FrameworkInfo } from '../../../protocol/messages/framework.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { NOT_PREEMPTIBLE } from '../../../protocol/messages/preemption-labels.js';
import type { FrameworkId, TaskId } from '../../../protocol/schema/schema.js';
import { isTerminal, type Reason, type TaskInfo, type TaskStatus } from '../../../protocol/messages/task.js';
import { resourcesFromMessages, resourcesToMessages } from '../../../resources/message-form.js';
import { quantitiesToRecord } from '../../../resources/quantities.js';
import type { Resources } from '../../../resources/resources.js';
import { amountsFor, isPlain, takeForTask } from '../../../resources/task-resources.js';
import { hasAttributes, requiring } from '../core/attributes.js';
import { DRIVER_FAILOVER_SECONDS, leavingCall, OWN_CAPABILITIES } from '../../driver/core/calls.js';
import type { Masters } from '../../driver/shell/master-source.js';
import { basicAuthorization } from '../../../daemon/settings/credentials.js';
import { INPUT_VARIABLE } from '../../../containers/launch/command-variables.js';
import { hostPort } from '../../../platform/transport/transport.js';
import type { TlsIdentity } from '../../../platform/tls/tls.js';
import { SchedulerDriver } from '../../driver/shell/scheduler-driver.js';
import type { SchedulerDriverOptions } from '../../driver/shell/scheduler-options.js';
import { type OnWaiting, WaitNotice } from '../../driver/shell/wait-notice.js';
import { sendInput } from './task-input.js';
import { followOutput, type TaskOutput, type TaskOutputOptions } from './task-output.js';
import { misnamedInDemand, misnamedResource, noMasterError, rejectedError, tooSmall } from './execute-errors.js';

export interface ExecuteOptions extends Pick<
  SchedulerDriverOptions,
  'sessionTimeoutMs' | 'transport' | 'credential'
> {
  readonly masters: Masters;
  /** Certificates for connections to the cluster. */
  readonly tls?: TlsIdentity;
  readonly name: string;
  /** A shell command, or a program with its arguments; null: the command of the image. */
  readonly command: string | readonly [program: string, ...arguments: string[]] | null;
  /** The image of its container, as in `docker pull`; absent: the files of the agent. */
  readonly image?: string | undefined;
  /** Whether HEALTHCHECK of the image is the health check of the task; absent: yes. */
  readonly healthcheck?: boolean;
  /** The networks of its container; absent: that of the agent. */
  readonly networkInfos?: NetworkInfos;
  readonly environment: Readonly<Record<string, string>>;
  /** Files that the agent downloads into its working directory. */
  readonly uris?: NonNullable<TaskInfo['command']>['uris'] | undefined;
  readonly resources: Resources;
  /** Attributes that the agent must have; `hostname` is the name of its host. */
  readonly constraints?: Readonly<Record<string, string>>;
  /** The command takes at most so long; the master plans with it. */
  readonly durationMs?: number | undefined;
  readonly role: string;
  /** Within the role; the highest first. Default 0. */
  readonly priority?: number | undefined;
  /** Whether the master may preempt the task; absent: yes. */
  readonly preemptible?: boolean | undefined;
  readonly user: string;
  readonly principal?: string | undefined;
  /** The task is killed after this run time; its status then has the reason REASON_MAX_COMPLETION_TIME_REACHED. */
  readonly killAfterMs?: number | undefined;
  /** Timeout of the first subscription. */
  readonly connectTimeoutMs: number;
  readonly onStatus: (status: TaskStatus) => void;
  /**
   * Receives the output of the command as it is written. All output arrives before `onStatus` reports the terminal
   * state.
   */
  readonly onOutput?: TaskOutputOptions['onOutput'];
  /** Sent to the command as its standard input; null or absent: it has none. */
  readonly input?: AsyncIterable<Uint8Array> | null | undefined;
  /** The rest of the output could not be read from the agent. */
  readonly onOutputLost?: (reason: string) => void;
  readonly onLog?: LogFunction;
  /** Called once if there is no suitable offer for some seconds, and `onLog` has got no reason. */
  readonly onWaiting?: OnWaiting;
  /** Aborting it tears the framework down and kills the task. */
  readonly signal?: AbortSignal;
  /** Takes over this framework, of which this process is a task. */
  readonly frameworkId?: FrameworkId | undefined;
}

function after(ms: number, act: () => void): NodeJS.Timeout {
  return startTimer(act, ms);
}

/** The offer was rescinded, or the connection lost, before the master got the task: another offer is used. */
const NOT_LAUNCHED: ReadonlySet<Reason> = new Set(['REASON_INVALID_OFFERS', 'REASON_MASTER_DISCONNECTED']);

export function wasNotLaunched({ reason }: TaskStatus): boolean {
  return reason !== undefined && NOT_LAUNCHED.has(reason);
}

/** The offer on which the task is launched. */
interface Launched {
  on: OfferMessage | null;
}

function awaitOffer(launched: Launched, driver: SchedulerDriver): void {
  launched.on = null;
  driver.reviveOffers();
}

/** The start of a container may take long, since its image is pulled. */
function awaitStart(notice: WaitNotice, { name, image }: ExecuteOptions, { frameworkId }: SchedulerDriver): void {
  notice.stop();
  if (image === undefined || frameworkId === null) notice.end();
  else notice.start(frameworkId, name);
}

async function readRest(output: TaskOutput | null, { onOutputLost }: ExecuteOptions): Promise<void> {
  const reason = (await output?.finish()) ?? null;
  if (reason !== null) onOutputLost?.(reason);
}

/** Kills the task at its time limit, and distinguishes this from other kills. */
class TimeLimit {
  private timer: NodeJS.Timeout | undefined;
  private isOver = false;

  constructor(private readonly ms: number | undefined) {}

  start(kill: () => void): void {
    if (this.ms === undefined) return;
    this.timer ??= after(this.ms, () => {
      this.isOver = true;
      kill();
    });
  }

  stop(): void {
    clearTimeout(this.timer);
  }

  explain(status: TaskStatus): TaskStatus {
    const isCause = this.isOver && status.state === 'TASK_KILLED';
    return isCause ? { ...status, reason: 'REASON_MAX_COMPLETION_TIME_REACHED' } : status;
  }
}

/** Decline filter for offers that are too small. */
export const REFUSE_SECONDS = 5;

/**
 * Resolves to the terminal status of the task, or to null if it was cancelled. Throws MeteError: UNAVAILABLE if no
 * master responds in time, FORBIDDEN if the master rejects the framework.
 */
export async function executeCommand(options: ExecuteOptions): Promise<TaskStatus | null> {
  const { name, connectTimeoutMs, onStatus, signal } = options;
  let last: TaskStatus | null = null;
  let refusal: MeteError | null = null;
  const limit = new TimeLimit(options.killAfterMs);
  const notice = new WaitNotice(options.onWaiting, options.onLog);
  const launched: Launched = { on: null };
  let output = null as TaskOutput | null;
  const isFatal = (error: MeteError | null): boolean => {
    refusal ??= error;
    if (refusal !== null) driver.stop();
    return refusal !== null;
  };
  const driver = new SchedulerDriver(
    {
      registered: (_driver, frameworkId) => {
        clearTimeout(connectTimer);
        notice.start(frameworkId);
      },
      resourceOffers: (_driver, offers) => {
        if (isFatal(launched.on !== null ? null : misnamedResource(options.resources, offers))) return;
        launched.on ??= launchOnFirst(offers, options, driver);
        declineOthers(offers, launched.on, driver);
        if (launched.on === null) notice.explain(tooSmall(options.resources, offers));
        else awaitStart(notice, options, driver);
      },
      demandUnmet: (_driver, requests) => {
        notice.end();
        if (!isFatal(misnamedInDemand(requests))) warnUnmet(requests, options);
      },
      statusUpdate: (_driver, status) => {
        if (status.taskId !== (name as TaskId)) return;
        if (wasNotLaunched(status)) return awaitOffer(launched, driver);
        if (isTerminal(status.state)) {
          const final = (last = limit.explain(status));
          setImmediate(() => void finish(final, output, driver, options)); // after its acknowledgement by the driver
          return;
        }
        onStatus(status);
        if (status.state !== 'TASK_RUNNING') return;
        notice.end();
        output ??= followTask(options, driver, launched.on, isFatal);
        limit.start(() => driver.killTask(status.taskId));
      },
      error: (_driver, message) => (refusal = rejectedError(name, message)),
      ...(options.onLog === undefined ? {} : { log: options.onLog }),
    },
    driverOptions(options),
  );
  const connectTimer = after(connectTimeoutMs, () => isFatal(noMasterError(options)));
  const cancel = (): void => {
    last = null;
    driver.stop();
  };
  try {
    await untilStopped(driver, cancel, signal);
  } finally {
    clearTimeout(connectTimer);
    notice.end();
    limit.stop();
    output?.cancel();
  }
  if (refusal !== null) throw refusal as MeteError;
  return last;
}

/** Runs a driver until it is stopped; aborting the signal calls `cancel`, which must stop it. */
export async function untilStopped(
  driver: SchedulerDriver,
  cancel: () => void,
  signal: AbortSignal | undefined,
): Promise<void> {
  signal?.addEventListener('abort', cancel);
  try {
    await driver.start();
    if (signal?.aborted === true) cancel();
    await driver.join();
  } finally {
    signal?.removeEventListener('abort', cancel);
  }
}

/** Reports the end of the task after its last output. */
async function finish(
  status: TaskStatus,
  output: TaskOutput | null,
  driver: SchedulerDriver,
  options: ExecuteOptions,
): Promise<void> {
  await readRest(output, options);
  options.onStatus(status);
  endFramework(driver, options);
}

/** Tears the framework down, unless this process is one of its tasks. */
function endFramework(driver: SchedulerDriver, options: ExecuteOptions): void {
  const { frameworkId } = options;
  if (frameworkId !== undefined) driver.call(leavingCall(frameworkInfoOf(options), frameworkId));
  driver.stop(frameworkId !== undefined);
}

function frameworkInfoOf({ name, role, user, principal, credential, frameworkId }: ExecuteOptions): FrameworkInfo {
  const known = principal ?? credential?.principal;
  return {
    user,
    name: `mete execute ${name}`,
    roles: [role],
    capabilities: OWN_CAPABILITIES,
    // The command survives a restart of its agent.
    checkpoint: true,
    ...(known === undefined ? {} : { principal: known }),
    ...(frameworkId === undefined ? {} : { id: frameworkId, failoverTimeoutSeconds: DRIVER_FAILOVER_SECONDS }),
  };
}

function driverOptions(options: ExecuteOptions): SchedulerDriverOptions {
  const { masters, sessionTimeoutMs, transport, credential, tls } = options;
  return {
    masters,
    ...(tls === undefined ? {} : { tls }),
    frameworkInfo: frameworkInfoOf(options),
    demand: demandOf(options),
    ...(sessionTimeoutMs === undefined ? {} : { sessionTimeoutMs }),
    ...(transport === undefined ? {} : { transport }),
    ...(credential === undefined ? {} : { credential }),
  };
}

/** One task. Nothing is stated for volumes and revocable resources, because offers would not contain them. */
export function demandOf(
  options: Pick<ExecuteOptions, 'role' | 'resources' | 'priority' | 'constraints' | 'durationMs'>,
): DemandMessage {
  const { role, resources, priority, constraints, durationMs } = options;
  if (resources.isEmpty || !resources.lots.every(isPlain)) return {};
  const task = { resources: quantitiesToRecord(amountsFor(resources)), count: 1 };
  const more = {
    ...requiring(constraints),
    ...(priority === undefined ? {} : { priority }),
    ...(durationMs === undefined ? {} : { durationMs }),
  };
  return { [role]: [{ ...task, ...more }] };
}

/** Launches the task on the first sufficient offer and returns that offer. */
function launchOnFirst(
  offers: readonly OfferMessage[],
  options: ExecuteOptions,
  driver: SchedulerDriver,
): OfferMessage | null {
  for (const offer of offers) {
    const resources = takeForTask(resourcesFromMessages(offer.resources), options.resources);
    if (resources === null || !hasAttributes(offer, options.constraints)) continue;
    driver.launchTasks([offer.id], [taskOf({ ...options, resources }, offer)]);
    return offer;
  }
  return null;
}

/** Declines all but the accepted offer, and stops further ones when there is one. */
function declineOthers(offers: readonly OfferMessage[], accepted: OfferMessage | null, driver: SchedulerDriver): void {
  for (const { id } of offers) {
    if (id !== accepted?.id) driver.declineOffer(id, { refuseSeconds: REFUSE_SECONDS });
  }
  if (accepted !== null) driver.suppressOffers();
}

export function warnUnmet(requests: readonly UnmetRequest[], { onLog }: Pick<ExecuteOptions, 'onLog'>): void {
  for (const { message } of requests) onLog?.('warn', `the task ${message}; waiting for another agent`);
}

export function agentAddress({ url }: OfferMessage): string | null {
  const { ip, hostname, port } = url?.address ?? {};
  const host = ip ?? hostname;
  return host === undefined || port === undefined ? null : hostPort(host, port);
}

function followTask(
  options: ExecuteOptions,
  { frameworkId }: SchedulerDriver,
  offer: OfferMessage | null,
  fail: (error: MeteError) => void,
): TaskOutput | null {
  const { name, credential, tls, onOutput, input = null } = options;
  const agent = offer === null ? null : agentAddress(offer);
  if (onOutput === undefined || agent === null || frameworkId === null) return null;
  const authorization = credential === undefined ? undefined : basicAuthorization(credential);
  // The command executor has the id of its task.
  const task = { agent, frameworkId, executorId: name, authorization, tls };
  const output = followOutput({ ...task, onOutput });
  if (input === null) return output;
  const end = new AbortController();
  void sendInput({ ...task, input, signal: end.signal }).then((reason) => {
    if (reason !== null) fail(inputError(agent, reason));
  }, () => undefined);
  return {
    finish: () => {
      end.abort();
      return output.finish();
    },
    cancel: () => {
      end.abort();
      output.cancel();
    },
  };
}

function inputError(agent: string, reason: string): MeteError {
  const hint = 'it needs permission (attach_containers_input) and an agent of this release; < /dev/null sends none';
  return new MeteError('NOT_AVAILABLE', { field: 'standard input', value: agent, reason, hint });
}

function commandOf({ command, image }: ExecuteOptions): NonNullable<TaskInfo['command']> {
  if (command === null) return { shell: false };
  if (typeof command === 'string') return { value: command };
  // Images may have no shell.
  if (image !== undefined) return { shell: false, value: command[0], arguments: [...command] };
  // The shell reports a program that cannot be started with the usual exit code, 126 or 127.
  return { shell: false, value: '/bin/sh', arguments: ['sh', '-c', 'exec "$@"', 'sh', ...command] };
}

/** A health check that never runs. It replaces that of the image. */
const NO_CHECK: HealthCheck = { type: 'COMMAND', command: { value: 'true' }, delaySeconds: 1e10 };

function taskOf(options: ExecuteOptions, { agentId }: OfferMessage): TaskInfo {
  const { name, image, environment, resources, uris = [], healthcheck = true } = options;
  const marks = (options.input ?? null) === null ? {} : { [INPUT_VARIABLE]: '1' };
  const variables = Object.entries({ ...environment, ...marks }).map(([key, value]) => ({ name: key, value }));
  return {
    name,
    taskId: name as TaskId,
    agentId,
    resources: resourcesToMessages(resources),
    command: {
      ...commandOf(options),
      ...(variables.length === 0 ? {} : { environment: { variables } }),
      ...(uris.length === 0 ? {} : { uris }),
    },
    ...(options.preemptible === false ? { labels: [NOT_PREEMPTIBLE] } : {}),
    ...(image === undefined ? {} : { container: containerOf(image, options.networkInfos) }),
    ...(image === undefined || healthcheck ? {} : { healthCheck: NO_CHECK }),
  };
}

function containerOf(name: string, networkInfos: NetworkInfos = []): ContainerInfo {
  const networks = networkInfos.length === 0 ? {} : { networkInfos };
  return { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name } } }, ...networks };
}
