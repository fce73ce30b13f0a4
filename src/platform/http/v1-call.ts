/**
 * Validation shared by the endpoints of Mesos' v1 APIs, in Mesos' order and with its texts: method, Content-Type, body
 * and required fields of the call.
 */
import { MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { MAX_VALUES } from '../../base/parse-limits.js';
import { respondText } from './responses.js';
import { receiveBody } from './body.js';
import { parseJsonBody } from './json-body.js';
import { contentTypeOf } from './negotiation.js';

export const JSON_TYPE = 'application/json';
export const PROTOBUF_TYPE = 'application/x-protobuf';

/** Decodes calls of one Content-Type. */
export interface CallCodec<Call> {
  readonly contentType: string;
  /**
   * Throws MeteError with Mesos' text as `reason`: INVALID_MESSAGE (`Failed to parse body into …`) for an invalid body,
   * INCOMPLETE_CALL or UNKNOWN_MESSAGE (`Expecting 'kill' to be present`) for a call with missing fields.
   */
  decodeCall(body: Uint8Array): Call;
}

/** Call formats and limits of an endpoint. */
export interface CallRules<Call> {
  readonly codecs: readonly CallCodec<Call>[];
  readonly maxBytes: number;
  /** Name of the call in error texts: `Failed to validate scheduler::Call: …`. */
  readonly callName: string;
  /** Called before a call is rejected; `body` is null if it was too long. */
  readonly onRefused?: (exchange: Exchange, reason: string, body: Uint8Array | null) => void;
}

/** Codec for JSON; `fromV1` converts parsed bodies and throws like `callFromV1`. */
export function jsonCalls<Call>(fromV1: (json: unknown) => Call, maxValues: number = MAX_VALUES.item): CallCodec<Call> {
  return {
    contentType: JSON_TYPE,
    decodeCall(body) {
      const json = parseJsonBody(body, { maxValues });
      try {
        return fromV1(json);
      } catch (error) {
        if (!(error instanceof MeteError) || error.code !== 'INVALID_MESSAGE') throw error;
        const { field, value, reason, hint } = error;
        const text = `Failed to convert JSON into Call protobuf: ${reason}`;
        throw new MeteError('INVALID_MESSAGE', { field, value, reason: text, hint, cause: error });
      }
    },
  };
}

/** Gets the outcome of `receiveCall`: one of its methods is called once. */
export interface CallReceiver<Call> {
  /** Null: the call was rejected, and the response was sent. What it throws goes to `onError`. */
  onCall(call: Call | null): void;
  /** No response was sent. MeteError: LIMIT_EXCEEDED for a body that is too long, PEER_GONE. */
  onError(error: unknown): void;
}

/** Reads the call of a request without a promise, for endpoints with many requests. */
export function receiveCall<Call>(exchange: Exchange, rules: CallRules<Call>, receiver: CallReceiver<Call>): void {
  const codec = codecOf(exchange, rules.codecs);
  if (codec === null) return receiver.onCall(null);

  receiveBody(exchange, rules.maxBytes, {
    onBody(body) {
      try {
        receiver.onCall(decode(exchange, rules, codec, body));
      } catch (error) {
        receiver.onError(error);
      }
    },
    onError(error) {
      if (error.code === 'LIMIT_EXCEEDED') rules.onRefused?.(exchange, error.reason, null);
      receiver.onError(error);
    },
  });
}

/** Reads the call of a request; null if it was rejected and the response was sent. Throws the errors of `CallReceiver`. */
export function readCall<Call>(exchange: Exchange, rules: CallRules<Call>): Promise<Call | null> {
  return new Promise((onCall, onError) => receiveCall(exchange, rules, { onCall, onError }));
}

/** The codec for a request; null if the request was rejected. */
function codecOf<Call>(exchange: Exchange, codecs: readonly CallCodec<Call>[]): CallCodec<Call> | null {
  const { method, headers } = exchange.request;
  if (method !== 'POST') {
    const text = `405 Method Not Allowed. Expecting one of { 'POST' }, but received '${method}'.`;
    respondText(exchange, 405, text, { allow: 'POST' });
    return null;
  }

  const contentType = contentTypeOf(headers);
  if (contentType === null) return respondAndStop(exchange, 400, "Expecting 'Content-Type' to be present");

  for (const codec of codecs) if (codec.contentType === contentType) return codec;
  return respondAndStop(exchange, 415, `Expecting 'Content-Type' of ${JSON_TYPE} or ${PROTOBUF_TYPE}`);
}

/** Null if the call was rejected. Throws MeteError (LIMIT_EXCEEDED) for too many values. */
function decode<Call>(
  exchange: Exchange,
  rules: CallRules<Call>,
  codec: CallCodec<Call>,
  body: Uint8Array,
): Call | null {
  try {
    return codec.decodeCall(body);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;

    const { code, reason } = error;
    rules.onRefused?.(exchange, reason, code === 'LIMIT_EXCEEDED' ? null : body);
    if (code === 'LIMIT_EXCEEDED') throw error;

    const isCall = code === 'INCOMPLETE_CALL' || code === 'UNKNOWN_MESSAGE';
    return respondAndStop(exchange, 400, isCall ? `Failed to validate ${rules.callName}: ${reason}` : reason);
  }
}

function respondAndStop(exchange: Exchange, status: number, text: string): null {
  respondText(exchange, status, text);
  return null;
}

/** The text of a 406 response, with the types in Mesos' order. */
export const NOT_ACCEPTABLE = `Expecting 'Accept' to allow '${PROTOBUF_TYPE}' or '${JSON_TYPE}'`;
