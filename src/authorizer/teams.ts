/** Parses `teams` and `operators` of an ACL file. rules.ts derives their rules. */
import { invalid } from '../base/errors.js';
import { isObject } from '../base/fields.js';

export interface Team {
  readonly members: readonly string[];
  /** Each includes the roles below it. */
  readonly roles: readonly string[];
}

export type Teams = Readonly<Record<string, Team>>;

const TEAM_FORM = '{"members": ["alice"], "roles": ["ads"]}';

/** `*`, `a`, `a/b` or `a/%`. Other wildcards would silently match nothing. */
const ROLE = /^(?:\*|[^\s/*%]+(?:\/[^\s/*%]+)*(?:\/%)?)$/;

/** Throws MeteError (INVALID_ARGUMENT). */
export function readNames(value: unknown, field: string): string[] {
  if (!Array.isArray(value) || !value.every((name) => typeof name === 'string')) {
    throw invalid(field, value, 'it is not a list of strings', 'write ["a", "b"]');
  }

  const wrong = value.find((name) => name === '' || name !== name.trim() || name.includes(','));
  if (wrong !== undefined) throw invalid(field, wrong, 'it is not one name', 'write ["a", "b"], without spaces');
  return [...new Set(value)];
}

function readTeam(name: string, value: unknown, field: string): Team {
  if (!isObject(value)) throw invalid(field, value, 'it is not a JSON object', `write ${TEAM_FORM}`);

  const { members, roles = [name], ...rest } = value;
  const [unknown] = Object.keys(rest);
  if (unknown !== undefined) throw invalid(field, unknown, 'unknown field', 'use members and roles');

  const team = { members: readNames(members, `${field}.members`), roles: readNames(roles, `${field}.roles`) };
  const wrong = team.roles.find((role) => !ROLE.test(role));
  if (wrong === undefined) return team;
  throw invalid(`${field}.roles`, wrong, 'it is not a role', 'write "roles": ["ads"], which includes all below ads');
}

/** Throws MeteError (INVALID_ARGUMENT). */
export function readTeams(value: unknown, field: string): Teams {
  if (!isObject(value)) throw invalid(field, value, 'it is not a JSON object', `write {"ads": ${TEAM_FORM}}`);

  const teams = Object.entries(value).map(([name, team]) => [name, readTeam(name, team, `${field}.${name}`)] as const);
  return Object.fromEntries(teams);
}
