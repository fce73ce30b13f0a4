/** What only the master knows of a job: its planned start, and whether the agents can run it at all. */
import type { ClientName } from '../../allocator/preemption/preemption-calls.js';
import { requestFromMessage } from '../../allocator/demand/demand-message.js';
import type { PlannedStartView } from '../../allocator/scheduler/views/view.js';
import type { LayoutFields } from '../../allocator/scheduler/requests/records.js';
import { counted } from '../../base/counted.js';
import { hostPort } from '../../base/host-port.js';
import { withFields } from '../../base/with-fields.js';
import { gpusWithModel } from '../../master/core/agents/devices.js';
import { unmetText } from '../../master/core/frameworks/unmet-demand.js';
import type { MasterState } from '../../master/core/state.js';
import { amountText, bareAmountText } from '../../master/core/views/why/text.js';
import type { JobSummary, Shortage } from '../../protocol/job-responses.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { Quantities } from '../../resources/quantities.js';
import { topLevelRole } from '../../resources/role-name.js';
import { hasPort } from '../../resources/task-resources.js';
import { layoutOf, needsOfTask } from '../core/layout.js';
import { requestOf } from '../core/needs.js';
import { countOf, shownPriorityOf } from '../core/policies.js';
import { hasTask, isOver, roleOf } from '../core/state.js';
import { awaitsAgent } from '../core/lost-agents.js';
import { noticeOf } from '../core/view.js';
import type { FoundJob } from './found-job.js';
import { lastInfoOf, volumesOn } from '../../master/core/agents/record.js';
import { idOf } from '../core/volumes.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { claimantsOf } from '../../master/core/agents/claimants.js';

/** Why the empty cluster could not run a job. */
interface Warning {
  readonly text: string;
  readonly shortage?: Shortage;
  readonly exceedsQuota?: true;
}

/** For one response: it keeps what it has looked up. */
export class QueueView {
  private readonly warnings = new Map<string, Warning | null>();
  /** A submission looks up its description twice: for the check, and for the response. */
  private latest: { readonly spec: JobSpec; readonly warning: Warning | null } | null = null;
  private readonly positions = new Map<FoundJob, number>();
  private positionOfRequest: ((client: ClientName, id: string) => number) | undefined;

  /** Without `hasEstimates`, only promised starts are shown. An estimate books the whole queue, and is for reads. */
  constructor(
    private readonly master: MasterState,
    private readonly hasEstimates = true,
  ) {}

  /** Why the empty cluster could not run an instance; else null. Throws MeteError if no queue can take the job. */
  warningFor(spec: JobSpec): string | null {
    return this.lookUp(spec)?.text ?? null;
  }

  private lookUp(spec: JobSpec): Warning | null {
    if (this.latest?.spec === spec) return this.latest.warning;

    const { role = '*' } = spec;
    const gang = spec.gang === true && [spec.count, spec.maxPerAgent, spec.tasks];
    const key = JSON.stringify([role, requestOf(spec), spec.hostPorts, gang, layoutOf(spec)]);
    if (!this.warnings.has(key)) this.warnings.set(key, this.withUnreachable(this.compare(role, spec)));

    this.latest = { spec, warning: this.warnings.get(key) ?? null };
    return this.latest.warning;
  }

  /** Only registered agents are compared, but the job may be meant for one that reboots. */
  private withUnreachable(warning: Warning | null): Warning | null {
    const { size } = this.master.unreachableAgents;
    if (warning === null || size === 0 || warning.exceedsQuota === true) return warning;
    return { ...warning, text: `${warning.text} (not counting ${counted(size, 'unreachable agent')})` };
  }

  private compare(role: string, spec: JobSpec): Warning | null {
    const { allocator, agents, recoveredAgents } = this.master;
    const count = spec.gang === true ? Math.max(1, countOf(spec)) : 1;
    const request = requestFromMessage(withFields(requestOf(spec), { count }));
    const unmet = allocator.queue.compare(role, request);
    if (agents.size === 0 || recoveredAgents.size > 0) return null;

    const lacksModel = this.compareModel(spec);
    if (lacksModel !== null) return lacksModel;

    if (unmet !== null) {
      const { room } = unmet;
      const text = `it ${unmetText(unmet, this.master)}`;
      if (room === 0) return { text: `no agent can run it: ${text}` };
      return request.near === undefined ? { text, shortage: { limit: 'cluster', room } } : { text };
    }
    const ports = Object.values(spec.hostPorts ?? {});
    if (ports.length > 0) {
      const ids = [...agents].filter(([, { total }]) => ports.every((port) => hasPort(total, port))).map(([id]) => id);
      const { length } = ids;
      const named = `port ${ports.join(' and ')}`;
      if (length === 0) return { text: `no agent can run it: no agent has ${named} in its resource ports` };
      if (length < count) return { text: `it needs ${count} agents with ${named}; the cluster has ${length}` };
      const room = allocator.queue.compare(role, request, 1, new Set(ids))?.room;
      if (room === 0) return { text: `no agent can run it: no agent that suits it has ${named} in its resource ports` };
      if (room !== undefined) {
        return { text: `it needs ${count} tasks at the same time; its fixed port allows ${room}` };
      }
    }

    const layout = layoutOf(spec);
    if (layout !== null) return this.compareLayout(role, spec, layout, count);

    const { maxPerAgent = count } = spec;
    const capped = maxPerAgent < count ? allocator.queue.compare(role, request, maxPerAgent) : null;
    if (capped !== null) {
      const { room } = capped;
      const text = `it needs ${count} tasks at the same time; maxPerAgent allows ${room}`;
      return { text, shortage: { limit: 'max_per_agent', room } };
    }
    return this.compareLimit(role, request.resources, count);
  }

  /** Null unless each agent has reported too few GPUs of the job's model, or has no GPUs. */
  private compareModel({ gpuModel, resources }: JobSpec): Warning | null {
    if (gpuModel === undefined) return null;

    const needed = resources?.['gpus'] ?? 0;
    let most = 0;
    for (const agent of this.master.agents.values()) {
      most = Math.max(most, gpusWithModel(agent, gpuModel)?.length ?? agent.total.amount('gpus'));
      if (most >= needed) return null;
    }
    const found = most === 0 ? 'no agent has one' : `an agent has at most ${most}`;
    return { text: `no agent can run it: it needs ${counted(needed, 'GPU')} of the model ${gpuModel}; ${found}` };
  }

  /** `count`: the least number of its instances, each of which needs an agent. */
  private compareLayout(role: string, spec: JobSpec, layout: LayoutFields, count: number): Warning | null {
    const { tasks } = spec;
    const own = tasks === undefined ? { count } : { count: tasks.count, resources: needsOfTask(tasks) };
    const request = requestFromMessage({ ...requestOf(spec), ...own });
    const { agents, capacity, least } = this.master.allocator.queue.compareLayout(role, request, layout);

    if (agents < count) {
      const text = `it needs ${counted(count, 'agent')} at the same time; the cluster has ${agents} that are suitable`;
      return { text, shortage: { limit: 'max_per_agent', room: agents } };
    }
    if (least !== null) return this.compareLimit(role, least, 1);

    const isCapped = agents > layout.maxAgents!;
    const limit = isCapped ? `with at most ${counted(layout.maxAgents!, 'agent')}, ` : '';
    return {
      text: `it needs room for ${own.count} tasks at the same time; ${limit}the cluster has room for ${capacity}`,
    };
  }

  /** Null if the quota limit of the role allows so many tasks at the same time. */
  private compareLimit(role: string, need: Quantities, count: number): Warning | null {
    const top = topLevelRole(role);
    for (const [name, limit] of this.master.quotas.has(top) ? this.master.allocator.preemption.quota(top).limits : []) {
      const needed = count * (need.get(name) ?? 0);
      if (needed > limit) {
        return {
          text: `it needs ${amountText(name, needed)}; the limit of role ${top} is ${bareAmountText(name, limit)}`,
          exceedsQuota: true,
        };
      }
    }
    return null;
  }

  /** From 1; Infinity if the job does not wait in the queue. The first call sorts the whole queue. */
  positionOf({ state, job }: FoundJob): number {
    const ofRequest = (this.positionOfRequest ??= this.master.allocator.queue.positions());
    const client = { frameworkId: state.driver.frameworkId ?? '', role: roleOf(job) };
    return job.placement.stated.reduce((least, { id }) => Math.min(least, ofRequest(client, id)), Infinity);
  }

  /** Those of the jobs that wait in the queue, in its order. `complete` then adds their positions. */
  inOrder(jobs: readonly FoundJob[]): FoundJob[] {
    for (const found of jobs) {
      const first = this.positionOf(found);
      if (first < Infinity) this.positions.set(found, first);
    }
    return [...this.positions].sort(([, a], [, b]) => a - b).map(([found]) => found);
  }

  /** Adds priority, planned start and warning to the summary of a job. It changes and returns `summary`. */
  complete<T extends JobSummary>(summary: T, found: FoundJob): T {
    const { job } = found;
    const { spec } = job.stored;
    const isToStart = job.ready.size > 0 || (!isOver(job) && job.instances.size === job.counts.succeeded);
    const warning = isToStart && spec.everyAgent !== true ? this.lookUp(spec) : null;
    const [id, start] = job.ready.size > 0 ? this.startOf(found) : [];
    const notice = noticeOf(found.state, job);
    const texts = [summary.message, notice, warning?.text ?? '', this.unreachableText(found)];
    const added = {
      priority: shownPriorityOf(spec),
      planned_start: start === undefined ? null : start.startMs / 1000,
      promised: start?.isPromised ?? false,
      warning: warning?.text ?? (notice || null),
      shortage: warning?.shortage ?? null,
      message: texts.filter((text) => text !== '').join('; '),
    };

    // `mete why` explains the request that starts first. A list may have 100,000 jobs, and spreads are slow in Node 20.
    const request = 'request_id' in summary && id !== undefined ? { request_id: id } : null;
    const completed = Object.assign(summary, request, added);
    if (this.positions.has(found)) Object.assign(completed, { position: this.positions.get(found) });
    return warning?.exceedsQuota === true ? Object.assign(completed, { exceeds_quota: true }) : completed;
  }

  private startOf({ state, job }: FoundJob): readonly [id?: string, start?: PlannedStartView] {
    const client = { frameworkId: state.driver.frameworkId ?? '', role: roleOf(job) };
    const own = job.placement.stated.flatMap(({ id }) => {
      const start = this.master.allocator.queue.plannedStart(client, id, !this.hasEstimates);
      return start === null ? [] : [[id, start] as const];
    });
    return own.sort(([, a], [, b]) => a.startMs - b.startMs)[0] ?? [];
  }

  private unreachableText({ state, job }: FoundJob): string {
    const { agents, claimants, unreachableAgents } = this.master;
    const stranded = job.stored.volumes?.find(({ index, agentId }) => {
      const instance = job.instances.get(index);
      if (instance === undefined || agents.get(agentId)?.link != null) return false;

      // An agent that has returned as a copy waits for an operator, while its last task still counts as running.
      const isClaimed = claimantsOf(claimants, agentId, 'refused').length > 0;
      return instance.phase === 'ready' ? isClaimed || unreachableAgents.has(agentId) : isClaimed && hasTask(instance);
    });
    if (stranded !== undefined) return this.awaitedAgentText(job, stranded.index, stranded.agentId);
    if (job.counts.unreachable + job.counts.stopping === 0) return '';

    const instance = [...job.instances.values()].filter(hasTask).find((one) => awaitsAgent(state, one));
    if (instance === undefined) return '';

    const { index, task, silent } = instance;
    if (silent?.listed === true && job.stored.volumes === undefined)
      return `most agents are unreachable; instance ${index} may still run, and stays listed`;
    return this.awaitedAgentText(job, index, task.agentId);
  }

  /** The readers of a job may not know of other jobs, so their volumes are only counted. */
  private awaitedAgentText(job: FoundJob['job'], index: number, agentId: AgentId): string {
    const waits = `instance ${index} waits for its agent ${lastInfoOf(this.master, agentId)?.hostname ?? agentId}`;
    const [, claimant] = claimantsOf(this.master.claimants, agentId, 'refused')[0] ?? [];
    if (claimant !== undefined) {
      const command = `mete agent resolve ${agentId} --keep ${hostPort(claimant.ip, claimant.port)}`;
      return `${waits}, which a copy of its disk on ${claimant.hostname} claims (to use the copy: ${command})`;
    }

    const own = (job.stored.volumes ?? []).filter((volume) => volume.agentId === agentId).map(idOf);
    const others = volumesOn(this.master, agentId).filter(({ id }) => !own.includes(id)).length;
    const names = own.map((id) => `the volume ${id}`);
    if (others > 0) names.push(`${counted(others, 'volume')} of other work`);

    const loss = names.length === 0 ? '' : `, which gives up ${names.join(' and ')}`;
    const hint = `if it is lost for good: mete agent mark-gone ${agentId}${loss}`;
    return `${waits}, which is unreachable (${hint})`;
  }
}
