/**
 * Authorization by ACLs. The first rule that matches both principal and object decides; without a match, `permissive`
 * decides. Facts: `LocalAuthorizer` of Mesos.
 *
 * A request without a principal or object matches only rules with ANY (allowed) or NONE (forbidden). Executors
 * authenticate by a token with claims instead of a principal: they are authorized only for containers below their own.
 */
import type { Acls, Entity, Rule } from './acls.js';
import { type Action, ACTIONS, INSTEAD } from './actions.js';

/** The claims of an executor's token, used instead of a principal. */
export interface Claims {
  readonly claims: Readonly<Record<string, string>>;
}

/** The authenticated principal or the claims of a token; null if unauthenticated. */
export type Subject = string | Claims | null;

export interface Authorizer {
  /**
   * Whether the subject may perform the action. `object` is what the ACL of the action matches (a role, user, principal
   * or path); absent for requests without an object. `container` is the outermost container of the request.
   */
  readonly approves: (subject: Subject, action: Action, object?: string, container?: string) => boolean;
}

/** A rule in a form that is fast to match. */
interface CompiledRule {
  readonly principals: ReadonlySet<string> | 'ANY' | 'NONE';
  readonly objects: ReadonlySet<string> | 'ANY' | 'NONE';
  /** Prefix of the matching roles, such as `a/` for `a/%`; null if `objects` is used. */
  readonly rolePrefix: string | null;
}

const EXECUTOR_ACTIONS: ReadonlySet<Action> = new Set([
  'LAUNCH_NESTED_CONTAINER',
  'LAUNCH_NESTED_CONTAINER_AS_USER',
  'LAUNCH_NESTED_CONTAINER_SESSION',
  'LAUNCH_NESTED_CONTAINER_SESSION_AS_USER',
  'WAIT_NESTED_CONTAINER',
  'KILL_NESTED_CONTAINER',
  'REMOVE_NESTED_CONTAINER',
  'ATTACH_CONTAINER_OUTPUT',
  'RUN_COMMAND',
] satisfies Action[]);

/** Allows what both authorizers allow. */
export function bothApprove(one: Authorizer, other: Authorizer): Authorizer {
  return { approves: (...request) => one.approves(...request) && other.approves(...request) };
}

export function createAuthorizer({ permissive, lists }: Acls): Authorizer {
  const rules = new Map<Action, readonly CompiledRule[]>();
  for (const action of Object.keys(ACTIONS) as Action[]) {
    const instead = INSTEAD[action];
    const hasRules = instead === undefined || lists[ACTIONS[action].list] !== undefined;
    const { list, kind } = ACTIONS[hasRules ? action : instead];
    rules.set(action, (lists[list] ?? []).flatMap((rule) => compileRule(rule, kind === 'role')));
  }
  return {
    approves(subject, action, object, container) {
      if (subject !== null && typeof subject !== 'string') return approvesExecutor(subject, action, container);
      const about = ACTIONS[action].kind === 'any' ? undefined : object;
      for (const rule of rules.get(action)!) {
        const { principals, objects, rolePrefix } = rule;
        if (!matches(principals, subject ?? undefined)) continue;
        if (rolePrefix === null) {
          if (matches(objects, about)) return principals !== 'NONE' && objects !== 'NONE';
        } else if (about !== undefined && about.startsWith(rolePrefix)) return principals !== 'NONE';
      }
      return permissive;
    },
  };
}

function approvesExecutor({ claims }: Claims, action: Action, container: string | undefined): boolean {
  return EXECUTOR_ACTIONS.has(action) && container !== undefined && claims['cid'] === container;
}

/** Whether an entity matches a value; ANY and NONE match everything, also undefined. */
function matches(entity: CompiledRule['objects'], value: string | undefined): boolean {
  if (typeof entity === 'string') return true;
  return value !== undefined && entity.has(value);
}

/** Compiles a rule. Wildcard roles (`a/%`) become separate rules, placed before the exact names. */
function compileRule({ principals, objects }: Rule, areRoles: boolean): CompiledRule[] {
  const subjects = compileEntity(principals);
  if (!areRoles || objects.type !== 'SOME') {
    return [{ principals: subjects, objects: compileEntity(objects), rolePrefix: null }];
  }
  const wide = objects.values.filter((role) => role.endsWith('/%'));
  const plain = objects.values.filter((role) => !role.endsWith('/%'));
  const compiled: CompiledRule[] = wide.map((role) => {
    return { principals: subjects, objects: new Set(), rolePrefix: role.slice(0, -1) };
  });
  if (plain.length > 0) compiled.push({ principals: subjects, objects: new Set(plain), rolePrefix: null });
  return compiled;
}

function compileEntity(entity: Entity): CompiledRule['objects'] {
  return entity.type === 'SOME' ? new Set(entity.values) : entity.type;
}
