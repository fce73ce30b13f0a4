/**
 * Credentials for the jobs that are clients of their cluster: the drivers of modules, and the scripts of Slurm. Such a
 * task gets a signed token as a secret, with which it acts as the principal of its job. The token counts only while that
 * task is an instance of a job that may start instances.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { Claims } from '../../authorizer/authorizer.js';
import { defined } from '../../base/defined.js';
import { type Authenticator, OF_CLIENTS } from '../../platform/http/access.js';
import { readToken, signToken } from '../../platform/http/json-web-token.js';
import { deriveKey } from '../../platform/http/sessions.js';
import { hasPlainSecrets } from '../../platform/tls/password-hash.js';
import { DRIVER_TOKEN_VARIABLE } from '../../protocol/job-identity.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import { isOfSlurm } from '../core/policies.js';
import type { Job } from '../core/state.js';
import type { JobControllers } from './job-controllers.js';
import type { Trust } from './policy.js';

/** A key that other masters have, too, if there is one; otherwise one that outlasts a restart of this master. */
function keyOf({ sessionKey, credentials = new Map(), tls }: Trust): Uint8Array {
  const source =
    sessionKey ?? (hasPlainSecrets(credentials) ? deriveKey(credentials, 'master') : tls?.material.identity?.key);
  return createHmac('sha256', source ?? randomBytes(32))
    .update('mete drivers')
    .digest();
}

function isClient(spec: JobSpec): boolean {
  return spec.module !== undefined || isOfSlurm(spec);
}

export class DriverTokens {
  private key: Uint8Array | null = null;

  /** For HTTP. What a job submits ends with the certificate that has submitted the job. */
  readonly authenticator: Authenticator = {
    realms: OF_CLIENTS,
    authenticate: ({ headers: { authorization = '' } }) => {
      const token = /^Bearer (\S+)$/.exec(authorization)?.[1];
      const found = token !== undefined && this.isSigned(token) ? this.read(token) : null;
      if (found === null || 'fault' in found) return { challenge: '', ...(found && { reason: found.fault }) };

      const { principal = null, credential } = this.jobOf(found.claims['tid'] as TaskId)!.stored;
      return { subject: principal, by: 'job', certificateId: credential };
    },
  };

  constructor(
    private readonly trust: Trust,
    private readonly jobs: () => Pick<JobControllers, 'findByTask'> | null,
    /** Adds the other credentials that a task of a job needs. */
    private readonly complete: (task: TaskInfo) => TaskInfo = (task) => task,
  ) {}

  /** A call of a job controller, with a token in each task that needs one. */
  addTo(call: SchedulerCall): SchedulerCall {
    if (call.type !== 'ACCEPT' || call.operations === undefined) return call;
    const operations = call.operations.map((operation) => {
      const taskInfos = operation.launch?.taskInfos.map((task) => this.complete(this.withToken(task)));
      return taskInfos === undefined ? operation : { ...operation, launch: { ...operation.launch, taskInfos } };
    });
    return { ...call, operations };
  }

  /** Whether a master has signed a token. A standby knows that, too, although it has no tasks. */
  isSigned(token: string): boolean {
    return typeof this.claimsOf(token) !== 'string';
  }

  /** The claims of a valid token; `sub` is the principal. */
  readonly read = (token: string): Claims | { readonly fault: string } => {
    const claims = this.claimsOf(token);
    if (typeof claims === 'string') return { fault: `invalid token: ${claims}` };
    const job = this.jobOf(claims['tid'] as TaskId);
    if (job === undefined || job.stored.principal !== claims['sub']) return { fault: "the token's task has ended" };
    return job.refusal === '' ? { claims } : { fault: job.refusal };
  };

  private claimsOf(token: string): ReturnType<typeof readToken> {
    return readToken(token, (this.key ??= keyOf(this.trust)), Date.now());
  }

  private jobOf(taskId: TaskId): Job | undefined {
    return this.jobs()?.findByTask(taskId)?.job;
  }

  private withToken(task: TaskInfo): TaskInfo {
    const { taskId, command } = task;
    const { principal, spec } = this.jobOf(taskId)?.stored ?? {};
    const { isClosed = false, authority } = this.trust;
    if (spec === undefined || !isClient(spec) || (principal === undefined && !isClosed)) return task;

    const token = signToken({ ...defined({ sub: principal }), tid: taskId }, (this.key ??= keyOf(this.trust)));
    const secret = { type: 'VALUE', value: { data: Buffer.from(token) } } as const;
    const variable = { name: DRIVER_TOKEN_VARIABLE, type: 'SECRET', secret } as const;
    const trusted = authority === undefined ? [] : [{ name: 'METE_TLS_CA', value: authority }];
    const variables = [...(command?.environment?.variables ?? []), variable, ...trusted];
    return { ...task, command: { ...command, environment: { variables } } };
  }
}
