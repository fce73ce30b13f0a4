/**
 * Whether a job may run, by the same settings and ACLs as a framework with its principal, user and role. Submissions
 * are checked with it, and so are stored jobs before they start an instance.
 */
import type { Action } from '../../authorizer/actions.js';
import { isTaskUserOfPrincipal, TASK_USER, taskUserOf } from '../../base/task-user.js';
import { isLimitedMember, memberKind, ruleText } from '../../authorizer/authorizer.js';
import { nameInAcls } from '../../authorizer/members.js';
import { aclDenial, plainRejection, type Rejection } from '../../base/error-facts.js';
import { isPermitted, type Permission, priorityRefusal } from '../../master/core/authorization.js';
import type { MasterState } from '../../master/core/state.js';
import { generationOf } from '../../platform/tls/live-credentials.js';
import type { Credentials } from '../../platform/tls/password-hash.js';
import { type TlsIdentity, usesCertificates } from '../../platform/tls/tls.js';
import { withChanges } from '../../protocol/live-fields.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { PREEMPTION_LABELS } from '../../protocol/messages/preemption-labels.js';
import { BY_PASSWORD } from '../../protocol/stored/jobs.js';
import { roleRefusal } from '../../resources/role-name.js';

/** The identity of a request for jobs. */
export interface Submitter {
  /** Null without authentication. */
  readonly principal: string | null;
  /** As `credential` of a stored job. */
  readonly credential?: string | undefined;
}

/** What this master accepts from clients. */
export interface Trust {
  readonly credentials?: Credentials | undefined;
  readonly sessionKey?: Uint8Array | undefined;
  readonly tls?: TlsIdentity | null | undefined;
  /** Clients without a principal need a credential, too. */
  readonly isClosed?: boolean | undefined;
  /** The master's own authority in PEM, if clients on other machines must trust it. */
  readonly authority?: string | undefined;
}

/** A label of the job sets the priority of its tasks, too. */
function highestPriority({ priority = 0, labels = {} }: JobSpec): number {
  return Math.max(priority, Number(labels[PREEMPTION_LABELS.priority]) || 0);
}

export class JobPolicy {
  /** The user of the jobs' frameworks. Agents replace root as for every framework. */
  readonly user: string;
  /** Counts the changes that `refresh` has found. */
  generation = 0;
  /** The users as which agents may run jobs that name none. */
  private defaultUsers: readonly string[] = [];
  /** Differs after each change of the revocations, credentials or ACLs. */
  private accessVersion = '';

  constructor(
    private readonly state: MasterState,
    private readonly trust: Trust,
  ) {
    this.user = state.settings.rootSubmissions === false ? 'nobody' : 'root';
    this.refresh();
  }

  /** Whether refusals can change while this master runs. */
  get mayChange(): boolean {
    return this.hasAclFile || this.hasCertificates || (this.trust.credentials?.size ?? 0) > 0;
  }

  private get hasAclFile(): boolean {
    const { authorizer } = this.state;
    return authorizer !== null && authorizer.members === undefined;
  }

  get hasCertificates(): boolean {
    return usesCertificates(this.trust.tls ?? null);
  }

  /** Reads the access rules and the users of agents again. */
  refresh(): void {
    const before = `${this.defaultUsers.join()} ${this.accessVersion}`;
    const users = new Set([this.user, TASK_USER]);
    const agents = this.hasAclFile ? this.state.agents.values() : [];
    for (const { defaultUsers } of agents) for (const user of defaultUsers) users.add(user);
    this.defaultUsers = this.user === 'root' ? [...users].sort() : [this.user];
    const { tls, credentials } = this.trust;
    const lists = tls?.material.crl.length;
    this.accessVersion = [
      lists,
      tls?.revoked?.size,
      generationOf(credentials),
      this.hasAclFile ? this.state.authorizer?.generation : 0,
    ].join();
    if (before !== `${this.defaultUsers.join()} ${this.accessVersion}`) this.generation++;
  }

  permits({ principal }: Submitter, needed: Permission): boolean {
    return isPermitted(this.state, principal, needed);
  }

  /** A submitted description as it is stored: that of a user who names no account runs as their task user. */
  withOwnUser({ principal }: Submitter, spec: JobSpec): JobSpec {
    if (spec.user !== undefined || !isLimitedMember(this.state.authorizer, principal)) return spec;
    return withChanges(spec, { user: taskUserOf(principal) });
  }

  /** Why the submitter may not run this job; null if it may. */
  refusal(submitter: Submitter, spec: JobSpec): Rejection | null {
    const { principal } = submitter;
    if (principal === null && this.state.settings.authenticateFrameworks) {
      return { message: 'Jobs need an authenticated client, as frameworks do', facts: { kind: 'PRINCIPAL_REQUIRED' } };
    }
    return (
      this.settingsRefusal(spec) ??
      this.permissionRefusal(principal, spec) ??
      plainRejection(this.credentialRefusal(submitter))
    );
  }

  /**
   * The same for a description that the master has stored. The rules of members were checked when it was submitted, or
   * did not apply then: such a job keeps its user and secrets, and without a principal it belongs to the operators.
   */
  storedRefusal(submitter: Submitter, spec: JobSpec): Rejection | null {
    if (this.state.authorizer?.members === undefined) return this.refusal(submitter, spec);
    return this.settingsRefusal(spec) ?? plainRejection(this.credentialRefusal(submitter));
  }

  /** Why a client may not start instances of a stored description, with the priority that its call sets. */
  restartRefusal(client: Submitter, spec: JobSpec, newPriority = 0): Rejection | null {
    const { principal } = client;
    if (principal === null && this.state.settings.authenticateFrameworks) return this.refusal(client, spec);
    return (
      this.readerRefusal(principal) ??
      this.storedRefusal(client, spec) ??
      priorityRefusal(this.state, principal, newPriority)
    );
  }

  private readerRefusal(principal: string | null): Rejection | null {
    const isReader = memberKind(this.state.authorizer, principal) === 'reader';
    return isReader
      ? aclDenial(`${principal} is a reader, and may run no jobs`, 'register_frameworks', principal)
      : null;
  }

  private settingsRefusal({ role = '*', user }: JobSpec): Rejection | null {
    const { roles, rootSubmissions } = this.state.settings;
    // The jobs of a principal share a framework, which the master would reject as a whole.
    const invalidRole = roleRefusal(role);
    if (invalidRole !== null) return { message: invalidRole };
    if (role !== '*' && roles?.includes(role) === false) {
      return { message: `The role ${role} is not in the master's --roles` };
    }
    if (user !== 'root' || rootSubmissions !== false) return null;
    return { message: "User 'root' is not allowed to run frameworks without --root_submissions set" };
  }

  private permissionRefusal(principal: string | null, spec: JobSpec): Rejection | null {
    const { role = '*', secrets = {} } = spec;
    const approves = (action: Action, object: string): boolean =>
      this.state.authorizer?.approves(principal, action, object) ?? true;
    if (!approves('REGISTER_FRAMEWORK', role)) {
      return this.readerRefusal(principal) ?? this.denial(principal, `use the role ${role}`, 'register_frameworks');
    }
    if (spec.volume !== undefined && !(approves('RESERVE_RESOURCES', role) && approves('CREATE_VOLUME', role))) {
      return this.denial(principal, `create volumes for the role ${role}`, 'reserve_resources', 'create_volumes');
    }
    const secret = Object.values(secrets).find((name) => !approves('USE_SECRET', name));
    if (secret !== undefined) return this.denial(principal, `use the secret ${secret}`, 'use_secrets');
    return this.userRefusal(principal, spec) ?? priorityRefusal(this.state, principal, highestPriority(spec));
  }

  private userRefusal(principal: string | null, { user }: JobSpec): Rejection | null {
    const { authorizer } = this.state;
    const name = user === undefined ? undefined : nameInAcls(principal, user);
    // An operator may apply the description of a user's job as it is stored.
    const isOfMember = isTaskUserOfPrincipal(user) && (name === TASK_USER || authorizer?.members !== undefined);
    if (user?.split('/')[0] === TASK_USER && !isOfMember) {
      return { message: `${user} is no account; a job without user runs as ${TASK_USER}` };
    }
    const users = name === undefined ? this.defaultUsers : [name];
    if (authorizer === null || users.some((one) => authorizer.approves(principal, 'RUN_TASK', one))) return null;
    return this.denial(principal, `run tasks as user ${users.join(' or ')}`, 'run_tasks');
  }

  /** `other`: a second list that must permit the action, too. */
  private denial(principal: string | null, action: string, acl: string, other?: string): Rejection {
    const who = principal ?? 'An unauthenticated client';
    const rule = ruleText(this.state.authorizer, other === undefined ? `ACL ${acl}` : `ACLs ${acl} and ${other}`);
    return aclDenial(`${who} is not authorized to ${action} ${rule}`, acl, principal);
  }

  private credentialRefusal({ principal, credential }: Submitter): string | null {
    if (principal === null) return null;
    const { credentials, tls } = this.trust;
    // Jobs from before the master made its own authority record no credential.
    if (credential === BY_PASSWORD || !this.hasCertificates || (credential === undefined && tls?.files === undefined)) {
      const isRemoved = credentials !== undefined && credentials.size > 0 && !credentials.has(principal);
      return isRemoved ? `${principal} is no longer in the master's --credentials` : null;
    }
    if (credential === undefined || tls?.revoked?.has(credential) !== true) return null;
    return `The certificate with which ${principal} submitted the job is revoked`;
  }
}
