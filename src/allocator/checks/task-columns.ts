/** Checks and reads tasks that are given as columns. */
import { invalid } from '../../base/errors.js';
import { describeBare } from '../../resources/descriptor.js';
import { type Lot, makeLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { NO_ITEMS } from '../../resources/sets.js';
import type { EndedTasks, LaunchedTasks, TaskColumns } from '../model.js';
import { checkId, checkResources } from './basic-checks.js';
import { checkObject, checkText } from './input-checks.js';

/** Stands for a task without a port. */
export const NO_PORT = -1;

const PORTS = describeBare('ports', 'RANGES');

/** Checks the columns of launched tasks. `answerRows` checks later that the row numbers exist. */
export function checkLaunchedTasks(tasks: LaunchedTasks): void {
  checkTasks(tasks);
  checkColumn('rows', tasks.rows, tasks.resources.length);
}

export function checkEndedTasks(tasks: EndedTasks): void {
  checkTasks(tasks);
  checkNames('frameworkIds', tasks.frameworkIds, tasks.resources.length, checkId);
  checkNames('agentIds', tasks.agentIds, tasks.resources.length, checkId);
  checkNames('roles', tasks.roles, tasks.resources.length, checkText);
}

/** Returns the resources of one task, including its port. */
export function taskAt(tasks: TaskColumns, task: number): Resources {
  return withPort(tasks.resources[task]!, portAt(tasks, task));
}

export function portAt({ ports }: TaskColumns, task: number): number {
  return ports?.[task] ?? NO_PORT;
}

export function portLot(port: number): Lot {
  return makeLot(PORTS, 0, [port, port], NO_ITEMS, 1);
}

/** Whether a port would be a new, last lot of these resources. The usual names sort before `ports`. */
export function sortsBeforePorts({ lots }: Resources): boolean {
  return lots.length > 0 && lots[lots.length - 1]!.descriptor.key < PORTS.key;
}

/** Adds one unreserved port, unless it is -1. */
export function withPort(resources: Resources, port: number): Resources {
  if (port === NO_PORT) return resources;

  const lot = portLot(port);
  return sortsBeforePorts(resources)
    ? Resources.ofNormal([...resources.lots, lot])
    : resources.plus(Resources.ofNormal([lot]));
}

export function checkPort(field: string, port: unknown): void {
  if (!isPort(port)) throw invalid(field, port, 'it is not a port', 'give an integer from 0 on, or -1 for no port');
}

function isPort(port: unknown): boolean {
  return Number.isSafeInteger(port) && (port as number) >= NO_PORT;
}

function checkTasks(tasks: TaskColumns): void {
  const { resources, ports } = objectOf(tasks);
  checkColumn('resources', resources);
  if (ports !== undefined) checkColumn('ports', ports, resources.length);

  // Test first and call the check only on failure, so that no field name is built for valid tasks.
  for (let task = 0; task < resources.length; task++) {
    if (!(resources[task] instanceof Resources)) checkResources(`tasks.resources[${task}]`, resources[task]!);
    if (ports !== undefined && !isPort(ports[task])) checkPort(`tasks.ports[${task}]`, ports[task]);
  }
}

function objectOf(tasks: TaskColumns): TaskColumns {
  checkObject('tasks', tasks);
  return tasks;
}

function checkNames(
  name: string,
  column: ArrayLike<string>,
  length: number,
  check: (field: string, value: string) => void,
): void {
  checkColumn(name, column, length);
  for (let task = 0; task < length; task++) {
    if (typeof column[task] !== 'string' || column[task] === '') check(`tasks.${name}[${task}]`, column[task]!);
  }
}

function checkColumn(name: string, column: ArrayLike<unknown>, length?: number): void {
  if (!isListLike(column)) throw invalid(`tasks.${name}`, column, 'it is not a list', 'give one entry for each task');
  if (length === undefined || column.length === length) return;

  const reason = `tasks.resources has ${length} entries`;
  throw invalid(`tasks.${name}.length`, column.length, reason, 'give one entry for each task');
}

/** Whether an argument is an array or a typed array; callers may not be type-checked. */
export function isListLike(value: ArrayLike<unknown> | null | undefined): boolean {
  return typeof value === 'object' && value !== null && Number.isInteger(value.length) && value.length >= 0;
}
