/**
 * Checks the arguments that describe agents. These checks read each field directly, because thousands of agents may be
 * added at once, and the table-driven `checkFields` takes several times as long.
 */
import { invalid } from '../../base/errors.js';
import type { Used } from '../model.js';
import {
  type Check,
  checkAttribute,
  checkDomain,
  checkFlag,
  checkIdOf,
  checkList,
  checkObject,
  checkResourcesOf,
  checkRole,
  checkText,
  checkTexts,
  checkWindow,
  type Fields,
} from './input-checks.js';

const UPDATE_FIELDS = ['total', 'attributes', 'capabilities', 'hostname', 'domain'];

function checkOptional(field: string, value: unknown, check: Check): void {
  if (value !== undefined) check(field, value);
}

const checkAttributes: Check = (field, value) => checkList(field, value, checkAttribute);

function checkDescription({ attributes, capabilities, hostname, domain }: Fields): void {
  checkOptional('attributes', attributes, checkAttributes);
  checkOptional('capabilities', capabilities, checkTexts);
  checkOptional('hostname', hostname, checkText);
  checkOptional('domain', domain, checkDomain);
}

export function checkAgentUpdate(update: unknown): void {
  checkObject('update', update);
  checkOptional('total', update['total'], checkResourcesOf);
  checkDescription(update);
}

/** Checks an update of several agents. Also rejects an object without any update field, such as a `Resources` value. */
export function checkBatchUpdate(update: object): void {
  checkAgentUpdate(update);
  const keys = Object.keys(update);
  if (keys.length > 0 && !UPDATE_FIELDS.some((field) => field in update)) {
    throw invalid('update', update, 'it has no field of an update', `give some of ${UPDATE_FIELDS.join(', ')}`);
  }
}

export function checkAgentOptions(options: unknown): void {
  checkObject('agent', options);
  const { total, unavailability, used, active } = options;
  checkResourcesOf('total', total);
  checkDescription(options);
  checkOptional('unavailability', unavailability, checkWindow);
  if (used !== undefined) checkUses(used);
  checkOptional('active', active, checkFlag);
}

export function checkAgentIds(ids: unknown): asserts ids is readonly string[] {
  if (!Array.isArray(ids) || !areIds(ids)) checkList('ids', ids, checkIdOf);
}

function isId(id: unknown): boolean {
  return typeof id === 'string' && id !== '';
}

/** Whether all items are ids. The loop uses indexes because `every` would skip the holes of a sparse array. */
function areIds(ids: readonly unknown[]): boolean {
  for (let i = 0; i < ids.length; i++) if (!isId(ids[i])) return false;
  return true;
}

export function checkAgentBatch(batch: unknown): void {
  checkObject('batch', batch);
  const { ids, hostnames, attributeLists, used, ...common } = batch;
  checkAgentIds(ids);
  checkAgentOptions(common);
  if (common['hostname'] !== undefined) {
    throw invalid('hostname', common['hostname'], 'a batch has no such field', 'give hostnames, one for each id');
  }
  if (hostnames !== undefined) checkTexts('hostnames', columnOf('hostnames', hostnames, ids.length));
  if (attributeLists !== undefined) {
    if (common['attributes'] !== undefined) {
      throw invalid('attributes', common['attributes'], 'the batch also has attributeLists', 'give one of them');
    }
    checkList('attributeLists', columnOf('attributeLists', attributeLists, ids.length), checkAttributes);
  }
  if (used === undefined) return;
  if (!Array.isArray(columnOf('used', used, ids.length))) checkList('used', used, checkUseList);
  checkUseColumn(used as readonly unknown[]);
}

const checkUseList: Check = (field, list) => checkList(field, list, checkUse);

/**
 * Checks the `used` list of each agent. If a list differs from the previous one only in its framework id, as most do,
 * only that id is checked.
 */
function checkUseColumn(column: readonly unknown[]): void {
  let last: Used | undefined;
  for (let at = 0; at < column.length; at++) {
    const list = column[at];
    if (Array.isArray(list) && list.length === 0) continue;
    const only = Array.isArray(list) && list.length === 1 ? (list[0] as Used | undefined) : undefined;
    const isLikeLast = last !== undefined && only?.role === last.role && only.resources === last.resources;
    if (!isLikeLast || !isId(only.frameworkId)) checkUseList(`used[${at}]`, list);
    last = only;
  }
}

function columnOf(field: string, column: unknown, length: number): unknown {
  if (!Array.isArray(column) || column.length === length) return column;
  throw invalid(`${field}.length`, column.length, `there are ${length} ids`, 'give one item for each id');
}

export function checkUses(used: unknown): void {
  checkList('used', used, checkUse);
}

const checkUse: Check = (field, value) => {
  checkObject(field, value);
  const { frameworkId, role, resources } = value;
  checkIdOf(fieldOf(field, 'frameworkId'), frameworkId);
  checkRole(fieldOf(field, 'role'), role);
  checkResourcesOf(fieldOf(field, 'resources'), resources);
};

function fieldOf(path: string, name: string): string {
  return path === '' ? name : `${path}.${name}`;
}
