/**
 * The HTTP API of jobs (docs/run/services.md). `POST /jobs` adds a job, `POST /jobs/NAME` adds or changes it, and
 * `POST /jobs/NAME/VERB` does what the command of the same name does.
 */
import { auditable } from '../../base/audit.js';
import { MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { checkJob } from '../core/check-job.js';
import type { JobCall } from '../core/events.js';
import { isService } from '../core/policies.js';
import { summarizeJob, viewJob, viewService, withoutSecrets } from '../core/view.js';
import { type Access, authenticatePrincipal, REFUSED } from '../../platform/http/access.js';
import { readJson } from '../../platform/http/body.js';
import { respondJson, respondText } from '../../platform/http/responses.js';
import type { Route } from '../../platform/http/router.js';
import type { ListedService } from '../../protocol/job-responses.js';
import { JOBS_FRAMEWORK, type JobSpec } from '../../protocol/messages/job.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { registrationRefusal } from '../../master/core/authorization.js';
import type { MasterState } from '../../master/core/state.js';
import { validateAdmission } from '../../master/core/validation/index.js';
import { visibilityOf } from '../../master/core/views/visibility.js';
import { viewDrain } from '../../master/shell/drain-view.js';
import type { FoundJob, JobService } from './job-service.js';
import { isLeading, type LeadershipStatus } from '../../master/shell/leadership-status.js';
import { createServiceStreams } from './service-streams.js';

const MAX_BODY_BYTES = 2 ** 20;

/** Instances in a response without `limit`. */
const LISTED_INSTANCES = 1000;

export interface JobRouteOptions {
  readonly state: MasterState;
  readonly access: Access;
  readonly leadershipStatus: () => LeadershipStatus;
  /** Null: the master runs no jobs (`--no-jobs`). */
  readonly jobs: JobService | null;
}

type Principal = string | null;

const NO_JOBS = 'This master was started with --no-jobs';
const FORBIDDEN = '403 Forbidden.';

function notFound(name: string): MeteError {
  const [reason, hint] = ['there is no such job', 'see mete jobs or GET /jobs'];
  return new MeteError('NOT_FOUND', { field: 'job', value: name, reason, hint });
}

function mayView(access: Access, principal: Principal, { state, job }: FoundJob): boolean {
  const { role = '*', user = state.user } = job.stored.spec;
  return access.approves(principal, 'VIEW_TASK', user) && access.approves(principal, 'VIEW_ROLE', role);
}

/** Changing the job of another principal requires the permission to tear down its frameworks. */
function mayChange(access: Access, principal: Principal, { job }: FoundJob): boolean {
  const owner = job.stored.principal ?? null;
  return owner === principal || access.approves(principal, 'TEARDOWN_FRAMEWORK', owner ?? '');
}

/** Why the jobs of a principal cannot run as described. The master checks the same when tasks are launched. */
function submissionRefusal(state: MasterState, principal: Principal, spec: JobSpec): string | null {
  const { roles, rootSubmissions, authenticateFrameworks } = state.settings;
  if (authenticateFrameworks && principal === null) return 'Jobs need an authenticated client, as frameworks must be';
  const { role = '*', user = '' } = spec;
  const info = { name: JOBS_FRAMEWORK, user, roles: [role], capabilities: [{ type: 'MULTI_ROLE' as const }] };
  const named = principal === null ? info : { ...info, principal };
  const allowedRoles = roles === undefined ? {} : { allowedRoles: new Set(roles) };
  const refusal = validateAdmission(named, { rootSubmissions, ...allowedRoles, isCompleted: () => false });
  if (refusal !== null) return refusal;
  const isUserAllowed = user === '' || (state.authorizer?.approves(principal, 'RUN_TASK', user) ?? true);
  return isUserAllowed ? registrationRefusal(state, named) : `Not authorized to run tasks as user ${user}`;
}

/** What a verb does. */
function callOf(verb: string, name: string, body: unknown): JobCall {
  switch (verb) {
    case 'scale': {
      const count = (body as { count?: unknown } | null)?.count;
      if (typeof count === 'number') return { type: 'SCALE', name, count };
      const [reason, hint] = ['it is not a number', 'send {"count": 3}'];
      throw new MeteError('INVALID_ARGUMENT', { field: 'count', value: count, reason, hint });
    }
    case 'stop':
      return { type: 'STOP', name };
    case 'restart':
      return { type: 'RESTART', name };
    case 'retry':
      return { type: 'RETRY', name };
    case 'rollback':
      return { type: 'ROLLBACK', name };
    default: {
      const [reason, hint] = ['jobs have no such action', 'use scale, stop, restart, retry or rollback'];
      throw new MeteError('NOT_FOUND', { field: 'action', value: verb, reason, hint });
    }
  }
}

/** Reads `?version=`. */
function versionIn({ request }: Exchange): { readonly version?: number } {
  const text = new URLSearchParams(request.query).get('version');
  if (text === null) return {};
  if (/^\d{1,15}$/.test(text)) return { version: Number(text) };
  const [reason, hint] = ['it is not a version', 'use the version of GET /jobs/NAME'];
  throw new MeteError('INVALID_ARGUMENT', { field: 'version', value: text, reason, hint });
}

function limitIn({ request }: Exchange): number {
  const limit = Number(new URLSearchParams(request.query).get('limit') ?? LISTED_INSTANCES);
  return Number.isSafeInteger(limit) && limit >= 0 ? limit : LISTED_INSTANCES;
}

type Handler = (exchange: Exchange, principal: Principal, jobs: JobService, name: string) => void | Promise<void>;

function routeOf(options: JobRouteOptions, method: 'GET' | 'POST', path: string, handle: Handler): Route {
  const { access, leadershipStatus } = options;
  return {
    method,
    path,
    async handle(exchange, { name = '' }) {
      const principal = authenticatePrincipal(access, exchange, method === 'GET' ? 'readonly' : 'readwrite');
      if (principal === REFUSED || !isLeading(exchange, leadershipStatus())) return;
      if (options.jobs === null) return respondText(exchange, 404, NO_JOBS);
      await handle(exchange, principal, options.jobs, name);
    },
  };
}

function hasAddresses({ job: { stored: { spec } } }: FoundJob): boolean {
  return isService(spec) && (spec.ports ?? []).length > 0;
}

/** `GET /services` and `/services/NAME`; with `?watch` as streams. */
function serviceRoutes(options: JobRouteOptions): Route[] {
  const { access } = options;
  const toJson = ({ job }: FoundJob): string =>
    JSON.stringify({ ...viewService(job), ports: job.stored.spec.ports ?? [] } satisfies ListedService);
  const streams = createServiceStreams(toJson, (listener) => options.jobs!.onServiceChange(listener));
  return [
    routeOf(options, 'GET', '/services', (exchange, principal, jobs) => {
      streams.respond(exchange, (textOf) => {
        const visible = jobs.list().filter((found) => hasAddresses(found) && mayView(access, principal, found));
        visible.sort((a, b) => a.job.stored.createdMs - b.job.stored.createdMs);
        return ['{"services":[', ...visible.flatMap((found, i) => [i === 0 ? '' : ',', textOf(found)]), ']}'];
      });
    }),
    routeOf(options, 'GET', '/services/:name', (exchange, principal, jobs, name) => {
      const isAnswered = streams.respond(exchange, (textOf) => {
        const found = jobs.find(name);
        return found === undefined || !mayView(access, principal, found) ? null : [textOf(found)];
      });
      if (!isAnswered) throw notFound(name);
    }),
  ];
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
      const view = viewDrain(state, jobs, agent as AgentId, (task) =>
        visibility === null || (visibility.framework(task.framework) && visibility.task(task)));
      if (view === null) respondText(exchange, 404, 'There is no such agent');
      else respondJson(exchange, view);
    },
  };
}

export function jobRoutes(options: JobRouteOptions): Route[] {
  const { access, state } = options;
  const route = (method: 'GET' | 'POST', path: string, handle: Handler): Route =>
    routeOf(options, method, path, handle);
  const find = (jobs: JobService, principal: Principal, name: string): FoundJob => {
    const found = jobs.find(name);
    if (found === undefined || !mayView(access, principal, found)) throw notFound(name);
    return found;
  };
  const call = (given: Exchange, principal: Principal, owner: Principal, jobs: JobService, made: JobCall): void => {
    const { type, ...request } = made;
    const exchange = access.audit.watch(given, { action: `${type}_JOB`, details: { request: auditable(request) } });
    const existing = jobs.find('spec' in made ? made.spec.name : made.name);
    if (existing !== undefined && !mayChange(access, principal, existing)) {
      return respondText(exchange, 403, FORBIDDEN);
    }
    const refusal = 'spec' in made ? submissionRefusal(state, owner, made.spec) : null;
    if (refusal !== null) return respondText(exchange, 403, refusal);
    jobs.call(owner, made, (status, message) => {
      const changed = jobs.find('spec' in made ? made.spec.name : made.name);
      if (status !== 200 || changed === undefined) respondText(exchange, status, message);
      else respondJson(exchange, summarizeJob(changed.state, changed.job));
    });
  };
  const ownerOf = (jobs: JobService, principal: Principal, name: string): Principal => {
    const found = jobs.find(name);
    return found === undefined ? principal : (found.job.stored.principal ?? null);
  };
  return [
    route('GET', '/jobs', (exchange, principal, jobs) => {
      const visible = jobs.list().filter((found) => mayView(access, principal, found));
      respondJson(exchange, { jobs: visible.map((found) => summarizeJob(found.state, found.job)) });
    }),
    route('GET', '/jobs/:name', (exchange, principal, jobs, name) => {
      const found = find(jobs, principal, name);
      const view = viewJob(found.state, found.job, limitIn(exchange));
      // Variables may have secrets.
      const isOwn = mayChange(access, principal, found);
      respondJson(exchange, isOwn ? view : { ...view, spec: withoutSecrets(view.spec), previous: null });
    }),
    ...serviceRoutes(options),
    drainRoute(options),
    route('POST', '/jobs', async (exchange, principal, jobs) => {
      const spec = checkJob(await readJson(exchange, MAX_BODY_BYTES));
      call(exchange, principal, ownerOf(jobs, principal, spec.name), jobs, { type: 'CREATE', spec });
    }),
    route('POST', '/jobs/:name', async (exchange, principal, jobs, name) => {
      const spec = checkJob(await readJson(exchange, MAX_BODY_BYTES));
      if (spec.name !== name) {
        const [reason, hint] = [`the address is of the job ${name}`, 'use the same name'];
        throw new MeteError('INVALID_ARGUMENT', { field: 'name', value: spec.name, reason, hint });
      }
      call(exchange, principal, ownerOf(jobs, principal, name), jobs, { type: 'APPLY', spec, ...versionIn(exchange) });
    }),
    ...['scale', 'stop', 'restart', 'retry', 'rollback'].map((verb) =>
      route('POST', `/jobs/:name/${verb}`, async (exchange, principal, jobs, name) => {
        const made = callOf(verb, name, verb === 'scale' ? await readJson(exchange, MAX_BODY_BYTES) : null);
        find(jobs, principal, name);
        call(exchange, principal, ownerOf(jobs, principal, name), jobs, made);
      })),
  ];
}
