/** Submits a command or a module as a job of the master, and follows it. */
import type { MasterLocator } from '../../../../base/ensemble-url.js';
import { invalid, MeteError } from '../../../../base/errors.js';
import type { Fields } from '../../../../base/fields.js';
import { DEFAULT_MASTER } from '../../../../base/mesos-defaults.js';
import type { AgentAccess } from '../../../../framework/task/shell/agent-reader.js';
import { hasEnded, tasksSince } from '../../../columns/jobs.js';
import { credentialOfClient } from '../../../../platform/settings/credentials.js';
import type { RunConfiguration } from '../../../../daemon/settings/run-settings.js';
import { jobCredential } from '../../../../daemon/settings/job-access.js';
import { tlsOfClient } from '../../../../daemon/settings/tls-settings.js';
import { parseMasters } from '../../../../framework/driver/shell/master-source.js';
import { NAME } from '../../../../framework/task/core/check-task.js';
import { checkJob } from '../../../../jobs/core/check-job.js';
import { checkOutputFiles } from '../../../../jobs/core/output-files.js';
import type { JobSpec } from '../../../../protocol/messages/job.js';
import type { JobFile } from '../../../../protocol/messages/task-spec.js';
import { type CommandContext, ExitCode } from '../../context.js';
import { cancellable } from '../../interrupts.js';
import { jobCalled } from '../../lookup/job-tasks.js';
import { clientFor, type MasterClient } from '../../master-client.js';
import { reachMaster } from '../../reach-master.js';
import { withShortIds } from '../../short-ids.js';
import { printableCell } from '../../table.js';
import { type ArrayOutput, followJob, printedOutput } from '../../tasks/job-output.js';
import { flagOfField } from '../command-flags.js';
import { areSmall, type LocalFiles, PENDING_DIGEST, sendFiles, tooLarge } from '../files/local-files.js';
import { StoreClient, UPLOAD_TIMEOUT_MS } from '../files/store-client.js';
import { reasonOfWaiting } from '../waiting.js';
import { jobLine, printWarning } from './describe.js';
import { changeJob, checkPermitted, findJob, type JobSummary, type JobView, readJob, watchJob } from './requests.js';
import { submitOnce } from './submit-once.js';

/** The least time between two lines of progress, and until the reason for waiting is printed. */
const PROGRESS_MS = 3_000;

/** How long `--detach` waits for the start of a job in these states. */
const START_MS: Partial<Record<JobSummary['state'], number>> = { WAITING: 1_500, STARTING: 10_000 };

export type ClientSettings = Pick<
  RunConfiguration,
  | 'master'
  | 'connectTimeoutMs'
  | 'principal'
  | 'secretFile'
  | 'credential'
  | 'tlsCa'
  | 'tlsCert'
  | 'tlsKey'
  | 'tlsVerify'
  | 'tlsCurves'
  | 'tlsRequirePurpose'
  | 'tlsSupportDowngrade'
>;

export interface JobClient {
  readonly request: MasterClient;
  readonly access: AgentAccess;
  readonly store: StoreClient;
}

export function jobClientOf(masters: MasterLocator, access: AgentAccess, report: (line: string) => void): JobClient {
  const { credential, tls } = access;
  const request = clientFor(masters, credential, tls);
  const upload = clientFor(masters, credential, tls, '--master', undefined, UPLOAD_TIMEOUT_MS);
  return { request, access, store: new StoreClient({ request, upload, report }) };
}

/** Waits a little for a master that starts. Throws MeteError. */
export async function connectJobs(config: ClientSettings, { environment, err }: CommandContext): Promise<JobClient> {
  const warn = (text: string): void => err(`mete: ${text}`);
  const masters = config.master ?? parseMasters([DEFAULT_MASTER]);
  const password = credentialOfClient(config, warn);
  const tls = tlsOfClient(config, environment, warn);
  const credential = password ?? jobCredential(masters, tls, environment);
  await reachMaster(masters, config.connectTimeoutMs);
  return jobClientOf(masters, { credential, tls }, err);
}

/** A job without a user runs as a framework of root does, so agents replace that user as for attached commands. */
export function userOfJob(user: string | undefined): string | undefined {
  return user === 'root' ? undefined : user;
}

function isAbsent(value: unknown): boolean {
  return value === undefined || (typeof value === 'object' && Object.keys(value ?? {}).length === 0);
}

/** Throws MeteError INVALID_ARGUMENT, which names the flag. */
function checked(fields: Fields, files: readonly JobFile[]): JobSpec {
  try {
    const given = Object.entries({ ...fields, files }).filter(([, value]) => !isAbsent(value));
    return checkOutputFiles(checkJob(Object.fromEntries(given)));
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    const hint = error.hint
      .replace(/"ports": \["http"\]/, '--port http')
      .replace(/`(\w+)`/g, (text, field: string) => flagOfField(field) ?? text);
    throw invalid(flagOfField(error.field) ?? error.field, error.value, error.reason, hint);
  }
}

/** Validates the fields of a job before its files are sent. Throws MeteError INVALID_ARGUMENT. */
export function checkFields(fields: Fields): JobSpec {
  return checked(fields, [{ name: '.', digest: PENDING_DIGEST }]);
}

/** Sends the files of a job, and returns its description. Throws MeteError. */
export async function specOf(fields: Fields, local: LocalFiles, { request, store }: JobClient): Promise<JobSpec> {
  const pending = checkFields(fields);
  if (!areSmall(local) && (await store.obstacle()) === null) await checkPermitted(request, [pending]);

  const files = await sendFiles(local, store);

  try {
    return checked(fields, files);
  } catch (error) {
    const obstacle = error instanceof MeteError && error.field === 'job' ? await store.obstacle() : null;
    throw obstacle === null ? error : tooLarge(local, obstacle);
  }
}

/** `--after import` also means a detached job that was given this name. */
async function withPredecessors(request: MasterClient, spec: JobSpec): Promise<JobSpec> {
  if (spec.after === undefined) return spec;
  const after: NonNullable<JobSpec['after']> = {};
  for (const [text, state] of Object.entries(spec.after)) {
    const job = await jobCalled(request, text, true);
    after[job?.name ?? text] = state;
  }
  return { ...spec, after };
}

/** The command that has started a service or a schedule also ships its next version. */
async function createOrUpdate(request: MasterClient, spec: JobSpec, { err }: CommandContext): Promise<JobSummary> {
  const { name, restart, schedule } = spec;
  const former = restart === 'always' || schedule !== undefined ? await findJob(request, name) : null;
  const isSameKind = restart === 'always' ? former?.service : typeof former?.schedule === 'string';
  if (former === null || isSameKind !== true) return (await submitOnce(request, spec)) as JobSummary;
  const job = (await request(`/jobs/${name}?version=${former.version}`, spec)) as JobSummary;

  const isTakenOver = job.principal !== former.principal;
  if (isTakenOver) err(`mete: you have taken over ${name} from ${printableCell(former.principal ?? 'another client')}`);
  if (job.version !== former.version) err(`mete: ${name} is now at version ${job.version}`);
  else if (!isTakenOver)
    err(`mete: ${name} is unchanged${job.service ? `; mete restart ${name} replaces its instances` : ''}`);
  return job;
}

/** Prints the progress of a job now and then, why it waits, and its end. */
function progressPrinter(request: MasterClient, { err, terminal }: CommandContext): (job: JobView) => void {
  let printed = '';
  let printedMs = performance.now();
  let hasExplained = false;
  return (job) => {
    const line = `mete: ${jobLine(job)}`;
    if (line === printed || (!hasEnded(job) && performance.now() - printedMs < PROGRESS_MS)) return;
    err(withShortIds(line, terminal));
    [printed, printedMs] = [line, performance.now()];
    if (job.state !== 'WAITING' || job.message !== '' || job.framework_id === null || hasExplained) return;
    hasExplained = true;
    // Jobs share a framework, so the query names the request of this one.
    const about = { framework: job.framework_id, request: job.request_id, request_role: job.role };
    void reasonOfWaiting(request, about).then((reason) => reason !== null && err(`mete: ${reason}`));
  };
}

/** For a job that is followed to its end. */
export interface FollowOptions {
  readonly arrayOutput?: ArrayOutput | undefined;
  readonly onSuccess?: ((job: JobView) => Promise<void>) | undefined;
}

/**
 * A service, a schedule and `detach` return at once and print the name. Others are followed to their end, with their
 * output; Ctrl-C or a closed output stops them. Returns the exit code.
 */
export async function submitJob(
  spec: JobSpec,
  { request, access }: JobClient,
  detach: boolean,
  context: CommandContext,
  { arrayOutput = 'pieces', onSuccess }: FollowOptions = {},
): Promise<number> {
  const summary = await createOrUpdate(request, await withPredecessors(request, spec), context);
  const { name, count, service, schedule } = summary;
  const since = tasksSince(summary, 'changed');
  printWarning(summary, context);
  if (detach || service || schedule !== null) {
    context.out(name);
    return ExitCode.OK;
  }
  const streams = ['stdout', 'stderr'] as const;
  return cancellable(async ({ signal }) => {
    const job = await readJob(request, name);
    const printing = {
      arrayOutput,
      open: printedOutput(job, arrayOutput, context),
      onJob: progressPrinter(request, context),
    };
    try {
      const code = await followJob({ request, access, job, since, streams, signal, ...printing }, context);
      if (code === ExitCode.OK) await onSuccess?.(await readJob(request, name));
      return count === 1 || code === ExitCode.OK || code === ExitCode.OUTPUT_LOST ? code : ExitCode.FAILED;
    } catch (error) {
      if (!signal.aborted) throw error;
      await changeJob(request, name, 'stop');
      const hint = count === 1 ? `mete restart ${name} runs it again` : `mete retry ${name} runs the rest`;
      context.err(`mete: ${name} was stopped; ${hint}`);
      return ExitCode.CANCELLED;
    }
  });
}

/** A one-time job that has lost its description takes the same work back. The master refuses other work while it runs. */
function yieldsName(job: JobSummary): boolean {
  return !job.service && job.schedule === null && (hasEnded(job) || job.description_lost === true);
}

/**
 * Adds a job under the name that the user gave, unless that is taken or invalid; then under that of its description.
 */
async function createNamed(request: MasterClient, spec: JobSpec, given: string | undefined): Promise<JobSummary> {
  const former = given === undefined || !NAME.test(given) ? undefined : await findJob(request, given);
  if (former === null || (former !== undefined && yieldsName(former))) {
    try {
      return (await submitOnce(request, { ...spec, name: given })) as JobSummary;
    } catch (error) {
      // Another command was faster, or the job is that of another principal.
      if (!(error instanceof MeteError) || !['NOT_AVAILABLE', 'FORBIDDEN'].includes(error.code)) throw error;
    }
  }
  return (await submitOnce(request, spec)) as JobSummary;
}

/** The description of a detached job for which no flag has asked the master. */
export interface DetachedSpec {
  /** `--name` */
  readonly givenName: string | undefined;
  /** Sends its files. */
  readonly describe: () => Promise<JobSpec>;
}

/** Submits a detached job, and prints its name. Returns the exit code. */
export async function startDetached(
  { givenName, describe }: DetachedSpec,
  client: JobClient,
  context: CommandContext,
): Promise<number> {
  const job = await createNamed(client.request, await describe(), givenName);
  printWarning(job, context);
  context.out(job.name);
  // Scripts read its output at once, which exists when it runs. In a full cluster they go on to submit more.
  const startMs = performance.now();
  const until = ({ state }: JobSummary): boolean => performance.now() - startMs >= (START_MS[state] ?? 0);
  if (!until(job)) await watchJob(client.request, job.name, { until }).catch(() => undefined);
  return ExitCode.OK;
}
