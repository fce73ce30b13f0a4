/** Refuses output files in which the instances of a job would erase each other's output. */
import { isAbsolute } from 'node:path';
import { invalid } from '../../../../base/errors.js';
import { isService } from '../../../../jobs/core/policies.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';

function hasSeveralWriters({ count = 1, indices = '', firstOnly }: JobSpec): boolean {
  return firstOnly !== true && (count > 1 || /[,-]/.test(indices));
}

function differsByInstance(pattern: string, { indices, gang }: JobSpec): boolean {
  const letters = ['a', 'P', ...(indices === undefined ? [] : ['j']), ...(gang === true ? ['N'] : [])];
  return [...pattern.matchAll(/%\d*(.)/g)].some(([, letter]) => letters.includes(letter!));
}

/**
 * Each instance truncates its files when it starts. The master accepts a file that instances share, because Slurm does.
 * Throws MeteError INVALID_ARGUMENT.
 */
export function checkOutputFiles(spec: JobSpec): JobSpec {
  if (spec.append !== undefined || isService(spec) || !hasSeveralWriters(spec)) return spec;

  for (const field of ['stdout', 'stderr'] as const) {
    const pattern = spec[field];
    if (pattern === undefined || /^\/dev\/(null|stdout|stderr)$/.test(pattern)) continue;
    const isInSandbox = spec.chdir === undefined && !isAbsolute(pattern);
    if (isInSandbox || differsByInstance(pattern, spec)) continue;

    const reason = `each instance of ${spec.name} would erase the output of earlier ones`;
    throw invalid(field, pattern, reason, 'put the index into the name with %a, or set `append`');
  }
  return spec;
}
