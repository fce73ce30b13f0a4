/** Reads the parameters and bodies of requests about jobs. Functions throw MeteError (INVALID_ARGUMENT). */
import { MAX_DURATION_MS } from '../../allocator/demand/demand-checks.js';
import { invalid, MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { INDICES_HINT, parseIndices } from '../../base/index-set.js';
import { MAX_VALUES } from '../../base/parse-limits.js';
import { msOf } from '../../framework/task/core/template.js';
import { integer, oneOf } from '../../platform/settings/value-types.js';
import { type JobChanges, ADJUSTABLE_FIELDS } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { SIGNAL_TARGETS, SIGNALS, type TaskSignal } from '../../protocol/messages/task-signals.js';
import { checkJob } from '../core/check-job.js';
import { type JobCall, UNNAMED } from '../core/events.js';
import { readJson } from '../../platform/http/body.js';
import { gather } from '../../platform/http/time-slices.js';

const MAX_BODY_BYTES = 2 ** 20;
const MAX_FILE_BYTES = 2 ** 24;

type Body = Readonly<Record<string, unknown>>;

async function bodyOf(exchange: Exchange, maxBytes = MAX_BODY_BYTES, maxValues?: number): Promise<Body> {
  return ((await readJson(exchange, maxBytes, maxValues)) ?? {}) as Body;
}

function countIn({ count }: Body): number {
  if (typeof count === 'number') return count;
  throw invalid('count', count, 'it is not a number', 'send {"count": 3}');
}

function durationIn({ duration }: Body): string | null {
  if (duration === null) return null;
  if (duration === undefined)
    throw invalid('duration', duration, 'it is missing', 'send {"duration": "2hrs"}, or null for none');

  const checked = checkJob({ name: 'any', command: 'true', duration }).duration!;
  if (msOf(checked) <= MAX_DURATION_MS) return checked;
  throw invalid('duration', duration, 'it is too long', 'give at most 365 days, or null for none');
}

/** The count has its own route, and a webhook needs the checks of a submission. */
/** The session checks the values, together with the other fields of the job. */
function changesIn(body: Body): JobChanges {
  const hint = `send one of ${ADJUSTABLE_FIELDS.join(', ')}, or use mete apply`;
  const fields = Object.keys(body);
  if (fields.length === 0) throw invalid('body', body, 'it names no field', hint);

  const fixed = fields.find((field) => !ADJUSTABLE_FIELDS.includes(field));
  if (fixed !== undefined) throw invalid(fixed, body[fixed], 'this route cannot change it', hint);
  return 'duration' in body ? { ...body, duration: durationIn(body) } : body;
}

export function parameterIn({ request }: Exchange, name: string): string | null {
  return new URLSearchParams(request.query).get(name);
}

/** Reads `?version=` or `?revision=`. */
function numberIn<Name extends string>(exchange: Exchange, name: Name): Partial<Record<Name, number>> {
  const text = parameterIn(exchange, name);
  if (text === null) return {};
  if (/^\d{1,15}$/.test(text)) return { [name]: Number(text) } as Record<Name, number>;
  throw invalid(name, text, `it is not a ${name}`, `use a ${name} of GET /jobs/NAME`);
}

/** Reads `?indices=7` or `?indices=1,7-20`. */
function indicesIn(exchange: Exchange): { readonly indices: number[] } {
  const text = parameterIn(exchange, 'indices');
  const indices = parseIndices(text ?? '');
  if (indices !== null) return { indices };
  throw invalid('indices', text, 'it is not an index or an ascending range', INDICES_HINT);
}

export function someIndicesIn(exchange: Exchange): { readonly indices?: number[] } {
  return parameterIn(exchange, 'indices') === null ? {} : indicesIn(exchange);
}

function signalOf(exchange: Exchange): TaskSignal {
  const signal = oneOf(SIGNALS).read(parameterIn(exchange, 'signal')?.toUpperCase().replace(/^SIG/, ''), 'signal');
  return { signal, target: oneOf(SIGNAL_TARGETS).read(parameterIn(exchange, 'target') ?? 'command', 'target') };
}

function isUnnamed(body: unknown): body is object {
  return body instanceof Object && !Array.isArray(body) && !('name' in body);
}

/** Reads `POST /jobs`, whose job may lack a name. */
async function creationIn(exchange: Exchange): Promise<JobCall> {
  const body = await readJson(exchange, MAX_BODY_BYTES);
  const spec = isUnnamed(body) ? { ...checkJob({ ...body, name: '0' }), name: UNNAMED } : checkJob(body);
  const key = parameterIn(exchange, 'key');
  const singleton = parameterIn(exchange, 'singleton') === null ? {} : { singleton: true };
  if (key === null) return { type: 'CREATE', spec, ...singleton };
  if (/^[\w-]{1,64}$/.test(key)) return { type: 'CREATE', spec, key, ...singleton };
  throw invalid('key', key, 'it is not a key', 'use up to 64 random letters, digits, - and _');
}

/** The jobs of a file, each with `user` unless it names one. */
function* checkedJobs(jobs: readonly unknown[], user: unknown): Generator<JobSpec> {
  for (const [at, job] of jobs.entries()) {
    let spec: JobSpec;
    try {
      spec = checkJob(job);
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      throw invalid(`jobs[${at}].${error.field}`, error.value, error.reason, error.hint);
    }
    yield user === undefined || spec.user !== undefined ? spec : checkJob({ user, ...spec });
  }
}

/** Reads the body of `POST /apply`. It may have thousands of jobs, so they are checked in slices. */
async function fileIn({ jobs, versions = {}, dry_run: dryRun = false, user, ...rest }: Body): Promise<JobCall> {
  const hint = 'send {"jobs": [JOB], "dry_run": false, "versions": {"NAME": 3}, "user": "NAME"}; only jobs is required';
  const areVersions = versions instanceof Object && Object.values(versions).every(Number.isInteger);
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw invalid(unknown, rest[unknown], 'unknown field', hint);
  if (!Array.isArray(jobs)) throw invalid('jobs', jobs, 'it is not a list', hint);
  if (typeof dryRun !== 'boolean') throw invalid('dry_run', dryRun, 'it is not true or false', hint);
  if (!areVersions) throw invalid('versions', versions, 'it is not a map of versions', hint);

  const specs = await gather(checkedJobs(jobs, user));
  const withoutUser = specs.filter((_, at) => user !== undefined && !('user' in jobs[at])).map(({ name }) => name);
  return { type: 'APPLY_ALL', specs, versions: versions as Record<string, number>, dryRun, withoutUser };
}

export function countParameter(exchange: Exchange, name: 'limit' | 'offset'): number | undefined {
  const text = parameterIn(exchange, name);
  return text === null ? undefined : integer({ min: 0, max: Number.MAX_SAFE_INTEGER }).read(text, name);
}

/** Reads the call of a POST request. `name`: that in its path. */
export type ReadCall = (exchange: Exchange, name: string) => JobCall | Promise<JobCall>;

/** The routes that change jobs, by path. The session authorizes their calls, and the audit log records them. */
export const CHANGES: Readonly<Record<string, ReadCall>> = {
  '/jobs': creationIn,
  '/jobs/:name': async (exchange, name) => {
    const body = await readJson(exchange, MAX_BODY_BYTES);
    const spec = checkJob(isUnnamed(body) ? { ...body, name } : body);
    if (spec.name === name) return { type: 'APPLY', spec, ...numberIn(exchange, 'version') };
    const reason = `the address is of the job ${name}`;
    const hint = 'use the same name';
    throw new MeteError('INVALID_ARGUMENT', { field: 'name', value: spec.name, reason, hint });
  },
  '/apply': async (exchange) => fileIn(await bodyOf(exchange, MAX_FILE_BYTES, MAX_VALUES.jobs)),
  '/jobs/:name/scale': async (exchange, name) => ({ type: 'SCALE', name, count: countIn(await bodyOf(exchange)) }),
  '/jobs/:name/stop': (exchange, name) => ({ type: 'STOP', name, ifActive: parameterIn(exchange, 'active') !== null }),
  '/jobs/:name/duration': async (exchange, name) => ({
    type: 'ADJUST',
    name,
    changes: { duration: durationIn(await bodyOf(exchange)) },
  }),
  '/jobs/:name/adjust': async (exchange, name) => ({
    type: 'ADJUST',
    name,
    changes: changesIn(await bodyOf(exchange)),
  }),
  '/jobs/:name/hold': (_exchange, name) => ({ type: 'HOLD', name }),
  '/jobs/:name/release': (_exchange, name) => ({ type: 'RELEASE', name }),
  '/jobs/:name/requeue': (exchange, name) => ({ type: 'REQUEUE', name, ...someIndicesIn(exchange) }),
  '/jobs/:name/signal': (exchange, name) => ({
    type: 'SIGNAL',
    name,
    ...signalOf(exchange),
    ...someIndicesIn(exchange),
  }),
  '/jobs/:name/restart': (exchange, name) => ({ type: 'RESTART', name, ...takeoverIn(exchange) }),
  '/jobs/:name/retry': (_exchange, name) => ({ type: 'RETRY', name }),
  '/jobs/:name/rollback': (exchange, name) => ({
    type: 'ROLLBACK',
    name,
    ...numberIn(exchange, 'revision'),
    ...takeoverIn(exchange),
  }),
  '/jobs/:name/cancel': (exchange, name) => ({ type: 'CANCEL', name, ...indicesIn(exchange) }),
  '/jobs/:name/use-volumes': async (exchange, name) => ({
    type: 'USE_VOLUMES',
    name,
    ids: idsIn(await bodyOf(exchange)),
  }),
  '/jobs/:name/delete': (exchange, name) => ({
    type: 'REMOVE',
    name,
    volumes: parameterIn(exchange, 'volumes') === 'forget',
  }),
};

function idsIn({ ids }: Body): string[] {
  if (Array.isArray(ids) && ids.length > 0 && ids.every((id) => typeof id === 'string')) return ids;
  throw invalid('ids', ids, 'it is not a list of ids of volumes', 'send {"ids": ["db.0.m5x2k1aa"]}');
}

function takeoverIn(exchange: Exchange): { readonly takesOver?: boolean } {
  return parameterIn(exchange, 'take_over') === 'true' ? { takesOver: true } : {};
}
