/**
 * `POST /api/v1`: the operator API. Validation has Mesos' order, status codes and texts. Reads are views of the
 * master's current state; writes go through the core as operator calls.
 */
import { mayCallMetrics } from '../../../authorizer/authorizer.js';
import type { Exchange, Responder } from '../../../base/exchange.js';
import { MAX_VALUES } from '../../../base/parse-limits.js';
import { MIB } from '../../../base/size.js';
import { respondText } from '../../../platform/http/responses.js';
import { respondPieces } from '../../../platform/http/json-stream.js';
import { negotiate } from '../../../platform/http/negotiation.js';
import type { AuditedRequest } from '../../../platform/http/request-audit.js';
import type { RouteHandler } from '../../../platform/http/router.js';
import {
  type CallRules,
  JSON_TYPE,
  jsonCalls,
  NOT_ACCEPTABLE,
  PROTOBUF_TYPE,
  readCall,
} from '../../../platform/http/v1-call.js';
import { FileRefusal } from '../../../platform/http/virtual-files.js';
import { operatorCallFromV1, type OperatorRequest } from '../../../protocol/v1/operator-json.js';
import { operatorCallFromProtobuf } from '../../../protocol/protobuf/operator.js';
import * as views from '../../core/views/index.js';
import { authenticatePrincipal, REFUSED } from '../../../platform/http/access.js';
import type { OperatorRequests } from '../operator-requests.js';
import { isLeading, type LeadershipStatus } from '../leadership-status.js';
import type { Subscribers } from './operator-events.js';
import { respondMessages, respondProtobuf } from './operator-protobuf.js';
import { isLargeRead, largeReadOf, OPERATOR_READS, printLarge, type ReadContext, viewerOf } from './operator-reads.js';
import { writeOf } from './operator-writes.js';

const RULES: CallRules<OperatorRequest> = {
  codecs: [
    jsonCalls(operatorCallFromV1, MAX_VALUES.operatorCall),
    { contentType: PROTOBUF_TYPE, decodeCall: operatorCallFromProtobuf },
  ],
  maxBytes: 32 * MIB,
  callName: 'master::Call',
};

export interface OperatorHandlerOptions {
  readonly context: ReadContext;
  readonly leadershipStatus: () => LeadershipStatus;
  readonly operatorRequests: OperatorRequests;
  readonly subscribers: Subscribers;
}

/** Handles all requests for the operator endpoint, with any method. */
export function operatorHandler(options: OperatorHandlerOptions): RouteHandler {
  const { context, leadershipStatus, operatorRequests, subscribers } = options;
  const { access } = context;
  return async (given) => {
    const principal = authenticatePrincipal(access, given, 'readwrite');
    if (principal === REFUSED || !isLeading(given, leadershipStatus())) return;
    const request = await readCall(given, RULES);
    if (request === null) return;
    const entry = entryOf(request);
    const exchange = entry === null ? given : access.audit.watch(given, entry);
    const write = writeOf(request, principal);
    const respond = (status: number, text: string): void => respondText(exchange, status, text);
    if (typeof write === 'string') return respond(400, `Failed to validate master::Call: ${write}`);
    const form = negotiate(exchange.request.headers['accept'], [JSON_TYPE, PROTOBUF_TYPE] as const);
    if (form === null) return respond(406, NOT_ACCEPTABLE);
    if (write !== null) return operatorRequests.execute(exchange, principal, write);
    if (request.type === 'SUBSCRIBE') {
      return subscribers.subscribe(exchange, form, views.visibilityOf(access.authorizer, principal));
    }
    if (request.type === 'SET_LOGGING_LEVEL') return setLevel(exchange, context, principal, request.body);
    const action = REQUIRED_ACTIONS[request.type];
    if (action !== undefined && !access.approves(principal, action)) return respond(403, '403 Forbidden.');
    if (request.type === 'GET_METRICS' && !mayCallMetrics(access.authorizer, principal))
      return respond(403, '403 Forbidden.');
    if (isLargeRead(request)) {
      return context.sharedReads.serve(exchange, [request.type, form, viewerOf(access, principal)], (batch) =>
        respondLarge(batch, form, largeReadOf(context, request, principal)),
      );
    }
    const read = OPERATOR_READS[request.type];
    if (read === undefined) return respond(501, '501 Not Implemented.');
    try {
      const pieces = await read(context, principal, request);
      await (form === JSON_TYPE ? respondPieces(exchange, pieces) : respondProtobuf(exchange, pieces));
    } catch (error) {
      if (!(error instanceof FileRefusal)) throw error;
      respond(error.status, error.message);
    }
  };
}

/** The audit entry of a call that does not go through `OperatorRequests`; null: none. */
function entryOf(request: OperatorRequest): AuditedRequest | null {
  const { type: action } = request;
  if (action === 'SET_LOGGING_LEVEL') return { action, details: { level: request.body.level } };
  return action === 'READ_FILE' ? { action, details: { path: request.body.path }, isRepeated: true } : null;
}

function respondLarge(
  exchange: Responder,
  form: typeof JSON_TYPE | typeof PROTOBUF_TYPE,
  large: ReturnType<typeof largeReadOf>,
): Promise<void> {
  if (form === JSON_TYPE) return respondPieces(exchange, printLarge(large));
  const { type, messages } = large;
  const all = 'lists' in messages ? (messages as views.ViewMessage) : Object.values<views.ViewMessage>(messages);
  return respondMessages(exchange, type, all);
}

/** The permissions that reads require as a whole. */
const REQUIRED_ACTIONS: Partial<Record<OperatorRequest['type'], 'VIEW_FLAGS' | 'ACCESS_MESOS_LOG'>> = {
  GET_FLAGS: 'VIEW_FLAGS',
  LIST_FILES: 'ACCESS_MESOS_LOG',
  READ_FILE: 'ACCESS_MESOS_LOG',
};

function setLevel(
  exchange: Exchange,
  { access, level }: ReadContext,
  principal: string | null,
  body: { readonly level: number; readonly durationMs: number },
): void {
  if (!access.approves(principal, 'SET_LOG_LEVEL')) return respondText(exchange, 403, '403 Forbidden.');
  const refusal = level.set(body.level, body.durationMs);
  respondText(exchange, refusal === null ? 200 : 400, refusal ?? '');
}
