/**
 * Validation shared by the endpoints of Mesos' v1 APIs, in Mesos' order and with its texts: method, Content-Type, body
 * and required fields of the call.
 */
import { MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { respondText } from './responses.js';
import { readBody } from './body.js';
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
export function jsonCalls<Call>(fromV1: (json: unknown) => Call): CallCodec<Call> {
  return {
    contentType: JSON_TYPE,
    decodeCall(body) {
      const json = parseJsonBody(body);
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

/**
 * Reads the call of a request; null if it was rejected and the response was sent. Throws MeteError: LIMIT_EXCEEDED for
 * a body that is too long, PEER_GONE.
 */
export async function readCall<Call>(exchange: Exchange, rules: CallRules<Call>): Promise<Call | null> {
  const { codecs, maxBytes, callName, onRefused } = rules;
  const { method, headers } = exchange.request;
  if (method !== 'POST') {
    const text = `405 Method Not Allowed. Expecting one of { 'POST' }, but received '${method}'.`;
    respondText(exchange, 405, text, { allow: 'POST' });
    return null;
  }
  const contentType = contentTypeOf(headers);
  if (contentType === null) return respondAndStop(exchange, 400, "Expecting 'Content-Type' to be present");
  const codec = codecs.find((candidate) => candidate.contentType === contentType);
  if (codec === undefined) {
    return respondAndStop(exchange, 415, `Expecting 'Content-Type' of ${JSON_TYPE} or ${PROTOBUF_TYPE}`);
  }
  let body: Uint8Array | null = null;
  try {
    body = await readBody(exchange, maxBytes);
    return codec.decodeCall(body);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    if (error.code === 'LIMIT_EXCEEDED') onRefused?.(exchange, error.reason, null);
    if (body === null || error.code === 'LIMIT_EXCEEDED') throw error;
    onRefused?.(exchange, error.reason, body);
    const isCall = error.code === 'INCOMPLETE_CALL' || error.code === 'UNKNOWN_MESSAGE';
    return respondAndStop(exchange, 400, isCall ? `Failed to validate ${callName}: ${error.reason}` : error.reason);
  }
}

function respondAndStop(exchange: Exchange, status: number, text: string): null {
  respondText(exchange, status, text);
  return null;
}

/** The text of a 406 response, with the types in Mesos' order. */
export const NOT_ACCEPTABLE = `Expecting 'Accept' to allow '${PROTOBUF_TYPE}' or '${JSON_TYPE}'`;
