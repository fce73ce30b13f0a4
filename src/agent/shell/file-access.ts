/**
 * Authorizes access to an agent's files: its log needs ACCESS_MESOS_LOG, a sandbox needs ACCESS_SANDBOX for the user of
 * its executor. The sandbox of a forgotten executor has no particular user.
 */
import { posix } from 'node:path';
import type { Authorizer, Subject } from '../../master/authorizer/authorizer.js';
import type { Exchange } from '../../base/exchange.js';
import type { FileEndpoint } from '../../platform/http/file-routes.js';
import { respondText } from '../../platform/http/responses.js';
import { type Access, authorizeRequest, REFUSED } from '../../platform/http/access.js';
import { cleanPath } from '../../platform/http/virtual-files.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { AgentState } from '../core/state.js';
import { userOf } from './visible-state.js';

const LOG = /^\/(slave|agent)\/log$/;
const EXECUTOR = /^(?:\/slaves\/[^/]+)?\/frameworks\/([^/]+)\/executors\/([^/]+)\//;

function userOfPath(state: AgentState, workDir: string, path: string): string | undefined {
  const below = path.startsWith(workDir) ? path.slice(workDir.length) : path;
  const match = EXECUTOR.exec(`${below}/`);
  if (match === null) return undefined;
  const [frameworkId, executorId] = [match[1] as FrameworkId, match[2] as ExecutorId];
  const framework = state.frameworks.get(frameworkId) ?? state.completedFrameworks.get(frameworkId);
  const ended = framework?.completedExecutors.find(({ id }) => id === executorId);
  const executor = framework?.executors.get(executorId) ?? ended;
  return executor === undefined ? framework?.info.user : userOf(executor);
}

/** Whether a subject may read a path. */
export function mayReadPath(
  authorizer: Authorizer | null,
  subject: Subject,
  { state, workDir }: { readonly state: AgentState; readonly workDir: string },
  asked: string,
): boolean {
  if (authorizer === null) return true;
  const path = cleanPath(asked);
  // A path with `..` must be allowed both as given and resolved.
  return [path, posix.resolve(path)].every((way) =>
    LOG.test(way)
      ? authorizer.approves(subject, 'ACCESS_MESOS_LOG')
      : authorizer.approves(subject, 'ACCESS_SANDBOX', userOfPath(state, workDir, way)));
}

/** Authorizes a request for `/files/…`; if it returns false, the response was sent. */
export function fileGuard(
  access: Access,
  where: { readonly state: AgentState; readonly workDir: string },
): (exchange: Exchange, name: FileEndpoint) => boolean {
  return (exchange, name) => {
    if (name === 'debug') {
      return authorizeRequest(access, exchange, 'readonly', 'GET_ENDPOINT_WITH_PATH', '/files/debug');
    }
    const subject = access.authenticate(exchange, 'readonly');
    if (subject === REFUSED) return false;
    const wanted = new URLSearchParams(exchange.request.query).get('path') ?? '';
    if (mayReadPath(access.authorizer, subject, where, wanted)) return true;
    respondText(exchange, 403, '403 Forbidden.');
    return false;
  };
}
