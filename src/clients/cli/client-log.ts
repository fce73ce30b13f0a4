/**
 * The log of a client: readable lines with the reason, without consecutive duplicates. It supports JSON and a log file,
 * as the logs of masters and agents do.
 */
import type { LogFunction } from '../../base/core.js';
import { LOG_LEVELS } from '../../daemon/settings/common-settings.js';
import type { Logger, LogOptions } from '../../platform/telemetry/logger.js';

export interface ClientLog {
  readonly log: LogFunction;
  /** Closes the log file. */
  readonly close: () => void;
}

/** Rejects with MeteError if the log file cannot be written. */
export async function clientLog(
  name: string,
  options: LogOptions,
  print: (line: string) => void,
): Promise<ClientLog> {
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
  return {
    log: (level, text, fields) => {
      if (LOG_LEVELS.indexOf(level) < LOG_LEVELS.indexOf(logLevel)) return;
      logger?.log(level, text, fields);
      if (json) return;
      const reason = fields?.['reason'];
      const line = `mete: ${text}${reason === undefined ? '' : ` (${String(reason)})`}`;
      if (line !== last) print(line);
      last = line;
    },
    close: () => logger?.close(),
  };
}
