/** Explains which rules of the job queue keep a job waiting (docs/run/queue.md). */
import type { QueueExplanation, RequestName } from '../../../../allocator/scheduler/views/explain.js';
import { counted } from '../../../../base/counted.js';
import type { ReasonJson } from '../../../../protocol/master-responses.js';
import type { AgentId, FrameworkId } from '../../../../protocol/schema/schema.js';
import { topLevelRole } from '../../../../resources/role-name.js';
import type { Framework, MasterState } from '../../state.js';
import type { Visibility } from '../visibility.js';
import { cutName, nameOf } from './text.js';
import { jobOfRequest } from '../../../../base/request-id.js';
import { requestOfTask } from '../../../../allocator/scheduler/requests/records.js';
import { isLive } from '../../preemption/task-facts.js';

interface Context {
  readonly state: MasterState;
  readonly visibility: Visibility;
}

export interface QueueReasons {
  /** The rule that keeps the job from starting; null if there are simply too few free resources. */
  readonly cause: string | null;
  readonly reasons: readonly ReasonJson[];
  /** For agents with enough free resources, the reason why the job cannot use them. Keyed by agent id. */
  readonly byAgent: ReadonlyMap<string, ReasonJson>;
}

/** Extracts the job's name from a request id, and shortens it for display. */
export function shownJobOf(id: string): string {
  return cutName(jobOfRequest(id));
}

/** Names agents: `node1`, or `node1 and 2 other agents`. */
function hostsText({ agents }: MasterState, [first = '', ...others]: readonly string[]): string {
  const host = cutName(agents.get(first as AgentId)?.info.hostname ?? first);
  return others.length === 0 ? host : `${host} and ${counted(others.length, 'other agent')}`;
}

function holderText({ state, visibility }: Context, { frameworkId, role, id }: RequestName): string {
  const framework = state.frameworks.get(frameworkId as FrameworkId);
  const isVisible = framework !== undefined && (visibility?.framework(framework) ?? true);
  if (!isVisible || visibility?.role(role) === false) return 'work of another user';
  const isJob = id !== undefined && state.allocator.queue.has({ frameworkId, role });
  return isJob ? `job ${shownJobOf(id)}` : nameOf(framework);
}

function causesOf(context: Context, role: string, found: QueueExplanation): ReasonJson[] {
  const { state } = context;
  const { avoided, unusable, atMaximum, heldForOthers } = found;
  const causes: ReasonJson[] = [];
  const add = (reason: string, text: string): void => void causes.push({ reason, text });
  const limit = `the quota limit of role ${cutName(topLevelRole(role))}`;
  if (found.exceedsLimit) add('limit', `it needs more than ${limit}`);
  else if (found.lacksQuota) add('limit', `${limit} leaves too little for it`);
  else if (found.quotaHeldFor !== null) {
    add('held', `the rest of ${limit} is held for ${holderText(context, found.quotaHeldFor)}`);
  }
  if (found.lacksPorts) add('ports', 'no suitable agent has its fixed port in its resource ports');
  if (found.lacksModel) add('gpu-model', 'no suitable agent has enough GPUs of its model');
  if (found.lacksAgents) add('max-per-agent', 'with its maxPerAgent, the suitable agents are too few for its gang');
  if (found.isBlockedByServices) add('services', 'services leave too little of each agent that could run it');
  const [held] = heldForOthers;
  if (held !== undefined) {
    const holder = holderText(context, held.by);
    const own = heldForOthers.filter(({ by }) => holderText(context, by) === holder);
    const hosts = hostsText(
      state,
      own.map(({ agentId }) => agentId),
    );
    const others = heldForOthers.length - own.length;
    const rest = others === 0 ? '' : `, and those of ${counted(others, 'more agent')} for other work`;
    add('held', `the free resources of ${hosts} are held for ${holder}${rest}`);
  }
  if (atMaximum.length > 0) add('max-per-agent', `it has maxPerAgent instances on ${hostsText(state, atMaximum)}`);
  if (found.inMaintenance.length > 0) {
    add('maintenance', `it would not end before the maintenance of ${hostsText(state, found.inMaintenance)}`);
  }
  if (found.silent.length > 0) add('silent', `it avoids ${hostsText(state, found.silent)}, where pings get no answer`);
  if (avoided.length > 0) add('avoided', `it avoids ${hostsText(state, avoided)}, where tasks have failed`);
  if (unusable.length > 0) {
    const why = 'where it could not be launched, or a port or volume that it needs is not free';
    add('avoided', `it avoids ${hostsText(state, unusable)}, ${why}`);
  }
  if (found.partlyUsed.length > 0) {
    add('exclusive', `it is exclusive, and cannot have all of ${hostsText(state, found.partlyUsed)} now`);
  }
  if (found.takenPorts.length > 0) add('ports', `its fixed port is not free on ${hostsText(state, found.takenPorts)}`);
  if (found.otherGpus.length > 0) {
    add('gpu-model', `the free GPUs of ${hostsText(state, found.otherGpus)} are of another model`);
  }
  return causes;
}

function causesByAgent(found: QueueExplanation): Map<string, ReasonJson> {
  const causes = new Map<string, ReasonJson>();
  for (const [agentIds, reason, text] of [
    [found.heldForOthers.map(({ agentId }) => agentId), 'held', 'held for work that comes first'],
    [found.atMaximum, 'max-per-agent', 'has maxPerAgent instances'],
    [found.inMaintenance, 'maintenance', 'its maintenance begins too soon'],
    [found.partlyUsed, 'exclusive', 'not available as a whole'],
    [found.takenPorts, 'ports', 'its fixed port is not free'],
    [found.otherGpus, 'gpu-model', 'its free GPUs are of another model'],
    [found.silent, 'silent', 'does not answer pings'],
    [found.avoided, 'avoided', 'avoided after failures'],
    [found.unusable, 'avoided', 'avoided: it could not be launched there'],
  ] as const) {
    for (const agentId of agentIds) causes.set(agentId, { reason, text });
  }
  return causes;
}

/**
 * Returns up to two notes for a waiting job:
 * - which running work is in its way and has no time limit;
 * - that declaring a short duration would let it borrow resources that are claimed for another request.
 */
function unlimitedReasons(context: Context, { blocked, couldBorrow }: QueueExplanation): ReasonJson[] {
  const { agents, allocator } = context.state;
  const holders = new Set<string>();
  for (const task of blocked.flatMap((id) => [...(agents.get(id as AgentId)?.tasks ?? [])])) {
    const client = { frameworkId: task.framework.id, role: task.role };
    if (task.latestEndMs !== undefined || !isLive(task) || allocator.queue.isTaskOfService(client, task.name)) continue;

    holders.add(holderText(context, { ...client, id: requestOfTask(task.name) }));
  }

  const named = [...holders].slice(0, 3);
  const more = holders.size > named.length ? ` and ${holders.size - named.length} more` : '';
  const reasons: ReasonJson[] = [];
  if (named.length > 0)
    reasons.push({ reason: 'no-limit', text: `in the way, without a time limit: ${named.join(', ')}${more}` });
  if (couldBorrow)
    reasons.push({ reason: 'loan', text: 'with a duration of at most 1h, it could use the held resources now' });
  return reasons;
}

/** Explains why a queued request is waiting. Returns null if no request with this id waits in these roles. */
export function queueReasons(
  context: Context,
  framework: Framework,
  roles: readonly string[],
  id: string,
): QueueReasons | null {
  for (const role of roles) {
    const found = context.state.allocator.queue.explain({ frameworkId: framework.id, role }, id);
    if (found === null) continue;
    const reasons = causesOf(context, role, found);
    const cause = reasons[0]?.text ?? null;
    for (const [count, reason, what] of [
      [found.before.higher, 'priority', 'with a higher priority, or services'],
      [found.before.otherUsers, 'fair-share', 'of users with a smaller share'],
      [found.before.own, 'order', 'of the same user'],
    ] as const) {
      if (count > 0) reasons.push({ reason, text: `before it: ${counted(count, 'job')} ${what}` });
    }
    if (found.held.length > 0) {
      const text = `what becomes free on ${hostsText(context.state, found.held)} is held for it`;
      reasons.push({ reason: 'holding', text });
    }
    reasons.push(...unlimitedReasons(context, found));
    return { cause, reasons, byAgent: causesByAgent(found) };
  }
  return null;
}
