/** Explains when a framework's tasks are planned to start, what they wait for, and how they could start sooner. */
import type { ExplainedStart, PlanExplanation } from '../../../../allocator/scheduler/views/what-if.js';
import { counted } from '../../../../base/counted.js';
import type { PlanJson } from '../../../../protocol/master-responses.js';
import type { AgentId, FrameworkId } from '../../../../protocol/schema/schema.js';
import { topLevelRole } from '../../../../resources/role-name.js';
import type { Framework, MasterState } from '../../state.js';
import { seconds } from '../json.js';
import type { Visibility } from '../visibility.js';
import { amountText, cutName, nameOf } from './text.js';

interface Context {
  readonly state: MasterState;
  readonly nowMs: number;
  readonly visibility: Visibility;
  /** The id of the request to explain. The default is the first request in scheduling order. */
  readonly request?: string | undefined;
}

/** The maximum number of frameworks that an explanation names. */
const MAX_FRAMEWORKS = 3;
/** The maximum number of agents that an explanation lists. */
const MAX_AGENTS = 10;

/**
 * Explains the planned start of a waiting request that has a duration. The roles are searched in order; returns null if
 * none has such a request.
 */
export function* planOf(
  context: Context,
  framework: Framework,
  roles: readonly string[],
): Generator<'', PlanJson | null> {
  const { state } = context;
  for (const role of roles) {
    // The master keeps running while an explanation is computed, so the framework may have left the role by now.
    if (!state.frameworks.has(framework.id) || !framework.roles.has(role)) continue;
    const { requests } = state.allocator.queue.demand({ frameworkId: framework.id, role }, context.request);
    const plan = yield* withPauses(state.allocator.explainPlan(framework.id, role, context.request));
    if (plan === null) continue;
    const { wanted, id } = requests![plan.index]!;
    const { start } = plan;
    return {
      role,
      ...(id === undefined ? {} : { request: id }),
      text: start === null ? noStartText(state, framework, role, id) : startText(start, wanted, context.nowMs),
      ...(start === null ? {} : { start: seconds(start.startMs) }),
      promised: start?.isPromised ?? false,
      agents: start?.agentIds.slice(0, MAX_AGENTS) ?? [],
      waits_for: waitTexts(context, role, plan),
      earlier: earlierTexts(plan, context.nowMs),
    };
  }
  return null;
}

/** The planned start that `mete jobs` shows for a request without a duration; null if no start is planned. */
export function untimedPlanOf(context: Context, { id }: Framework, roles: readonly string[]): PlanJson | null {
  const { state, nowMs, request } = context;
  if (request === undefined) return null;
  for (const role of roles) {
    const start = state.allocator.queue.plannedStart({ frameworkId: id, role }, request);
    if (start === null) continue;
    const { startMs, isPromised: promised } = start;
    const text = timeText(startMs, promised, nowMs);
    return { role, request, text, start: seconds(startMs), promised, agents: [], waits_for: [], earlier: [] };
  }
  return null;
}

function timeText(startMs: number, isPromised: boolean, nowMs: number): string {
  if (startMs <= nowMs) return 'now';
  return `${inText(nowMs, startMs)} ${isPromised ? 'at the latest (promised)' : '(estimate)'}`;
}

function inText(nowMs: number, atMs: number): string {
  return atMs <= nowMs ? 'now' : `in ${lengthText(atMs - nowMs)}`;
}

/** Formats a duration as `40s`, `11m`, `2h 5m` or `3d 4h`, rounded up. */
function lengthText(ms: number): string {
  if (ms < 120_000) return `${Math.ceil(ms / 1000)}s`;
  const minutes = Math.ceil(ms / 60_000);
  if (minutes < 120) return `${minutes}m`;
  const two = (count: number, size: number, large: string, small: string): string => {
    return `${Math.floor(count / size)}${large}${count % size === 0 ? '' : ` ${count % size}${small}`}`;
  };
  return minutes < 48 * 60 ? two(minutes, 60, 'h', 'm') : two(Math.ceil(minutes / 60), 24, 'd', 'h');
}

function noStartText({ allocator }: MasterState, { id }: Framework, role: string, request: string | undefined): string {
  const queued = request === undefined ? null : allocator.queue.explain({ frameworkId: id, role }, request);
  if (queued?.isCapped === true) return 'none yet: with maxPerAgent, it waits for the end of one of its own instances';
  if (queued !== null && queued.takenPorts.length + queued.otherGpus.length > 0) {
    return 'none yet: it is not known when its port or a GPU of its model is free';
  }
  if ((queued?.quotaHeldFor ?? null) !== null) return 'none yet: other work gets the quota of its role first';

  return 'none yet: it waits for tasks without a time limit, or behind many other requests';
}

function startText({ startMs, isPromised, tasks }: ExplainedStart, wanted: number, nowMs: number): string {
  const part = tasks < wanted ? `, for ${tasks} of ${wanted} tasks` : '';
  return timeText(startMs, isPromised, nowMs) + part;
}

function waitTexts({ state, nowMs, visibility }: Context, role: string, { start, behind }: PlanExplanation): string[] {
  const texts = behind === 0 ? [] : [`${counted(behind, 'request')} of role ${cutName(role)} before it`];
  if (start === null) return texts;
  const { agentIds, waitsFor, isAfterOthers, isOverQuota } = start;
  if (isOverQuota) texts.push(`the quota limit of role ${cutName(topLevelRole(role))}, or guarantees of other roles`);
  const host = state.agents.get(agentIds[0] as AgentId)?.info.hostname ?? agentIds[0]!;
  const where = agentIds.length === 1 ? cutName(host) : `its ${agentIds.length} agents`;
  for (const { frameworkId, endMs, isEstimate } of waitsFor.slice(0, MAX_FRAMEWORKS)) {
    const other = state.frameworks.get(frameworkId as FrameworkId);
    const isVisible = other !== undefined && (visibility?.framework(other) ?? true);
    const tasks = !isVisible
      ? 'tasks of another framework'
      : other.info.runsJobs === true
        ? 'jobs'
        : `tasks of ${nameOf(other)}`;
    const due = isEstimate ? `likely end ${inText(nowMs, endMs)}` : `end ${inText(nowMs, endMs)} at the latest`;
    texts.push(`${tasks} on ${where}, which ${endMs > nowMs ? due : 'are overdue'}`);
  }
  if (waitsFor.length > MAX_FRAMEWORKS) {
    texts.push(`tasks of ${counted(waitsFor.length - MAX_FRAMEWORKS, 'more framework')}`);
  }
  if (isAfterOthers) texts.push(`other planned tasks on ${where}`);
  else if (texts.length === 0 && start.startMs > nowMs) texts.push('planned tasks of other roles');
  return texts;
}

function earlierTexts({ withAgents, withDuration, withPriority }: PlanExplanation, nowMs: number): string[] {
  const texts: string[] = [];
  if (withAgents !== null) {
    const { count, total, startMs } = withAgents;
    const amounts = [...total.scalarQuantities()].filter(([name]) => name !== 'disk');
    const size = amounts.map(([name, milli]) => amountText(cutName(name), milli)).join(', ');
    texts.push(`${inText(nowMs, startMs)} with ${counted(count, 'more agent')} of ${size}`);
  }
  if (withDuration !== null) {
    texts.push(`${inText(nowMs, withDuration.startMs)} with a duration of ${lengthText(withDuration.durationMs)}`);
  }
  if (withPriority !== null) {
    texts.push(`${inText(nowMs, withPriority.startMs)} with priority ${withPriority.priority}`);
  }
  return texts;
}

/** Yields an empty text for each step, so that the caller can pause there. */
function* withPauses<T>(steps: Generator<undefined, T>): Generator<'', T> {
  let step = steps.next();
  for (; step.done !== true; step = steps.next()) yield '';
  return step.value;
}
