/** Records sign-ins and requests over HTTP in the audit log. The status of a response determines the result. */
import type { Subject } from '../../authorizer/authorizer.js';
import { type Audit, type AuditDetails, type AuditResult, NO_AUDIT } from '../../base/audit.js';
import { type Exchange, type ExchangeRequest, withResponses } from '../../base/exchange.js';

/** Clients choose the length of the principal with which they fail. */
const MAX_NAME_LENGTH = 200;

function resultOf(status: number): AuditResult {
  if (status < 400) return 'ok';
  return [401, 403, 429].includes(status) ? 'denied' : 'failed';
}

/** An executor has claims instead of a principal. */
function claimsOf(subject: Subject): AuditDetails {
  if (subject === null || typeof subject === 'string') return {};
  const { fid: frameworkId, eid: executorId } = subject.claims;
  return { frameworkId, executorId };
}

function methodOf({ certificate, headers }: ExchangeRequest, principal: string): string {
  if (certificate?.name === principal) return 'certificate';
  return /^bearer /i.test(headers['authorization'] ?? '') ? 'token' : 'password';
}

export interface AuditedRequest {
  readonly action: string;
  readonly details?: AuditDetails;
  /** Clients repeat it all the time, such as reading a growing file. */
  readonly isRepeated?: boolean;
  /** The client may not view the object, so the response denies that it exists. */
  readonly isHidden?: boolean;
}

export class RequestAudit {
  private readonly subjects = new WeakMap<ExchangeRequest, Subject>();

  constructor(private readonly audit: Audit = NO_AUDIT) {}

  /** A request has valid credentials. The first one in ten minutes counts as a sign-in. */
  authenticated(request: ExchangeRequest, subject: Subject): void {
    this.subjects.set(request, subject);
    if (typeof subject !== 'string') return;
    const { remote } = request;
    const method = methodOf(request, subject);
    this.audit.recordOnce({ action: 'AUTHENTICATE', principal: subject, remote, result: 'ok', details: { method } });
  }

  /** `isExamined`: otherwise the attempt came too early after failures. */
  rejected(remote: string, principal: string, isExamined: boolean): void {
    const reason = isExamined ? 'wrong principal or secret' : 'too many failed authentications';
    const name = principal.slice(0, MAX_NAME_LENGTH);
    const entry = { action: 'AUTHENTICATE', principal: name, remote, result: 'denied', details: { reason } } as const;
    if (isExamined) this.audit.record(entry);
    else this.audit.recordOnce(entry);
  }

  /** Records a request that was answered already. */
  answered(request: ExchangeRequest, result: AuditResult, { action, details, isRepeated }: AuditedRequest): void {
    const subject = this.subjects.get(request) ?? null;
    const principal = typeof subject === 'string' ? subject : null;
    const entry = { action, principal, remote: request.remote, result, details: { ...claimsOf(subject), ...details } };
    if (isRepeated === true) this.audit.recordOnce(entry);
    else this.audit.record(entry);
  }

  /** The same exchange. Its response completes an entry; `details` may be completed until then. */
  watch(exchange: Exchange, audited: AuditedRequest): Exchange {
    const { request } = exchange;
    let isRecorded = false;
    const record = (status: number): void => {
      if (!isRecorded) this.answered(request, audited.isHidden === true ? 'denied' : resultOf(status), audited);
      isRecorded = true;
    };
    return withResponses(exchange, {
      respond(status, headers, body) {
        record(status);
        exchange.respond(status, headers, body);
      },
      stream(status, headers) {
        record(status);
        return exchange.stream(status, headers);
      },
    });
  }
}
