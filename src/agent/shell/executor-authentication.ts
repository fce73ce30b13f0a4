/**
 * Authentication of executors. The agent gives each executor a token with its framework, executor and container ids,
 * and only accepts the token of its current container. Unless the settings require tokens, an executor that sends none,
 * as that of PyMesos, is known by its account. Texts are those of Mesos' agent.
 */
import { randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import type { Subject } from '../../authorizer/authorizer.js';
import type { LinkId } from '../../base/core.js';
import type { LinkHandlers } from '../../base/link.js';
import type { LocalPeer } from '../../base/local-peer.js';
import { orElse } from '../../base/or-else.js';
import { replaceFile } from '../../base/replace-file.js';
import { findUser } from '../../containers/launch/users.js';
import type { AccessOptions } from '../../platform/http/access.js';
import { readToken, signToken } from '../../platform/http/json-web-token.js';
import { readIfPresent } from '../../platform/system/files.js';
import type { ExecutorCall } from '../../protocol/messages/messages.js';
import { createLinkAuthenticator, DEFAULT_PROOF_TIMEOUT_MS } from '../../platform/transport/link-authenticator.js';
import type { LaunchExecutor } from '../core/events.js';
import type { AgentState, Executor } from '../core/state.js';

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

export const OTHER_ACCOUNT = 'the executor has no token, and runs under another account than its task';

/** Whether a client without a token may be this executor. */
export function hasAccountOf({ user, pid }: Executor, local: LocalPeer | undefined): boolean {
  if (local?.uid == null) return false;
  // An image has accounts of its own, so only the process tells its uid.
  const uidOfProcess = (): number => statSync(`/proc/${pid}`).uid;
  return (
    local.isOperator || [() => findUser(user ?? '').uid, uidOfProcess].some((uid) => orElse(uid, null) === local.uid)
  );
}

/** The access of a closed agent, with a key for tokens that its executors can still use after its restart. */
export function withTokenKey(access: AccessOptions, directory: string): AccessOptions {
  if (access.isClosed !== true || access.tokenKey !== undefined) return access;

  const path = join(directory, 'executor-key');
  const key = readIfPresent(path) || randomBytes(32).toString('hex');
  // No executor outlasts a power failure. On a full disk the agent must still start, to make room.
  orElse(() => replaceFile(path, key, { survives: 'process-crash', mode: 0o600 }), undefined);
  return { ...access, tokenKey: Buffer.from(key), areTokensOptional: true };
}

export interface ExecutorAuthentication {
  /** Variables for the environment of an executor. */
  environment(effect: Named): Record<string, string>;
  /** Wraps the handlers of an executor's connection with authentication. */
  guard(link: LinkId, inner: LinkHandlers, local: LocalPeer | undefined): LinkHandlers;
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
  areTokensOptional: boolean,
  onRefused: (remote: string, reason: string) => void,
): ExecutorAuthentication {
  const peers = new Map<LinkId, { readonly local: LocalPeer | undefined; subject: Subject }>();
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
    guard(link, inner, local) {
      const peer = { local, subject: null as Subject };
      peers.set(link, peer);
      return guard(
        onClosed(inner, () => peers.delete(link)),
        (subject) => (peer.subject = subject),
      );
    },
    refusal(link, message) {
      const peer = peers.get(link);
      // The connections of the command host have no peer, and the v1 endpoint checks its own calls.
      if (message.type !== 'EXECUTOR_SUBSCRIBE' || peer === undefined) return null;
      const { subject, local } = peer;
      if (subject === null && (!areTokensOptional || local?.uid == null)) return 'Executor is not authenticated';

      const executor = state.frameworks.get(message.frameworkId)?.executors.get(message.executorId);
      if (executor === undefined) return null;
      if (subject === null) return hasAccountOf(executor, local) ? null : OTHER_ACCOUNT;
      if (validateClaims(subject, { ...message, containerId: executor.containerId }) === null) return null;
      return 'the token belongs to another executor'; // the full text is too long for a close reason
    },
  };
}
