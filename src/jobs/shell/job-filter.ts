/** The filters of `GET /history/jobs`. They apply alike to the jobs of the registry and to those of the archive. */
import { closestName } from '../../base/closest-name.js';
import { invalid } from '../../base/errors.js';
import { insertionPoint } from '../../base/insertion-point.js';
import { isTaskUserOfPrincipal } from '../../base/task-user.js';
import { integer, number } from '../../platform/settings/value-types.js';
import { submitterOf } from '../../protocol/job-records.js';

/** What filters and permissions need to know of a job. Times are in seconds since 1970. */
export interface JobFacts {
  /** It has the numbers from `first` to `last`. */
  readonly first: number;
  readonly last: number;
  readonly name: string;
  readonly user: string;
  readonly principal: string | null;
  readonly role: string;
  readonly created: number;
  readonly ended: number | null;
}

/** An empty list allows any value. */
export interface JobFilter {
  readonly numbers: readonly number[];
  readonly names: readonly string[];
  readonly users: readonly string[];
  readonly roles: readonly string[];
  readonly since: number;
  readonly until: number;
  readonly isActiveOnly: boolean;
  /** The principal that asks; null without authentication. */
  readonly caller: string | null;
}

const PARAMETERS = ['number', 'name', 'user', 'role', 'since', 'until', 'active'];
const NUMBER = integer({ min: 0, max: Number.MAX_SAFE_INTEGER });
const SECONDS = number({ min: 0, max: 1e11 });

/** Throws MeteError (INVALID_ARGUMENT), also for an unknown parameter: a filter is never ignored. */
export function filterIn(query: string, caller: string | null): JobFilter {
  const parameters = new URLSearchParams(query);
  const unknown = [...parameters.keys()].find((name) => !PARAMETERS.includes(name));
  if (unknown !== undefined) {
    const hint = `use ${closestName(unknown, PARAMETERS) ?? `one of ${PARAMETERS.join(', ')}`}`;
    throw invalid('parameter', unknown, 'it is unknown', hint);
  }
  const active = parameters.get('active');
  if (!['', 'true', 'false'].includes(active ?? '')) throw invalid('active', active, 'it is a flag', 'write ?active');
  const numbers = parameters.getAll('number').flatMap((list) => list.split(','));
  const times = (name: string): number[] => parameters.getAll(name).map((text) => SECONDS.read(text, name));
  return {
    numbers: numbers.map((text) => NUMBER.read(text, 'number')).sort((a, b) => a - b),
    names: parameters.getAll('name'),
    users: parameters.getAll('user'),
    roles: parameters.getAll('role'),
    since: Math.max(0, ...times('since')),
    until: Math.min(...times('until')),
    isActiveOnly: active !== null && active !== 'false',
    caller,
  };
}

/** Whether the filter allows one of the numbers from `first` to `last`. */
export function allowsNumbers({ numbers }: JobFilter, first: number, last: number): boolean {
  const next = numbers[insertionPoint(numbers, (one) => one < first)] ?? Infinity;
  return numbers.length === 0 || next <= last;
}

/** Root does not select the jobs of other principals, or `scancel --me` of an operator would end them all. */
function allowsUser({ users, caller }: JobFilter, facts: JobFacts): boolean {
  if (users.length === 0 || users.includes(submitterOf(facts))) return true;

  // Clients call their task user root.
  const user = isTaskUserOfPrincipal(facts.user) ? 'root' : facts.user;
  return users.includes(user) && (caller === null || caller === facts.principal);
}

export function matches(filter: JobFilter, facts: JobFacts): boolean {
  const { first, last, name, role, created, ended } = facts;
  const { names, roles, since, until, isActiveOnly } = filter;
  const allows = (values: readonly string[], value: string): boolean => values.length === 0 || values.includes(value);
  const isInTime = created < until && (ended === null || (ended >= since && !isActiveOnly));
  const isNamed = allows(names, name) && allowsUser(filter, facts) && allows(roles, role);
  return isInTime && isNamed && allowsNumbers(filter, first, last);
}
