/** Responses with JSON, text or errors. All have a Content-Length; HEAD requests get the same headers. */
import type { ErrorFacts, Rejection } from '../../base/error-facts.js';
import { ERRORS, MeteError } from '../../base/errors.js';
import type { Exchange } from '../../base/exchange.js';
import { hidePasswords } from '../../base/url-passwords.js';
import { errorHeader } from '../../protocol/error-header.js';

type Headers = Readonly<Record<string, string>>;

const JSON_TYPE = { 'content-type': 'application/json' };
const TEXT_TYPE = { 'content-type': 'text/plain; charset=utf-8' };

/** Sends a JSON response. */
export function respondJson(exchange: Exchange, value: unknown, status = 200, headers: Headers = {}): void {
  exchange.respond(status, { ...JSON_TYPE, ...headers }, JSON.stringify(value));
}

/** Sends a text response. An empty one has no Content-Type, like Mesos' 202. */
export function respondText(exchange: Exchange, status: number, text: string, headers: Headers = {}): void {
  exchange.respond(status, text === '' ? headers : { ...TEXT_TYPE, ...headers }, text);
}

/** Sends the message of a rejection as text, and its facts in a header. */
export function respondRejection(exchange: Exchange, status: number, { message, facts }: Rejection): void {
  respondText(exchange, status, message, errorHeader(facts));
}

/** A client repeats the error for what is not found or unavailable as its own, so it gets the parts of the message. */
function factsOf({ code, field, value, reason, hint, facts }: MeteError): ErrorFacts {
  if ((code !== 'NOT_FOUND' && code !== 'UNAVAILABLE') || typeof value !== 'string') return facts;
  return { ...facts, field, value: hidePasswords(value), cause: reason, hint };
}

/** Sent with temporary errors: the time until a retry, in seconds. */
const LATER = { 'retry-after': '1' };

/**
 * Sends an error as text. A MeteError is sent with its message and the HTTP status of its code, and with Retry-After if
 * a retry may help. Other errors are sent as 500 without details, since they may contain internal data.
 */
export function respondError(exchange: Exchange, error: unknown): void {
  if (error instanceof MeteError) {
    const { httpStatus, retry } = ERRORS[error.code];
    const headers = { ...errorHeader(factsOf(error)), ...(httpStatus === 503 && retry ? LATER : {}) };
    respondText(exchange, httpStatus, error.message, headers);
  } else respondText(exchange, ERRORS.INTERNAL.httpStatus, 'INTERNAL: the request could not be served');
}
