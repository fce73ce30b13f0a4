/** Refuses output files in which the instances of a job would erase each other's output. */
import { type ErrorDetail, MeteError } from '../../base/errors.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { badRequest, type Refusal } from './events.js';
import { isOfSlurm, isService } from './policies.js';

function hasSeveralWriters({ count = 1, indices = '', firstOnly }: JobSpec): boolean {
  return firstOnly !== true && (count > 1 || /[,-]/.test(indices));
}

function differsByInstance(pattern: string, { indices, gang }: JobSpec): boolean {
  const letters = ['a', 'P', ...(indices === undefined ? [] : ['j']), ...(gang === true ? ['N'] : [])];
  return [...pattern.matchAll(/%\d*(.)/g)].some(([, letter]) => letters.includes(letter!));
}

/** Each instance truncates its files when it starts. Jobs of `sbatch` may share one, because Slurm allows that. */
function outputFault(spec: JobSpec): ErrorDetail | null {
  if (spec.append !== undefined || isService(spec) || isOfSlurm(spec) || !hasSeveralWriters(spec)) return null;

  for (const field of ['stdout', 'stderr'] as const) {
    const pattern = spec[field];
    if (pattern === undefined || /^\/dev\/(null|stdout|stderr)$/.test(pattern)) continue;
    const isInSandbox = spec.chdir === undefined && !pattern.startsWith('/');
    if (isInSandbox || differsByInstance(pattern, spec)) continue;

    const reason = `each instance of ${spec.name} would erase the output of earlier ones`;
    return { field, value: pattern, reason, hint: 'put the index into the name with %a, or set `append`' };
  }
  return null;
}

/** A client checks before it sends files. Throws MeteError INVALID_ARGUMENT. */
export function checkOutputFiles(spec: JobSpec): JobSpec {
  const fault = outputFault(spec);
  if (fault === null) return spec;
  throw new MeteError('INVALID_ARGUMENT', fault);
}

/** This is no part of `checkJob`, since stored jobs of 0.7.0 may share a file, and must stay adjustable. */
export function outputRefusal(spec: JobSpec): Refusal | null {
  const fault = outputFault(spec);
  return fault && badRequest(`${fault.field} ${JSON.stringify(fault.value)}: ${fault.reason}; ${fault.hint}`);
}
