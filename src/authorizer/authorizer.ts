/**
 * Authorization by ACLs. The first rule that matches both principal and object decides; without a match, `permissive`
 * decides. Facts: `LocalAuthorizer` of Mesos.
 *
 * A request without a principal or object matches only rules with ANY (allowed) or NONE (forbidden). Executors
 * authenticate by a token with claims instead of a principal: they are authorized only for containers below their own.
 */
import type { Acls, Entity, Rule } from './acls.js';
import { type Action, ACTIONS, INSTEAD, type ObjectKind, RANGE } from './actions.js';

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
  /** Matches the roles of `a/%` or the numbers of a range; null if `objects` is used. */
  readonly pattern: ((object: string) => boolean) | null;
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
    rules.set(
      action,
      (lists[list] ?? []).flatMap((rule) => compileRule(rule, kind)),
    );
  }
  return {
    approves(subject, action, object, container) {
      if (subject !== null && typeof subject !== 'string') return approvesExecutor(subject, action, container);
      const about = ACTIONS[action].kind === 'any' ? undefined : object;
      for (const rule of rules.get(action)!) {
        const { principals, objects, pattern } = rule;
        if (!matches(principals, subject ?? undefined)) continue;
        if (pattern === null) {
          if (matches(objects, about)) return principals !== 'NONE' && objects !== 'NONE';
        } else if (about !== undefined && pattern(about)) return principals !== 'NONE';
      }
      // Only a rule grants these, so that ACLs from before their lists permit nothing new.
      return permissive && action !== 'MANAGE_JOBS' && action !== 'READ_JOBS';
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

/** Compiles a rule. Wildcard roles (`a/%`) and ranges become separate rules, placed before the exact names. */
function compileRule({ principals, objects }: Rule, kind: ObjectKind): CompiledRule[] {
  const subjects = compileEntity(principals);
  if (objects.type !== 'SOME') return [{ principals: subjects, objects: objects.type, pattern: null }];
  const compiled: CompiledRule[] = [];
  const plain = new Set<string>();
  for (const value of objects.values) {
    const pattern = patternOf(value, kind);
    if (pattern === null) plain.add(value);
    else compiled.push({ principals: subjects, objects: new Set(), pattern });
  }
  return [...compiled, { principals: subjects, objects: plain, pattern: null }];
}

function patternOf(value: string, kind: ObjectKind): CompiledRule['pattern'] {
  if (kind === 'role' && value.endsWith('/%')) return (role) => role.startsWith(value.slice(0, -1));
  if (kind !== 'range') return null;
  const [, first, last = first] = RANGE.exec(value) ?? [];
  return (number) => Number(first) <= Number(number) && Number(number) <= Number(last);
}

function compileEntity(entity: Entity): CompiledRule['objects'] {
  return entity.type === 'SOME' ? new Set(entity.values) : entity.type;
}

/** An authorizer whose ACLs a reload replaces. */
export class LiveAuthorizer implements Authorizer {
  /** Counts the changes. */
  generation = 0;
  private current: Authorizer;

  constructor(public acls: Acls) {
    this.current = createAuthorizer(acls);
  }

  readonly approves: Authorizer['approves'] = (subject, action, object, container) =>
    this.current.approves(subject, action, object, container);

  replace(acls: Acls): void {
    this.acls = acls;
    this.current = createAuthorizer(acls);
    this.generation++;
  }
}
