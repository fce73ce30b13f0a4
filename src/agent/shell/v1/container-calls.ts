/**
 * Calls of the operator API about containers: nested in that of an executor, or standalone. Validation, authorization
 * and texts are those of Mesos' agent (`Http::launchContainer`, `killContainer` …).
 */
import type { Exchange } from '../../../base/exchange.js';
import { refuseContainer } from '../../../containers/refuse-container.js';
import type { Action, Subject } from '../../../platform/http/access.js';
import { negotiate } from '../../../platform/http/negotiation.js';
import { JSON_TYPE, PROTOBUF_TYPE } from '../../../platform/http/v1-call.js';
import { errorHeader } from '../../../protocol/error-header.js';
import type { AgentOperatorRequest } from '../../../protocol/messages/agent-operator.js';
import { processIoToProtobuf } from '../../../protocol/protobuf/agent-operator.js';
import type { ContainerId } from '../../../protocol/schema/schema.js';
import { printProcessIoV1 } from '../../../protocol/v1/operator-json.js';
import { validateId } from '../../../protocol/valid-id.js';
import { attachInput, type PlainResponse } from './attach-input.js';
import { removeOutput } from './container-output.js';
import {
  mayAttach,
  mayUse,
  nestedRefusal,
  parentOf,
  standaloneRefusal,
  standaloneUser,
  userOfNested,
} from './container-permissions.js';
import type { OperatorLaunch } from './open-process.js';
import type { AgentReadContext } from './operator-reads.js';
import type { ContainerName, SessionForm } from './sessions.js';
import type { StandaloneLaunch } from './standalone-containers.js';
import { waitFor } from './wait-container.js';

export const RECORD_TYPE = 'application/recordio';

const DONE: PlainResponse = [200, ''];
const FORBIDDEN: PlainResponse = [403, '403 Forbidden.'];

/** A call of a client. */
export interface ContainerCall {
  readonly exchange: Exchange;
  readonly context: AgentReadContext;
  readonly subject: Subject;
  /** The Content-Type of the response. */
  readonly form: string;
  /** Details for the audit log. */
  readonly details: Record<string, unknown>;
}

/** As in the v1 API of Mesos, with dots. */
export function printName({ value, parent }: ContainerName): string {
  return parent === undefined ? value : `${parent.value}.${value}`;
}

function notFound({ value }: ContainerName, more = ''): PlainResponse {
  return [404, `Container '${value}' cannot be found${more}`];
}

/** Headers and encoding of a stream of records. */
function sessionForm({ exchange, form }: ContainerCall): SessionForm {
  const { headers } = exchange.request;
  const ofRecords = form === RECORD_TYPE ? negotiate(headers['message-accept'], [JSON_TYPE, PROTOBUF_TYPE]) : form;
  const message = form === RECORD_TYPE ? { 'message-content-type': ofRecords! } : {};
  const print = ofRecords === JSON_TYPE ? printProcessIoV1 : processIoToProtobuf;
  return { headers: { 'content-type': form, ...message }, print };
}

/** Starts a command in the container of an executor. Null: the response is a stream. */
async function launchNested(
  call: ContainerCall,
  body: OperatorLaunch,
  isSession: boolean,
): Promise<PlainResponse | null> {
  const { exchange, context } = call;
  const { parent } = body.containerId;
  const standalone = parent === undefined ? undefined : context.standalone.asParent(parent.value);
  const executor = parentOf(context.state, body.containerId) ?? standalone;
  if (executor === undefined) return notFound(parent ?? body.containerId);
  const refusal = refuseContainer(body.container);
  if (refusal !== null) return [400, `Failed to launch nested container: ${refusal}`];
  const action = isSession ? 'LAUNCH_NESTED_CONTAINER_SESSION' : 'LAUNCH_NESTED_CONTAINER';
  call.details['user'] = userOfNested(context.access, executor, body);
  const forbidden =
    (standalone && standaloneRefusal(context.access, call.subject, userOfNested(context.access, standalone, body))) ??
    nestedRefusal(context.access, call.subject, executor, body, action);
  if (forbidden !== null) return [403, `403 Forbidden: ${forbidden.message}`, errorHeader(forbidden.facts)];
  if (isSession) {
    await context.sessions.launch(exchange, executor, body, sessionForm(call));
    return null;
  }
  return launched(() => context.sessions.start(executor, body));
}

async function launchStandalone(
  { context, subject, details }: ContainerCall,
  body: StandaloneLaunch,
): Promise<PlainResponse> {
  if (context.state.info.id === undefined) return [503, 'Agent is not registered: the ACLs of the cluster are unknown'];
  const user = standaloneUser(context.state.config, context.access, subject, body.command?.user);
  details['user'] = user;
  const forbidden = standaloneRefusal(context.access, subject, user);
  if (forbidden !== null) return [403, `403 Forbidden: ${forbidden.message}`, errorHeader(forbidden.facts)];
  // That of an executor.
  if (context.state.containers.has(body.containerId.value as ContainerId)) return [202, ''];
  if (body.container?.ttyInfo !== undefined) return [400, 'Only nested containers can have a terminal'];
  const { standalone } = context;
  return launched(async () => {
    if (standalone.has(body.containerId.value)) return false;
    await standalone.launch({ ...body, command: { ...body.command, user } });
    return true;
  });
}

/** `launch` resolves to false if the container exists. */
async function launched(launch: () => Promise<boolean>): Promise<PlainResponse> {
  try {
    return (await launch()) ? DONE : [202, ''];
  } catch (error) {
    return [400, `Failed to launch container: ${(error as Error).message}`];
  }
}

function attachOutput(call: ContainerCall, name: ContainerName): PlainResponse | null {
  const { exchange, context, subject } = call;
  const refusal = refuseAttaching(context, subject, name, 'ATTACH_CONTAINER_OUTPUT');
  if (refusal !== null) return refusal;
  return context.sessions.attachOutput(exchange, name, sessionForm(call)) ? null : notFound(name);
}

function refuseAttaching(
  context: AgentReadContext,
  subject: Subject,
  name: ContainerName,
  action: Action & `ATTACH_${string}`,
): PlainResponse | null {
  const executor = parentOf(context.state, name) ?? context.standalone.asParent(name.parent?.value ?? '');
  if (executor === undefined) return notFound(name);
  const user = context.sessions.userOf(name);
  return mayAttach(context.access, subject, executor, user, action) ? null : FORBIDDEN;
}

/** ATTACH_CONTAINER_INPUT, whose request is a stream. */
export function receiveInput(exchange: Exchange, context: AgentReadContext, subject: Subject): void {
  const { sessions } = context;
  attachInput(exchange, {
    sessions,
    messageType: exchange.request.headers['message-content-type'] ?? JSON_TYPE,
    refuse: (name) => {
      const action = 'ATTACH_CONTAINER_INPUT';
      const refusal = refuseAttaching(context, subject, name, action);
      const details = { containerId: printName(name) };
      context.access.audit.answered(exchange.request, refusal === null ? 'ok' : 'denied', { action, details });
      return refusal ?? (sessions.wait(name) === undefined ? notFound(name) : null);
    },
  });
}

function kill(call: ContainerCall, name: ContainerName, signal: number | undefined): PlainResponse {
  if (!mayUse(call.context.access, call.context.state, call.subject, name, 'KILL')) return FORBIDDEN;
  const { sessions, standalone } = call.context;
  const found = name.parent === undefined ? standalone.kill(name.value, signal) : sessions.kill(name);
  return found ? DONE : notFound(name, ' (or is already killed)');
}

function remove(call: ContainerCall, name: ContainerName): PlainResponse {
  if (!mayUse(call.context.access, call.context.state, call.subject, name, 'REMOVE')) return FORBIDDEN;
  const { sessions, standalone } = call.context;
  const isRemoved = name.parent === undefined ? standalone.remove(name.value) : sessions.remove(name);
  if (!isRemoved) return [500, `Container '${name.value}' is still running`];
  const parent = parentOf(call.context.state, name);
  if (parent !== undefined) removeOutput(parent.directory, name.value);
  return DONE;
}

function refuseWaiting(call: ContainerCall, name: ContainerName): PlainResponse | null {
  if (!mayUse(call.context.access, call.context.state, call.subject, name, 'WAIT')) return FORBIDDEN;
  return waitFor(call.context, name) === undefined ? notFound(name) : null;
}

/** The names are parts of paths. As in Mesos, dots separate those of nested containers. */
function refuseNames({ value, parent }: ContainerName): PlainResponse | null {
  const own = validateId(value) ?? (/[. ]/.test(value) ? `'${value}' contains invalid characters` : null);
  const refusal = own ?? (parent === undefined ? null : validateId(parent.value));
  return refusal === null ? null : [400, `Container ID '${value}' is invalid: ${refusal}`];
}

/**
 * Handles a call about containers. Resolves to the response; null if it was sent, or is a stream; 'continue' for other
 * calls, and for a wait that may be answered.
 */
export async function callContainer(
  call: ContainerCall,
  request: AgentOperatorRequest,
): Promise<PlainResponse | null | 'continue'> {
  const names = 'body' in request && request.body !== undefined && 'containerId' in request.body ? request.body : null;
  const refused = names?.containerId === undefined ? null : refuseNames(names.containerId);
  if (refused !== null) return refused;
  switch (request.type) {
    case 'LAUNCH_NESTED_CONTAINER':
      return launchNested(call, request.body, false);
    case 'LAUNCH_NESTED_CONTAINER_SESSION':
      return launchNested(call, request.body, true);
    case 'LAUNCH_CONTAINER': {
      const { body } = request;
      return body.containerId.parent === undefined ? launchStandalone(call, body) : launchNested(call, body, false);
    }
    case 'ATTACH_CONTAINER_OUTPUT':
      return attachOutput(call, request.body.containerId);
    case 'KILL_CONTAINER':
    case 'KILL_NESTED_CONTAINER':
      return kill(call, request.body.containerId, request.body.signal);
    case 'REMOVE_CONTAINER':
    case 'REMOVE_NESTED_CONTAINER':
      return remove(call, request.body.containerId);
    case 'WAIT_CONTAINER':
    case 'WAIT_NESTED_CONTAINER':
      return refuseWaiting(call, request.body.containerId) ?? 'continue';
    default:
      return 'continue';
  }
}
