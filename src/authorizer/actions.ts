/**
 * The actions that can be authorized, each with its ACL and the kind of its objects. Names of actions, ACLs and objects
 * are those of Mesos (authorizer.proto and acls.proto of 1.11), so that its ACL files work unchanged.
 */

/**
 * How objects are matched. `name`: exact match. `role`: exact match, and `a/%` matches all roles (or secrets) below
 * `a`. `path`: exact match against a fixed list of paths. `any`: the action has no named objects, so a rule can only
 * use ANY or NONE. `range`: an integer, matched against values such as `5` and `1..10`.
 */
export type ObjectKind = 'name' | 'role' | 'path' | 'any' | 'range';

/** A value of the kind `range`. */
export const RANGE = /^(\d{1,15})(?:\.\.(\d{1,15}))?$/;

interface ActionRow {
  readonly list: string;
  /** Name of the objects field in a rule, beside `principals`. */
  readonly objects: string;
  readonly kind: ObjectKind;
}

function row<const L extends string>(list: L, objects: string, kind: ObjectKind): ActionRow & { readonly list: L } {
  return { list, objects, kind };
}

export const ACTIONS = {
  REGISTER_FRAMEWORK: row('register_frameworks', 'roles', 'role'),
  /** Users of the operating system. */
  RUN_TASK: row('run_tasks', 'users', 'name'),
  TEARDOWN_FRAMEWORK: row('teardown_frameworks', 'framework_principals', 'name'),
  RESERVE_RESOURCES: row('reserve_resources', 'roles', 'role'),
  UNRESERVE_RESOURCES: row('unreserve_resources', 'reserver_principals', 'name'),
  CREATE_VOLUME: row('create_volumes', 'roles', 'role'),
  DESTROY_VOLUME: row('destroy_volumes', 'creator_principals', 'name'),
  RESIZE_VOLUME: row('resize_volumes', 'roles', 'role'),
  CREATE_BLOCK_DISK: row('create_block_disks', 'roles', 'role'),
  DESTROY_BLOCK_DISK: row('destroy_block_disks', 'roles', 'role'),
  CREATE_MOUNT_DISK: row('create_mount_disks', 'roles', 'role'),
  DESTROY_MOUNT_DISK: row('destroy_mount_disks', 'roles', 'role'),
  DESTROY_RAW_DISK: row('destroy_raw_disks', 'roles', 'role'),
  GET_QUOTA: row('get_quotas', 'roles', 'role'),
  UPDATE_QUOTA: row('update_quotas', 'roles', 'role'),
  UPDATE_WEIGHT: row('update_weights', 'roles', 'role'),
  VIEW_ROLE: row('view_roles', 'roles', 'role'),
  VIEW_FRAMEWORK: row('view_frameworks', 'users', 'name'),
  VIEW_TASK: row('view_tasks', 'users', 'name'),
  VIEW_EXECUTOR: row('view_executors', 'users', 'name'),
  VIEW_CONTAINER: row('view_containers', 'users', 'name'),
  VIEW_FLAGS: row('view_flags', 'flags', 'any'),
  GET_ENDPOINT_WITH_PATH: row('get_endpoints', 'paths', 'path'),
  ACCESS_SANDBOX: row('access_sandboxes', 'users', 'name'),
  ACCESS_MESOS_LOG: row('access_mesos_logs', 'logs', 'any'),
  SET_LOG_LEVEL: row('set_log_level', 'level', 'any'),
  REGISTER_AGENT: row('register_agents', 'agents', 'any'),
  UPDATE_MAINTENANCE_SCHEDULE: row('update_maintenance_schedules', 'machines', 'any'),
  GET_MAINTENANCE_SCHEDULE: row('get_maintenance_schedules', 'machines', 'any'),
  START_MAINTENANCE: row('start_maintenances', 'machines', 'any'),
  STOP_MAINTENANCE: row('stop_maintenances', 'machines', 'any'),
  GET_MAINTENANCE_STATUS: row('get_maintenance_statuses', 'machines', 'any'),
  DRAIN_AGENT: row('drain_agents', 'agents', 'any'),
  DEACTIVATE_AGENT: row('deactivate_agents', 'agents', 'any'),
  REACTIVATE_AGENT: row('reactivate_agents', 'agents', 'any'),
  MARK_AGENT_GONE: row('mark_agents_gone', 'agents', 'any'),
  /**
   * Nested containers need two permissions: for the user of the parent's executor, and for the user of the container.
   */
  LAUNCH_NESTED_CONTAINER: row('launch_nested_containers_under_parent_with_user', 'users', 'name'),
  LAUNCH_NESTED_CONTAINER_AS_USER: row('launch_nested_containers_as_user', 'users', 'name'),
  LAUNCH_NESTED_CONTAINER_SESSION: row('launch_nested_container_sessions_under_parent_with_user', 'users', 'name'),
  LAUNCH_NESTED_CONTAINER_SESSION_AS_USER: row('launch_nested_container_sessions_as_user', 'users', 'name'),
  ATTACH_CONTAINER_INPUT: row('attach_containers_input', 'users', 'name'),
  ATTACH_CONTAINER_OUTPUT: row('attach_containers_output', 'users', 'name'),
  KILL_NESTED_CONTAINER: row('kill_nested_containers', 'users', 'name'),
  WAIT_NESTED_CONTAINER: row('wait_nested_containers', 'users', 'name'),
  REMOVE_NESTED_CONTAINER: row('remove_nested_containers', 'users', 'name'),
  LAUNCH_STANDALONE_CONTAINER: row('launch_standalone_containers', 'users', 'any'),
  KILL_STANDALONE_CONTAINER: row('kill_standalone_containers', 'users', 'any'),
  WAIT_STANDALONE_CONTAINER: row('wait_standalone_containers', 'users', 'any'),
  REMOVE_STANDALONE_CONTAINER: row('remove_standalone_containers', 'users', 'any'),
  VIEW_STANDALONE_CONTAINER: row('view_standalone_containers', 'users', 'any'),
  MODIFY_RESOURCE_PROVIDER_CONFIG: row('modify_resource_provider_configs', 'resource_providers', 'any'),
  MARK_RESOURCE_PROVIDER_GONE: row('mark_resource_providers_gone', 'resource_providers', 'any'),
  VIEW_RESOURCE_PROVIDER: row('view_resource_providers', 'resource_providers', 'any'),
  PRUNE_IMAGES: row('prune_images', 'images', 'any'),
  /** Not in Mesos: roles in whose containers an operator may run commands, as `mete exec` does. */
  RUN_COMMAND: row('run_commands', 'roles', 'role'),
  /** Not in Mesos: secrets of agents that the tasks of a framework may reference. */
  USE_SECRET: row('use_secrets', 'secrets', 'role'),
  /** Not in Mesos: priorities above 0 that jobs, demands and tasks may have. */
  SET_PRIORITY: row('set_priorities', 'priorities', 'range'),
  /** Not in Mesos: roles whose jobs a principal may see, change and take over, regardless of their owner. */
  MANAGE_JOBS: row('manage_jobs', 'roles', 'role'),
  /** Not in Mesos: roles whose jobs a principal may see with their tasks, history and sandboxes. */
  READ_JOBS: row('read_jobs', 'roles', 'role'),
  /** Not in Mesos: roles in which the two lists above also cover frameworks, volumes and `mete exec`. */
  SHARE_ROLE: row('share_roles', 'roles', 'role'),
} as const;

export type Action = keyof typeof ACTIONS;
export type ListName = (typeof ACTIONS)[Action]['list'];

export const ALL_ACTIONS = Object.keys(ACTIONS) as readonly Action[];

/** `permissive` does not grant these, so that ACLs from before their lists permit nothing new. */
export const ONLY_BY_RULE: ReadonlySet<Action> = new Set(['MANAGE_JOBS', 'READ_JOBS', 'SHARE_ROLE'] as const);

/**
 * The action whose rules decide about another one that has none. So a command that an operator runs on an agent needs
 * the same permissions as a task with its user and role.
 */
export const INSTEAD: { readonly [A in Action]?: Action } = {
  RUN_COMMAND: 'REGISTER_FRAMEWORK',
  LAUNCH_NESTED_CONTAINER_AS_USER: 'RUN_TASK',
  LAUNCH_NESTED_CONTAINER_SESSION_AS_USER: 'RUN_TASK',
};

/** Paths that GET_ENDPOINT_WITH_PATH can authorize, without `/master` or `/slave(1)`. */
export const AUTHORIZABLE_PATHS: readonly string[] = [
  '/containers',
  '/containerizer/debug',
  '/files/debug',
  '/logging/toggle',
  '/metrics/snapshot',
  '/monitor/statistics',
];
