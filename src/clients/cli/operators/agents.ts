/** `mete agent drain|deactivate|reactivate`: take agents out of service and back. */
import { counted } from '../../../base/counted.js';
import { MeteError } from '../../../base/errors.js';
import { hostPort } from '../../../base/host-port.js';
import { agentState } from '../../columns/agents.js';
import type { AgentJson, AgentListJson } from '../../../protocol/master-responses.js';
import { type Change, type ChangeFlags, type ReportChange, reportChanges } from '../changes.js';
import { clientOf } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { findTargets } from '../lookup/find-object.js';
import { type MasterClient } from '../master-client.js';
import { nameOfAgent } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { searchTasks } from '../../common/task-lists.js';
import { taskTable } from '../tasks/task-table.js';
import { previewText, progressPrinter, readDrain } from './drain-preview.js';
import { agentsToGiveUp, type GiveUpFlags, markGone } from './give-up.js';
import type { KnownAgent } from '../../columns/known-agents.js';

export interface DrainFlags extends GiveUpFlags {
  /** In milliseconds. */
  readonly maxGracePeriod?: number;
  readonly markGone?: boolean;
  /** False: returns when the master has accepted the request. */
  readonly wait?: boolean;
}

const POLL_MS = 250;

function changeOf(action: string, { id, hostname }: KnownAgent): Change {
  return { action, kind: 'agent', id, hostname };
}

async function findAgents(request: MasterClient, texts: readonly string[]): Promise<KnownAgent[]> {
  return (await findTargets(request, ['agent'], texts)).map(({ record }) => record);
}

/** Throws MeteError UNAVAILABLE if the agent becomes unreachable: its tasks may still run. So they do after an undrain. */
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
    if (record !== undefined && record.drain_info === undefined) {
      const detail = { reason: 'its drain was cancelled', hint: 'mete agents shows its state' };
      throw new MeteError('UNAVAILABLE', { field: 'agent', value: hostPort(agent.hostname, agent.port), ...detail });
    }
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
  agent: KnownAgent,
  request: MasterClient,
  { maxGracePeriod, markGone: isGone = false }: DrainFlags,
): Promise<boolean> {
  await operatorCall(request, 'DRAIN_AGENT', {
    agent_id: { value: agent.id },
    mark_gone: isGone,
    ...(maxGracePeriod === undefined ? {} : { max_grace_period: durationJson(maxGracePeriod) }),
  });
  return agent.connected;
}

/** Moves or kills the tasks of agents, which get no new ones. */
export async function drainAgents(texts: readonly string[], flags: DrainFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  const isFinal = flags.markGone === true;
  const agents = await (isFinal ? agentsToGiveUp(request, texts, flags, context) : findAgents(request, texts));
  const started: KnownAgent[] = [];
  const start = async (agent: KnownAgent, report: ReportChange): Promise<void> => {
    if (isFinal && agent.absence !== undefined) return markGone(request, agent, flags, report);

    const tasks = await searchTasks(request, agent.absence === 'unreachable' ? 'unreachable' : 'active', {
      slave_id: agent.id,
    });
    const what = `${nameOfAgent(agent)} with ${counted(tasks.total, 'task')}`;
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
    const later = isConnected ? '' : `; it is ${agent.absence ?? 'disconnected'}, and drains when it reregisters`;
    report(`draining ${what}${later}${fates ?? ''}`, change);
    if (isConnected && flags.wait !== false) started.push(agent);
  };
  await reportChanges(flags, context, async (report) => {
    for (const agent of agents) await start(agent, report);
    for (const agent of started) {
      await untilDrained(request, agent, context);
      report(`drained ${nameOfAgent(agent)}`);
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
  const agents = await findAgents(request, texts);
  const type = verb === 'deactivate' ? 'DEACTIVATE_AGENT' : 'REACTIVATE_AGENT';
  const isDone = ({ deactivated, drain_info: drain }: AgentJson): boolean =>
    verb === 'deactivate' ? deactivated : !deactivated && drain === undefined;
  await reportChanges(flags, context, async (report) => {
    for (const agent of agents) {
      if (isDone(agent)) {
        const state = agent.connected || agent.deactivated ? `already ${agentState(agent)}` : 'not deactivated';
        report(`${nameOfAgent(agent)} is ${state}`);
      } else if (flags.dryRun === true) {
        report(`would ${verb} ${nameOfAgent(agent)}`, changeOf(verb, agent));
      } else {
        const isCancelled = verb === 'reactivate' && agent.drain_info?.state === 'DRAINING';
        if (isCancelled) await request('/slaves/undrain', new URLSearchParams({ slaveId: agent.id }));
        else await operatorCall(request, type, { agent_id: { value: agent.id } });
        report(`${verb}d ${nameOfAgent(agent)}`, changeOf(verb, agent));
        if (isCancelled) report('its drain is cancelled; tasks that are being killed still end');
      }
    }
  });
}
