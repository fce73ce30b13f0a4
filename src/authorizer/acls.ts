/**
 * Parses access control lists (ACLs) in Mesos' JSON format. Each action has a list of rules, each with `principals` and
 * objects; `permissive` is the default when no rule matches. Unknown names are rejected: a misspelled rule would forbid
 * nothing. `teams` and `operators` are additions of mete.
 */
import { closestName } from '../base/closest-name.js';
import { invalid } from '../base/errors.js';
import { type Fields, isObject } from '../base/fields.js';
import { ACTIONS, AUTHORIZABLE_PATHS, type ListName, type ObjectKind, RANGE } from './actions.js';
import { readNames, readTeams, type Teams } from './teams.js';
import type { Members } from './members.js';

/** The principals or objects that a rule matches: any, none, or a list of names. */
export type Entity = { readonly type: 'ANY' | 'NONE' } | { readonly type: 'SOME'; readonly values: readonly string[] };

export interface Rule {
  readonly principals: Entity;
  readonly objects: Entity;
}

export interface Acls {
  readonly permissive: boolean;
  readonly lists: { readonly [L in ListName]?: readonly Rule[] };
  readonly teams?: Teams;
  /** Principals that may do everything. */
  readonly operators?: readonly string[];
  /** Only if the cluster has no ACL file: the rules of members.ts then apply instead of the other fields. */
  readonly members?: Members;
}

/** Agents of the last release ignore `members`, and must go on permitting everything. */
export function aclsOfMembers(members: Members): Acls {
  return { permissive: true, lists: {}, members };
}

interface ListForm {
  readonly objects: string;
  readonly kind: ObjectKind;
}

const LISTS: ReadonlyMap<string, ListForm> = new Map(Object.values(ACTIONS).map((row) => [row.list, row]));

function reject(field: string, value: unknown, reason: string, hint: string): never {
  throw invalid(field, value, reason, hint);
}

function objectFields(value: unknown, field: string): Fields {
  if (isObject(value)) return value;
  return reject(field, value, 'it is not a JSON object', 'write {"name": value, …}');
}

function readEntity(value: unknown, field: string, kind: ObjectKind | 'principal'): Entity {
  const fields = objectFields(value, field);
  for (const name of Object.keys(fields)) {
    if (name !== 'type' && name !== 'values') reject(field, name, 'unknown field', 'use type and values');
  }
  const { type = 'SOME', values = [] } = fields;
  if (type === 'ANY' || type === 'NONE') return { type };
  if (type !== 'SOME') return reject(`${field}.type`, type, 'unknown entity type', 'write "ANY", "NONE" or "SOME"');
  const hint = 'write {"values": ["a", "b"]}, {"type": "ANY"} or {"type": "NONE"}';
  if (kind === 'any') {
    const reason = 'this action does not support named objects';
    return reject(field, value, reason, 'write {"type": "ANY"} or {"type": "NONE"}');
  }
  if (!Array.isArray(values) || !values.every((entry) => typeof entry === 'string')) {
    return reject(`${field}.values`, values, 'it is not a list of strings', hint);
  }
  if (values.length === 0) return reject(field, value, 'it is empty', hint);
  const unknownPath = kind === 'path' ? values.find((path) => !AUTHORIZABLE_PATHS.includes(path)) : undefined;
  if (unknownPath !== undefined) {
    const reason = `Path: '${unknownPath}' is not an authorizable path`;
    reject(`${field}.values`, unknownPath, reason, `use ${AUTHORIZABLE_PATHS.join(', ')}`);
  }
  const badRange = kind === 'range' ? values.find((text) => !isRange(text)) : undefined;
  if (badRange !== undefined) reject(`${field}.values`, badRange, 'it is not a range', 'write "5" or "1..10"');
  return { type, values };
}

function isRange(text: string): boolean {
  const [, first, last = first] = RANGE.exec(text) ?? [];
  return Number(first) <= Number(last);
}

function readRule(value: unknown, field: string, { objects, kind }: ListForm): Rule {
  const fields = objectFields(value, field);
  const names = ['principals', objects];
  for (const name of Object.keys(fields)) {
    if (!names.includes(name)) reject(field, name, 'unknown field', `use ${names.join(' and ')}`);
  }
  for (const name of names) {
    if (fields[name] !== undefined) continue;
    reject(`${field}.${name}`, undefined, 'it is missing', `a rule has ${names.join(' and ')}`);
  }
  return {
    principals: readEntity(fields['principals'], `${field}.principals`, 'principal'),
    objects: readEntity(fields[objects], `${field}.${objects}`, kind),
  };
}

/** Parses ACLs. `source` is the field name in errors. Throws MeteError (INVALID_ARGUMENT). */
export function readAcls(json: unknown, source = 'acls'): Acls {
  const { teams, operators, ...fields } = objectFields(json, source);
  const people = {
    ...(operators === undefined ? {} : { operators: readNames(operators, `${source}.operators`) }),
    ...(teams === undefined ? {} : { teams: readTeams(teams, `${source}.teams`) }),
  };

  const lists: Record<string, Rule[]> = {};
  // Teams and operators would mean nothing if all others could do the same.
  let permissive = teams === undefined && operators === undefined;
  for (const [name, value] of Object.entries(fields)) {
    const field = `${source}.${name}`;
    if (name === 'permissive') {
      if (typeof value !== 'boolean') reject(field, value, 'it is neither true nor false', 'write true or false');
      permissive = value;
      continue;
    }
    const form = LISTS.get(name);
    if (form === undefined) {
      const like = closestName(name, [...LISTS.keys(), 'teams', 'operators']);
      const hint = like === null ? 'remove it' : `did you mean ${like}?`;
      reject(source, name, 'unknown ACL', hint);
    } else if (Array.isArray(value)) {
      lists[name] = value.map((rule, i) => readRule(rule, `${field}[${i}]`, form));
    } else reject(field, value, 'it is not a list', 'write [{"principals": …}, …]');
  }
  return { permissive, lists, ...people };
}

function entityJson(entity: Entity): object {
  return entity.type === 'SOME' ? { values: entity.values } : { type: entity.type };
}

/** Converts ACLs back to JSON; defaults are written out. */
export function aclsToJson({ permissive, lists, ...people }: Acls): object {
  const all = Object.entries(lists).map(([name, rules = []]) => {
    const { objects } = LISTS.get(name)!;
    const json = (rule: Rule): object => {
      return { principals: entityJson(rule.principals), [objects]: entityJson(rule.objects) };
    };
    return [name, rules.map(json)];
  });
  return { permissive, ...people, ...(Object.fromEntries(all) as object) };
}
