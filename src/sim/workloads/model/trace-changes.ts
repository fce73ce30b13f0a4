/** Adapts the values of a trace to what a master accepts, and says which have changed. */
import type { TraceTasks } from './trace-reader.js';

/** Minimum resources of a task: some traces have zeros. */
const MIN_NEED = { cpus: 0.01, mem: 1 };

/** Smaller differences come from floating-point arithmetic. */
const TOLERANCE = 1e-6;

export interface AdaptedValues {
  readonly cpus: number;
  readonly mem: number;
  readonly statedMs: number;
  readonly changes: readonly string[];
}

export function adaptValues(given: TraceTasks): AdaptedValues {
  const { lengthMs, statedMs = lengthMs } = given;
  const changes: string[] = [];

  const cpus = Math.max(MIN_NEED.cpus, Math.round(given.cpus * 1000) / 1000);
  if (given.cpus < MIN_NEED.cpus) changes.push(`cpus raised to ${MIN_NEED.cpus}`);
  else if (Math.abs(cpus - given.cpus) > TOLERANCE) changes.push('cpus rounded to thousandths');

  const mem = Math.max(MIN_NEED.mem, Math.round(given.mem));
  if (given.mem < MIN_NEED.mem) changes.push(`memory raised to ${MIN_NEED.mem} MB`);
  else if (Math.abs(mem - given.mem) > TOLERANCE) changes.push('memory rounded to whole MB');

  if (lengthMs > 0 && Math.round(lengthMs) === 0) changes.push('run time rounded to 0 ms');
  if (Math.round(statedMs) < Math.round(lengthMs)) changes.push('time limit raised to the run time');
  return { cpus, mem, statedMs: Math.max(statedMs, lengthMs), changes };
}
