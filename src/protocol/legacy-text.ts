/** Reads facts from the sentences and names in the responses of masters before protocol version 5. */
import type { JobSummary } from './job-responses.js';
import { launchMsIn } from './launch-time.js';
import type { TaskJson } from './master-responses.js';
import { type CommandExit, type ExitJson, NO_EXIT } from './messages/command-exit.js';
import { exitIn } from './messages/exit-text.js';
import type { JobRecord } from './job-records.js';

/** The exit of a task or an instance in a response of the master. Older masters send only the message. */
export function exitInResponse(json: Partial<ExitJson> & { readonly message?: string }): CommandExit {
  const { exit_code: exitCode, signal = null, message = '' } = json;
  if (exitCode === undefined) return exitIn(message);
  if (signal !== null) return { signal };
  return exitCode === null ? NO_EXIT : { exitCode };
}

/** Whether the message of a job is about one of its instances. Older masters send only the message. */
export function hasInstanceMessage({ instance_message: field, message }: JobRecord): boolean {
  return field ?? /^instance \d/.test(message);
}

/** When the task of a job was launched, in seconds. Older masters send only its id. */
export function launchTimeOf({ launched, id }: Pick<TaskJson, 'launched' | 'id'>): number {
  return launched ?? launchMsIn(id) / 1000;
}

/** Before protocol version 5, only this name marked a framework that runs jobs. */
const FORMER_JOBS_NAME = 'mete jobs';

/** Adds `of_job` to a task in the response of an older master. */
export function withOfJob<T extends Pick<TaskJson, 'framework_name' | 'of_job'>>(task: T): T {
  return task.of_job === undefined && task.framework_name === FORMER_JOBS_NAME ? { ...task, of_job: true } : task;
}

/** Whether a master of 0.2.0 has refused a specifier in `envPatterns`. It names the field only in its text. */
export function refusesEnvPattern(reason: string): boolean {
  return /^INVALID_ARGUMENT: envPatterns\.\w+ "%\w": %\w has no meaning; /.test(reason);
}

/** Whether a master before 0.4.0 has refused the field `nice`. */
export function refusesNice(reason: string): boolean {
  return /^INVALID_ARGUMENT: nice -?\d+: unknown field/.test(reason);
}

/** Adds `shortage` to a job in the response of an older master. */
export function withShortage<T extends Pick<JobSummary, 'warning' | 'shortage'>>(job: T): T {
  if (job.shortage !== undefined) return job;

  const [, limit, room] = /(maxPerAgent allows|the whole cluster can run) (\d+)/.exec(job.warning ?? '') ?? [];
  if (room === undefined) return job;
  return {
    ...job,
    shortage: { limit: limit === 'maxPerAgent allows' ? 'max_per_agent' : 'cluster', room: Number(room) },
  };
}
