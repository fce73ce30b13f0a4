/**
 * How the identity of jobs appears in messages. All jobs of a principal share one framework, although their users may
 * differ. So each task names its user, and labels of the framework list the users of all jobs.
 */
import type { FrameworkInfo } from './messages/framework.js';

/** The name of the frameworks that run jobs. It is only output: code recognizes them by `runsJobs`. */
export const JOBS_FRAMEWORK_NAME = 'mete jobs';

/** The name under which another framework is listed. Stored data and agents of 0.7.0 mark jobs by the name alone. */
export function nameOfOutsider(name: string): string {
  return name === JOBS_FRAMEWORK_NAME ? `${name} (external)` : name;
}

/** The remote address of a job controller's connection inside the master. No socket has such an address. */
export const JOBS_REMOTE = 'jobs of this master';

/** The variable with the token by which the driver of a module authenticates as the principal of its job. */
export const DRIVER_TOKEN_VARIABLE = 'METE_DRIVER_TOKEN';

/** The time zone of the program that has sent code. Agents make it TZ, unless that is set. */
export const CALLER_ZONE_VARIABLE = 'METE_CALLER_TZ';

const USER_LABEL = 'mete.user';

export function labelsOfUsers(users: Iterable<string>): NonNullable<FrameworkInfo['labels']> {
  return [...users].map((value) => ({ key: USER_LABEL, value }));
}

export function usersInLabels({ labels = [] }: Pick<FrameworkInfo, 'labels'>): string[] {
  return labels.filter(({ key }) => key === USER_LABEL).map(({ value = '' }) => value);
}
