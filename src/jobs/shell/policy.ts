/**
 * Whether a job may run, by the same settings and ACLs as a framework with its principal, user and role. Submissions
 * are checked with it, and so are stored jobs before they start an instance.
 */
import { type Action, TASK_USER } from '../../authorizer/actions.js';
import { aclDenial, plainRejection, type Rejection } from '../../base/error-facts.js';
import { isPermitted, type Permission, priorityRefusal } from '../../master/core/authorization.js';
import type { MasterState } from '../../master/core/state.js';
import { generationOf } from '../../platform/tls/live-credentials.js';
import type { Credentials } from '../../platform/tls/password-hash.js';
import { type TlsIdentity, usesCertificates } from '../../platform/tls/tls.js';
import type { JobSpec } from '../../protocol/messages/job.js';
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
}

/** `other`: a second list that must permit the action, too. */
function denial(principal: string | null, action: string, acl: string, other?: string): Rejection {
  const who = principal ?? 'An unauthenticated client';
  const lists = other === undefined ? `ACL ${acl}` : `ACLs ${acl} and ${other}`;
  return aclDenial(`${who} is not authorized to ${action} (${lists})`, acl, principal);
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
    return this.state.authorizer !== null || this.hasCertificates || (this.trust.credentials?.size ?? 0) > 0;
  }

  get hasCertificates(): boolean {
    return usesCertificates(this.trust.tls ?? null);
  }

  /** Reads the access rules and the users of agents again. */
  refresh(): void {
    const before = `${this.defaultUsers.join()} ${this.accessVersion}`;
    const users = new Set([this.user, TASK_USER]);
    const agents = this.state.authorizer === null ? [] : this.state.agents.values();
    for (const { defaultUsers } of agents) for (const user of defaultUsers) users.add(user);
    this.defaultUsers = this.user === 'root' ? [...users].sort() : [this.user];
    const { tls, credentials } = this.trust;
    const lists = tls?.material.crl.length;
    this.accessVersion = [
      lists,
      tls?.revoked?.size,
      generationOf(credentials),
      this.state.authorizer?.generation,
    ].join();
    if (before !== `${this.defaultUsers.join()} ${this.accessVersion}`) this.generation++;
  }

  permits({ principal }: Submitter, needed: Permission): boolean {
    return isPermitted(this.state, principal, needed);
  }

  /** Why the submitter may not run this job; null if it may. */
  refusal(submitter: Submitter, spec: JobSpec): Rejection | null {
    const { principal } = submitter;
    const { priority = 0, role = '*', secrets = {} } = spec;
    const { roles, authenticateFrameworks } = this.state.settings;
    if (principal === null && authenticateFrameworks) {
      return { message: 'Jobs need an authenticated client, as frameworks do', facts: { kind: 'PRINCIPAL_REQUIRED' } };
    }
    // The jobs of a principal share a framework, which the master would reject as a whole.
    const invalidRole = roleRefusal(role);
    if (invalidRole !== null) return { message: invalidRole };
    if (role !== '*' && roles?.includes(role) === false) {
      return { message: `The role ${role} is not in the master's --roles` };
    }
    const approves = (action: Action, object: string): boolean =>
      this.state.authorizer?.approves(principal, action, object) ?? true;
    if (!approves('REGISTER_FRAMEWORK', role)) return denial(principal, `use the role ${role}`, 'register_frameworks');
    if (spec.volume !== undefined && !(approves('RESERVE_RESOURCES', role) && approves('CREATE_VOLUME', role))) {
      return denial(principal, `create volumes for the role ${role}`, 'reserve_resources', 'create_volumes');
    }
    const secret = Object.values(secrets).find((name) => !approves('USE_SECRET', name));
    if (secret !== undefined) return denial(principal, `use the secret ${secret}`, 'use_secrets');
    return (
      this.userRefusal(principal, spec) ??
      priorityRefusal(this.state, principal, priority) ??
      plainRejection(this.credentialRefusal(submitter))
    );
  }

  private userRefusal(principal: string | null, { user }: JobSpec): Rejection | null {
    const { authorizer, settings } = this.state;
    if (user === 'root' && settings.rootSubmissions === false) {
      return { message: "User 'root' is not allowed to run frameworks without --root_submissions set" };
    }
    if (user?.split('/')[0] === TASK_USER) {
      return { message: `${user} is no account; a job without user runs as ${TASK_USER}` };
    }
    const users = user === undefined ? this.defaultUsers : [user];
    if (authorizer === null || users.some((name) => authorizer.approves(principal, 'RUN_TASK', name))) return null;
    return denial(principal, `run tasks as user ${users.join(' or ')}`, 'run_tasks');
  }

  private credentialRefusal({ principal, credential }: Submitter): string | null {
    if (principal === null) return null;
    const { credentials, tls } = this.trust;
    if (credential === BY_PASSWORD || !this.hasCertificates) {
      const isRemoved = credentials !== undefined && credentials.size > 0 && !credentials.has(principal);
      return isRemoved ? `${principal} is no longer in the master's --credentials` : null;
    }
    if (credential === undefined || tls?.revoked?.has(credential) !== true) return null;
    return `The certificate with which ${principal} submitted the job is revoked`;
  }
}
