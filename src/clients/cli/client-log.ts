/**
 * The log of a client: readable lines with the reason, without consecutive duplicates. It supports JSON and a log file,
 * as the logs of masters and agents do.
 */
import type { LogFields, LogFunction } from '../../base/core.js';
import { MeteError } from '../../base/errors.js';
import { LOG_LEVELS } from '../../daemon/settings/common-settings.js';
import type { Logger, LogOptions } from '../../platform/telemetry/logger.js';
import { rejectionIn } from '../../platform/tls/tls-errors.js';
import { NOT_LEADING } from '../../platform/transport/close-reason.js';

export interface ClientLog {
  readonly log: LogFunction;
  /** Replaces the error that no master has responded if the log shows that one has refused the client. */
  readonly explain: (error: unknown) => unknown;
  /** Closes the log file. */
  readonly close: () => void;
}

/** `failure`: the fields of the warning that the last connection has failed. */
function refusalError(master: unknown, failure: LogFields): MeteError | null {
  const rejection = rejectionIn(failure);
  if (rejection !== null) return new MeteError('NOT_AUTHENTICATED', { field: 'master', value: master, ...rejection });
  if (failure['reason'] !== NOT_LEADING) return null;
  const hint = 'set --master to the addresses of all masters, or to their zk:// or etcd:// URL';
  return new MeteError('UNAVAILABLE', { field: 'master', value: master, reason: `it is ${NOT_LEADING}`, hint });
}

/** Rejects with MeteError if the log file cannot be written. */
export async function clientLog(name: string, options: LogOptions, print: (line: string) => void): Promise<ClientLog> {
  const { logLevel, logFile, logFormat } = options;
  const toPrint = { write: (line: string): void => print(line.trimEnd()) };
  const discard = { write: (): void => undefined };
  const json = logFormat === 'json';
  let logger: Logger | null = null;
  if (json || logFile !== undefined) {
    const { createLogger } = await import('../../platform/telemetry/logger.js');
    logger = createLogger(name, { logLevel, logFile, logFormat: 'json' }, json ? toPrint : discard);
  }
  let last = '';
  let failure: LogFields = {};
  return {
    log: (level, text, fields) => {
      const reason = fields?.['reason'];
      if (level === 'warn' && typeof reason === 'string') failure = { ...fields };
      if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(logLevel)) return;
      logger?.log(level, text, fields);
      // A client tries the masters in turn, so a standby is no fault. If none leads, `explain` says so.
      if (json || (reason === NOT_LEADING && logLevel !== 'debug')) return;
      const line = `mete: ${text}${reason === undefined ? '' : ` (${String(reason)})`}`;
      if (line !== last) print(line);
      last = line;
    },
    explain: (error) => {
      const isUnanswered = error instanceof MeteError && error.code === 'UNAVAILABLE' && error.field === 'master';
      return (isUnanswered ? refusalError(error.value, failure) : null) ?? error;
    },
    close: () => logger?.close(),
  };
}
