/**
 * Tables of `mete agents`, `frameworks`, `tasks`, `offers`, `roles` and `state`: the endpoint of each, and how its JSON
 * response (with Mesos' field names) is converted to rows.
 */
import { AGENT_COLUMNS, AGENT_LISTS } from '../../columns/agents.js';
import { FRAMEWORK_COLUMNS, FRAMEWORK_LISTS, type FrameworkRow } from '../../columns/frameworks.js';
import { OFFER_COLUMNS, OFFER_LISTS } from '../../columns/offers.js';
import { ROLE_COLUMNS, ROLE_LISTS, type RoleRow } from '../../columns/roles.js';
import { TASK_COLUMNS, TASK_LISTS } from '../../columns/tasks.js';
import type { AgentListJson, OfferJson, TaskJson } from '../../../protocol/master-responses.js';
import { agentRows, agentTable, deviceKeys, type Rows } from './agent-list.js';
import { headingOf, scriptTable } from './columns.js';

type Json = Readonly<Record<string, unknown>>;

export interface View {
  readonly name: string;
  readonly summary: string;
  /** The endpoint of the master. */
  readonly path: string;
  /** One with all that the table shows and without tasks; Apache Mesos has none. */
  readonly shortPath?: string;
  readonly columns: readonly string[];
  /** Further columns, which only some masters have values for. */
  readonly moreColumns?: (response: Json) => readonly string[];
  readonly rows: (response: Json) => string[][];
  /** Another table for terminals of a width. */
  readonly forTerminal?: (response: Json, terminalColumns: number) => Rows;
}

function list(value: unknown): Json[] {
  return Array.isArray(value) ? (value as Json[]) : [];
}

function text(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function offersOf(response: Json): Json[] {
  if (response['offers'] !== undefined) return list(response['offers']);
  return list(response['frameworks']).flatMap((framework) => list(framework['offers']));
}

/** A summary of the master. */
function stateRows(response: Json): string[][] {
  const frameworks = list(response['frameworks']);
  const tasks = frameworks.flatMap((framework) => list(framework['tasks']));
  const started = new Date(Number(response['start_time']) * 1000);
  return [
    ['master', text(response['pid'])],
    ['id', text(response['id'])],
    ['version', text(response['version'])],
    ['started', Number.isNaN(started.getTime()) ? '' : started.toISOString()],
    ['agents', `${text(response['activated_slaves'])} active, ${text(response['unreachable_slaves'])} unreachable`],
    ['frameworks', `${frameworks.length}, ${list(response['completed_frameworks']).length} completed`],
    ['tasks', String(tasks.length)],
    ['offers', String(offersOf(response).length)],
  ];
}

const FRAMEWORKS = scriptTable(FRAMEWORK_COLUMNS, FRAMEWORK_LISTS.script);
const TASKS = scriptTable(TASK_COLUMNS, TASK_LISTS.script);
const OFFERS = scriptTable(OFFER_COLUMNS, OFFER_LISTS.script);
const ROLES = scriptTable(ROLE_COLUMNS, ROLE_LISTS.script);

export const VIEWS: readonly View[] = [
  {
    name: 'agents',
    summary: 'list agents with their resources',
    path: '/slaves',
    columns: AGENT_LISTS.script.map((key) => headingOf(AGENT_COLUMNS[key])),
    moreColumns: (response) =>
      deviceKeys(response as unknown as AgentListJson).map((key) => headingOf(AGENT_COLUMNS[key])),
    rows: (response) => agentRows(response as unknown as AgentListJson),
    forTerminal: (response, columns) => agentTable(response as unknown as AgentListJson, columns),
  },
  {
    name: 'frameworks',
    summary: 'list frameworks with their resources',
    path: '/frameworks',
    shortPath: '/overview',
    columns: FRAMEWORKS.columns,
    rows: ({ frameworks }) => FRAMEWORKS.rowsOf(list(frameworks) as unknown as readonly FrameworkRow[]),
  },
  {
    name: 'tasks',
    summary: 'list the latest tasks with their state',
    path: '/tasks?limit=1000',
    columns: TASKS.columns,
    rows: ({ tasks }) => TASKS.rowsOf(tasks as readonly TaskJson[]),
  },
  {
    name: 'offers',
    summary: 'list outstanding offers',
    path: '/frameworks',
    shortPath: '/offers',
    columns: OFFERS.columns,
    rows: (response) => OFFERS.rowsOf(offersOf(response) as unknown as readonly OfferJson[]),
  },
  {
    name: 'roles',
    summary: 'list roles with their weight and quota',
    path: '/roles',
    columns: ROLES.columns.slice(0, -1),
    moreColumns: ({ roles }) => (list(roles).some((role) => 'usage' in role) ? ROLES.columns.slice(-1) : []),
    rows: ({ roles }) => ROLES.rowsOf(list(roles) as unknown as readonly RoleRow[]),
  },
  {
    name: 'state',
    summary: 'show a summary of the cluster',
    path: '/state',
    columns: ['FIELD', 'VALUE'],
    rows: stateRows,
  },
];
