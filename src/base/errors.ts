/**
 * The error class of mete, and the table of its codes.
 *
 * Every error names the field, its value, the reason and a hint, so its message is useful without a stack trace.
 * Callers must branch on `code` and `facts`, never on the text. The table gives each code its HTTP status, and whether the same
 * request can succeed when retried.
 */
import type { ErrorFacts } from './error-facts.js';
import { escapeControls } from './printable.js';
import { hidePasswords } from './url-passwords.js';

/** HTTP status, whether to retry, and a one-line summary for the documentation. */
export interface ErrorClass {
  readonly httpStatus: number;
  readonly retry: boolean;
  readonly summary: string;
}

/** Every code a `MeteError` can carry. */
export const ERRORS = {
  INVALID_ARGUMENT: { httpStatus: 400, retry: false, summary: 'An argument has the wrong type or is out of range.' },
  INVALID_RESOURCES: { httpStatus: 400, retry: false, summary: 'A resource is malformed.' },
  INVALID_ROLE: { httpStatus: 400, retry: false, summary: 'A role name is malformed.' },
  INVALID_QUOTA: { httpStatus: 400, retry: false, summary: 'Guarantees or limits of a quota are invalid.' },
  INVALID_WEIGHT: { httpStatus: 400, retry: false, summary: 'A weight is not a positive finite number.' },
  INVALID_OFFER_CONSTRAINTS: { httpStatus: 400, retry: false, summary: 'Offer constraints are invalid or too costly.' },
  INVALID_MESSAGE: { httpStatus: 400, retry: false, summary: 'A message is malformed or does not match its schema.' },
  INCOMPLETE_CALL: { httpStatus: 400, retry: false, summary: 'A call lacks required fields, or has conflicting ones.' },
  UNKNOWN_MESSAGE: { httpStatus: 400, retry: false, summary: 'The message type or opcode is unknown.' },
  NOT_AUTHENTICATED: { httpStatus: 401, retry: false, summary: 'Authentication failed.' },
  UNKNOWN_AGENT: { httpStatus: 404, retry: false, summary: 'No agent has this id.' },
  UNKNOWN_FRAMEWORK: { httpStatus: 404, retry: false, summary: 'No framework has this id.' },
  UNKNOWN_ROLE: { httpStatus: 404, retry: false, summary: 'No role has this name.' },
  UNKNOWN_CLIENT: { httpStatus: 404, retry: false, summary: 'The sorter has no client of this name.' },
  ALREADY_EXISTS: { httpStatus: 409, retry: false, summary: 'An object with this id exists already.' },
  NOT_HELD: { httpStatus: 409, retry: false, summary: 'The client does not hold these resources.' },
  NOT_AVAILABLE: { httpStatus: 409, retry: true, summary: 'The resources do not exist or are in use.' },
  LIMIT_EXCEEDED: { httpStatus: 413, retry: false, summary: 'A size or an amount exceeds its limit.' },
  ENGINE_UNAVAILABLE: { httpStatus: 503, retry: false, summary: 'The requested allocation engine cannot be loaded.' },
  OVERLOADED: { httpStatus: 503, retry: true, summary: 'The server is overloaded; retry later.' },
  UNAVAILABLE: { httpStatus: 503, retry: true, summary: 'The service is not available, or not yet.' },
  ADDRESS_IN_USE: { httpStatus: 503, retry: true, summary: 'Another process listens on this address.' },
  ADDRESS_UNUSABLE: { httpStatus: 503, retry: false, summary: 'A server cannot listen on this address.' },
  UNREACHABLE: { httpStatus: 503, retry: true, summary: 'The connection failed or was refused.' },
  PEER_GONE: { httpStatus: 400, retry: true, summary: 'The peer disconnected before the exchange was complete.' },
  TIMED_OUT: { httpStatus: 504, retry: true, summary: 'The request timed out.' },
  NOT_FOUND: { httpStatus: 404, retry: false, summary: 'No object has this name.' },
  WRONG_DIGEST: { httpStatus: 400, retry: true, summary: 'The digest does not match the content.' },
  TRANSPORT_UNAVAILABLE: { httpStatus: 503, retry: false, summary: 'The requested transport cannot be loaded.' },
  INVALID_SNAPSHOT: { httpStatus: 400, retry: false, summary: 'A snapshot is malformed or of another version.' },
  INVALID_JOURNAL: { httpStatus: 400, retry: false, summary: 'A journal is unreadable or of another version.' },
  JOURNAL_FAILED: { httpStatus: 500, retry: false, summary: 'Writing the journal failed.' },
  REGISTRY_CONFLICT: { httpStatus: 503, retry: false, summary: 'Another master has written to the registry.' },
  REGISTRY_UNAVAILABLE: { httpStatus: 503, retry: true, summary: 'The registry cannot be read or written.' },
  REGISTRY_CORRUPT: { httpStatus: 500, retry: false, summary: 'The stored registry is corrupted or incomplete.' },
  REGISTRY_TOO_NEW: { httpStatus: 500, retry: false, summary: 'A later version of mete wrote the registry.' },
  REGISTRY_IN_USE: { httpStatus: 503, retry: true, summary: 'Another process has the registry open.' },
  FORBIDDEN: { httpStatus: 403, retry: false, summary: 'The principal is not authorized to do this.' },
  WRONG_VERSION: { httpStatus: 409, retry: false, summary: 'The object has changed since it was read.' },
  SESSION_EXPIRED: { httpStatus: 503, retry: true, summary: 'The session with the election servers has expired.' },
  CHECKPOINT_CORRUPT: { httpStatus: 500, retry: false, summary: 'The checkpoint of an agent is corrupted.' },
  CHECKPOINT_TOO_NEW: { httpStatus: 500, retry: false, summary: 'A later version of mete wrote the checkpoint.' },
  CHECKPOINT_FAILED: { httpStatus: 500, retry: false, summary: 'An agent cannot write its checkpoint.' },
  CRASHED: { httpStatus: 500, retry: true, summary: 'A call has ended its thread or its executor.' },
  IMPORT_FAILED: { httpStatus: 500, retry: false, summary: 'An agent cannot load the module of a function.' },
  FILE_NOT_SENT: {
    httpStatus: 500,
    retry: false,
    summary: 'Code on an agent needs a file that its caller has not sent.',
  },
  UNSENDABLE_RESULT: { httpStatus: 500, retry: false, summary: 'The result of a call cannot be sent.' },
  INTERNAL: { httpStatus: 500, retry: false, summary: 'An invariant of mete is violated: a bug.' },
} as const satisfies Record<string, ErrorClass>;

export type ErrorCode = keyof typeof ERRORS;

/** The parts of an error's message. `reason` and `hint` are clauses without a final full stop. */
export interface ErrorDetail {
  /** The name or path of the invalid field. */
  readonly field: string;
  /** The invalid value. */
  readonly value: unknown;
  /** Why the value is rejected. */
  readonly reason: string;
  /** How to fix it. */
  readonly hint: string;
  /** The original error, if any. */
  readonly cause?: unknown;
  readonly facts?: ErrorFacts;
}

/** Maximum length of a printed value, in characters. */
const PRINTED_LIMIT = 120;

/** How much of a long text is searched for passwords: enough to find the end of one that would be printed in part. */
const READ_LIMIT = 4096;

const IS_METE_ERROR = Symbol.for('mete.MeteError');

/** Fields of messages that contain secrets: `command.environment.variables[0].secret.value`. */
const IN_SECRET = /\.(secret|docker\.config)\b/;

/** An error of mete: `code`, and a message that names field, value, reason and hint. */
export class MeteError extends Error {
  /** True for errors of other copies of this module, too: bundles and modules outside of them exchange errors. */
  static override [Symbol.hasInstance](value: unknown): value is MeteError {
    return typeof value === 'object' && value !== null && IS_METE_ERROR in value;
  }

  readonly code: ErrorCode;
  readonly field: string;
  readonly value: unknown;
  readonly reason: string;
  readonly hint: string;
  readonly facts: ErrorFacts;

  constructor(code: ErrorCode, detail: ErrorDetail) {
    const { field, hint, cause } = detail;
    const value = IN_SECRET.test(field) ? '(hidden)' : detail.value;
    const reason = hidePasswords(detail.reason);
    // Each part may have names that users have chosen.
    const message = escapeControls(`${code}: ${field} ${printValue(value)}: ${reason}; ${hint}`);
    super(message, cause === undefined ? {} : { cause });
    this.name = 'MeteError';
    this.code = code;
    this.field = field;
    this.value = value;
    this.reason = reason;
    this.hint = hint;
    this.facts = detail.facts ?? {};
  }

  get [IS_METE_ERROR](): true {
    return true;
  }
}

/**
 * Prints a value on one line: JSON if possible, otherwise its JavaScript name. Cuts it after 120 characters and hides
 * passwords in URLs.
 */
export function printValue(value: unknown): string {
  const text = hidePasswords(printWhole(value));
  if (text.length <= PRINTED_LIMIT) return text;
  let end = PRINTED_LIMIT - 1;
  const last = text.charCodeAt(end - 1);
  if (last >= 0xd800 && last <= 0xdbff) end--;
  return `${text.slice(0, end)}…`;
}

function printWhole(value: unknown): string {
  switch (typeof value) {
    case 'string':
      return JSON.stringify(value.length > READ_LIMIT ? value.slice(0, READ_LIMIT) : value);
    case 'number':
    case 'boolean':
    case 'undefined':
    case 'symbol':
      return String(value);
    case 'bigint':
      return `${value}n`;
    case 'function':
      return `function ${value.name === '' ? '(anonymous)' : value.name}`;
    default:
      return printObject(value as object | null);
  }
}

function printObject(value: object | null): string {
  try {
    return JSON.stringify(value) ?? Object.prototype.toString.call(value);
  } catch {
    return Object.prototype.toString.call(value);
  }
}

/** The error for an argument, a flag or a field that is wrong: why, and how to correct it. */
export function invalid(field: string, value: unknown, reason: string, hint: string, cause?: unknown): MeteError {
  return new MeteError('INVALID_ARGUMENT', { field, value, reason, hint, cause });
}

/** The message of anything that was thrown. */
export function errorMessage(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

/** The stack trace of anything that was thrown, or else its message. */
export function stackText(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** Whether a call of the file system has failed because the file does not exist. */
export function isMissing(error: unknown): boolean {
  return (error as { code?: unknown } | null)?.code === 'ENOENT';
}
