/** `mete apply FILE`: shows the master's plan for the jobs of a file, asks, and applies all of them or none. */
import { MeteError } from '../../../../base/errors.js';
import type { AppliedJob } from '../../../../protocol/job-responses.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import { clientOf } from '../../client-flags.js';
import { type ChangeFlags, reportChanges } from '../../changes.js';
import type { CommandContext } from '../../context.js';
import type { MasterClient } from '../../master-client.js';
import { printableCell } from '../../table.js';
import type { Remark } from '../../../../jobs/files/foreign-fields.js';
import { checkOutputFiles } from '../../../../jobs/core/output-files.js';
import { readJobFile } from '../../../../jobs/files/job-file.js';
import { readLocal, withOwnFiles, withSentFiles } from '../files/applied-files.js';
import { StoreClient, UPLOAD_TIMEOUT_MS } from '../files/store-client.js';
import { changeLines, printWarning } from './describe.js';
import { listJobs } from '../../lookup/job-list.js';
import { checkPermitted, findJob, type JobSummary } from './requests.js';
import { userOfJob } from './submit.js';
import { defaultUser } from '../../default-user.js';
import { askYesOrNo, canAsk } from '../../confirm.js';

export interface ApplyFlags extends ChangeFlags {
  readonly yes?: boolean;
  readonly ignoreUnsupported?: boolean;
  /** Prints the jobs in mete's format instead of applying them. */
  readonly convert?: boolean;
}

/** Names the fields that have no effect, most of them of Marathon and Chronos. Throws MeteError INVALID_ARGUMENT. */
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

type Apply = (versions: Readonly<Record<string, number>> | null) => Promise<readonly AppliedJob[]>;

/** So many jobs are read one by one, because the master's list may be long. */
const FEW_JOBS = 20;

/** Those of these jobs that exist, and maybe others. */
async function existingJobs(request: MasterClient, jobs: readonly JobSpec[]): Promise<readonly JobSummary[]> {
  if (jobs.length > FEW_JOBS) return (await listJobs(request, {})).jobs;

  const found = await Promise.all(jobs.map(({ name }) => findJob(request, name)));
  return found.filter((job) => job !== null);
}

/** METE_ROLE is the role of new jobs that name none. Existing ones keep theirs, or they would all run again. */
async function withRoles(request: MasterClient, jobs: readonly JobSpec[], role = ''): Promise<readonly JobSpec[]> {
  if (role === '' || jobs.every((job) => job.role !== undefined)) return jobs;

  const existing = await existingJobs(request, jobs);
  const roles = new Map(existing.map((job) => [job.name, job.role]));
  return jobs.map((job) => {
    const own = roles.get(job.name) ?? role;
    return own === '*' ? job : { role: own, ...job };
  });
}

/** Sends the files of the jobs. The plan needs their digests, so this precedes the question. */
async function withFiles(
  jobs: readonly JobSpec[],
  user: string | undefined,
  request: MasterClient,
  flags: ApplyFlags,
  context: CommandContext,
): Promise<JobSpec[]> {
  const upload = clientOf(flags, context, '--master', undefined, UPLOAD_TIMEOUT_MS);
  let checking: Promise<void> | undefined;
  const options = {
    store: new StoreClient({ request, upload, report: context.err }),
    isDryRun: flags.dryRun === true,
    currentSpec: async (name: string) => (await findJob(request, name))?.spec ?? null,
    checkPermitted: () => (checking ??= checkPermitted(request, jobs, user)),
    warn: (text: string) => context.err(`mete: warning: ${text}`),
  };

  const sent: JobSpec[] = [];
  for (const job of jobs) sent.push(await withSentFiles(job, options));
  return sent;
}

/** Returns a function that applies the jobs if they still have these versions; with null it only plans. */
function applying(request: MasterClient, jobs: readonly JobSpec[], user: string | undefined): Apply {
  return async (versions) => {
    const body = { jobs, user, ...(versions === null ? { dry_run: true } : { versions }) };
    return ((await request('/apply', body)) as { readonly jobs: readonly AppliedJob[] }).jobs;
  };
}

function planLines(plan: AppliedJob, given: JobSpec, usualUser: string | undefined): string[] {
  const { name, action, fields, before, count, stopped, was_stopped: wasStopped } = plan;
  const stays = stopped && wasStopped ? `; it stays stopped until mete restart ${name}` : '';
  if (action === 'unchanged') return [`${name}: unchanged${stays}`];
  const user = given.user ?? usualUser;
  const spec = { ...given, ...(count === null ? {} : { count }), ...(user === undefined ? {} : { user }) };
  const state = stopped === wasStopped ? [] : [stopped ? '  it is stopped' : '  it is resumed'];
  if (plan.unblocks === true) state.push('  it may start instances again');
  const verb = action === 'create' ? 'replaces' : 'takes over';
  const takeover = plan.takes_over === true ? `; it ${verb} the job of another principal` : '';
  const title = `${name}: ${action === 'create' ? 'new' : 'changes'}${takeover}${stays}`;
  return [title, ...changeLines(before, spec, fields), ...state];
}

function confirm(context: CommandContext): Promise<boolean> {
  if (!canAsk(context)) {
    const reason = 'it cannot ask without a terminal';
    const hint = 'add --yes, or --dry-run to see the changes';
    throw new MeteError('INVALID_ARGUMENT', { field: '--yes', value: undefined, reason, hint });
  }
  return askYesOrNo('Apply these changes?');
}

/** Returns whether the file is applied; false if the user has declined. */
export async function applyFile(path: string, flags: ApplyFlags, context: CommandContext): Promise<boolean> {
  const role = context.environment['METE_ROLE'];
  const warn = (text: string): void => context.err(`mete: ${text}`);
  const { jobs: given, remarks } = await readJobFile(path, (local, base) => readLocal(local, base, warn), role);
  reportRemarks(path, remarks, flags, context);
  given.forEach(checkOutputFiles);
  if (flags.convert === true) {
    const converted = await Promise.all(given.map(withOwnFiles));
    context.out(JSON.stringify(converted.length === 1 ? converted[0] : converted, null, 2));
    return true;
  }
  if (given.length === 0) context.err('mete: the file has no jobs');
  const request = clientOf(flags, context);
  const user = userOfJob(context.environment['METE_USER'] || (await defaultUser(request)));
  const jobs = await withFiles(await withRoles(request, given, role), user, request, flags, context);
  const apply = applying(request, jobs, user);
  const specs = new Map(jobs.map((spec) => [spec.name, spec]));
  let isApplied = true;
  await reportChanges(flags, context, async (report) => {
    const plans = await apply(null);
    for (const plan of plans) for (const line of planLines(plan, specs.get(plan.name)!, user)) report(line);
    for (const plan of plans) printWarning(plan, context);
    const isDryRun = flags.dryRun === true;
    if (plans.some(({ action }) => action !== 'unchanged') && !isDryRun && flags.yes !== true) {
      isApplied = await confirm(context);
    }
    if (!isApplied) return;
    const versions = Object.fromEntries(plans.map(({ name, version }) => [name, version]));
    const applied = isDryRun ? plans : await apply(versions);
    const warned = new Map(plans.map(({ name, warning }) => [name, warning]));
    for (const job of applied) if (job.warning !== warned.get(job.name)) printWarning(job, context);
    for (const { name, action, version } of applied) {
      if (action === 'unchanged') continue;
      const change = { action, kind: 'job', id: name };
      if (isDryRun) report(`${name}: would be applied`, change);
      else report(`${name}: applied as version ${version}`, { ...change, version });
    }
  });
  return isApplied;
}
