/**
 * Authorization by ACLs. The first rule that matches both principal and object decides; without a match, `permissive`
 * decides. Facts: `LocalAuthorizer` of Mesos.
 *
 * A request without a principal or object matches only rules with ANY (allowed) or NONE (forbidden). Executors
 * authenticate by a token with claims instead of a principal: they are authorized only for containers below their own.
 */
import type { FrameworkInfo } from '../protocol/messages/framework.js';
import type { Acls, Entity } from './acls.js';
import { type Action, ACTIONS, ALL_ACTIONS, type ObjectKind, ONLY_BY_RULE, RANGE } from './actions.js';
import { approvesMember, kindOf, type MemberKind, memberOf, type Members } from './members.js';
import { rulesOf, type SourcedRule } from './rules.js';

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
  /** Present if it applies the rules of a cluster without an ACL file. */
  readonly members?: Members | undefined;
  /** On an agent with ACLs of its own: the authorizers of the cluster and of those, which both must approve. */
  readonly parts?: readonly Authorizer[] | undefined;
}

export type FrameworkOwner = Pick<FrameworkInfo, 'user' | 'principal'>;

/** The principal whose permissions a framework has. */
export function subjectOf(authorizer: Authorizer | null, info: FrameworkOwner): string | null {
  return authorizer?.members === undefined ? (info.principal ?? null) : memberOf(info);
}

export function approvesFramework(
  authorizer: Authorizer,
  info: FrameworkOwner,
  action: Action,
  object: string,
): boolean {
  return (authorizer.parts ?? [authorizer]).every((part) => part.approves(subjectOf(part, info), action, object));
}

/** What a principal is under the rules of members; undefined if they do not apply. */
export function memberKind(authorizer: Authorizer | null, principal: string | null): MemberKind | undefined {
  const members = authorizer?.members;
  return members && kindOf(members, principal);
}

/** Whether the rules of members apply, and limit the principal to its own work or to reading. */
export function isLimitedMember(authorizer: Authorizer | null, principal: string | null): principal is string {
  return (memberKind(authorizer, principal) ?? 'operator') !== 'operator';
}

/** Whether a subject may do everything, so that what it views needs no filter. */
export function isUnrestricted(authorizer: Authorizer, subject: Subject): boolean {
  if (authorizer.parts !== undefined || (subject !== null && typeof subject !== 'string')) return false;
  return memberKind(authorizer, subject) === 'operator';
}

/** The end of a denial's text. `lists` names the ACLs that deny the request. */
export function ruleText(authorizer: Authorizer | null, lists: string): string {
  return authorizer?.members === undefined ? `(${lists})` : '(only operators may)';
}

interface Decision extends Pick<SourcedRule, 'source'> {
  readonly allows: boolean;
}

export interface RuleAuthorizer extends Authorizer {
  /** The first rule that matches; undefined if none does. */
  readonly decide: (principal: string | null, action: Action, object?: string) => Decision | undefined;
}

/** A rule in a form that is fast to match. */
interface CompiledRule extends Decision {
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

/** Allows what both authorizers allow. `one` is that of the cluster. */
export function bothApprove(one: Authorizer, other: Authorizer): Authorizer {
  const approves: Authorizer['approves'] = (...request) => one.approves(...request) && other.approves(...request);
  return { approves, members: one.members, parts: [one, other] };
}

/** Whether the subject may change all that is in a role, as the members of its team may, and not only its jobs. */
export function managesRole({ approves }: Authorizer, subject: Subject, role: string): boolean {
  return approves(subject, 'SHARE_ROLE', role) && approves(subject, 'MANAGE_JOBS', role);
}

function authorizerOfMembers(members: Members): RuleAuthorizer {
  return {
    members,
    decide: () => undefined,
    approves(subject, action, object, container) {
      if (subject !== null && typeof subject !== 'string') return approvesExecutor(subject, action, container);
      return approvesMember(members, subject, action, object);
    },
  };
}

export function createAuthorizer(acls: Acls): RuleAuthorizer {
  if (acls.members !== undefined) return authorizerOfMembers(acls.members);

  const compile = (action: Action): CompiledRule[] =>
    rulesOf(acls, action).flatMap((rule) => compileRule(rule, ACTIONS[action].kind));
  const rules = new Map(ALL_ACTIONS.map((action) => [action, compile(action)]));

  const decide: RuleAuthorizer['decide'] = (principal, action, object) => {
    const about = ACTIONS[action].kind === 'any' ? undefined : object;
    for (const rule of rules.get(action)!) {
      const { principals, objects, pattern } = rule;
      if (!matches(principals, principal ?? undefined)) continue;
      if (pattern === null ? matches(objects, about) : about !== undefined && pattern(about)) return rule;
    }
    return undefined;
  };

  return {
    decide,
    approves(subject, action, object, container) {
      if (subject !== null && typeof subject !== 'string') return approvesExecutor(subject, action, container);
      return decide(subject, action, object)?.allows ?? (acls.permissive && !ONLY_BY_RULE.has(action));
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
function compileRule({ principals, objects, source }: SourcedRule, kind: ObjectKind): CompiledRule[] {
  const allows = principals.type !== 'NONE' && objects.type !== 'NONE';
  const common = { principals: compileEntity(principals), allows, source };
  if (objects.type !== 'SOME') return [{ ...common, objects: objects.type, pattern: null }];
  const compiled: CompiledRule[] = [];
  const plain = new Set<string>();
  for (const value of objects.values) {
    const pattern = patternOf(value, kind);
    if (pattern === null) plain.add(value);
    else compiled.push({ ...common, objects: new Set(), pattern });
  }
  return [...compiled, { ...common, objects: plain, pattern: null }];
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
export class LiveAuthorizer implements RuleAuthorizer {
  /** Counts the changes. */
  generation = 0;
  private current: RuleAuthorizer;

  constructor(public acls: Acls) {
    this.current = createAuthorizer(acls);
  }

  readonly approves: Authorizer['approves'] = (subject, action, object, container) =>
    this.current.approves(subject, action, object, container);

  readonly decide: RuleAuthorizer['decide'] = (...request) => this.current.decide(...request);

  get members(): Members | undefined {
    return this.acls.members;
  }

  replace(acls: Acls): void {
    this.acls = acls;
    this.current = createAuthorizer(acls);
    this.generation++;
  }
}

/** Whether a subject may call GET_METRICS. As in Mesos, no ACL covers it; but metrics name the frameworks of all users. */
export function mayCallMetrics(authorizer: Authorizer | null, subject: Subject): boolean {
  return (
    authorizer?.members === undefined || authorizer.approves(subject, 'GET_ENDPOINT_WITH_PATH', '/metrics/snapshot')
  );
}
