/**
 * /why: why a framework, a task or a role waits for resources. Not part of Mesos. Objects that the principal may not
 * see are reported as not found.
 */
import { invalid, MeteError } from '../../../../base/errors.js';
import type { ExplanationJson } from '../../../../protocol/master-responses.js';
import { rangeTaskOf } from '../../../../protocol/messages/ranges.js';
import type { TaskId } from '../../../../protocol/schema/schema.js';
import { quantitiesToRecord } from '../../../../resources/quantities.js';
import { isStrictSubrole } from '../../../../resources/role-name.js';
import { knownRoles } from '../../frameworks/roles.js';
import type { Framework, MasterState, Task } from '../../state.js';
import { indicesOf } from '../../tasks/ranges.js';
import { seconds } from '../json.js';
import { explainFramework, type WhyContext } from './framework.js';
import { explainTask } from './task.js';
import { cutName } from './text.js';

/** What to explain. Exactly one field is set, except that `framework` may accompany `task` to say whose task it is. */
export interface WhyQuery {
  readonly framework: string | null;
  readonly task: string | null;
  readonly role: string | null;
}

/** The most items to show when listing the matches for an ambiguous name, or the frameworks or subroles of a role. */
const MAX_LISTED = 10;

/** Prints the explanation as JSON. Yields empty chunks while working, so the caller can pause. Throws MeteError. */
export function* printWhy({ framework, task, role }: WhyQuery, context: WhyContext): Generator<string> {
  if (role !== null && framework === null && task === null) yield JSON.stringify(yield* explainRole(context, role));
  else if (role === null && task !== null) yield JSON.stringify(yield* explainTaskOf(context, task, framework));
  else if (role === null && framework !== null) {
    const named = frameworkNamed(context, framework);
    const roles = [...named.roles].filter((one) => one === context.requestRole);
    yield JSON.stringify(yield* explainFramework(context, named, roles.length > 0 ? roles : undefined));
  } else {
    const reason = 'it does not select one object';
    throw invalid('query', { framework, task, role }, reason, 'give framework=ID, task=ID or role=NAME');
  }
}

function visibleFrameworks({ state, visibility }: WhyContext): Framework[] {
  const all = [...state.frameworks.values(), ...state.completedFrameworks.values()];
  return visibility === null ? all : all.filter((framework) => visibility.framework(framework));
}

/**
 * Finds the object whose id or name equals `text`, or else whose id contains it. Throws MeteError if there is no match,
 * or the match is ambiguous.
 */
function findOne<T>(
  kind: string,
  text: string,
  objects: readonly T[],
  textsOf: (object: T) => readonly [id: string, name: string],
): T {
  const byId = objects.find((object) => textsOf(object)[0] === text);
  if (byId !== undefined) return byId;
  const named = objects.filter((object) => textsOf(object)[1] === text);
  const isPart = (object: T): boolean => text !== '' && textsOf(object)[0].includes(text);
  const found = named.length > 0 ? named : objects.filter(isPart);
  if (found.length === 1) return found[0]!;
  if (found.length === 0) {
    const hint = `see /${kind}s`;
    throw new MeteError('NOT_FOUND', { field: kind, value: text, reason: 'no id or name matches', hint });
  }
  const ids = found.slice(0, MAX_LISTED).map((object) => textsOf(object)[0]);
  const more = found.length > MAX_LISTED ? ` and ${found.length - MAX_LISTED} more` : '';
  throw invalid(kind, text, 'it is ambiguous', `give one of ${ids.join(', ')}${more}`);
}

function frameworkNamed(context: WhyContext, text: string): Framework {
  const { state } = context;
  const frameworks = visibleFrameworks(context);
  // If a running and a completed framework have the same name, choose the running framework.
  const running = frameworks.filter(({ id, info }) => state.frameworks.has(id) && [id, info.name].includes(text));
  return findOne('framework', text, running.length > 0 ? running : frameworks, ({ id, info }) => [id, info.name]);
}

function* explainTaskOf(context: WhyContext, text: string, framework: string | null): Generator<'', ExplanationJson> {
  const owners = framework === null ? visibleFrameworks(context) : [frameworkNamed(context, framework)];
  const { visibility } = context;
  const isVisible = (task: Task): boolean => visibility === null || visibility.task(task);
  const range = rangeTaskOf(text);
  const id = range ?? (text as TaskId);
  let found = owners.flatMap(({ tasks, unreachableTasks }) => tasks.get(id) ?? unreachableTasks.get(id) ?? []);
  let seen = 0;
  for (const owner of found.length > 0 ? [] : owners) {
    const lists = [owner.tasks.values(), owner.unreachableTasks.values(), owner.completedTasks.toArray().reverse()];
    for (const task of lists.flatMap((list) => [...list])) {
      if (task.id.includes(id)) found.push(task);
      if (++seen % 10_000 === 0) yield '';
    }
  }
  found = found.filter(isVisible);
  if (range !== null) found = found.flatMap(indicesOf).filter((index) => index.id === text);
  const task = findOne('task', text, found, (one) => [one.id, one.name]);
  return yield* explainTask(context, task.framework, task);
}

/**
 * Explains why a role is waiting, using its longest-waiting framework, or the first job of that, as the example.
 * Also lists the role's frameworks with the times of their last offers.
 */
function* explainRole(context: WhyContext, text: string): Generator<'', ExplanationJson> {
  const { state, visibility } = context;
  const names = knownRoles(state).filter((name) => visibility === null || visibility.role(name));
  const name = findOne('role', text, names, (one) => [one, one]);
  const { guarantees, limits, share } = state.allocator.role(name);
  const role = { name, share, quota: { guarantee: quantitiesToRecord(guarantees), limit: quantitiesToRecord(limits) } };
  const frameworks = visibleFrameworks(context)
    .filter(({ id, roles }) => state.frameworks.has(id) && roles.has(name))
    .map((framework) => ({ framework, rank: rankIn(state, name, framework) }))
    .sort((a, b) => a.rank - b.rank || waitingSince(a.framework) - waitingSince(b.framework))
    .map(({ framework }) => framework);
  const list = frameworks.slice(0, MAX_LISTED).map(({ id, info, lastOfferMs }) => ({
    id,
    name: info.name,
    ...(lastOfferMs === null ? {} : { last_offer_time: seconds(lastOfferMs) }),
  }));
  const [first] = frameworks;
  if (first === undefined) {
    const why = `no framework ${visibility === null ? '' : 'that you may view '}is subscribed to it`;
    const reasons = [{ reason: 'not-subscribed', text: why }];
    const below = names.filter((one) => isStrictSubrole(one, name)).slice(0, MAX_LISTED);
    const hint = below.length === 0 ? '' : ` Ask for a role below it: ${below.map(cutName).join(', ')}.`;
    return { summary: `Role ${cutName(name)}: ${why}.${hint}`, role, frameworks: [], reasons, agents: [] };
  }
  const job = context.request ?? firstJobIn(state, name, first);
  const own = yield* explainFramework({ ...context, request: job }, first, [name]);
  const among = ` Of ${frameworks.length} frameworks in role ${cutName(name)} it has waited longest.`;
  const summary = own.summary + (frameworks.length === 1 || job !== undefined ? '' : among);
  return { ...own, summary, role, frameworks: list };
}

/** Only the explanation of a single job knows the rules of the queue. Returns the request that comes first in it. */
function firstJobIn({ allocator: { queue } }: MasterState, role: string, framework: Framework): string | undefined {
  const client = { frameworkId: framework.id, role };
  if (!queue.has(client)) return undefined;

  const positionOf = queue.positions();
  const ids = (queue.demand(client, undefined).requests ?? []).flatMap(({ id, wanted }) =>
    wanted > 0 ? (id ?? []) : [],
  );
  return ids.sort((a, b) => positionOf(client, a) - positionOf(client, b))[0];
}

/** A sort key: 0 if the framework wants offers in this role, so that it is listed first; otherwise 1. */
function rankIn({ allocator }: MasterState, role: string, { id, active, suppressedRoles }: Framework): number {
  const hasNoJobWaiting = allocator.queue.wantedTasks({ frameworkId: id, role }) === 0;
  return active && !suppressedRoles.has(role) && !hasNoJobWaiting ? 0 : 1;
}

function waitingSince({ lastOfferMs, reregisteredMs }: Framework): number {
  return lastOfferMs ?? reregisteredMs;
}
