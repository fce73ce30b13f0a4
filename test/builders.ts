/**
 * Complete objects for tests, of which a test states only what it is about. So the compiler checks them when a type
 * changes.
 */
import type { Exchange } from '../src/base/exchange.js';
import type { Link } from '../src/base/link.js';
import type { CommandContext } from '../src/clients/cli/context.js';
import type { AgentJson, TaskJson } from '../src/protocol/master-responses.js';
import type { OfferMessage } from '../src/protocol/messages/offer.js';
import type { TaskInfo, TaskStatus } from '../src/protocol/messages/task.js';
import type { AgentId, FrameworkId, OfferId, TaskId } from '../src/protocol/schema/schema.js';
import { hashPassword, type PasswordHash, readDerivation, readHash } from '../src/platform/tls/password-hash.js';

export function taskInfo(id: string, more: Partial<TaskInfo> = {}): TaskInfo {
  return { name: 't', taskId: id as TaskId, agentId: 'a1' as AgentId, resources: [], ...more };
}

export function taskStatus(id: string, state: TaskStatus['state'], more: Partial<TaskStatus> = {}): TaskStatus {
  return { taskId: id as TaskId, agentId: 'a1' as AgentId, state, ...more };
}

/** An offer of agent `a1` to framework `F`. */
export function offerMessage(id: string, more: Partial<OfferMessage> = {}): OfferMessage {
  const ids = { id: id as OfferId, frameworkId: 'F' as FrameworkId, agentId: 'a1' as AgentId };
  return { ...ids, hostname: 'h', resources: [], ...more };
}

/** What a command sees of its surroundings: no variables, a pipe of 80 columns; output is dropped. */
export function commandContext(more: Partial<CommandContext> = {}): CommandContext {
  return {
    out: () => undefined,
    err: () => undefined,
    write: () => undefined,
    writeErr: () => undefined,
    terminal: { isTerminal: false, columns: 80 },
    environment: {},
    self: { execPath: process.execPath, args: [] },
    bench: () => Promise.reject(new Error('this test runs no benchmarks')),
    ...more,
  };
}

/** An agent in responses of the master: without resources, tasks and attributes. */
export function agentJson(id: string, more: Partial<AgentJson> = {}): AgentJson {
  return {
    id,
    hostname: 'h',
    port: 5051,
    pid: 'slave(1)@127.0.0.1:5051',
    version: '1.11.0',
    attributes: {},
    capabilities: [],
    active: true,
    connected: true,
    deactivated: false,
    registered_time: 0,
    resources: {},
    used_resources: {},
    offered_resources: {},
    unreserved_resources: {},
    reserved_resources: {},
    reserved_resources_full: {},
    unreserved_resources_full: [],
    used_resources_full: [],
    offered_resources_full: [],
    ...more,
  };
}

/** A running task in responses of the master. */
export function taskJson(id: string, more: Partial<TaskJson> = {}): TaskJson {
  const own = { id, name: id, executor_id: '', state: 'TASK_RUNNING', resources: {}, role: '*', statuses: [] } as const;
  const place = { framework_id: 'F', framework_name: 'f', slave_id: 'M-S1', hostname: 'h', port: 5051 };
  return { ...own, ...place, ...more };
}

/** A connection that accepts every frame. */
export function openLink(more: Partial<Link> = {}): Link {
  return { remote: 'test', bufferedBytes: 0, send: () => 'sent', close: () => undefined, ...more };
}

/** A request without a body, whose response is dropped. */
export function exchangeOf(request: Partial<Exchange['request']>, more: Partial<Exchange> = {}): Exchange {
  return {
    request: { method: 'GET', path: '/', query: '', headers: {}, remote: 'test', ...request },
    onBody: (callback) => void callback(new Uint8Array(), true),
    pauseBody: () => undefined,
    resumeBody: () => undefined,
    respond: () => undefined,
    stream: () => {
      throw new Error('this test expects no stream');
    },
    onAborted: () => undefined,
    ...more,
  };
}

/** The hash of a password, made with little work. */
export function quickHash(password: string): PasswordHash {
  return readHash(hashPassword(password, readDerivation('$scrypt$ln=4,r=1,p=1$c2FsdCBzYWx0')!))!;
}
