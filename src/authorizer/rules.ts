/**
 * The rules of each action, in the order in which they are tried: that of the operators, the action's list, and those of
 * the teams. So a list makes exceptions for the members of teams, and nothing restricts an operator.
 */
import type { Acls, Entity, Rule } from './acls.js';
import { type Action, ACTIONS, ALL_ACTIONS, INSTEAD } from './actions.js';
import { TASK_USER } from '../base/task-user.js';
import type { Team } from './teams.js';

export interface SourcedRule extends Rule {
  /** Its place in the ACL file: `operators`, `teams.ads` or `run_tasks[0]`. */
  readonly source: string;
}

const ANY: Entity = { type: 'ANY' };

function some(values: readonly string[]): Entity {
  return { type: 'SOME', values: [...new Set(values)] };
}

function below(role: string): string[] {
  if (role === '*') return [];
  return [role.endsWith('/%') ? role : `${role}/%`];
}

const ownRoles = ({ roles }: Team): Entity => some(roles.flatMap((role) => [role, ...below(role)]));
const ownSecrets = ({ roles }: Team): Entity => some(roles.flatMap(below));
const taskUser = (): Entity => some([TASK_USER]);
const all = (): Entity => ANY;

/** The actions of a team's members, with their objects. */
const OF_MEMBERS: { readonly [A in Action]?: (team: Team) => Entity } = {
  REGISTER_FRAMEWORK: ownRoles,
  READ_JOBS: ownRoles,
  MANAGE_JOBS: ownRoles,
  SHARE_ROLE: ownRoles,
  RUN_COMMAND: ownRoles,
  RESERVE_RESOURCES: ownRoles,
  CREATE_VOLUME: ownRoles,
  RESIZE_VOLUME: ownRoles,
  USE_SECRET: ownSecrets,

  // A role is shown with its volumes, whose ids contain the names of jobs.
  VIEW_ROLE: ownRoles,

  RUN_TASK: taskUser,
  VIEW_FRAMEWORK: taskUser,
  VIEW_TASK: taskUser,
  VIEW_EXECUTOR: taskUser,
  VIEW_CONTAINER: taskUser,
  ACCESS_SANDBOX: taskUser,
  LAUNCH_NESTED_CONTAINER_SESSION: taskUser,
  LAUNCH_NESTED_CONTAINER_SESSION_AS_USER: taskUser,
  ATTACH_CONTAINER_INPUT: taskUser,
  ATTACH_CONTAINER_OUTPUT: taskUser,
  WAIT_NESTED_CONTAINER: taskUser,

  // The agent's responses have only the containers that the principal may view.
  GET_ENDPOINT_WITH_PATH: () => some(['/containers', '/monitor/statistics']),
  GET_QUOTA: all,
  GET_MAINTENANCE_SCHEDULE: all,
  GET_MAINTENANCE_STATUS: all,
};

function isEmpty(entity: Entity): boolean {
  return entity.type === 'SOME' && entity.values.length === 0;
}

function listedRules({ lists }: Acls, action: Action): SourcedRule[] {
  const hasList = lists[ACTIONS[action].list] !== undefined;
  const { list } = ACTIONS[hasList ? action : (INSTEAD[action] ?? action)];
  return (lists[list] ?? []).map((rule, index) => ({ ...rule, source: `${list}[${index}]` }));
}

function rulesOfTeams({ teams = {} }: Acls, action: Action): SourcedRule[] {
  const objectsOf = OF_MEMBERS[action];
  if (objectsOf === undefined) return [];

  return Object.entries(teams).map(([name, team]) => ({
    principals: some(team.members),
    objects: objectsOf(team),
    source: `teams.${name}`,
  }));
}

export function rulesOf(acls: Acls, action: Action): SourcedRule[] {
  const ofOperators = { principals: some(acls.operators ?? []), objects: ANY, source: 'operators' };
  const rules = [ofOperators, ...listedRules(acls, action), ...rulesOfTeams(acls, action)];
  return rules.filter(({ principals, objects }) => !isEmpty(principals) && !isEmpty(objects));
}

/** ACLs that have the rules of teams and operators in their lists, where agents of all releases find them. */
export function asLists(acls: Acls): Acls {
  if (acls.teams === undefined && acls.operators === undefined) return acls;

  const lists = ALL_ACTIONS.map((action) => [ACTIONS[action].list, rulesOf(acls, action)] as const);
  return { permissive: acls.permissive, lists: Object.fromEntries(lists) };
}
