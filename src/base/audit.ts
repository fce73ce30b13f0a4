/** Entries of the audit log: who did what, from where, with what result. They contain no secrets. */

/** `denied`: authentication or authorization failed. */
export type AuditResult = 'ok' | 'denied' | 'failed';

export interface AuditEntry {
  /** The type of a call, as in the v1 API, or AUTHENTICATE, SIGN_OUT, CONNECT, LAUNCH_TASK, LAUNCH_EXECUTOR. */
  readonly action: string;
  /** Null: the client has not authenticated. */
  readonly principal: string | null;
  /** Address of the client. */
  readonly remote: string;
  readonly result: AuditResult;
  /** Objects of the action, such as `frameworkId`, `user` and `path`. */
  readonly details?: AuditDetails;
}

export type AuditDetails = Readonly<Record<string, unknown>>;

export interface Audit {
  record(entry: AuditEntry): void;
  /** For what clients repeat all the time: equal entries of a client count once in ten minutes. */
  recordOnce(entry: AuditEntry): void;
}

/** Takes complete lines. */
export interface LineSink {
  write(line: string): void;
  close(): void;
}

/** Records nothing. */
export const NO_AUDIT: Audit = { record: () => undefined, recordOnce: () => undefined };

/** A connection that was refused before a request, for example because of its certificate. */
export function refusedConnection(remote: string, reason: string): AuditEntry {
  return { action: 'CONNECT', principal: null, remote, result: 'denied', details: { reason } };
}

/** Names of fields whose values may be secret, or contain secrets. */
const HIDDEN =
  /secret|environment|password|credential|token|command|labels|parameters|^(?:env|args|script|files|notify)$/i;

const MAX_LENGTH = 2000;

/** The fields of a call that may be logged; a long one is cut. */
export function auditable(call: object): unknown {
  const text = JSON.stringify(call, (name, value: unknown) => {
    if (HIDDEN.test(name)) return undefined;
    return typeof value === 'bigint' ? String(value) : value;
  });
  return text.length > MAX_LENGTH ? `${text.slice(0, MAX_LENGTH)}…` : JSON.parse(text);
}
