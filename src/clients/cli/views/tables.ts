/**
 * Tables of `mete agents`, `frameworks`, `tasks`, `offers`, `roles` and `state`: the endpoint of each, and how its JSON
 * response (with Mesos' field names) is converted to rows.
 */
import type { Fields } from '../../../base/fields.js';
import { FRAMEWORK_COLUMNS, FRAMEWORK_LISTS, type FrameworkRow } from '../../columns/frameworks.js';
import { electionProblems, MASTER_COLUMNS, MASTER_LIST } from '../../columns/masters.js';
import { OFFER_COLUMNS, OFFER_LISTS } from '../../columns/offers.js';
import { ROLE_COLUMNS, ROLE_LISTS, type RoleRow } from '../../columns/roles.js';
import { TASK_COLUMNS, TASK_LISTS } from '../../columns/tasks.js';
import type {
  AgentListJson,
  MasterJson,
  OfferJson,
  OverviewFields,
  TaskJson,
} from '../../../protocol/master-responses.js';
import type { TerminalSize } from '../table.js';
import { agentRows, agentTable, conflictNotes } from './agent-list.js';
import { type Rows, scriptTable } from './columns.js';

export interface View {
  readonly name: string;
  readonly summary: string;
  /** The endpoint of the master. */
  readonly path: string;
  /** One with all that the table shows and without tasks; Apache Mesos has none. */
  readonly shortPath?: string;
  readonly table: (response: Fields, terminal: TerminalSize) => Rows;
  /** Problems that the table does not show; printed on stderr. */
  readonly notes?: (response: Fields) => string[];
}

function list<Row = Fields>(value: unknown): Row[] {
  return Array.isArray(value) ? (value as Row[]) : [];
}

function text(value: unknown): string {
  if (value === undefined || value === null) return '';
  return typeof value === 'string' ? value : JSON.stringify(value);
}

function offersOf(response: Fields): OfferJson[] {
  if (response['offers'] !== undefined) return list(response['offers']);
  return list(response['frameworks']).flatMap((framework) => list<OfferJson>(framework['offers']));
}

/** The numbers of active agents, unreachable agents, tasks and offers, from `/overview` or from `/state`. */
function countsOf(response: Fields): unknown[] {
  if (response['agents'] === undefined) {
    const tasks = list(response['frameworks']).flatMap((framework) => list(framework['tasks']));
    return [response['activated_slaves'], response['unreachable_slaves'], tasks.length, offersOf(response).length];
  }
  const { agents, tasks, offers } = response as unknown as OverviewFields;
  const active = tasks.TASK_STAGING + tasks.TASK_STARTING + tasks.TASK_RUNNING + tasks.TASK_KILLING;
  return [agents.active, agents.unreachable, active, offers];
}

/** A summary of the master. */
function stateRows(response: Fields): string[][] {
  const frameworks = list(response['frameworks']);
  const [active, unreachable, tasks, offers] = countsOf(response);
  const started = new Date(Number(response['start_time']) * 1000);
  return [
    ['master', text(response['pid'])],
    ['id', text(response['id'])],
    ['version', text(response['version'])],
    ['started', Number.isNaN(started.getTime()) ? '' : started.toISOString()],
    ['agents', `${text(active)} active, ${text(unreachable)} unreachable`],
    ['frameworks', `${frameworks.length}, ${list(response['completed_frameworks']).length} completed`],
    ['tasks', text(tasks)],
    ['offers', text(offers)],
  ];
}

function agentList(response: Fields, { isTerminal, columns }: TerminalSize): Rows {
  const lists = response as unknown as AgentListJson;
  return isTerminal ? agentTable(lists, columns) : agentRows(lists);
}

function roleTable({ roles }: Fields): Rows {
  const hasUsage = list(roles).some((role) => 'usage' in role);
  const keys = ROLE_LISTS.script.filter((key) => key !== 'usage' || hasUsage);
  return scriptTable(ROLE_COLUMNS, keys, list<RoleRow>(roles));
}

export const VIEWS: readonly View[] = [
  {
    name: 'agents',
    summary: 'list agents with their resources',
    path: '/slaves',
    table: agentList,
    notes: (response) => conflictNotes(response as unknown as AgentListJson),
  },
  {
    name: 'frameworks',
    summary: 'list frameworks with their resources',
    path: '/frameworks',
    shortPath: '/overview',
    table: ({ frameworks }) => scriptTable(FRAMEWORK_COLUMNS, FRAMEWORK_LISTS.script, list<FrameworkRow>(frameworks)),
  },
  {
    name: 'tasks',
    summary: 'list the latest tasks with their state',
    path: '/tasks?limit=1000',
    table: ({ tasks }) => scriptTable(TASK_COLUMNS, TASK_LISTS.script, tasks as readonly TaskJson[]),
  },
  {
    name: 'offers',
    summary: 'list outstanding offers',
    path: '/frameworks',
    shortPath: '/offers',
    table: (response) => scriptTable(OFFER_COLUMNS, OFFER_LISTS.script, offersOf(response)),
  },
  {
    name: 'masters',
    summary: 'list the leader and the standby masters',
    path: '/masters',
    table: ({ masters }) => scriptTable(MASTER_COLUMNS, MASTER_LIST, list<MasterJson>(masters)),
    notes: electionProblems,
  },
  {
    name: 'roles',
    summary: 'list roles with their weight and quota',
    path: '/roles',
    table: roleTable,
  },
  {
    name: 'state',
    summary: 'show a summary of the cluster',
    path: '/state',
    shortPath: '/overview',
    table: (response) => ({ columns: ['FIELD', 'VALUE'], rows: stateRows(response) }),
  },
];
