/**
 * Stated demand as a REQUEST call, which is its form in Mesos' v1 API: the resources are those of one task, and the
 * labels `role`, `count`, `constraints`, `gang`, `near`, `priority`, `duration_ms`, `id` and `name` have the rest.
 */
import { defined } from '../../base/defined.js';
import { invalid, MeteError } from '../../base/errors.js';
import { checkJsonLimits, MAX_VALUES } from '../../base/parse-limits.js';
import { fromV1Json, toV1Json } from './json.js';
import type { Label, Resource } from '../messages/common.js';
import type { DemandMessage, DemandRequestMessage } from '../messages/demand.js';
import { roleConstraints } from '../messages/framework.js';
import type { ResourceRequest } from '../messages/scheduler.js';

const KEYS = ['role', 'count', 'constraints', 'gang', 'near', 'priority', 'duration_ms', 'id', 'name'] as const;
type Key = (typeof KEYS)[number];

/**
 * The demand that the requests state for a framework with these roles. Roles without a request want nothing. Throws
 * MeteError (INVALID_ARGUMENT) with the name of the field.
 */
export function demandOfRequests(requests: readonly ResourceRequest[], roles: ReadonlySet<string>): DemandMessage {
  const demand = new Map([...roles].map((role) => [role, [] as DemandRequestMessage[]] as const));
  for (const [index, { agentId, resources = [], labels = [] }] of requests.entries()) {
    const field = `requests[${index}]`;
    const { role = onlyRole(roles, field), duration_ms: duration, ...more } = labelsOf(labels, field);
    const { count, constraints, gang, near, priority, id, name } = more;
    const ofRole = demand.get(role);
    if (ofRole === undefined) {
      const hint = `use ${[...roles].slice(0, 3).join(', ')}`;
      throw invalid(`${field}.labels.role`, role, 'the framework is not subscribed to this role', hint);
    }
    ofRole.push({
      resources: amountsOf(resources),
      ...(count === undefined ? {} : { count: countOf(count, `${field}.labels.count`) }),
      ...(constraints === undefined ? {} : { constraints: constraintsOf(constraints, `${field}.labels.constraints`) }),
      ...(agentId === undefined ? {} : { agentId }),
      ...(gang === undefined ? {} : { gang: flagOf(gang, `${field}.labels.gang`) }),
      ...(near === undefined ? {} : { near }),
      ...(priority === undefined ? {} : { priority: priorityOf(priority, `${field}.labels.priority`) }),
      ...(duration === undefined ? {} : { durationMs: durationOf(duration, `${field}.labels.duration_ms`) }),
      ...defined({ id, name }),
    });
  }
  return Object.fromEntries(demand);
}

function onlyRole(roles: ReadonlySet<string>, field: string): string {
  const [first, ...others] = roles;
  if (first !== undefined && others.length === 0) return first;
  const hint = 'add the label role';
  throw invalid(`${field}.labels`, undefined, 'the role is missing, and the framework does not have exactly one', hint);
}

function labelsOf(labels: readonly Label[], field: string): Partial<Record<Key, string>> {
  const found: Partial<Record<Key, string>> = {};
  for (const { key, value = '' } of labels) {
    const known = KEYS.find((name) => name === key);
    if (known === undefined) {
      throw invalid(`${field}.labels`, key, 'there is no such label', `use ${KEYS.join(', ')}`);
    }
    if (found[known] !== undefined) throw invalid(`${field}.labels`, key, 'it is repeated', 'give each label once');
    found[known] = value;
  }
  return found;
}

function countOf(text: string, field: string): number {
  if (/^\d{1,15}$/.test(text)) return Number(text);
  throw invalid(field, text, 'it is not a whole number', 'give the number of tasks, such as 10');
}

function priorityOf(text: string, field: string): number {
  if (/^-?\d{1,15}$/.test(text)) return Number(text);
  throw invalid(field, text, 'it is not an integer', 'give one, such as 10');
}

function durationOf(text: string, field: string): number {
  if (/^\d{1,15}(\.\d{1,20})?$/.test(text)) return Number(text);
  throw invalid(field, text, 'it is not a number', 'give milliseconds, such as 60000');
}

function flagOf(text: string, field: string): boolean {
  if (text === 'true' || text === 'false') return text === 'true';
  throw invalid(field, text, 'it is neither true nor false', 'give true or false');
}

function constraintsOf(text: string, field: string): NonNullable<DemandRequestMessage['constraints']> {
  checkJsonLimits(text, MAX_VALUES.item, { field });

  let json: unknown;
  try {
    json = JSON.parse(text);
  } catch (cause) {
    const hint = `give the JSON of OfferConstraints.RoleConstraints, as {"groups": [{"attribute_constraints": […]}]}`;
    throw new MeteError('INVALID_ARGUMENT', { field, value: text, reason: 'it is not JSON', hint, cause });
  }
  try {
    return fromV1Json(roleConstraints, json);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    throw invalid(field, text, error.reason, error.hint);
  }
}

/** The amounts by name; ranges and sets count by the number of their items. */
function amountsOf(resources: readonly Resource[]): Record<string, number> {
  const amounts = new Map<string, number>();
  for (const { name, scalar = 0, ranges = [], set = [] } of resources) {
    const items = ranges.reduce((sum, { begin, end }) => sum + Math.max(0, end - begin + 1), set.length);
    amounts.set(name, (amounts.get(name) ?? 0) + scalar + items);
  }
  return Object.fromEntries(amounts);
}

/** The requests that state a demand. Amounts of ranges and sets become scalars, which have the same meaning here. */
export function requestsOfDemand(demand: DemandMessage): ResourceRequest[] {
  return Object.entries(demand).flatMap(([role, requests]) => requests.map((request) => requestOf(role, request)));
}

function requestOf(role: string, { resources, agentId, ...more }: DemandRequestMessage): ResourceRequest {
  const { count, constraints, gang, near, priority, durationMs, id, name } = more;
  const texts: Record<Key, string | undefined> = {
    role,
    count: count?.toString(),
    constraints: constraints === undefined ? undefined : JSON.stringify(toV1Json(roleConstraints, constraints)),
    gang: gang?.toString(),
    near,
    priority: priority?.toString(),
    duration_ms: durationMs?.toString(),
    id,
    name,
  };
  return {
    resources: Object.entries(resources).map(([kind, scalar]) => ({ name: kind, type: 'SCALAR', scalar })),
    labels: KEYS.flatMap((key): Label[] => {
      const value = texts[key];
      return value === undefined ? [] : [{ key, value }];
    }),
    ...(agentId === undefined ? {} : { agentId }),
  };
}
