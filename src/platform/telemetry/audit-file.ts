/**
 * The file of the audit log. Only its owner can read it. After a rotation (the file was renamed, removed or truncated)
 * the next entry creates it again, without a signal.
 */
import { openSync } from 'node:fs';
import { resolve } from 'node:path';
import type { LineSink } from '../../base/audit.js';
import type { LogFields } from '../../base/core.js';
import { errorMessage, invalid } from '../../base/errors.js';
import { LineFile } from './line-file.js';

export function lossEntry(count: number): string {
  return `${JSON.stringify({ time: new Date().toISOString(), action: 'ENTRIES_LOST', count })}\n`;
}

/** Throws MeteError INVALID_ARGUMENT if the file cannot be written. */
export function openAuditFile(given: string, warn: (text: string, fields: LogFields) => void): LineSink {
  const path = resolve(given);
  const onFailure = ({ message }: Error): void =>
    warn('failed to write the audit log; entries wait in memory', { path, error: message });

  try {
    return new LineFile(openSync(path, 'a', 0o600), { rotatedPath: path, lossLine: lossEntry, onFailure });
  } catch (cause) {
    const hint = 'give a file in an existing directory that is writable';
    throw invalid('--audit-log', given, errorMessage(cause), hint, cause);
  }
}
