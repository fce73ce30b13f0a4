/** What ACLs permit a principal, and by which rule: the response of `/permissions`. */
import type { Acls } from './acls.js';
import { type Action, ACTIONS, ALL_ACTIONS, AUTHORIZABLE_PATHS, type ListName, ONLY_BY_RULE } from './actions.js';
import { TASK_USER, taskUserOf } from '../base/task-user.js';
import { createAuthorizer, type RuleAuthorizer } from './authorizer.js';
import { rulesOf } from './rules.js';
import { approvesMember, kindOf, type Members } from './members.js';

export interface PermissionJson {
  /** Null: all that no earlier entry covers. */
  readonly list: ListName | null;
  /** Null: all that no earlier entry of the list names. */
  readonly objects: readonly string[] | null;
  readonly allowed: boolean;
  /** Its place in the ACL file, such as `teams.ads`; null: the default for a missing file or list. */
  readonly rule: string | null;
}

export interface PermissionsJson {
  readonly principal: string | null;
  readonly permissions: readonly PermissionJson[];
}

function entriesOf(acls: Acls, { decide }: RuleAuthorizer, principal: string | null, action: Action): PermissionJson[] {
  const { list, kind } = ACTIONS[action];
  if (action === 'SET_PRIORITY' && acls.lists[list] === undefined) {
    return [{ list, objects: null, allowed: true, rule: null }];
  }

  const entries: PermissionJson[] = [];
  for (const { principals, objects, source: rule } of rulesOf(acls, action)) {
    if (principals.type === 'SOME' && (principal === null || !principals.values.includes(principal))) continue;

    const allowed = principals.type !== 'NONE' && objects.type !== 'NONE';
    if (objects.type !== 'SOME') return [...entries, { list, objects: null, allowed, rule }];

    // An object that an earlier rule covers never reaches this one. Ranges can overlap in part, so all are listed.
    const reached = objects.values.filter(
      (name) => kind === 'range' || decide(principal, action, name)?.source === rule,
    );
    if (reached.length > 0) entries.push({ list, objects: reached, allowed, rule });
  }

  const isExcepted = acls.permissive && ONLY_BY_RULE.has(action);
  return isExcepted ? [...entries, { list, objects: null, allowed: false, rule: null }] : entries;
}

/** The rule of each entry is the kind of the member. */
function entriesOfMember(members: Members, principal: string): PermissionJson[] {
  const rule = `${kindOf(members, principal)}s`;
  const named = [TASK_USER, taskUserOf(principal), principal, '*', ...AUTHORIZABLE_PATHS];
  return ALL_ACTIONS.flatMap((action): PermissionJson[] => {
    const { list } = ACTIONS[action];
    if (approvesMember(members, principal, action)) return [{ list, objects: null, allowed: true, rule }];

    const objects = named.filter((object) => approvesMember(members, principal, action, object));
    return objects.length === 0 ? [] : [{ list, objects, allowed: true, rule }];
  });
}

/** `acls` null: the cluster has none. */
export function permissionsOf(acls: Acls | null, principal: string | null): PermissionsJson {
  const rest = (allowed: boolean, rule: string | null): PermissionJson => ({
    list: null,
    objects: null,
    allowed,
    rule,
  });
  if (acls === null) return { principal, permissions: [rest(true, null)] };
  const { members } = acls;
  if (members !== undefined) {
    const kind = kindOf(members, principal);
    const entries = principal === null || kind === 'operator' ? [] : entriesOfMember(members, principal);
    return { principal, permissions: [...entries, rest(kind === 'operator', `${kind}s`)] };
  }
  if (principal !== null && acls.operators?.includes(principal) === true) {
    return { principal, permissions: [rest(true, 'operators')] };
  }

  const authorizer = createAuthorizer(acls);
  const entries = ALL_ACTIONS.flatMap((action) => entriesOf(acls, authorizer, principal, action));
  return { principal, permissions: [...entries, rest(acls.permissive, 'permissive')] };
}
