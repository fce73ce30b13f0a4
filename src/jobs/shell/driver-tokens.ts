/**
 * Credentials for the drivers of modules. A driver subscribes a framework, and must do so as the principal of its job.
 * So its task gets a signed token as a secret. The token opens connections of frameworks only, and only while that task
 * is an instance of a job that may start instances.
 */
import { createHmac, randomBytes } from 'node:crypto';
import type { Claims } from '../../authorizer/authorizer.js';
import { readToken, signToken } from '../../platform/http/json-web-token.js';
import { deriveKey } from '../../platform/http/sessions.js';
import { DRIVER_TOKEN_VARIABLE } from '../../protocol/job-identity.js';
import type { SchedulerCall } from '../../protocol/messages/messages.js';
import type { TaskInfo } from '../../protocol/messages/task.js';
import type { TaskId } from '../../protocol/schema/schema.js';
import type { Job } from '../core/state.js';
import type { JobControllers } from './job-controllers.js';
import type { Trust } from './policy.js';

/** A key that other masters have, too, if there is one; otherwise one that outlasts a restart of this master. */
function keyOf({ sessionKey, credentials = new Map(), tls }: Trust): Uint8Array {
  const secrets = [...credentials.values()];
  const hasPlainSecrets = secrets.length > 0 && secrets.every((secret) => typeof secret === 'string');
  const source = sessionKey ?? (hasPlainSecrets ? deriveKey(credentials, 'master') : tls?.material.identity?.key);
  return createHmac('sha256', source ?? randomBytes(32))
    .update('mete drivers')
    .digest();
}

export class DriverTokens {
  private key: Uint8Array | null = null;

  constructor(
    private readonly trust: Trust,
    private readonly jobs: () => Pick<JobControllers, 'findByTask'> | null,
    /** Adds the other credentials that a task of a job needs. */
    private readonly complete: (task: TaskInfo) => TaskInfo = (task) => task,
  ) {}

  /** A call of a job controller, with a token in each task that is the driver of a principal's module. */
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
    if (principal === undefined || spec?.module === undefined) return task;
    const token = signToken({ sub: principal, tid: taskId }, (this.key ??= keyOf(this.trust)));
    const secret = { type: 'VALUE', value: { data: Buffer.from(token) } } as const;
    const variable = { name: DRIVER_TOKEN_VARIABLE, type: 'SECRET', secret } as const;
    const variables = [...(command?.environment?.variables ?? []), variable];
    return { ...task, command: { ...command, environment: { variables } } };
  }
}
