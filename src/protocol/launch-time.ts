/** The end of the id of a job's task. */

/** It grows with each launch of a leadership, whatever the clock does. */
export function launchNumberIn(taskId: string): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}

/** The same number as the time of the launch in milliseconds, or a little more. It is as wrong as the leader's clock. */
export function launchMsIn(taskId: string): number {
  return launchNumberIn(taskId);
}
