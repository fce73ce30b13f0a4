/** `mete run JOB --describe`: prints the description, resources and options of a job. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { bundleJob } from '../../../framework/modules/shell/bundle.js';
import type { AnyJob } from '../../../modules/job.js';

function flagOf(name: string): string {
  return `--${name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

function describe(job: AnyJob): string {
  const needs = `resources per task: ${job.needs.cpus} cpus, ${job.needs.memMb} MB`;
  const lines = [`${job.name}: ${job.about ?? 'a job'}`, needs];
  if (job.takesInput === true) lines.push('reads input files: --input');
  for (const [name, option] of Object.entries(job.options ?? {})) {
    const form = option.type === 'flag' ? '' : ` <${option.type}>`;
    const fallback = option.type === 'flag' || option.default === '' ? '' : ` (default: ${option.default})`;
    lines.push(`  ${`${flagOf(name)}${form}`.padEnd(24)} ${option.about}${fallback}`);
  }
  return lines.join('\n');
}

/** Throws MeteError INVALID_ARGUMENT if the job does not exist or its module is invalid. */
export async function describeJob(job: string): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'mete-job-'));
  try {
    return describe((await bundleJob(job, directory)).job);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
