/**
 * The order of what happens to jobs. Each submission, change, run and launch takes the next number of one counter, and
 * the write that stores the event also stores the counter.
 *
 * 1. A leader continues above all numbers in its registry, and after a restore above all that history and agents know.
 * 2. So a task belongs to the latest run that has a lower number, and of two runs the higher one is the later.
 * 3. A late agent may report any number. So what has happened since the last restore stores the generation of that
 *    restore, and counts as later than all that the restore finds.
 *
 * A number is no time. A leader only skips ahead once, so that ids stay unique if the registry is lost or restored.
 */
import type { StoredJob } from '../../protocol/stored/jobs.js';
import { sequenceIn } from '../../protocol/task-sequence.js';
import type { ControllerState, Instance } from './state.js';

export function nextSequence(state: ControllerState): number {
  const { numbering, leadership } = state;
  state.unstoredSequence = ++numbering.sequence;
  numbering.leaderships.set(leadership, numbering.sequence);
  return numbering.sequence;
}

/** Lets the next number be higher than this one. */
export function passSequence({ numbering }: ControllerState, sequence = 0): void {
  numbering.sequence = Math.max(numbering.sequence, sequence);
}

/**
 * Skips the numbers that a lost leader may have given. That is up to the clock, or by a random distance if the clock is
 * behind, because two restores of one backup would otherwise give the same ids.
 */
export function skipLostSequences(state: ControllerState, nowMs: number): void {
  const { sequence } = state.numbering;
  passSequence(state, sequence <= nowMs ? Math.floor(nowMs) : sequence + (state.seed >>> 8));
}

/** The fields of a job that begins a run now. */
export function nextRun(state: ControllerState): { runSequence: number; runGeneration: number | undefined } {
  return { runSequence: nextSequence(state), runGeneration: state.findings?.generation };
}

/** The number to compare with what a restore has found. */
function orderOf({ findings }: ControllerState, sequence = 0, generation?: number): number {
  return findings !== null && generation === findings.generation ? Infinity : sequence;
}

export function runOrderOf(state: ControllerState, { runSequence, runGeneration }: StoredJob): number {
  return orderOf(state, runSequence, runGeneration);
}

export function changeOrderOf(state: ControllerState, { changedSequence, generation }: StoredJob): number {
  return orderOf(state, changedSequence, generation);
}

/** That of the present or last task of an instance; 0 if it has had none. */
export function launchOrderOf(state: ControllerState, instance: Instance | undefined): number {
  return orderOf(state, sequenceIn(instance?.task?.id ?? instance?.ended?.taskId ?? ''), instance?.generation);
}
