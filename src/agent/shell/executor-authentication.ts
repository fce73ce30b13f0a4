/**
 * Authentication of executors. The agent gives each executor a token with its framework, executor and container ids,
 * and only accepts the token of its current container. Texts are those of Mesos' agent.
 */
import type { Subject } from '../../authorizer/authorizer.js';
import type { LinkId } from '../../base/core.js';
import type { LinkHandlers } from '../../base/link.js';
import { readToken, signToken } from '../../platform/http/json-web-token.js';
import type { ExecutorCall, MessageOf } from '../../protocol/messages/messages.js';
import type { ContainerId } from '../../protocol/schema/schema.js';
import { createLinkAuthenticator, DEFAULT_PROOF_TIMEOUT_MS } from '../../platform/transport/link-authenticator.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState } from '../core/state.js';

export type Named = Pick<LaunchExecutor, 'frameworkId' | 'executorId' | 'containerId'>;

/** Why the claims do not match an executor; null if they do. */
export function validateClaims(subject: Subject, { frameworkId, executorId, containerId }: Named): string | null {
  const claims = subject !== null && typeof subject === 'object' ? subject.claims : {};
  const who = typeof subject === 'string' ? subject : JSON.stringify({ claims });
  const lacks = `Authenticated principal '${who}' does not contain`;
  if (claims['fid'] !== frameworkId) {
    return `${lacks} an 'fid' claim with the framework ID ${frameworkId}, which is set in the call`;
  }
  if (claims['eid'] !== executorId) {
    return `${lacks} an 'eid' claim with the executor ID ${executorId}, which is set in the call`;
  }
  return claims['cid'] === containerId ? null : `${lacks} a 'cid' claim with the correct active ContainerID`;
}

export interface ExecutorAuthentication {
  /** Variables for the environment of an executor. */
  environment(effect: Named): Record<string, string>;
  /** Wraps the handlers of an executor's connection with authentication. */
  guard(link: LinkId, inner: LinkHandlers): LinkHandlers;
  /** The same for a connection that needs no token: that of a command in the command host. */
  trust(link: LinkId, inner: LinkHandlers): LinkHandlers;
  /** Why a message is rejected; null if allowed. */
  refusal(link: LinkId, message: ExecutorCall): string | null;
}

/** Handlers that call `forget` when their link is closed. */
function onClosed(inner: LinkHandlers, forget: () => void): LinkHandlers {
  return {
    frame: (from, bytes) => inner.frame(from, bytes),
    drained: (from) => inner.drained?.(from),
    closed(from, reason) {
      forget();
      inner.closed(from, reason);
    },
  };
}

export function createExecutorAuthentication(
  state: AgentState,
  key: Uint8Array,
  onRefused: (remote: string, reason: string) => void,
): ExecutorAuthentication {
  const subjects = new Map<LinkId, Subject>();
  const trusted = new Set<LinkId>();
  const guard = createLinkAuthenticator({
    credentials: new Map(),
    timeoutMs: DEFAULT_PROOF_TIMEOUT_MS,
    onRefused,
    readToken(token) {
      const claims = readToken(token, key, Date.now());
      return typeof claims === 'string' ? { fault: `Invalid JWT: ${claims}` } : { claims };
    },
  });
  return {
    environment: ({ frameworkId, executorId, containerId }) => ({
      MESOS_EXECUTOR_AUTHENTICATION_TOKEN: signToken({ fid: frameworkId, eid: executorId, cid: containerId }, key),
    }),
    guard: (link, inner) =>
      guard(
        onClosed(inner, () => subjects.delete(link)),
        (subject) => subjects.set(link, subject),
      ),
    trust(link, inner) {
      trusted.add(link);
      return onClosed(inner, () => trusted.delete(link));
    },
    refusal(link, message) {
      if (message.type !== 'EXECUTOR_SUBSCRIBE' || trusted.has(link)) return null;
      const subject = subjects.get(link) ?? null;
      if (subject === null) return 'Executor is not authenticated';
      const containerId = containerOf(state, message);
      if (containerId === null || validateClaims(subject, { ...message, containerId }) === null) return null;
      return 'the token belongs to another executor'; // the full text is too long for a close reason
    },
  };
}

function containerOf(state: AgentState, call: MessageOf<'EXECUTOR_SUBSCRIBE'>): ContainerId | null {
  return state.frameworks.get(call.frameworkId)?.executors.get(call.executorId)?.containerId ?? null;
}
