/**
 * `POST /api/v1` of an agent: the operator API. Validation has Mesos' order, status codes and texts; reads are computed
 * from the current state. Calls about resource providers return 501 with a text. Facts:
 * `Http::api`, `Http::_api` of Mesos' agent.
 */
import { mayCallMetrics } from '../../../authorizer/authorizer.js';
import type { Exchange } from '../../../base/exchange.js';
import { REFUSED, type Subject } from '../../../platform/http/access.js';
import { respondText } from '../../../platform/http/responses.js';
import { respondPieces } from '../../../platform/http/json-stream.js';
import { contentTypeOf, negotiate } from '../../../platform/http/negotiation.js';
import type { RouteHandler } from '../../../platform/http/router.js';
import { type CallRules, JSON_TYPE, jsonCalls, PROTOBUF_TYPE, readCall } from '../../../platform/http/v1-call.js';
import { FileRefusal } from '../../../platform/http/virtual-files.js';
import {
  type AgentOperatorRequest,
  type AgentOperatorResponseType,
  NOT_SERVED_CALLS,
} from '../../../protocol/messages/agent-operator.js';
import { agentOperatorCallFromV1, printAgentResponseV1 } from '../../../protocol/v1/operator-json.js';
import { agentOperatorCallFromProtobuf, agentResponseToProtobuf } from '../../../protocol/protobuf/agent-operator.js';
import { mayReadPath } from '../file-access.js';
import type { PlainResponse } from './attach-input.js';
import { callContainer, printName, RECORD_TYPE, receiveInput } from './container-calls.js';
import { AGENT_READS, type AgentReadContext, visibleTo } from './operator-reads.js';

const RULES: CallRules<AgentOperatorRequest> = {
  codecs: [
    jsonCalls(agentOperatorCallFromV1),
    { contentType: PROTOBUF_TYPE, decodeCall: agentOperatorCallFromProtobuf },
  ],
  maxBytes: 4 * 2 ** 20,
  callName: 'agent::Call',
};

/** The only calls with a streaming response. */
const STREAMED: ReadonlySet<string> = new Set(['ATTACH_CONTAINER_OUTPUT', 'LAUNCH_NESTED_CONTAINER_SESSION']);

const BOTH = `${JSON_TYPE} or ${PROTOBUF_TYPE}`;
const ALL = `${BOTH} or ${RECORD_TYPE}`;

type Form = typeof JSON_TYPE | typeof PROTOBUF_TYPE | typeof RECORD_TYPE;

/** Validates the content types of a request before its body is read. */
function refuseTypes({ request: { headers } }: Exchange): PlainResponse | null {
  const contentType = contentTypeOf(headers);
  if (contentType === null) return [400, "Expecting 'Content-Type' to be present"];
  if (![JSON_TYPE, PROTOBUF_TYPE, RECORD_TYPE].includes(contentType)) {
    return [415, `Expecting 'Content-Type' of ${ALL}`];
  }
  const messageType = headers['message-content-type'];
  if (contentType !== RECORD_TYPE) {
    if (messageType === undefined) return null;
    return [415, "Expecting 'Message-Content-Type' to be not set for non-streaming requests"];
  }
  if (messageType === undefined) return [400, "Expecting 'Message-Content-Type' to be set for streaming requests"];
  if ([JSON_TYPE, PROTOBUF_TYPE].includes(messageType)) return null;
  return [415, `Expecting 'Message-Content-Type' of ${BOTH}`];
}

/** The content type of the response, or the error. */
function formOf({ request: { headers } }: Exchange): Form | PlainResponse {
  const form = negotiate(headers['accept'], [JSON_TYPE, PROTOBUF_TYPE, RECORD_TYPE] as const);
  if (form === null) return [406, `Expecting 'Accept' to allow ${ALL}`];
  const messageAccept = headers['message-accept'];
  if (form === RECORD_TYPE) {
    if (negotiate(messageAccept, [JSON_TYPE, PROTOBUF_TYPE]) !== null) return form;
    return [406, `Expecting 'Message-Accept' to allow ${BOTH}`];
  }
  if (messageAccept === undefined) return form;
  return [406, "Expecting 'Message-Accept' to be not set for non-streaming responses"];
}

/** Why a call is rejected. */
function refuseCall({ type }: AgentOperatorRequest, form: Form): PlainResponse | null {
  if (type === 'ATTACH_CONTAINER_INPUT') {
    return [415, `Expecting 'Content-Type' to be ${RECORD_TYPE} for ${type} call`];
  }
  if (form === RECORD_TYPE && !STREAMED.has(type)) {
    return [406, `Streaming response is not supported for ${type} call`];
  }
  if (type === 'UNKNOWN') return [501, '501 Not Implemented.'];
  return NOT_SERVED_CALLS.has(type) ? [501, `${type} is not supported: this agent has no resource providers`] : null;
}

async function answer<T extends AgentOperatorResponseType>(
  exchange: Exchange,
  form: Form,
  context: AgentReadContext,
  request: AgentOperatorRequest & { readonly type: T },
): Promise<void> {
  const body = await AGENT_READS[request.type](context, request);
  if (form === JSON_TYPE) return respondPieces(exchange, [printAgentResponseV1(request.type, body)]);
  exchange.respond(200, { 'content-type': PROTOBUF_TYPE }, agentResponseToProtobuf(request.type, body));
}

/** The calls of executors, whose tokens are only valid for containers below their own. */
const EXECUTOR_CALLS: ReadonlySet<string> = new Set([
  'LAUNCH_NESTED_CONTAINER',
  'LAUNCH_NESTED_CONTAINER_SESSION',
  'WAIT_NESTED_CONTAINER',
  'KILL_NESTED_CONTAINER',
  'REMOVE_NESTED_CONTAINER',
  'ATTACH_CONTAINER_OUTPUT',
  'LAUNCH_CONTAINER',
  'WAIT_CONTAINER',
  'KILL_CONTAINER',
  'REMOVE_CONTAINER',
  'GET_HEALTH',
  'GET_VERSION',
]);

/** Authorizes a call; reads additionally filter their result. */
function mayCall(context: AgentReadContext, subject: Subject, request: AgentOperatorRequest): boolean {
  const { access, state, workDir } = context;
  if (subject !== null && typeof subject === 'object' && !EXECUTOR_CALLS.has(request.type)) return false;
  switch (request.type) {
    case 'GET_FLAGS':
      return access.approves(subject, 'VIEW_FLAGS');
    case 'GET_METRICS':
      return mayCallMetrics(access.authorizer, subject);
    case 'SET_LOGGING_LEVEL':
      return access.approves(subject, 'SET_LOG_LEVEL');
    case 'PRUNE_IMAGES':
      return access.approves(subject, 'PRUNE_IMAGES');
    case 'LIST_FILES':
    case 'READ_FILE':
      return mayReadPath(access.authorizer, subject, { state, workDir }, request.body.path);
    default:
      return true;
  }
}

/** Without an image store there is nothing to remove. */
async function prune({ pruneImages }: AgentReadContext, excluded: readonly string[]): Promise<PlainResponse> {
  try {
    await pruneImages?.(excluded);
    return [200, ''];
  } catch (error) {
    return [500, `Failed to prune images: ${(error as Error).message}`];
  }
}

/** Calls that only read, and are not recorded in the audit log. */
const READS: ReadonlySet<string> = new Set([
  ...Object.keys(AGENT_READS).filter((type) => type !== 'READ_FILE'),
  'UNKNOWN',
  ...NOT_SERVED_CALLS,
]);

/** The details of a call for the audit log. Commands may contain secrets. */
function detailsOf(request: AgentOperatorRequest): Record<string, unknown> {
  if (!('body' in request) || request.body === undefined) return {};
  const { body } = request;
  const details: Record<string, unknown> = {};
  if ('containerId' in body && body.containerId !== undefined) details['containerId'] = printName(body.containerId);
  for (const name of ['path', 'level', 'signal'] as const) if (name in body) details[name] = Reflect.get(body, name);
  return details;
}

/** Handles all requests for the endpoint, of any method. */
export function operatorEndpoint(context: AgentReadContext): RouteHandler {
  return async (given) => {
    let exchange = given;
    const respond = ([status, text, headers]: PlainResponse): void => respondText(exchange, status, text, headers);
    const subject = context.access.authenticate(exchange, 'readwrite');
    if (subject === REFUSED) return;
    if (context.state.phase === 'RECOVERING') return respond([503, 'Agent has not finished recovery']);
    const isPost = exchange.request.method === 'POST';
    const badTypes = isPost ? refuseTypes(exchange) : null;
    if (badTypes !== null) return respond(badTypes);
    const form = isPost ? formOf(exchange) : JSON_TYPE;
    if (typeof form !== 'string') return respond(form);
    // Only one call has a streaming request.
    if (contentTypeOf(exchange.request.headers) === RECORD_TYPE) return receiveInput(exchange, context, subject);
    const request = await readCall(exchange, RULES);
    if (request === null) return;
    const { type: action } = request;
    const details = detailsOf(request);
    const entry = { action, details, isRepeated: action === 'READ_FILE' };
    if (!READS.has(action)) exchange = context.access.audit.watch(given, entry);
    const refused = refuseCall(request, form);
    if (refused !== null) return respond(refused);
    if (!mayCall(context, subject, request)) return respond([403, '403 Forbidden.']);
    if (request.type === 'SET_LOGGING_LEVEL') {
      const why = context.level.set(request.body.level, request.body.durationMs);
      return respond([why === null ? 200 : 400, why ?? '']);
    }
    if (request.type === 'PRUNE_IMAGES') {
      const excluded = (request.body.excludedImages ?? []).flatMap(({ docker }) => docker?.name ?? []);
      return respond(await prune(context, excluded));
    }
    const answered = await callContainer({ exchange, context, subject, form, details }, request);
    if (answered !== 'continue') return answered === null ? undefined : respond(answered);
    try {
      const read = request as AgentOperatorRequest & { type: AgentOperatorResponseType };
      await answer(exchange, form, visibleTo(context, subject), read);
    } catch (error) {
      if (!(error instanceof FileRefusal)) throw error;
      respond([error.status, error.message]);
    }
  };
}
