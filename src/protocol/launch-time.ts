/** The time of a launch, which a master encodes in the id of a job's task. */

/** The number at the end of the id of a job's task: the time of its launch in milliseconds, or a little more. */
export function launchMsIn(taskId: string): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}
