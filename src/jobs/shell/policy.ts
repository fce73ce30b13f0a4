/**
 * Whether a job may run, by the same settings and ACLs as a framework with its principal, user and role. Submissions
 * are checked with it, and so are stored jobs before they start an instance.
 */
import { type Action, TASK_USER } from '../../authorizer/actions.js';
import { priorityRefusal } from '../../master/core/authorization.js';
import type { MasterState } from '../../master/core/state.js';
import type { Credentials } from '../../platform/tls/password-hash.js';
import { isRevoked } from '../../platform/tls/revocation.js';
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

export class JobPolicy {
  /** The user of the jobs' frameworks. Agents replace root as for every framework. */
  readonly user: string;
  /** Counts the changes that `refresh` has found. */
  generation = 0;
  /** The users as which agents may run jobs that name none. */
  private defaultUsers: readonly string[] = [];
  private revocationLists = '';

  constructor(
    private readonly state: MasterState,
    private readonly trust: Trust,
  ) {
    this.user = state.settings.rootSubmissions === false ? 'nobody' : 'root';
    this.refresh();
  }

  /** Whether refusals can change while this master runs. */
  get mayChange(): boolean {
    return this.state.authorizer !== null || this.hasCertificates;
  }

  get hasCertificates(): boolean {
    return usesCertificates(this.trust.tls ?? null);
  }

  /** Reads the revocation lists and the users of agents again. */
  refresh(): void {
    const before = `${this.defaultUsers.join()} ${this.revocationLists}`;
    const users = new Set([this.user, TASK_USER]);
    const agents = this.state.authorizer === null ? [] : this.state.agents.values();
    for (const { defaultUsers } of agents) for (const user of defaultUsers) users.add(user);
    this.defaultUsers = this.user === 'root' ? [...users].sort() : [this.user];
    this.revocationLists = this.trust.tls?.material.crl.join() ?? '';
    if (before !== `${this.defaultUsers.join()} ${this.revocationLists}`) this.generation++;
  }

  /** Why the submitter may not run this job; null if it may. */
  refusal(submitter: Submitter, spec: JobSpec): string | null {
    const { principal } = submitter;
    const { priority = 0, role = '*', secrets = {} } = spec;
    const { roles, authenticateFrameworks } = this.state.settings;
    if (principal === null && authenticateFrameworks) return 'Jobs need an authenticated client, as frameworks do';
    // The jobs of a principal share a framework, which the master would reject as a whole.
    const invalidRole = roleRefusal(role);
    if (invalidRole !== null) return invalidRole;
    if (role !== '*' && roles?.includes(role) === false) return `The role ${role} is not in the master's --roles`;
    const approves = (action: Action, object: string): boolean =>
      this.state.authorizer?.approves(principal, action, object) ?? true;
    const denied = `${principal ?? 'An unauthenticated client'} is not authorized to`;
    if (!approves('REGISTER_FRAMEWORK', role)) return `${denied} use the role ${role} (ACL register_frameworks)`;
    if (spec.volume !== undefined && !(approves('RESERVE_RESOURCES', role) && approves('CREATE_VOLUME', role))) {
      return `${denied} create volumes for the role ${role} (ACLs reserve_resources and create_volumes)`;
    }
    const secret = Object.values(secrets).find((name) => !approves('USE_SECRET', name));
    if (secret !== undefined) return `${denied} use the secret ${secret} (ACL use_secrets)`;
    return (
      this.userRefusal(principal, spec, denied) ??
      priorityRefusal(this.state, principal, priority) ??
      this.credentialRefusal(submitter)
    );
  }

  private userRefusal(principal: string | null, { user }: JobSpec, denied: string): string | null {
    const { authorizer, settings } = this.state;
    if (user === 'root' && settings.rootSubmissions === false) {
      return "User 'root' is not allowed to run frameworks without --root_submissions set";
    }
    if (user?.split('/')[0] === TASK_USER) return `${user} is no account; a job without user runs as ${TASK_USER}`;
    const users = user === undefined ? this.defaultUsers : [user];
    if (authorizer === null || users.some((name) => authorizer.approves(principal, 'RUN_TASK', name))) return null;
    return `${denied} run tasks as user ${users.join(' or ')} (ACL run_tasks)`;
  }

  private credentialRefusal({ principal, credential }: Submitter): string | null {
    if (principal === null) return null;
    const { credentials, tls } = this.trust;
    if (credential === BY_PASSWORD || !this.hasCertificates) {
      const isRemoved = credentials !== undefined && credentials.size > 0 && !credentials.has(principal);
      return isRemoved ? `${principal} is no longer in the master's --credentials` : null;
    }
    if (credential === undefined || !isRevoked(tls?.material.crl ?? [], credential)) return null;
    return `The certificate with which ${principal} submitted the job is revoked`;
  }
}
