/** Texts for jobs: their progress, and what a change of a job file changes. */
import { fieldLines, shownState } from '../../../columns/jobs.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import type { CommandContext } from '../../context.js';
import { printableCell } from '../../table.js';
import type { JobSummary } from './requests.js';

/** `3/5 running`, or `40/100 succeeded, 2 failed`. */
export function progressText({ service, count, running, succeeded, failed }: JobSummary): string {
  if (service) return `${running}/${count} running`;
  const failures = failed === 0 ? '' : `, ${failed} failed`;
  return `${succeeded}/${count} succeeded${failures}${running === 0 ? '' : `, ${running} running`}`;
}

export function jobLine(job: JobSummary): string {
  const text = job.message || (job.change_failure ?? '');
  const message = text === '' ? '' : `; ${text}`;
  return printableCell(`${job.name}: ${shownState(job)}, ${progressText(job)}${message}`);
}

/** One line for each field that differs. */
export function changeLines(before: JobSpec | null, after: JobSpec, fields: readonly string[]): string[] {
  return fieldLines(before, after, fields).map((line) => `  ${printableCell(line)}`);
}

/** Prints why no agent can run a job, if that is so. */
export function printWarning({ name, warning }: Pick<JobSummary, 'name' | 'warning'>, context: CommandContext): void {
  if (typeof warning === 'string') context.err(printableCell(`mete: warning: ${name}: ${warning}`));
}
