/** What programs need to know of an error besides its code, as fields: the wording of a message decides nothing. */

export const ERROR_KINDS = [
  'ACL_DENIED',
  'PRINCIPAL_REQUIRED',
  'CERTIFICATE_REJECTED',
  'NO_SUCH_JOB',
  'JOB_OF_OTHER_PRINCIPAL',
  'FRAMEWORK_REMOVED',
  'FRAMEWORK_FAILED_OVER',
  'NOT_A_JOURNAL',
  'NO_LEADER',
] as const;

/** The details of an error. Each is absent if it does not apply. */
export interface ErrorFacts {
  readonly kind?: (typeof ERROR_KINDS)[number];
  /** ACL_DENIED: the list that denies the request, such as `run_tasks`. */
  readonly acl?: string;
  /** ACL_DENIED by a master: absent for a client without a principal. */
  readonly principal?: string;
  /** The priority that the list `set_priorities` denies. */
  readonly priority?: number;
  /** CERTIFICATE_REJECTED: it is revoked, so no retry with it can succeed. */
  readonly isRevoked?: boolean;
  /** The parts of a server's message, from which its client words an error of its own. */
  readonly field?: string;
  readonly value?: string;
  readonly cause?: string;
  readonly hint?: string;
}

/** Why a request is rejected: a sentence for people, and facts for programs. */
export interface Rejection {
  readonly message: string;
  readonly facts?: ErrorFacts;
}

export function aclDenial(message: string, acl: string, principal: string | null = null): Required<Rejection> {
  return { message, facts: { kind: 'ACL_DENIED', acl, ...(principal === null ? {} : { principal }) } };
}

/** A rejection without facts; null for no message. */
export function plainRejection(message: string | null): Rejection | null {
  return message === null ? null : { message };
}
