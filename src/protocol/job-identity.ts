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

/** Begins the variables with settings of the program that has sent code. Agents before 0.8.0 know only that for TZ. */
export const CALLER_PREFIX = 'METE_CALLER_';

export const LOCALE_VARIABLES: readonly string[] = ['LANG', 'LANGUAGE'].concat(
  ['ALL', 'COLLATE', 'CTYPE', 'MESSAGES', 'MONETARY', 'NUMERIC', 'TIME'].map((name) => `LC_${name}`),
);

/** Those settings. An agent applies each group, unless the task or the agent's operator sets one of its variables. */
export const CALLER_SETTINGS: readonly (readonly string[])[] = [['TZ'], ['NODE_ENV'], LOCALE_VARIABLES];

const USER_LABEL = 'mete.user';

export function labelsOfUsers(users: Iterable<string>): NonNullable<FrameworkInfo['labels']> {
  return [...users].map((value) => ({ key: USER_LABEL, value }));
}

export function usersInLabels({ labels = [] }: Pick<FrameworkInfo, 'labels'>): string[] {
  return labels.filter(({ key }) => key === USER_LABEL).map(({ value = '' }) => value);
}
