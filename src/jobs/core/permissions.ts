/**
 * What the identity of a job permits. A job that the master refuses keeps its running instances, but starts no others
 * and has no demand. The framework joins only the roles of jobs that may start, so one refused job does not stop the
 * other jobs of its principal.
 */
import { cached } from '../../base/cached.js';
import type { FrameworkInfo } from '../../protocol/messages/framework.js';
import { labelsOfUsers, usersInLabels } from '../../protocol/job-identity.js';
import { call } from '../../framework/driver/core/calls.js';
import { rolesOf } from '../../framework/driver/core/scheduler-state.js';
import type { ControllerEffects } from './events.js';
import { type ControllerState, isOver, isStartable, type Job, roleOf } from './state.js';
import { TIMERS } from './timers.js';

/**
 * Every update of a framework is sent to its agents. So it stays in this many roles without jobs, which may soon have
 * one again, and leaves more of them together, after a delay.
 */
const SPARE_ROLES = 8;
const ROLE_CHECK_MS = 2000;

/** Asks the master's policy about these jobs again. */
export function checkPermissions(state: ControllerState, jobs: Iterable<Job>): void {
  for (const job of jobs) {
    const refusal = state.refusalOf(job.stored);
    if (refusal === job.refusal) continue;
    job.refusal = refusal;
    state.changedDemand.add(job);
  }
}

/** A service on every agent keeps places, also while all its agents are away. */
function mayNeedResources(job: Job): boolean {
  return !isOver(job) || (job.stored.spec.everyAgent === true && job.stored.stopped !== true);
}

/** The roles in which these jobs may start instances. */
export function rolesInUse(jobs: Iterable<Job>): string[] {
  return [...new Set([...jobs].filter((job) => isStartable(job) && mayNeedResources(job)).map(roleOf))];
}

/** The users of these jobs. `usual`: the user of the framework. */
export function usersOf(jobs: Iterable<Job>, usual: string): string[] {
  return [...new Set([...jobs].map(({ stored }) => stored.spec.user ?? usual))];
}

const joinedBy = cached((info: FrameworkInfo) => ({
  roles: new Set(rolesOf(info)),
  users: new Set(usersInLabels(info)),
}));

/**
 * Adds the roles and users of these jobs to the framework. If reloaded ACLs forbid a former role, the master rejects
 * the update, and the controller subscribes again with the roles in use.
 */
export function joinRoles(state: ControllerState, jobs: Iterable<Job>, effects: ControllerEffects): void {
  const { driver, user } = state;
  const joined = joinedBy(driver.frameworkInfo);
  const newRoles = rolesInUse(jobs).filter((role) => !joined.roles.has(role));
  const newUsers = usersOf(jobs, user).filter((name) => !joined.users.has(name));
  if (newRoles.length + newUsers.length === 0) return;

  const roles = [...joined.roles, ...newRoles];
  const labels = labelsOfUsers(new Set([...joined.users, ...newUsers]));
  updateFramework(state, { roles, labels }, effects);
  awaitRoleCheck(state, effects);

  // A role without a stated demand would be offered all that is free.
  const demand = Object.fromEntries(newRoles.map((role) => [role, []]));
  if (newRoles.length > 0) call(driver, { type: 'REVIVE', demand }, effects);
}

/** Call it when a role may have lost its last job: a job was removed, or has another role now. */
export function awaitRoleCheck(state: ControllerState, effects: ControllerEffects): void {
  if (state.isRoleCheckDue === true || joinedBy(state.driver.frameworkInfo).roles.size <= SPARE_ROLES) return;

  state.isRoleCheckDue = true;
  effects.push({ type: 'SetTimer', timer: TIMERS.roles, atMs: state.nowMs + ROLE_CHECK_MS });
}

/** Leaves the roles without jobs. A job keeps a former role until its requests there are withdrawn. */
export function leaveRoles(state: ControllerState, effects: ControllerEffects): void {
  state.isRoleCheckDue = false;
  const used = new Set([...state.jobs.values()].map(roleOf));
  for (const { placement } of state.changedDemand) for (const { role } of placement.stated) used.add(role);

  const joined = rolesOf(state.driver.frameworkInfo);
  const roles = joined.filter((role) => used.has(role));
  if (joined.length - roles.length > SPARE_ROLES) updateFramework(state, { roles }, effects);
}

function updateFramework(
  { driver }: ControllerState,
  fields: Partial<FrameworkInfo>,
  effects: ControllerEffects,
): void {
  const { frameworkInfo: before, frameworkId: id } = driver;
  const frameworkInfo = { ...before, ...(id === null ? {} : { id }), ...fields };
  call(driver, { type: 'UPDATE_FRAMEWORK', frameworkInfo }, effects);
}
