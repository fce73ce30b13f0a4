/** `mete status`: everything the master knows about a task, framework or agent that helps to find a problem. */
import { hostPort } from '../../../base/host-port.js';
import { agentState } from '../../columns/agents.js';
import { resourceText } from '../../columns/column.js';
import { frameworkState } from '../../columns/frameworks.js';
import { jobNameOf } from '../../columns/jobs.js';
import { networksOf, reasonOf, userText } from '../../columns/tasks.js';
import type { AgentStateJson } from '../../../protocol/agent-responses.js';
import type { AgentJson, FrameworkJson, TaskJson } from '../../../protocol/master-responses.js';
import { isTerminal } from '../../../protocol/messages/task.js';
import { accessOf, clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { showJob } from '../jobs/managed/show.js';
import { readingOnce } from '../lookup/find-object.js';
import { currentTask, isSingleRun, jobInsteadOfTask } from '../lookup/job-tasks.js';
import { listObjects } from '../lookup/list-objects.js';
import type { ClusterObject } from '../lookup/records.js';
import type { MasterClient } from '../master-client.js';
import { ageText, clockText, factLines, timeText } from '../object-text.js';
import { printTable } from '../table.js';
import { showCluster } from './cluster-status.js';
import { findRun } from './find-run.js';
import { filesOfTask } from './sandbox.js';
import { presentRun, runsCalled } from './task-runs.js';
import { searchTasks } from '../../common/task-lists.js';
import { FAILED, taskTable } from './task-table.js';
import { volumesOf, volumeText } from '../../columns/known-agents.js';

const KINDS = ['task', 'framework', 'agent'] as const;
type Shown = ClusterObject<(typeof KINDS)[number]>;

/** A task of exactly this name in the history wins over objects in memory whose ids only contain the text. */
async function findShown(client: MasterClient, text: string, context: CommandContext): Promise<Shown> {
  const request = readingOnce(client);
  const { objects } = await listObjects(request, KINDS, text);
  const exact = objects.filter(({ id, name }) => id === text || name === text);
  const isInstance = (one: ClusterObject): boolean => one.kind === 'task' && one.record.of_job === true;
  if (text === '' || !exact.every(isInstance)) return findRun(request, KINDS, text, context);
  const lookup = { request, context, maxIndices: 1 };
  const task = await presentRun(lookup, text, (await runsCalled(lookup, text))[0]);
  if (task === undefined || ![task.id, task.name].includes(text) || exact.some(({ id }) => id === task.id)) {
    return findRun(request, KINDS, text, context);
  }
  const isActive = !isTerminal(task.state);
  // The history has no changes of state.
  return { kind: 'task', id: task.id, name: task.name, isActive, record: { ...task, statuses: [] } };
}

function imageOf({ container }: TaskJson): string | undefined {
  return container?.docker?.image ?? container?.mesos?.image?.docker?.name;
}

/** The addresses of a container with networks of its own. */
function addressOf(task: TaskJson): string {
  return networksOf(task)
    .map(({ name, ip_addresses: addresses = [] }) => {
      return `${addresses.map(({ ip_address: address }) => address).join(', ') || '-'} (${name})`;
    })
    .join(', ');
}

function portsOf(task: TaskJson): string {
  const mappings = networksOf(task).flatMap(({ port_mappings: ports = [] }) => ports);
  return mappings
    .map(({ host_port: host, container_port: own, protocol = 'tcp' }) => {
      return `${hostPort(task.hostname, host)} → ${own}/${protocol}`;
    })
    .join(', ');
}

function taskStatus(task: TaskJson, agent: AgentStateJson | null, { terminal }: CommandContext): string {
  const { hostname, port } = task;
  const facts = factLines(
    [
      ['Task', task.id],
      ['Name', task.name],
      ['State', task.state],
      ['Reason', reasonOf(task)],
      ['Job', jobNameOf(task)],
      ['Framework', `${task.framework_name} (${task.framework_id})`],
      [
        'Agent',
        hostname === '' ? `not registered (${task.slave_id})` : `${hostPort(hostname, port)} (${task.slave_id})`,
      ],
      ['Executor', task.executor_id],
      ['Role', task.role],
      ['User', userText(task, agent)],
      ['Resources', resourceText(task.resources)],
      ['Image', imageOf(task)],
      ['Address', addressOf(task)],
      ['Ports', portsOf(task)],
    ],
    terminal,
  );
  const changes = task.statuses.map(({ state, timestamp, healthy }) => {
    const health = healthy === undefined ? '' : healthy ? 'healthy' : 'unhealthy';
    return [clockText(timestamp), ageText(timestamp), state, health];
  });
  if (changes.length === 0 || terminal.isTsv === true) return facts;
  return `${facts}\n\n${printTable(['TIME', 'AGE', 'STATE', 'HEALTH'], changes, terminal)}`;
}

async function frameworkStatus(
  framework: FrameworkJson,
  request: MasterClient,
  context: CommandContext,
): Promise<string> {
  const { roles = [framework.role ?? '*'], unregistered_time: endedAt } = framework;
  const counts = Object.entries(framework.tasks).filter(([, count]) => count > 0);
  const facts = factLines(
    [
      ['Framework', framework.id],
      ['Name', framework.name],
      ['State', frameworkState(framework)],
      ['Roles', roles.join(', ')],
      ['User', framework.user],
      ['Principal', framework.principal],
      ['Host', framework.hostname],
      ['Tasks', counts.map(([state, count]) => `${count} ${state}`).join(', ') || 'none'],
      ['Used', resourceText(framework.used_resources)],
      ['Offered', resourceText(framework.offered_resources)],
      ['Registered', timeText(framework.registered_time)],
      ['Reregistered', timeText(framework.reregistered_time)],
      ['Ended', timeText(endedAt)],
    ],
    context.terminal,
  );
  const failed = await searchTasks(request, 'completed', { framework_id: framework.id, state: FAILED });
  return facts + taskTable('Latest failures', failed, context);
}

async function agentStatus(agent: AgentJson, request: MasterClient, context: CommandContext): Promise<string> {
  const attributes = Object.entries(agent.attributes).map(([name, value]) => `${name}:${value}`);
  const reserved = Object.entries(agent.reserved_resources);
  const facts = factLines(
    [
      ['Agent', agent.id],
      ['Address', hostPort(agent.hostname, agent.port)],
      ['State', agentState(agent)],
      ['Version', agent.version],
      ['Attributes', attributes.join('; ')],
      ['Total', resourceText(agent.resources)],
      ['Used', resourceText(agent.used_resources)],
      ['Offered', resourceText(agent.offered_resources)],
      ['Reserved', reserved.map(([role, amounts]) => `${role}: ${resourceText(amounts)}`).join(', ')],
      ['Volumes', volumesOf(agent).map(volumeText).join(', ')],
      ['Registered', timeText(agent.registered_time)],
      ['Reregistered', timeText(agent.reregistered_time)],
    ],
    context.terminal,
  );
  return facts + taskTable('Tasks', await searchTasks(request, 'active', { slave_id: agent.id }), context);
}

async function statusOf(
  object: ClusterObject<'task' | 'framework' | 'agent'>,
  request: MasterClient,
  flags: ShowFlags,
  context: CommandContext,
): Promise<string> {
  if (object.kind === 'task') {
    const reading = filesOfTask(request, accessOf(flags, context), object.record).then((agent) => agent.readState());
    return taskStatus(object.record, await reading.catch(() => null), context);
  }
  if (object.kind === 'framework') return frameworkStatus(object.record, request, context);
  return agentStatus(object.record, request, context);
}

/** Without a text, the status of the cluster. */
export async function showStatus(text: string | undefined, flags: ShowFlags, context: CommandContext): Promise<void> {
  const request = clientOf(flags, context);
  if (text === undefined) return showCluster(request, flags, context);
  const job = await jobInsteadOfTask(request, text);
  const task = job !== null && isSingleRun(job) ? await currentTask(request, job) : undefined;
  if (job !== null && task === undefined) return showJob(job.name, flags, context);
  const object = await findShown(request, task?.id ?? text, context);
  if (flags.json === true) context.out(JSON.stringify({ kind: object.kind, ...object.record }, null, 2));
  else context.out(await statusOf(object, request, flags, context));
}
