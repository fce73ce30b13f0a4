/** `mete agent mark-gone` and `mete agent resolve`. Both give up volumes, which cannot be undone. */
import { MeteError } from '../../../base/errors.js';
import type { AgentConflictJson, AgentListJson } from '../../../protocol/master-responses.js';
import { type KnownAgent, volumesOf, volumeText } from '../../columns/known-agents.js';
import { type ChangeFlags, type ReportChange, reportChanges } from '../changes.js';
import { clientOf } from '../client-flags.js';
import { askYesOrNo, canAsk } from '../confirm.js';
import type { CommandContext } from '../context.js';
import { findAgentToGiveUp, readingOnce } from '../lookup/find-object.js';
import type { MasterClient } from '../master-client.js';
import { nameOfAgent } from '../object-text.js';
import { operatorCall } from '../operator-call.js';
import { CancelledError } from '../report-error.js';
import { withShortIds } from '../short-ids.js';
import { printableCell } from '../table.js';

export interface GiveUpFlags extends ChangeFlags {
  readonly yes?: boolean;
}

export interface ResolveFlags extends GiveUpFlags {
  readonly keep: string;
  readonly force?: boolean;
  readonly takeClusterId?: boolean;
}

function isIdOf(text: string, { id }: { readonly id: string }): boolean {
  return id === text || id.endsWith(`-${text}`);
}

/** Scripts are not asked. Throws CancelledError if the user declines. */
async function confirm(question: string, { yes, dryRun }: GiveUpFlags, context: CommandContext): Promise<void> {
  if (yes === true || dryRun === true || !canAsk(context)) return;
  if (!(await askYesOrNo(question))) throw new CancelledError();
}

/** Null if the agent is gone already. */
async function findUnlessGone(request: MasterClient, text: string): Promise<KnownAgent | null> {
  try {
    return (await findAgentToGiveUp(request, text)).record;
  } catch (error) {
    if (!(error instanceof MeteError) || error.code !== 'NOT_FOUND') throw error;

    const lists = (await request(`/slaves?${new URLSearchParams({ search: text }).toString()}`)) as AgentListJson;
    if (lists.gone_agents?.some((agent) => isIdOf(text, agent)) === true) return null;
    throw error;
  }
}

/** Finds the agents, names their volumes, and asks if there are any. */
export async function agentsToGiveUp(
  request: MasterClient,
  texts: readonly string[],
  flags: GiveUpFlags,
  context: CommandContext,
): Promise<KnownAgent[]> {
  const readOnce = readingOnce(request);
  const agents: KnownAgent[] = [];
  for (const text of texts) {
    const agent = await findUnlessGone(readOnce, text);
    if (agent === null) context.err(`mete: agent ${printableCell(text)} is gone already`);
    else agents.push(agent);
  }

  const withData = agents.filter((agent) => volumesOf(agent).length > 0);
  for (const agent of withData) {
    context.err(withShortIds(`mete: this gives up the volumes of ${nameOfAgent(agent)}:`, context.terminal));
    for (const volume of volumesOf(agent)) context.err(`  ${printableCell(volumeText(volume))}`);
  }
  if (withData.length > 0) await confirm('Their jobs start elsewhere with empty volumes. Go on?', flags, context);
  return agents;
}

export async function markGone(
  request: MasterClient,
  agent: KnownAgent,
  { dryRun }: ChangeFlags,
  report: ReportChange,
): Promise<void> {
  const { id, hostname } = agent;
  if (dryRun !== true) await operatorCall(request, 'MARK_AGENT_GONE', { agent_id: { value: id } });

  const volumes = volumesOf(agent);
  const change = { action: 'mark-gone', kind: 'agent', id, hostname, ...(volumes.length === 0 ? {} : { volumes }) };
  report(`${dryRun === true ? 'would mark' : 'marked'} agent ${id} as gone`, change);
}

export async function markAgentsGone(
  texts: readonly string[],
  flags: GiveUpFlags,
  context: CommandContext,
): Promise<void> {
  const request = clientOf(flags, context);
  const agents = await agentsToGiveUp(request, texts, flags, context);
  await reportChanges(flags, context, async (report) => {
    for (const agent of agents) await markGone(request, agent, flags, report);
  });
}

function textsOfDecision(
  { id, hostname, other_cluster: cluster }: AgentConflictJson,
  { keep, takeClusterId }: ResolveFlags,
): [question: string, result: string, consequence: string] {
  const [kept, host] = [printableCell(keep), printableCell(hostname)];
  if (cluster === undefined) {
    return [
      `All machines but ${kept} give up their tasks and volumes.`,
      `agent ${id} belongs to ${kept}`,
      'other running machines join as new agents; their data stays on disk',
    ];
  }
  if (takeClusterId === true) {
    return [
      'Registered agents with tasks or volumes will be refused.',
      `the cluster has the id ${printableCell(cluster)}`,
      'all agents register again; mete agents names those that are refused',
    ];
  }
  if (keep === 'current') {
    return [`${host} gives up its tasks and volumes.`, `${host} joins as a new agent`, 'its data stays on disk'];
  }
  return [
    `${host} brings in the tasks and volumes of another cluster.`,
    `${host} joins with its tasks and volumes`,
    'a job that then has two volumes for an index is held until you choose one',
  ];
}

/** Decides which of the machines that claim an agent keeps its id, or whether one of another cluster joins. */
export async function resolveAgent(text: string, flags: ResolveFlags, context: CommandContext): Promise<void> {
  const { keep, force = false, takeClusterId = false } = flags;
  const request = clientOf(flags, context);
  const { conflicts = [] } = (await request('/slaves')) as AgentListJson;

  // The master may know nothing of the agent but the conflict.
  const claimed = new Set(conflicts.filter((one) => isIdOf(text, one) || one.hostname === text).map((one) => one.id));
  const id = claimed.size === 1 ? [...claimed][0]! : (await findAgentToGiveUp(request, text)).id;
  const conflict = conflicts.find((one) => one.id === id);
  if (conflict === undefined) {
    const hint = 'mete agents lists a conflict while the agent of the other machine runs';
    throw new MeteError('NOT_FOUND', { field: 'agent', value: text, reason: 'no other machine claims it', hint });
  }

  const [question, ...results] = textsOfDecision(conflict, flags);
  await confirm(`${question} Go on?`, flags, context);
  const options = { force: String(force), takeClusterId: String(takeClusterId) };
  await reportChanges(flags, context, async (report) => {
    await request('/slaves/resolve', new URLSearchParams({ slaveId: id, keep, ...options }));
    report(results[0], { action: 'resolve', kind: 'agent', id, keep });
    report(results[1]);
  });
}
