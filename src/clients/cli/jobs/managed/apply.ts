/** `mete apply FILE`: shows what changes, asks, and changes the jobs of the file. */
import { createInterface } from 'node:readline/promises';
import { MeteError } from '../../../../base/errors.js';
import { hasEnded } from '../../../columns/jobs.js';
import { changedFields } from '../../../../jobs/core/changed-fields.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import { type ClientFlags, clientOf } from '../../client-flags.js';
import { type ChangeFlags, reportChanges } from '../../changes.js';
import type { CommandContext } from '../../context.js';
import type { MasterClient } from '../../master-client.js';
import { printableCell } from '../../table.js';
import type { Remark } from '../../../../jobs/files/foreign-fields.js';
import { readJobFile } from '../../../../jobs/files/job-file.js';
import { embedLocal } from '../sent-files.js';
import { changeLines } from './describe.js';
import { findJob, type JobSummary, type JobView } from './requests.js';

export interface ApplyFlags extends ClientFlags, ChangeFlags {
  readonly yes?: boolean;
  readonly ignoreUnsupported?: boolean;
  /** Prints the jobs in mete's format instead of applying them. */
  readonly convert?: boolean;
}

/** Names the fields of Marathon and Chronos that are not carried over. Throws MeteError INVALID_ARGUMENT. */
function reportRemarks(path: string, remarks: readonly Remark[], flags: ApplyFlags, { err }: CommandContext): void {
  for (const { kind, field, reason } of remarks) {
    err(printableCell(`mete: ${field} is ${kind === 'ignored' ? 'ignored' : 'not supported'}: ${reason}`));
  }
  const { length } = remarks.filter(({ kind }) => kind === 'unsupported');
  if (length === 0 || flags.ignoreUnsupported === true || flags.convert === true) return;
  const reason = `${length === 1 ? '1 field is' : `${length} fields are`} not supported`;
  const hint = 'change the file (docs/run/marathon.md), or add --ignore-unsupported';
  throw new MeteError('INVALID_ARGUMENT', { field: 'file', value: path, reason, hint });
}

interface Plan {
  readonly spec: JobSpec;
  readonly before: JobView | null;
  readonly lines: readonly string[];
}

/** Null if the job is as described. */
async function planFor(request: MasterClient, spec: JobSpec): Promise<Plan | null> {
  const found = await findJob(request, spec.name);
  const before = found === null || hasEnded(found) ? null : found;
  const fields = changedFields(before?.spec ?? ({} as JobSpec), spec).filter((name) => name !== 'name');
  if (before !== null && fields.length === 0) return null;
  const title = before === null ? `${spec.name}: new` : `${spec.name}: changes`;
  return { spec, before: found, lines: [title, ...changeLines(before?.spec ?? null, spec, fields)] };
}

async function confirm(context: CommandContext): Promise<boolean> {
  if (!context.terminal.isTerminal || !process.stdin.isTTY) {
    const [reason, hint] = ['it cannot ask without a terminal', 'add --yes, or --dry-run to see the changes'];
    throw new MeteError('INVALID_ARGUMENT', { field: '--yes', value: undefined, reason, hint });
  }
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(?:es)?$/i.test((await lines.question('Apply these changes? [y/N] ')).trim());
  } finally {
    lines.close();
  }
}

/** Returns whether the file is applied; false if the user has declined. */
export async function applyFile(path: string, flags: ApplyFlags, context: CommandContext): Promise<boolean> {
  const { jobs, remarks } = await readJobFile(path, embedLocal);
  reportRemarks(path, remarks, flags, context);
  if (flags.convert === true) {
    context.out(JSON.stringify(jobs.length === 1 ? jobs[0] : jobs, null, 2));
    return true;
  }
  if (jobs.length === 0) context.err('mete: the file has no jobs');
  const request = clientOf(flags, context);
  const plans: Plan[] = [];
  let isApplied = true;
  await reportChanges(flags, context, async (report) => {
    for (const spec of jobs) {
      const plan = await planFor(request, spec);
      if (plan === null) report(`${spec.name}: unchanged`);
      else plans.push(plan);
    }
    for (const { lines } of plans) for (const line of lines) report(line);
    if (plans.length > 0 && flags.dryRun !== true && flags.yes !== true) isApplied = await confirm(context);
    if (!isApplied) return;
    for (const { spec, before } of plans) {
      const change = { action: before === null ? 'create' : 'change', kind: 'job', id: spec.name };
      if (flags.dryRun === true) {
        report(`${spec.name}: would be applied`, change);
        continue;
      }
      const target = `/jobs/${encodeURIComponent(spec.name)}?version=${before?.version ?? 0}`;
      const { version } = (await request(target, spec)) as JobSummary;
      report(`${spec.name}: applied as version ${version}`, { ...change, version });
    }
  });
  return isApplied;
}
