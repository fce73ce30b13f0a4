/**
 * The numbers of jobs. They only grow, and the controllers of all principals share them. The highest one is stored in
 * the write that adds its job, so a new leader never repeats a number that a client has seen.
 */

export interface Numbering {
  last: number;
  /** The highest sequence number so far (sequence.ts). */
  sequence: number;
  /** The last sequence number of each leadership, as the registry has it or is about to. */
  readonly leaderships: Map<string, number>;
  /** Whether any principal has a job of this name, or is about to. */
  readonly isNameTaken: (name: string) => boolean;
  /** Whether any principal has a job whose first number this is. */
  readonly isNumberTaken: (number: number) => boolean;
}

/** Makes sure that the next number can be the name of its job, and returns that name. */
export function nextName(numbering: Numbering): string {
  while (numbering.isNameTaken(String(numbering.last + 1))) numbering.last++;
  return String(numbering.last + 1);
}

/** Returns the first of so many new numbers. */
export function takeNumbers(state: { readonly numbering: Numbering; usedNumber: number }, count: number): number {
  const first = state.numbering.last + 1;
  state.numbering.last += count;
  state.usedNumber = state.numbering.last;
  return first;
}

/** No other job has this id, not even after the loss of the registry, since the id of a leadership is random. */
export function newJobId({ leadership }: { readonly leadership: string }, number: number): string {
  return `${leadership}-${number}`;
}

/** A restore skips so many numbers for jobs that have left no trace: ten arrays of the largest size. */
const LOST_NUMBERS = 1_000_000;

/** After a restore: a job has had this number. If the registry does not know that, later ones may be given, too. */
export function skipNumbers(state: Parameters<typeof takeNumbers>[0], given: number): void {
  const { last } = state.numbering;
  if (given > last) takeNumbers(state, given - last + LOST_NUMBERS);
}

/** Whether a job may be named after its number. A resubmission of such a job gets another name. */
export function isNumberName(name: string): boolean {
  return /^\d{1,15}$/.test(name);
}
