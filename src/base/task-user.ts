/** The names of task users: the accounts that agents make for the tasks of a principal or role. */

/** The name in ACLs of the user that the tasks of a principal or role have for themselves. */
export const TASK_USER = 'mete-task';

const PREFIX = `${TASK_USER}/principal/`;

/** The name of the user that a principal has for itself; an agent maps it to a uid. */
export function taskUserOf(principal: string): string {
  return PREFIX + principal;
}

export function isTaskUserOfPrincipal(user: string | undefined): boolean {
  return user?.startsWith(PREFIX) === true;
}
