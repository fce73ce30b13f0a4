/**
 * `POST /api/v1/executor`: Mesos' v1 executor API. Validation has Mesos' order, status codes and texts. A SUBSCRIBE
 * becomes a connection of the core; other calls become messages on it. Facts: `Http::executor` of Mesos' agent.
 */
import { type Access, REFUSED } from '../../../platform/http/access.js';
import { respondText } from '../../../platform/http/responses.js';
import { accepts } from '../../../platform/http/negotiation.js';
import type { RouteHandler } from '../../../platform/http/router.js';
import { type CallRules, NOT_ACCEPTABLE, readCall } from '../../../platform/http/v1-call.js';
import { withEndsInCall } from '../../../protocol/messages/exit-text.js';
import type { ExecutorCall } from '../../../protocol/messages/messages.js';
import { LIMITS } from '../../../protocol/schema/schema.js';
import type { V1Call } from '../../../protocol/v1/calls.js';
import type { AgentState, Executor } from '../../core/state.js';
import { validateExecutorStatus } from '../../core/validate-status.js';
import type { AgentDriver } from '../drive-agent.js';
import { hasAccountOf, type Named, OTHER_ACCOUNT, validateClaims } from '../executor-authentication.js';
import { EXECUTOR_CODECS } from './executor-codec.js';
import { openExecutorStream } from './executor-stream.js';

export interface ExecutorEndpointOptions {
  readonly state: AgentState;
  readonly driver: AgentDriver;
  readonly access: Access;
}

const HEARTBEAT_MS = 1_800_000;

const RULES: CallRules<V1Call<ExecutorCall>> = {
  codecs: EXECUTOR_CODECS,
  maxBytes: LIMITS.messageBytes,
  callName: 'Executor::Call',
};

const RECOVERING = 'Agent has not finished recovery';

/** Handles all requests for the endpoint, of any method. */
export function executorEndpoint({ state, driver, access }: ExecutorEndpointOptions): RouteHandler {
  const streamOptions = { driver, heartbeatMs: HEARTBEAT_MS };
  return async (exchange) => {
    const subject = access.authenticate(exchange, 'executor');
    if (subject === REFUSED) return;
    const call = await readCall(exchange, RULES);
    if (call === null) return;
    const respond = (status: number, text: string): void => respondText(exchange, status, text);
    const { message } = call;
    const invalid = invalidity(call);
    if (invalid !== null) return respond(400, `Failed to validate Executor::Call: ${invalid}`);
    const { accept } = exchange.request.headers;
    const codec = EXECUTOR_CODECS.find(({ contentType }) => accepts(accept, contentType));
    if (message?.type === 'EXECUTOR_HEARTBEAT') return respond(202, '');
    if (message?.type === 'EXECUTOR_SUBSCRIBE') {
      if (codec === undefined) return respond(406, NOT_ACCEPTABLE);
    } else if (state.phase === 'RECOVERING') {
      return respond(503, RECOVERING);
    }
    const executor = executorOf(state, call);
    if (typeof executor === 'string') return respond(400, executor);
    const isOtherAccount = subject === null && access.isClosed && !hasAccountOf(executor, exchange.request.local);
    if (isOtherAccount) return respond(403, OTHER_ACCOUNT);
    const impostor = subject === null ? null : validateClaims(subject, namesOf(executor));
    if (impostor !== null) return respond(403, impostor);
    if (message?.type === 'EXECUTOR_SUBSCRIBE') {
      driver.receive(openExecutorStream(exchange, codec!, streamOptions), withEndsInCall(message));
      return;
    }
    // The calls of an executor are valid while it is disconnected.
    const link = executor.link ?? executor.formerLink;
    if (executor.state === 'REGISTERING' || link === null) return respond(403, 'Executor is not subscribed');
    if (message === null) return respond(501, '');
    const result = driver.receive(link, withEndsInCall(message));
    if (result === 'stopped') return respond(503, 'The agent is shutting down');
    if (result === 'refused') return respond(503, 'Too many queued calls');
    return respond(202, '');
  };
}

function namesOf({ framework, id, containerId }: Executor): Named {
  return { frameworkId: framework.id, executorId: id, containerId };
}

/** Validation beyond the schema. */
function invalidity({ message, frameworkId, executorId }: V1Call<ExecutorCall>): string | null {
  if (message?.type !== 'EXECUTOR_UPDATE') return null;
  return validateExecutorStatus(message.status, executorId ?? '', frameworkId ?? '');
}

/** The executor that made a call, or the error text. */
function executorOf(state: AgentState, { frameworkId, executorId }: V1Call<ExecutorCall>): Executor | string {
  const framework = state.frameworks.get(frameworkId!);
  if (framework === undefined) return 'Framework cannot be found';
  return framework.executors.get(executorId!) ?? 'Executor cannot be found';
}
