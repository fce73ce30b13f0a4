/**
 * Launches the driver of a detached job: a task that takes over the framework which launched it. This process
 * subscribes the framework, launches the driver, and is done when the driver has resubscribed with the framework's id.
 */
import { startTimer } from '../../../base/long-timer.js';
import { MeteError } from '../../../base/errors.js';
import { basicAuthorization } from '../../../daemon/settings/credentials.js';
import type { CommandInfo } from '../../../protocol/messages/common.js';
import type { FrameworkInfo, MasterInfo } from '../../../protocol/messages/framework.js';
import type { OfferMessage } from '../../../protocol/messages/offer.js';
import { NOT_PREEMPTIBLE } from '../../../protocol/messages/preemption-labels.js';
import { isTerminal, type TaskStatus } from '../../../protocol/messages/task.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import { resourcesFromMessages, resourcesToMessages } from '../../../resources/message-form.js';
import type { Resources } from '../../../resources/resources.js';
import { takeForTask } from '../../../resources/task-resources.js';
import {
  agentAddress, demandOf, type ExecuteOptions, REFUSE_SECONDS, untilStopped, warnUnmet, wasNotLaunched,
} from './execute.js';
import { misnamedInDemand, misnamedResource, noMasterError, rejectedError, tooSmall } from './execute-errors.js';
import { SchedulerDriver } from '../../driver/shell/scheduler-driver.js';
import { followOutput } from './task-output.js';
import { WaitNotice } from '../../driver/shell/wait-notice.js';

type Common = Pick<
  ExecuteOptions,
  | 'masters' | 'sessionTimeoutMs' | 'transport' | 'tls' | 'credential' | 'connectTimeoutMs' | 'onLog' | 'onWaiting'
  | 'signal' | 'priority' | 'preemptible'
>;

export interface DriverOptions extends Common {
  /** The framework; the driver must subscribe with the same principal. */
  readonly frameworkInfo: FrameworkInfo;
  /** The only role of the framework. */
  readonly role: string;
  /** Name of the driver's task. */
  readonly name: string;
  readonly command: CommandInfo;
  readonly resources: Resources;
  /** Called with the leading master before the driver is launched. */
  readonly onMaster: (master: MasterInfo | undefined) => void;
}

/** The master's error for a scheduler whose framework another one has taken over. */
const TAKEN_OVER = 'Framework failed over';
/** The part of the driver's error output that is shown if it fails. */
const SHOWN_BYTES = 2000;

/** Why the driver has ended before it took over: its error output, or the message of its status. */
async function failureOf(
  { credential, tls }: DriverOptions,
  { taskId, message, state, reason }: TaskStatus,
  offer: OfferMessage,
): Promise<MeteError> {
  let text = '';
  const agent = agentAddress(offer);
  if (agent !== null) {
    const authorization = credential === undefined ? undefined : basicAuthorization(credential);
    const output = followOutput({
      agent,
      frameworkId: offer.frameworkId,
      executorId: taskId,
      authorization,
      tls,
      onOutput: (stream, bytes) => {
        if (stream === 'stderr') text = (text + Buffer.from(bytes).toString()).slice(-SHOWN_BYTES);
      },
    });
    await output.finish();
  }
  const why = [message, text.trim()].filter(Boolean).join(': ') || (reason ?? state);
  return new MeteError('UNAVAILABLE', {
    field: 'driver',
    value: taskId,
    reason: `it ended before it took over the job: ${why}`,
    hint: 'fix this error; agents must be able to connect to this machine (--advertise-ip of mete run)',
  });
}

/**
 * Resolves to the id of the driver's task when it has taken over; to null if the launch was cancelled. Throws
 * MeteError: UNAVAILABLE if no master responds in time or the driver fails, FORBIDDEN if the master rejects the
 * framework.
 */
export async function launchDriver(options: DriverOptions): Promise<TaskId | null> {
  const { name, resources, connectTimeoutMs, signal, onLog } = options;
  const labels = options.preemptible === false ? { labels: [NOT_PREEMPTIBLE] } : {};
  let failure: MeteError | null = null;
  let accepted = null as OfferMessage | null;
  let driverId = null as TaskId | null;
  let isTakenOver = false;
  const notice = new WaitNotice(options.onWaiting, onLog);
  const fail = (error: MeteError): void => {
    failure ??= error;
    framework.stop();
  };
  const framework = new SchedulerDriver(
    {
      registered: (_framework, id, master) => {
        clearTimeout(connectTimer);
        driverId = `${id}-driver` as TaskId;
        notice.start(id);
        options.onMaster(master);
      },
      resourceOffers: (_framework, offers) => {
        const misnamed = accepted === null ? misnamedResource(resources, offers) : null;
        if (misnamed !== null) return fail(misnamed);
        for (const offer of offers) {
          const taken = takeForTask(resourcesFromMessages(offer.resources), resources);
          if (accepted !== null || taken === null || driverId === null) continue;
          accepted = offer;
          const task = { name, taskId: driverId, agentId: offer.agentId, command: options.command };
          framework.launchTasks([offer.id], [{ ...task, ...labels, resources: resourcesToMessages(taken) }]);
        }
        const others = offers.filter(({ id }) => id !== accepted?.id);
        for (const { id } of others) framework.declineOffer(id, { refuseSeconds: REFUSE_SECONDS });
        if (accepted === null) return notice.explain(tooSmall(resources, offers));
        notice.end();
        framework.suppressOffers();
      },
      demandUnmet: (_framework, requests) => {
        notice.end();
        const misnamed = misnamedInDemand(requests);
        if (misnamed === null) warnUnmet(requests, options);
        else fail(misnamed);
      },
      statusUpdate: (_framework, status) => {
        if (wasNotLaunched(status)) {
          accepted = null;
          framework.reviveOffers();
        } else if (isTerminal(status.state) && accepted !== null) {
          void failureOf(options, status, accepted).then(fail);
        }
      },
      error: (_framework, message) => {
        if (message === TAKEN_OVER) isTakenOver = true;
        else failure ??= rejectedError(name, message);
      },
      ...(onLog === undefined ? {} : { log: onLog }),
    },
    { ...options, demand: demandOf(options) },
  );
  const connectTimer = startTimer(() => fail(noMasterError(options)), connectTimeoutMs);
  try {
    await untilStopped(framework, () => framework.stop(), signal);
  } finally {
    clearTimeout(connectTimer);
    notice.end();
  }
  if (failure !== null) throw failure as MeteError;
  return isTakenOver ? driverId : null;
}
