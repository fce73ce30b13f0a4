/** The principals of a play, and the files with their passwords and the ACLs. */
import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

export const TEAM = ['alice', 'carol'] as const;
export const OUTSIDER = 'bob';
export const OPERATOR = 'ops';
/** Reloads add this principal to the team, and remove it again. */
export const GUEST = 'dave';
export const AGENT = 'agent';
export const ROLE = 'ads';

const ANY = { type: 'ANY' };

/** The permissions as lists of Mesos. */
function listsFor(members: readonly string[]) {
  const team = { values: members };
  const ofOperator = (object: string) => [{ principals: { values: [OPERATOR] }, [object]: ANY }];
  const roles = [
    { principals: team, roles: { values: [ROLE] } },
    { principals: { values: [OUTSIDER] }, roles: { values: ['web'] } },
    ...ofOperator('roles'),
  ];
  const ownTasks = [...ofOperator('users'), { principals: ANY, users: { values: ['mete-task'] } }];

  return {
    permissive: false,
    register_agents: [{ principals: { values: [AGENT] }, agents: ANY }],
    register_frameworks: roles,
    reserve_resources: roles,
    create_volumes: roles,
    manage_jobs: roles,
    read_jobs: roles,
    view_roles: roles,
    destroy_volumes: [{ principals: team, creator_principals: team }],
    unreserve_resources: [{ principals: team, reserver_principals: team }],
    set_priorities: [{ principals: ANY, priorities: { values: ['1..10'] } }],
    run_tasks: ownTasks,
    view_frameworks: ownTasks,
    view_tasks: ownTasks,
    view_executors: ownTasks,
    access_sandboxes: ownTasks,
    get_endpoints: ofOperator('paths'),
    update_weights: ofOperator('roles'),
    drain_agents: ofOperator('agents'),
    deactivate_agents: ofOperator('agents'),
    reactivate_agents: ofOperator('agents'),
    mark_agents_gone: ofOperator('agents'),
  };
}

/** The same permissions, written with teams. */
function teamsFor(members: readonly string[]) {
  const lists = listsFor(members);
  return {
    operators: [OPERATOR],
    teams: { [ROLE]: { members }, web: { members: [OUTSIDER] } },
    register_agents: lists.register_agents,
    set_priorities: lists.set_priorities,
  };
}

export class Access {
  readonly passwords = new Map([...TEAM, OUTSIDER, OPERATOR, GUEST, AGENT].map((name) => [name, `${name}-secret`]));
  isGuestInTeam = false;
  usesTeams = false;

  constructor(private readonly directory: string) {}

  /** `name`: `passwords`, `acls.json`, or a principal for its credential. */
  fileOf(name: string): string {
    return join(this.directory, name);
  }

  write(): void {
    const lines: string[] = [];
    for (const [name, password] of this.passwords) {
      lines.push(`${name} ${password}\n`);
      this.replace(name, lines.at(-1)!);
    }
    this.replace('passwords', lines.join(''));

    const members = this.isGuestInTeam ? [...TEAM, GUEST] : TEAM;
    this.replace('acls.json', JSON.stringify(this.usesTeams ? teamsFor(members) : listsFor(members)));
  }

  private replace(name: string, text: string): void {
    writeFileSync(this.fileOf('next'), text, { mode: 0o600 });
    renameSync(this.fileOf('next'), this.fileOf(name));
  }
}
