/** The id of a job's task is `NAME.INDEX.SEQUENCE`, with the sequence number of its launch (jobs/core/sequence.ts). */

/** 0 for other ids. */
export function sequenceIn(taskId: string): number {
  const number = parseInt(taskId.slice(taskId.lastIndexOf('.') + 1), 36);
  return Number.isSafeInteger(number) ? number : 0;
}
