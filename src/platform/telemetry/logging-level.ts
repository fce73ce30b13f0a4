/** Mesos' logging level: 0 is the configured level, 1 to 3 are more verbose, for a limited time. */
import type { LogFields, LogFunction, LogLevel } from '../../base/core.js';
import { startTimer } from '../../base/long-timer.js';

export interface LoggingLevel {
  readonly current: number;
  /** Returns null or an error text. */
  set(level: number, durationMs: number): string | null;
  stop(): void;
}

export function createLoggingLevel(log: LogFunction): LoggingLevel {
  let current = 0;
  let timer: NodeJS.Timeout | null = null;
  return {
    get current() {
      return current;
    },
    set(level, durationMs) {
      if (level < 0) return `Invalid level: ${level}`;
      current = level;
      if (timer !== null) clearTimeout(timer);
      timer = level === 0 ? null : startTimer(() => (current = 0), durationMs);
      timer?.unref();
      log('info', 'logging level set', { loggingLevel: level, durationMs });
      return null;
    },
    stop() {
      if (timer !== null) clearTimeout(timer);
    },
  };
}

/** Wraps a log function: while the level is raised, debug lines are logged as info. */
export function raisedLog(log: LogFunction, level: () => number): LogFunction {
  return (of: LogLevel, text: string, fields?: LogFields) => {
    log(of === 'debug' && level() > 0 ? 'info' : of, text, fields);
  };
}
