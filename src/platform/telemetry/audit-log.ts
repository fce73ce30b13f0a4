/**
 * The audit log: one JSON line for each entry, in a file, in the system's log, or in the log of the process. An entry
 * is written before the response to the action is sent. If the disk is full or does not respond, entries wait in memory
 * and are written later; the service continues. What exceeds the memory for them is counted, and the number is written.
 */
import { type Audit, type AuditEntry, NO_AUDIT } from '../../base/audit.js';
import type { LogFields, LogFunction } from '../../base/core.js';
import { hostOf } from '../../base/failure-limit.js';
import { RecentMap } from '../../base/recent-map.js';
import { withFields } from '../../base/with-fields.js';
import { openAuditFile } from './audit-file.js';
import { openSyslog } from './syslog.js';

export interface AuditLog extends Audit {
  close(): void;
}

/** The log of the process has plain fields only. */
function flat(fields: Readonly<Record<string, unknown>>): LogFields {
  const shown: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(fields)) shown[name] = isObject(value) ? JSON.stringify(value) : value;
  return shown as LogFields;
}

function isObject(value: unknown): boolean {
  return typeof value === 'object' && value !== null;
}

const ONCE_MS = 10 * 60_000;
const MAX_KNOWN = 10_000;

/** `where`: a path, `syslog`, `log` or `none`. Throws MeteError INVALID_ARGUMENT. */
export function openAuditLog(
  where: string,
  process: 'master' | 'agent',
  log: LogFunction,
  now: () => number = () => performance.now(),
): AuditLog {
  if (where === 'none') return { ...NO_AUDIT, close: () => undefined };
  const warn = (text: string, fields: LogFields): void => log('error', text, fields);
  const sink = where === 'log' ? null : where === 'syslog' ? openSyslog(process, warn) : openAuditFile(where, warn);
  const record = ({ details = {}, ...entry }: AuditEntry): void => {
    const fields = withFields(details, entry);
    if (sink === null) log('info', 'audit', flat(fields));
    else sink.write(`${JSON.stringify({ time: new Date().toISOString(), process, ...fields })}\n`);
  };
  const known = new RecentMap<string, number>(MAX_KNOWN);
  return {
    record,
    recordOnce(entry) {
      const key = JSON.stringify([entry.action, entry.principal, hostOf(entry.remote), entry.result, entry.details]);
      const nowMs = now();
      const sinceMs = known.get(key);
      if (sinceMs !== undefined && nowMs - sinceMs < ONCE_MS) return;
      known.set(key, nowMs);
      record(entry);
    },
    close: () => sink?.close(),
  };
}
