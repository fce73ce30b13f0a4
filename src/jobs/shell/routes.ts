/**
 * The HTTP API of jobs (docs/reference/jobs.md). `POST /jobs` adds a job, `POST /jobs/NAME` adds or changes it, and
 * `POST /jobs/NAME/VERB` does what the command of the same name does.
 */
import { auditable } from '../../base/audit.js';
import type { ErrorFacts, Rejection } from '../../base/error-facts.js';
import { MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { withFields } from '../../base/with-fields.js';
import { oneOf } from '../../platform/settings/value-types.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { appliedSpecOf } from '../core/apply.js';
import { isDryRun, isSubmission, type JobCall, namesOf, specsOf } from '../core/events.js';
import { withheldVolumeText } from '../core/volumes/first-volumes.js';
import { noticeOf, summarizeJob, viewService, withoutSecrets } from '../core/view.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../platform/http/access.js';
import { respondPieces } from '../../platform/http/json-stream.js';
import { respondJson, respondRejection, respondText } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import type { JobSummary, ListedService } from '../../protocol/job-responses.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { BY_PASSWORD } from '../../protocol/stored/jobs.js';
import type { MasterState } from '../../master/core/state.js';
import { visibilityOf } from '../../master/core/views/visibility.js';
import { confirmStop, isStop } from './confirm-stop.js';
import { viewDrain } from './drain-view.js';
import { isLeading, type LeadershipStatus } from '../../master/shell/leadership-status.js';
import type { FoundJob } from './found-job.js';
import type { JobControllers } from './job-controllers.js';
import { factsOf } from './job-record.js';
import { hasAddresses } from './names.js';
import { withPastResults } from './past-predecessors.js';
import { summarizePastJob, viewPastJob } from './past-view.js';
import { QueueView } from './queue-view.js';
import { CHANGES, countParameter, parameterIn, type ReadCall, someIndicesIn } from './read-request.js';
import { listRecords } from './record-route.js';
import { searchInstances, searchJobs } from './search-jobs.js';
import { createServiceStreams, isWatching } from './service-streams.js';
import { JobSession } from './session.js';
import type { FileStore } from './store/file-store.js';
import { confirmFiles, confirmRollback } from './store/job-files.js';
import { storeRoutes } from './store/routes.js';
import type { JobCallback } from './waiting-calls.js';

/** Instances in a response without `limit`. */
const LISTED_INSTANCES = 1000;

export interface JobRouteOptions {
  readonly state: MasterState;
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
  /** Null: the master runs no jobs (`--no-jobs`). */
  readonly jobs: JobControllers | null;
  /** Absent or null: the master has no file store. */
  readonly store?: FileStore | null;
}

const NO_JOBS = 'This master was started with --no-jobs';

const NO_SUCH_JOB = { kind: 'NO_SUCH_JOB' } as const;

function notFound(name: string): MeteError {
  const reason = 'there is no such job';
  const hint = 'see mete jobs or GET /jobs';
  return new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint, facts: NO_SUCH_JOB });
}

/** A handler reaches jobs only through the session of its client. */
type Handler = (exchange: Exchange, session: JobSession, name: string, queue: QueueView) => void | Promise<void>;

function summaryOf(found: FoundJob, queue: QueueView): JobSummary {
  return queue.complete(summarizeJob(found.state, found.job), found);
}

/** A list of jobs in pieces, so that a long one does not block the master. */
function* listPieces(
  jobs: readonly FoundJob[],
  queue: QueueView,
  missing: readonly string[],
  total?: number,
): Generator<string> {
  yield '{"jobs":[';
  for (const [index, found] of jobs.entries()) yield (index === 0 ? '' : ',') + JSON.stringify(summaryOf(found, queue));
  yield missing.length === 0 ? ']' : `],"missing":${JSON.stringify(missing)}`;
  yield total === undefined ? '}' : `,"total":${total}}`;
}

/** The routes that read jobs, by path. */
const READS: Readonly<Record<string, Handler>> = {
  '/jobs': (exchange, session, _name, queue) => {
    const search = parameterIn(exchange, 'search');
    const limit = countParameter(exchange, 'limit');
    const offset = countParameter(exchange, 'offset') ?? 0;
    const isQueue = parameterIn(exchange, 'queue') !== null;
    const isWhole = search === null && limit === undefined && offset === 0 && !isQueue;
    if (isWhole) return respondPieces(exchange, listPieces(session.list(), queue, session.missingNames()));

    const found = searchJobs(session.list(), search ?? '');
    const matches = isQueue ? queue.inOrder(found) : found;
    const page = matches.slice(offset, offset + (limit ?? Infinity));
    return respondPieces(exchange, listPieces(page, queue, session.missingNames(), matches.length));
  },
  '/history/jobs': (exchange, session, _name, queue) => listRecords(exchange, session, queue),
  '/jobs/:name': async (exchange, session, name, queue) => {
    const found = session.find(session.nameOf(name));
    const { indices } = someIndicesIn(exchange);
    const limit = countParameter(exchange, 'limit') ?? LISTED_INSTANCES;
    const search = parameterIn(exchange, 'search') ?? '';
    if (found === undefined) {
      const by = oneOf(['id', 'display-name', 'no']).read(parameterIn(exchange, 'archived') ?? 'id', 'archived');
      const past = by === 'no' ? undefined : await session.findPast(name, by);
      if (past === undefined) throw notFound(name);
      return respondJson(exchange, {
        ...searchInstances((most) => viewPastJob(past, most, indices), search, limit),
        may_view_tasks: session.mayViewTasks(past.facts),
      });
    }

    const job = queue.complete(
      searchInstances((most) => session.view(found, most, indices), search, limit),
      found,
    );
    const view = {
      ...job,
      may_delete_volumes: session.mayDeleteVolumes(found),
      may_view_tasks: session.mayViewTasks(factsOf(found)),
    };
    if (session.mayReadSecrets(found)) {
      const applied = parameterIn(exchange, 'applied') === null ? undefined : appliedSpecOf(found.job);
      return respondJson(exchange, { ...view, applied });
    }

    const versions = view.versions?.map(({ changes: _changes, ...version }) => version);
    respondJson(exchange, { ...view, spec: withoutSecrets(view.spec), previous: null, versions });
  },
};

/** Replaces the numbers in `after` and `afterInstances` by names. */
function withNames(call: JobCall, session: JobSession): JobCall {
  const given = new Set(namesOf(call));
  const nameOf = (text: string): string => (given.has(text) ? text : session.nameOf(text));
  const resolve = (spec: JobSpec): JobSpec => {
    const after = Object.entries(spec.after ?? {}).map(([text, condition]) => [nameOf(text), condition] as const);
    const named = after.length === 0 ? spec : { ...spec, after: Object.fromEntries(after) };
    const afterInstances = spec.afterInstances?.map((condition) => ({ ...condition, job: nameOf(condition.job) }));
    return afterInstances === undefined ? named : { ...named, afterInstances };
  };
  if (call.type === 'APPLY_ALL') return { ...call, specs: call.specs.map(resolve) };
  return 'spec' in call ? { ...call, spec: resolve(call.spec) } : call;
}

function factsOfRefusal(status: number, call: JobCall, session: JobSession): ErrorFacts {
  if (status === 404) return NO_SUCH_JOB;
  return status === 409 && session.meetsOtherOwner(call) ? { kind: 'JOB_OF_OTHER_PRINCIPAL' } : {};
}

async function respondToStop(exchange: Exchange, found: FoundJob, call: JobCall, summary: JobSummary): Promise<void> {
  const pending = await confirmStop(found, call);
  if (pending === '') respondJson(exchange, summary);
  else respondJson(exchange, { ...summary, stop_pending: pending }, 202);
}

function changing({ access: { audit }, store = null }: JobRouteOptions, readCall: ReadCall): Handler {
  return async (given, session, name, queue) => {
    const read = await readCall(given, name);
    const call = isSubmission(read)
      ? withNames(session.withOwnUser(read), session)
      : { ...read, name: session.nameOf(name) };
    const specs = isSubmission(call) ? specsOf(call) : [];
    if (!isDryRun(call)) await confirmFiles(store, session, specs);
    if (call.type === 'ROLLBACK') await confirmRollback(store, session, call);

    const warnings = new Map(specs.map((spec) => [spec.name, queue.warningFor(spec)]));
    const { type, ...request } = call;
    const isHidden = !isSubmission(call) && session.isHidden(call.name);
    const formerOwners = session.takenOverBy(call).map(({ job, state }) => [job.stored.spec.name, state.principal]);
    const takeovers = formerOwners.length === 0 ? {} : { takesOver: Object.fromEntries(formerOwners) as object };
    const details = { request: auditable(request), ...takeovers };
    const exchange = audit.watch(given, { action: `${type}_JOB`, details, isHidden });
    const warningOf = (job: string): string | null => {
      const found = session.find(job);
      const notice = found && (withheldVolumeText(found.state, found.job) || noticeOf(found.state, found.job));
      return warnings.get(job) ?? (notice || null);
    };
    const isMissing = !isSubmission(call) && session.find(call.name) === undefined;
    const past = isMissing ? await session.findPast(name) : undefined;
    const answer: JobCallback = (status, message, applied) => {
      const changed = session.find(applied?.[0]?.name ?? namesOf(call)[0] ?? '');
      if (status !== 200) respondRejection(exchange, status, { message, facts: factsOfRefusal(status, call, session) });
      else if (past !== undefined) respondJson(exchange, summarizePastJob(past));
      else if (changed !== undefined && isStop(call))
        void respondToStop(exchange, changed, call, summaryOf(changed, queue));
      else if (call.type !== 'APPLY_ALL') respondJson(exchange, changed === undefined ? {} : summaryOf(changed, queue));
      else respondJson(exchange, { jobs: applied?.map((job) => withFields(job, { warning: warningOf(job.name) })) });
    };
    const deny = (refusal: Rejection): void => respondRejection(exchange, 403, refusal);
    if (isSubmission(call)) return session.call(await withPastResults(call, session), answer, deny);
    if (past === undefined) return session.call(call, answer, deny);
    await session.callPast(call, past, answer, deny);
  };
}

function routeOf(options: JobRouteOptions, method: 'GET' | 'POST', path: string, handle: Handler): Route {
  const { access, leadershipStatus, jobs } = options;
  return {
    method,
    path,
    async handle(exchange, { name = '' }) {
      const principal = authenticatePrincipal(access, exchange, method === 'GET' ? 'readonly' : 'readwrite');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      if (jobs === null) return respondRejection(exchange, 404, { message: NO_JOBS });
      // A workflow would act on the outdated result of a job. For services, see `serviceReads`.
      if (jobs.catchingUp !== null && !path.startsWith('/services')) await jobs.catchingUp;

      const used = access.identityOf(exchange.request).certificateId ?? BY_PASSWORD;
      const credential = principal !== null && jobs.policy.hasCertificates ? used : undefined;
      const session = new JobSession(jobs, access.authorizer, { principal, credential });
      await handle(exchange, session, name, new QueueView(options.state, method === 'GET'));
    },
  };
}

/** `GET /services` and `/services/NAME`; with `?watch` as streams. */
function serviceReads({ jobs }: JobRouteOptions): Record<string, Handler> {
  const toJson = ({ job }: FoundJob): string =>
    JSON.stringify({ ...viewService(job), ports: job.stored.spec.ports ?? [] } satisfies ListedService);
  const streams = createServiceStreams(toJson, (listener) => jobs!.onServiceChange(listener));

  // A watch that has had a list keeps the instances on the other agents.
  const reportedFor = (exchange: Exchange): string => {
    const ids = parameterIn(exchange, 'resume') === null ? null : jobs!.reportedAgents();
    return ids === null ? '' : `,"reported_agents":${JSON.stringify(ids)}`;
  };

  return {
    '/services': async (exchange, session) => {
      // While agents report, a load balancer must not drop what the registry lacks.
      await jobs!.awaitServices();

      streams.respond(exchange, (textOf) => {
        const visible = session.list().filter(({ job }) => hasAddresses(job.stored.spec));
        visible.sort((a, b) => a.job.stored.createdMs - b.job.stored.createdMs);
        const texts = visible.flatMap((found, i) => [i === 0 ? '' : ',', textOf(found)]);
        return ['{"services":[', ...texts, `]${reportedFor(exchange)}}`];
      });
    },
    '/services/:name': async (exchange, session, name) => {
      if (isWatching(exchange) || session.find(name) === undefined) await jobs!.awaitServices();

      const isAnswered = streams.respond(exchange, (textOf) => {
        const found = session.find(name);
        const texts = found === undefined ? null : [textOf(found)];
        const reported = reportedFor(exchange);
        return reported === '' ? texts : ['{"services":[', ...(texts ?? []), `]${reported}}`];
      });
      if (!isAnswered) throw notFound(name);
    },
  };
}

/** `GET /drains/AGENT`, also on a master without jobs. */
function drainRoute({ access, leadershipStatus, state, jobs }: JobRouteOptions): Route {
  return {
    method: 'GET',
    path: '/drains/:agent',
    handle(exchange, { agent = '' }) {
      const principal = authenticatePrincipal(access, exchange, 'readonly');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      const visibility = visibilityOf(access.authorizer, principal);
      const view = viewDrain(
        state,
        jobs,
        agent as AgentId,
        (task) => visibility === null || (visibility.framework(task.framework) && visibility.task(task)),
      );
      if (view === null) respondText(exchange, 404, 'There is no such agent');
      else respondJson(exchange, view);
    },
  };
}

/** A master without jobs has no store. */
function routesOfStore({ jobs, store = null, ...options }: JobRouteOptions): Route[] {
  return jobs === null ? [] : storeRoutes({ ...options, store });
}

export function jobRoutes(options: JobRouteOptions): Route[] {
  const reads = Object.entries({ ...READS, ...serviceReads(options) });
  return [
    ...reads.map(([path, handle]) => routeOf(options, 'GET', path, handle)),
    ...Object.entries(CHANGES).map(([path, read]) => routeOf(options, 'POST', path, changing(options, read))),
    drainRoute(options),
    ...routesOfStore(options),
  ];
}
