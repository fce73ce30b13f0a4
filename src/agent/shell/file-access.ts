/**
 * Authorizes access to an agent's files: its log needs ACCESS_MESOS_LOG, a sandbox needs ACCESS_SANDBOX for the user of
 * its executor. The sandbox of a forgotten executor has no particular user. The sandbox of a job may also be read
 * with READ_JOBS for its role.
 */
import { posix } from 'node:path';
import { type Authorizer, ruleText, type Subject } from '../../authorizer/authorizer.js';
import { mayReadJobs, mayViewPart } from '../../authorizer/viewing.js';
import type { Exchange } from '../../base/exchange.js';
import type { FileEndpoint } from '../../platform/http/file-routes.js';
import { respondText } from '../../platform/http/responses.js';
import { type Access, authorizeRequest, REFUSED } from '../../platform/http/access.js';
import { cleanPath } from '../../platform/http/virtual-files.js';
import type { ExecutorId, FrameworkId } from '../../protocol/schema/schema.js';
import type { AgentState } from '../core/state.js';
import { notedOwner, notedRoles } from './sandbox-owners.js';
import { roleOf, userOf } from './visible-state.js';

const LOG = /^\/(slave|agent)\/log$/;
const EXECUTOR = /^(?:\/slaves\/[^/]+)?\/frameworks\/([^/]+)\/executors\/([^/]+)\//;

export interface Place {
  readonly state: AgentState;
  readonly workDir: string;
}

function mayReadSandbox(authorizer: Authorizer, subject: Subject, { state, workDir }: Place, path: string): boolean {
  const below = path.startsWith(workDir) ? path.slice(workDir.length) : path;
  const match = EXECUTOR.exec(`${below}/`);
  const frameworkId = match?.[1] as FrameworkId;
  const executorId = match?.[2] as ExecutorId;
  const framework = state.frameworks.get(frameworkId) ?? state.completedFrameworks.get(frameworkId);
  // A forgotten executor has one of the roles of its framework.
  const readsAllRoles = (): boolean =>
    notedRoles(state, workDir, frameworkId)?.every((role) => authorizer.approves(subject, 'READ_JOBS', role)) ?? false;

  if (framework === undefined) {
    const owner = match === null || frameworkId === '..' ? undefined : notedOwner(state, workDir, frameworkId);
    if (owner === undefined) return authorizer.approves(subject, 'ACCESS_SANDBOX');
    return mayViewPart(authorizer, subject, 'ACCESS_SANDBOX', owner) || readsAllRoles();
  }
  const { executors, completedExecutors } = framework;
  const executor = executors.get(executorId) ?? completedExecutors.find(({ id }) => id === executorId);
  if (mayViewPart(authorizer, subject, 'ACCESS_SANDBOX', framework.info, executor && userOf(executor))) return true;
  return executor === undefined ? readsAllRoles() : mayReadJobs(authorizer, subject, framework.info, roleOf(executor));
}

/** Whether a subject may read a path. */
export function mayReadPath(authorizer: Authorizer | null, subject: Subject, place: Place, asked: string): boolean {
  if (authorizer === null) return true;
  const path = cleanPath(asked);
  // A path with `..` must be allowed both as given and resolved.
  return [path, posix.resolve(path)].every((way) =>
    LOG.test(way) ? authorizer.approves(subject, 'ACCESS_MESOS_LOG') : mayReadSandbox(authorizer, subject, place, way),
  );
}

/** Authorizes a request for `/files/…`; if it returns false, the response was sent. */
export function fileGuard(access: Access, where: Place): (exchange: Exchange, name: FileEndpoint) => boolean {
  return (exchange, name) => {
    if (name === 'debug') {
      return authorizeRequest(access, exchange, 'readonly', 'GET_ENDPOINT_WITH_PATH', '/files/debug');
    }
    const subject = access.authenticate(exchange, 'readonly');
    if (subject === REFUSED) return false;
    const wanted = new URLSearchParams(exchange.request.query).get('path') ?? '';
    if (mayReadPath(access.authorizer, subject, where, wanted)) return true;

    const acl = LOG.test(cleanPath(wanted)) ? 'access_mesos_logs' : 'access_sandboxes or read_jobs';
    const rule = ruleText(access.authorizer, `ACL ${acl}`);
    respondText(exchange, 403, `403 Forbidden. You are not authorized to read this path ${rule}`);
    return false;
  };
}
