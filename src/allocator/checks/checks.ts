/** Checks of arguments. Each throws a MeteError with field, value and hint before anything changes. */
import { invalid, MeteError } from '../../base/errors.js';
import { validateRole } from '../../resources/role-name.js';
import type { AgentRecord } from '../agents/agent-record.js';
import { isList } from './basic-checks.js';
import type { FrameworkRecord } from '../model.js';
import type { AllocatorState } from '../state.js';

export { checkId, checkResources, checkTime, isList } from './basic-checks.js';

/** Checks a list of role names. Duplicates are allowed, since frameworks may send them in SUPPRESS and REVIVE. */
export function checkRoleNames(field: string, roles: readonly string[]): void {
  if (!isList(roles)) throw invalid(field, roles, 'it is not a list', 'give a list of role names');
  for (const role of roles) validateRole(role);
}

export function checkRoles(field: string, roles: readonly string[]): void {
  checkRoleNames(field, roles);
  if (new Set(roles).size !== roles.length) throw invalid(field, roles, 'it names a role twice', 'name each role once');
}

/** Beyond these limits a weighted share might not be a finite positive number. */
const MIN_WEIGHT = 1e-12;
const MAX_WEIGHT = 1e12;

/** Throws MeteError (INVALID_WEIGHT). */
export function checkWeight(role: string, weight: number): void {
  if (typeof weight === 'number' && weight >= MIN_WEIGHT && weight <= MAX_WEIGHT) return;
  throw new MeteError('INVALID_WEIGHT', {
    field: `weight of ${role}`,
    value: weight,
    reason: 'it is not a positive number in range',
    hint: `give a number from ${MIN_WEIGHT} to ${MAX_WEIGHT}`,
  });
}

export function agentOf(state: AllocatorState, id: string): AgentRecord {
  return state.agents.at(agentIndexOf(state, id, 'agentId'));
}

export function agentIndexOf(state: AllocatorState, id: string, field: string, guess?: number): number {
  const index = state.agents.indexOf(id, guess);
  if (index >= 0) return index;
  throw new MeteError('UNKNOWN_AGENT', {
    field,
    value: id,
    reason: 'unknown agent',
    hint: 'add the agent first',
  });
}

export function frameworkOf(state: AllocatorState, id: string): FrameworkRecord {
  const framework = state.frameworks.get(id);
  if (framework !== undefined) return framework;
  throw new MeteError('UNKNOWN_FRAMEWORK', {
    field: 'frameworkId',
    value: id,
    reason: 'unknown framework',
    hint: 'add the framework first',
  });
}

export function alreadyExists(field: string, id: string): MeteError {
  return new MeteError('ALREADY_EXISTS', {
    field,
    value: id,
    reason: 'it already exists',
    hint: 'remove it first, or update it',
  });
}
