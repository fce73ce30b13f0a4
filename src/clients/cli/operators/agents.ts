/** `mete agent drain|deactivate|reactivate|mark-gone`: take agents out of service and back. */
import { counted } from '../../../base/counted.js';
import { invalid, MeteError } from '../../../base/errors.js';
import { hostPort } from '../../../base/host-port.js';
import { agentState } from '../../columns/agents.js';
import type { AgentJson, AgentListJson } from '../../../protocol/master-responses.js';
import { type Change, type ChangeFlags, type ReportChange, reportChanges } from '../changes.js';
import { clientOf } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { findTargets } from '../lookup/find-object.js';
import type { ClusterObject } from '../lookup/records.js';
import type { MasterClient } from '../master-client.js';
import { nameOfAgent } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { searchTasks, taskTable } from '../tasks/task-table.js';
import { previewText, progressPrinter, readDrain } from './drain-preview.js';

export interface DrainFlags extends ChangeFlags {
  /** In milliseconds. */
  readonly maxGracePeriod?: number;
  readonly markGone?: boolean;
  /** False: returns when the master has accepted the request. */
  readonly wait?: boolean;
}

type Agent = ClusterObject<'agent'>;

const POLL_MS = 250;

function changeOf(action: string, { id, name }: Agent): Change {
  return { action, kind: 'agent', id, hostname: name };
}

/** By text: the agents that are not registered, because they are unreachable or awaited after a failover. */
async function findUnreachable(request: MasterClient, texts: readonly string[]): Promise<Map<string, Change>> {
  const lists = (await request('/slaves')) as AgentListJson;
  const absent = [...(lists.unreachable_agents ?? []), ...(lists.recovered_slaves ?? [])];
  const found = new Map<string, Change>();
  for (const text of texts) {
    const isMeant = ({ id, hostname }: { id: string; hostname?: string }): boolean =>
      id === text || id.endsWith(`-${text}`) || hostname === text;
    const [agent, ...others] = absent.filter(isMeant);
    if (agent === undefined) continue;
    if (others.length > 0 || lists.slaves?.some(isMeant) === true) {
      throw invalid('agent', text, 'several agents match', `give the whole id, such as ${agent.id}`);
    }
    found.set(text, { action: 'mark-gone', kind: 'agent', id: agent.id, hostname: agent.hostname ?? '' });
  }
  return found;
}

/** An agent that becomes unreachable between the two requests is in neither response, so a failure is checked again. */
async function findWithUnreachable(
  request: MasterClient,
  texts: readonly string[],
): Promise<{ lost: Map<string, Change>; agents: Agent[] }> {
  const lost = await findUnreachable(request, texts);
  const others = texts.filter((text) => !lost.has(text));
  try {
    return { lost, agents: await findTargets(request, ['agent'], others) };
  } catch (error) {
    if ((await findUnreachable(request, others)).size === 0) throw error;
    return findWithUnreachable(request, texts);
  }
}

async function markGone(
  request: MasterClient,
  change: Change,
  flags: ChangeFlags,
  report: ReportChange,
): Promise<void> {
  if (flags.dryRun !== true) await operatorCall(request, 'MARK_AGENT_GONE', { agent_id: { value: change.id } });
  report(`${flags.dryRun === true ? 'would mark' : 'marked'} agent ${String(change.id)} as gone`, change);
}

/** Gives up agents, whether they are registered or not. */
export async function markAgentsGone(
  texts: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const { lost, agents } = await findWithUnreachable(request, texts);
  await reportChanges(flags, context, async (report) => {
    const changes = [...lost.values(), ...agents.map((agent) => changeOf('mark-gone', agent))];
    for (const change of changes) await markGone(request, change, flags, report);
  });
}

/** Throws MeteError UNAVAILABLE if the agent becomes unreachable: its tasks may still run. */
async function untilDrained(request: MasterClient, agent: AgentJson, context: CommandContext): Promise<void> {
  const { id } = agent;
  const printProgress = progressPrinter(request, id, context);
  const query = new URLSearchParams({ slave_id: id }).toString();
  const isListed = (list: readonly { readonly id: string }[] = []): boolean => list.some((one) => one.id === id);
  for (;;) {
    const lists = (await request(`/slaves?${query}`)) as AgentListJson;
    if (isListed(lists.unreachable_agents)) {
      const reason = 'it became unreachable before it was drained; its tasks may still run';
      const hint = 'the drain continues when it reregisters; mete agents shows its state';
      throw new MeteError('UNAVAILABLE', { field: 'agent', value: hostPort(agent.hostname, agent.port), reason, hint });
    }
    const [record] = lists.slaves ?? [];
    // An agent that is gone is in no list; a new leader awaits the others.
    if (record === undefined ? !isListed(lists.recovered_slaves) : record.drain_info?.state === 'DRAINED') return;
    await printProgress();
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/** `{"seconds": 1, "nanos": 500000000}` */
function durationJson(milliseconds: number): { readonly seconds: number; readonly nanos: number } {
  const seconds = Math.floor(milliseconds / 1000);
  return { seconds, nanos: Math.round((milliseconds - 1000 * seconds) * 1e6) };
}

/** Starts to drain an agent. False if it is disconnected: then it drains when it is back. */
async function startDrain(
  agent: Agent,
  request: MasterClient,
  { maxGracePeriod, markGone: isGone = false }: DrainFlags,
): Promise<boolean> {
  await operatorCall(request, 'DRAIN_AGENT', {
    agent_id: { value: agent.id },
    mark_gone: isGone,
    ...(maxGracePeriod === undefined ? {} : { max_grace_period: durationJson(maxGracePeriod) }),
  });
  return agent.record.connected;
}

/** Moves or kills the tasks of agents, which get no new ones. */
export async function drainAgents(texts: readonly string[], flags: DrainFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const { lost, agents } =
    flags.markGone === true
      ? await findWithUnreachable(request, texts)
      : { lost: new Map<string, Change>(), agents: await findTargets(request, ['agent'], texts) };
  const started: Agent[] = [];
  const start = async (agent: Agent, report: ReportChange): Promise<void> => {
    const tasks = await searchTasks(request, 'active', { slave_id: agent.id });
    const what = `${nameOfAgent(agent.record)} with ${counted(tasks.total, 'task')}`;
    const preview = await readDrain(request, agent.id);
    const change = {
      ...changeOf('drain', agent),
      tasks: tasks.total,
      ...(preview === null ? {} : { fates: preview.tasks }),
    };
    const fates = preview === null ? null : previewText(preview, context);
    if (flags.dryRun === true) {
      return report(`would drain ${what}${fates ?? taskTable('Tasks that would be killed', tasks, context)}`, change);
    }
    const isConnected = await startDrain(agent, request, flags);
    const later = isConnected ? '' : '; it is disconnected, and drains when it reregisters';
    report(`draining ${what}${later}${fates ?? ''}`, change);
    if (isConnected && flags.wait !== false) started.push(agent);
  };
  await reportChanges(flags, context, async (report) => {
    for (const change of lost.values()) await markGone(request, change, flags, report);
    for (const agent of agents) await start(agent, report);
    for (const agent of started) {
      await untilDrained(request, agent.record, context);
      report(`drained ${nameOfAgent(agent.record)}`);
    }
  });
}

/** Stops or resumes offers of agents; their tasks keep running. */
export async function changeAgents(
  verb: 'deactivate' | 'reactivate',
  texts: readonly string[],
  flags: ChangeFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const agents = await findTargets(request, ['agent'], texts);
  const type = verb === 'deactivate' ? 'DEACTIVATE_AGENT' : 'REACTIVATE_AGENT';
  const isDone = ({ deactivated, drain_info: drain }: AgentJson): boolean =>
    verb === 'deactivate' ? deactivated : !deactivated && drain === undefined;
  await reportChanges(flags, context, async (report) => {
    for (const agent of agents) {
      if (isDone(agent.record)) {
        report(`${nameOfAgent(agent.record)} is already ${agentState(agent.record)}`);
      } else if (flags.dryRun === true) {
        report(`would ${verb} ${nameOfAgent(agent.record)}`, changeOf(verb, agent));
      } else {
        await operatorCall(request, type, { agent_id: { value: agent.id } });
        report(`${verb}d ${nameOfAgent(agent.record)}`, changeOf(verb, agent));
      }
    }
  });
}
