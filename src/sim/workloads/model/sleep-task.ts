/**
 * Tasks of workloads are `sleep` commands: a simulated agent reads the run time from the command, a real one executes
 * it.
 */
import type { CommandInfo } from '../../../protocol/messages/common.js';

const PATTERN = /^sleep (\d+(?:\.\d+)?|infinity)$/;

/** The command of a task that runs for `lengthMs`. */
export function sleepCommand(lengthMs: number): CommandInfo {
  return { value: `sleep ${lengthMs === Infinity ? 'infinity' : lengthMs / 1000}` };
}

/** Run time of a `sleep` command; null for any other command. */
export function sleepMs(command: CommandInfo | undefined): number | null {
  const length = PATTERN.exec(command?.value ?? '')?.[1];
  if (length === undefined) return null;
  return length === 'infinity' ? Infinity : Math.round(Number(length) * 1000);
}
