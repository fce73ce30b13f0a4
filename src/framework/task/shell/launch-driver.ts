/**
 * Launches the driver of a detached job: a task that takes over the framework which launched it. This process
 * subscribes the framework, launches the driver, and is done when the driver has resubscribed with the framework's id.
 */
import { MeteError } from '../../../base/errors.js';
import type { MasterInfo } from '../../../protocol/messages/framework.js';
import type { TaskStatus } from '../../../protocol/messages/task.js';
import type { TaskId } from '../../../protocol/schema/schema.js';
import { outcomeOf } from '../core/outcome.js';
import { sandboxOf } from './execute.js';
import { rejectedError } from './execute-errors.js';
import { type ClientOptions, type OneTask, type Placement, runOneTask } from './run-one-task.js';
import { followOutput } from './task-output.js';

/** The driver must subscribe with the principal of `frameworkInfo`. */
export interface DriverOptions extends ClientOptions, Pick<OneTask, 'frameworkInfo' | 'template' | 'name'> {
  /** Called with the leading master before the driver is launched. */
  readonly onMaster: (master: MasterInfo | undefined) => void;
}

/** The part of the driver's error output that is shown if it fails. */
const SHOWN_BYTES = 2000;

/** Throws why the driver has ended before it took over: its error output, or the message of its status. */
async function reportFailure(options: DriverOptions, status: TaskStatus, placement: Placement): Promise<never> {
  const { taskId, message, state, reason } = status;
  if (reason === 'REASON_TASK_UNAUTHORIZED') throw rejectedError(options.name, { message: message ?? reason });
  let text = '';
  const sandbox = sandboxOf(placement, taskId, options);
  if (sandbox !== null && outcomeOf(status) !== 'unreachable') {
    const output = followOutput({
      ...sandbox,
      onOutput: (stream, bytes) => {
        if (stream === 'stderr') text = (text + Buffer.from(bytes).toString()).slice(-SHOWN_BYTES);
      },
    });
    await output.finish();
  }
  const why = [message, text.trim()].filter(Boolean).join(': ') || (reason ?? state);
  throw new MeteError('UNAVAILABLE', {
    field: 'driver',
    value: taskId,
    reason: `it ended before it took over the work: ${why}`,
    hint: 'fix this error; agents must be able to connect to this machine (--advertise-ip of mete run)',
  });
}

/**
 * Resolves to the id of the driver's task when it has taken over; to null if the launch was cancelled. Throws MeteError
 * UNAVAILABLE if the driver ends before, FORBIDDEN if it may not start, and the errors of `runOneTask`.
 */
export async function launchDriver(options: DriverOptions): Promise<TaskId | null> {
  let driverId: TaskId | null = null;
  const task: OneTask = {
    ...options,
    subscribed(frameworkId, master) {
      options.onMaster(master);
      driverId = `${frameworkId}-driver` as TaskId;
      return driverId;
    },
    ended: (status, placement) => reportFailure(options, status, placement),
  };
  return (await runOneTask(task, options)) === 'taken-over' ? driverId : null;
}
