/** Names and ids from the cluster that complete a word. Every request returns a bounded number of objects. */
import { resourceText } from '../../columns/column.js';
import type { FrameworkJson, RoleJson, TaskJson, AgentListJson } from '../../../protocol/master-responses.js';
import { listJobs } from '../lookup/job-list.js';
import type { ObjectKind } from '../lookup/records.js';
import type { MasterClient } from '../master-client.js';
import { shortIdsAmong } from '../../columns/ids.js';
import { knownAgents } from '../../columns/known-agents.js';

export interface Candidate {
  readonly value: string;
  readonly about?: string;
}

/** Maximum number of objects of a kind. */
const MAX_OBJECTS = 200;
/** The master also finds jobs that have the typed text elsewhere than at the start of their name. */
const SEARCHED_JOBS = 2000;

type Named = readonly [id: string, name: string, about: string];

/**
 * Each object by its name if only it has that name, else by the shortest id. What was typed selects the form: the
 * look-up accepts all of them.
 */
function candidatesOf(objects: readonly Named[], typed: string): Candidate[] {
  const counts = new Map<string, number>();
  for (const [, name] of objects) counts.set(name, (counts.get(name) ?? 0) + 1);
  const shortId = shortIdsAmong(objects.map(([id]) => id));
  return objects.flatMap(([id, name, about]) => {
    const forms = [...(counts.get(name) === 1 && name !== '' ? [name] : []), shortId(id), id];
    const value = forms.find((form) => form.startsWith(typed));
    return value === undefined ? [] : [{ value, about: value === name ? about : `${name} ${about}`.trim() }];
  });
}

function queryOf(typed: string): string {
  return new URLSearchParams({ search: typed, limit: String(MAX_OBJECTS) }).toString();
}

/** Tasks that run; if there are none, and `ended`, those that have ended. */
async function tasks(request: MasterClient, typed: string, ended: boolean): Promise<Candidate[]> {
  const read = async (list: string): Promise<Candidate[]> => {
    const response = (await request(`/tasks/${list}?${queryOf(typed)}`)) as { tasks: TaskJson[] };
    const found = response.tasks.filter(({ id }) => id.startsWith(typed));
    return found.map(({ id, name, state }) => ({ value: id, about: name === id ? state : `${name} ${state}` }));
  };
  const running = await read('active');
  return running.length > 0 || !ended ? running : read('completed');
}

async function frameworks(request: MasterClient, typed: string): Promise<Candidate[]> {
  const { frameworks: all } = (await request('/overview')) as { frameworks: FrameworkJson[] };
  const objects = all.map(({ id, name, tasks: counts }): Named => {
    return [id, name, `${counts.TASK_RUNNING ?? 0} running tasks`];
  });
  return candidatesOf(objects, typed).slice(0, MAX_OBJECTS);
}

async function agents(request: MasterClient, typed: string): Promise<Candidate[]> {
  const lists = (await request(`/slaves?${queryOf(typed)}`)) as AgentListJson;
  return candidatesOf(
    knownAgents(lists).map(({ id, hostname, resources }) => [id, hostname, resourceText(resources)]),
    typed,
  );
}

async function roles(request: MasterClient, typed: string): Promise<Candidate[]> {
  const { roles: all } = (await request('/roles')) as { roles: RoleJson[] };
  const found = all.filter(({ name }) => name.startsWith(typed)).slice(0, MAX_OBJECTS);
  return found.map(({ name, weight }) => ({ value: name, about: `weight ${weight}` }));
}

/** Throws the errors of the client. */
export async function jobNames(request: MasterClient, typed: string): Promise<Candidate[]> {
  const { jobs } = await listJobs(request, { search: typed, limit: SEARCHED_JOBS });
  const found = jobs.filter(({ name }) => name.startsWith(typed)).slice(0, MAX_OBJECTS);
  return found.map(({ name, state }) => ({ value: name, about: state }));
}

/** Throws the errors of the client. `ended`: whether tasks that have ended are of use. */
export async function namesInCluster(
  request: MasterClient,
  kinds: readonly ObjectKind[],
  typed: string,
  ended: boolean,
): Promise<Candidate[]> {
  const lists = await Promise.all([
    kinds.includes('task') ? tasks(request, typed, ended) : [],
    kinds.includes('framework') ? frameworks(request, typed) : [],
    kinds.includes('agent') ? agents(request, typed) : [],
    kinds.includes('role') ? roles(request, typed) : [],
  ]);
  return lists.flat();
}
