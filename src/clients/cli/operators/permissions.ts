/** `mete permissions`: what a principal may do, by the ACLs of the master or by a file. */
import { readAcls } from '../../../authorizer/acls.js';
import type { ListName } from '../../../authorizer/actions.js';
import { type PermissionJson, type PermissionsJson, permissionsOf } from '../../../authorizer/permissions.js';
import { readJsonFile } from '../../../platform/settings/text-file.js';
import { clientOf, type ShowFlags } from '../client-flags.js';
import type { CommandContext } from '../context.js';
import { printableCell, printTable } from '../table.js';
import { principalOf } from './own-principal.js';

export interface PermissionFlags extends ShowFlags {
  readonly acls?: string;
}

/** Lists with the same text share a row if one rule decides them. Other lists are shown by their names. */
const ACTIVITIES: { readonly [L in ListName]?: string } = {
  register_frameworks: 'submit work in roles',
  run_tasks: 'run tasks as users',
  teardown_frameworks: 'end the work of principals',
  reserve_resources: 'reserve for roles',
  create_volumes: 'create volumes for roles',
  resize_volumes: 'resize volumes of roles',
  view_frameworks: 'see the work of users',
  view_tasks: 'see the work of users',
  view_executors: 'see the work of users',
  view_containers: 'see the work of users',
  access_sandboxes: 'read the output of users',
  get_maintenance_schedules: 'see maintenance',
  get_maintenance_statuses: 'see maintenance',
  launch_nested_container_sessions_under_parent_with_user: 'exec in tasks of users',
  launch_nested_container_sessions_as_user: 'exec as users',
  launch_nested_containers_as_user: 'nest containers as users',
  attach_containers_input: 'attach to tasks of users',
  attach_containers_output: 'attach to tasks of users',
  wait_nested_containers: 'attach to tasks of users',
  run_commands: 'exec in roles',
  manage_jobs: 'change all jobs of roles',
  read_jobs: 'read all jobs of roles',
  share_roles: 'share all work of roles',
};

function rowOf({ list, objects, allowed, rule }: PermissionJson, index: number): string[] {
  const rest = index === 0 ? 'everything' : 'everything else';
  const activity = list === null ? rest : (ACTIVITIES[list] ?? list.replaceAll('_', ' '));
  return [allowed ? 'yes' : 'no', activity, objects?.join(' ') ?? 'any', rule ?? 'default'];
}

async function read(
  name: string | undefined,
  flags: PermissionFlags,
  context: CommandContext,
): Promise<PermissionsJson> {
  if (flags.acls !== undefined) {
    const acls = readAcls(readJsonFile(flags.acls, '--acls'), '--acls');
    return permissionsOf(acls, name ?? principalOf(flags, context) ?? null);
  }

  const query = name === undefined ? '' : `?principal=${encodeURIComponent(name)}`;
  return (await clientOf(flags, context)(`/permissions${query}`)) as PermissionsJson;
}

export async function showPermissions(
  name: string | undefined,
  flags: PermissionFlags,
  context: CommandContext,
): Promise<void> {
  const found = await read(name, flags, context);
  if (flags.json === true) return context.out(JSON.stringify(found, null, 2));

  const rows = new Map(found.permissions.map(rowOf).map((row) => [row.join('\n'), row]));
  if (name === undefined) context.err(`mete: you are ${printableCell(found.principal ?? 'not authenticated')}`);
  context.out(printTable(['MAY', 'ACTION', 'OBJECTS', 'RULE'], [...rows.values()], context.terminal));
}
