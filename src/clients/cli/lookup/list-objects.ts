/** Lists the objects of a cluster whose id or name may contain a text. */
import { isTerminal } from '../../../protocol/messages/task.js';
import type {
  AgentJson,
  FrameworkJson,
  RoleJson,
  TaskJson,
  TaskListJson,
  AgentListJson,
} from '../../../protocol/master-responses.js';
import type { MasterClient } from '../master-client.js';
import { LISTS } from '../../common/task-lists.js';
import type { ClusterObject, ObjectKind } from './records.js';
import { knownAgents, type KnownAgent } from '../../columns/known-agents.js';

export interface ObjectList<K extends ObjectKind = ObjectKind> {
  readonly objects: readonly ClusterObject<K>[];
  /** Number of further tasks that may match; the master returns only the newest ones. */
  readonly hidden: number;
  /** Number of those whose name may be the text. */
  readonly namesakes: number;
}

type Parameters = Readonly<Record<string, string>>;

const NO_TASKS: ObjectList = { objects: [], hidden: 0, namesakes: 0 };

/** All registered agents, or the one with an id. */
export async function readAgents(request: MasterClient, id?: string): Promise<AgentJson[]> {
  return (await readKnownAgents(request, id)).filter(({ absence }) => absence === undefined);
}

/** Also those that are not registered. */
export async function readKnownAgents(request: MasterClient, id?: string): Promise<KnownAgent[]> {
  const query = id === undefined ? '' : `?${new URLSearchParams({ slave_id: id }).toString()}`;
  return knownAgents((await request(`/slaves${query}`)) as AgentListJson);
}

export async function readRoles(request: MasterClient): Promise<RoleJson[]> {
  return ((await request('/roles')) as { roles: RoleJson[] }).roles;
}

async function searchTasks(request: MasterClient, parameters: Parameters): Promise<ObjectList<'task'>> {
  const query = new URLSearchParams(parameters).toString();
  const lists = (await Promise.all(LISTS.map((list) => request(`/tasks/${list}?${query}`)))) as TaskListJson[];
  // An id may be used again after the end of its task: the first one is active, or the newest.
  const found = new Map<string, ClusterObject<'task'>>();
  for (const record of lists.flatMap(({ tasks }) => tasks)) {
    const { id, name, framework_id: frameworkId, state } = record;
    const key = `${frameworkId}/${id}`;
    if (!found.has(key)) found.set(key, { kind: 'task', id, name, isActive: !isTerminal(state), record });
  }
  const hidden = lists.reduce((sum, { total, tasks }) => sum + total - tasks.length, 0);
  return { objects: [...found.values()], hidden, namesakes: hidden };
}

/** The task of a framework; null if the master does not know it, or no longer. */
async function taskWithId(
  request: MasterClient,
  frameworkId: string,
  taskId: string,
): Promise<ClusterObject<'task'> | null> {
  const parameters = { search: taskId, task_id: taskId, framework_id: frameworkId };
  const { objects } = await searchTasks(request, parameters);
  return objects.find(({ id }) => id === taskId) ?? null;
}

/** Whether a new leader awaits an agent: it knows the tasks only when the agent has reregistered. */
async function isAwaited(request: MasterClient, agentId: string): Promise<boolean> {
  const query = new URLSearchParams({ slave_id: agentId }).toString();
  const response = (await request(`/slaves?${query}`)) as { recovered_slaves?: readonly { readonly id: string }[] };
  return response.recovered_slaves?.some(({ id }) => id === agentId) === true;
}

/** The current state of a known task; `awaited` until its agent has reregistered with a new leader, null if gone. */
export async function taskAgain(
  request: MasterClient,
  { id, framework_id: frameworkId, slave_id: agentId }: TaskJson,
): Promise<ClusterObject<'task'> | 'awaited' | null> {
  const task = await taskWithId(request, frameworkId, id);
  if (task !== null) return task;
  // The agent may reregister between the requests.
  return (await isAwaited(request, agentId)) ? 'awaited' : taskWithId(request, frameworkId, id);
}

async function listTasks(request: MasterClient, text: string, frameworkId?: string): Promise<ObjectList<'task'>> {
  const parameters = { search: text, ...(frameworkId === undefined ? {} : { framework_id: frameworkId }) };
  // A complete id is found even if it is also a part of many others.
  const exact = await searchTasks(request, { ...parameters, task_id: text });
  const objects = exact.objects.filter(({ id }) => id === text);
  if (objects.length > 0) return { objects, hidden: 0, namesakes: 0 };
  const found = await searchTasks(request, parameters);
  if (found.hidden === 0) return found;
  // So is a complete name.
  const named = await searchTasks(request, { ...parameters, task_name: text });
  const others = found.objects.filter(({ name }) => name !== text);
  return { objects: [...named.objects, ...others], hidden: found.hidden, namesakes: named.hidden };
}

async function listFrameworks(request: MasterClient): Promise<ClusterObject[]> {
  const overview = (await request('/overview')) as Record<'frameworks' | 'completed_frameworks', FrameworkJson[]>;
  const objectOf = (record: FrameworkJson, isActive: boolean): ClusterObject => {
    return { kind: 'framework', id: record.id, name: record.name, isActive, record };
  };
  const active = overview.frameworks.map((record) => objectOf(record, true));
  const completed = overview.completed_frameworks.map((record) => objectOf(record, false));
  return [...active, ...completed];
}

async function listAgents(request: MasterClient, text: string): Promise<ClusterObject[]> {
  const [exact] = await readKnownAgents(request, text);
  const records = exact === undefined ? await readKnownAgents(request) : [exact];
  return records.map((record) => {
    return { kind: 'agent', id: record.id, name: record.hostname, isActive: record.active, record };
  });
}

async function listRoles(request: MasterClient): Promise<ClusterObject[]> {
  const records = await readRoles(request);
  return records.map((record) => ({ kind: 'role', id: record.name, name: record.name, isActive: true, record }));
}

/** Throws the errors of the client. With a framework, lists only its tasks. */
export async function listObjects(
  request: MasterClient,
  kinds: readonly ObjectKind[],
  text: string,
  frameworkId?: string,
): Promise<ObjectList> {
  if (frameworkId !== undefined) return listTasks(request, text, frameworkId);
  const [tasks, ...others] = await Promise.all([
    kinds.includes('task') ? listTasks(request, text) : NO_TASKS,
    kinds.includes('framework') ? listFrameworks(request) : [],
    kinds.includes('agent') ? listAgents(request, text) : [],
    kinds.includes('role') ? listRoles(request) : [],
  ]);
  return { ...tasks, objects: [...tasks.objects, ...others.flat()] };
}
