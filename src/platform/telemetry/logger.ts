/**
 * Structured logging with one line per event. Fields: `time` (ISO 8601), `level`, `process`, `pid`, `text`, and those
 * of the caller. The format is JSON, or a readable line on a terminal. A log file always contains JSON. It is opened in
 * append mode, so that it can be rotated with copytruncate.
 */
import { mkdirSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import { pino } from 'pino';
import type { LogFields, LogLevel } from '../../base/core.js';
import { errorMessage, MeteError } from '../../base/errors.js';
import { setOwn } from '../../base/fields.js';
import { hidePasswords } from '../../base/url-passwords.js';
import { LineFile } from './line-file.js';
import { prettyLine } from './pretty-line.js';

export interface Logger {
  log(level: LogLevel, text: string, fields?: LogFields): void;
  /** Closes the log file; later lines are dropped. */
  close(): void;
}

export interface LogOptions {
  readonly logLevel: LogLevel | 'silent';
  readonly logFile?: string | undefined;
  readonly logFormat?: 'auto' | 'pretty' | 'json';
}

/** The output stream; default: standard error. */
export interface LogTarget {
  write(text: string): unknown;
  readonly isTTY?: boolean | undefined;
}

const RESERVED: ReadonlySet<string> = new Set(['time', 'level', 'process', 'pid', 'text']);

/** Hides passwords in URLs, and renames the fields with `reserved` names (`pid_`). */
export function shownFields(fields: LogFields, reserved?: ReadonlySet<string>): LogFields {
  const shown: Record<string, LogFields[string]> = {};
  for (const [name, value] of Object.entries(fields)) {
    const shownName = reserved?.has(name) === true ? `${name}_` : name;
    setOwn(shown, shownName, typeof value === 'string' ? hidePasswords(value) : value);
  }
  return shown;
}

function prettyTarget(target: LogTarget, environment: NodeJS.ProcessEnv): { write(line: string): void } {
  const inColor = target.isTTY === true && environment['NO_COLOR'] === undefined && environment['TERM'] !== 'dumb';
  return { write: (line) => void target.write(`${prettyLine(line, inColor)}\n`) };
}

function openFile(path: string): LineFile {
  try {
    mkdirSync(dirname(path), { recursive: true });
    return new LineFile(openSync(path, 'a', 0o640), { isBatched: true });
  } catch (cause) {
    throw new MeteError('INVALID_ARGUMENT', {
      field: 'logFile',
      value: path,
      reason: errorMessage(cause),
      hint: 'use a writable file',
      cause,
    });
  }
}

/** Creates the logger of a process (`master`, `agent`). Throws MeteError if the log file cannot be written. */
export function createLogger(
  name: string,
  options: LogOptions,
  target: LogTarget = process.stderr,
  environment: NodeJS.ProcessEnv = process.env,
): Logger {
  const { logLevel, logFile, logFormat = 'auto' } = options;
  const isPretty = logFormat === 'pretty' || (logFormat === 'auto' && target.isTTY === true);
  const level = logLevel === 'silent' ? 'fatal' : logLevel;
  const file = logFile === undefined ? undefined : openFile(logFile);
  const streams = [
    { level, stream: isPretty ? prettyTarget(target, environment) : target },
    ...(file === undefined ? [] : [{ level, stream: file }]),
  ];
  const logger = pino(
    {
      level: logLevel,
      messageKey: 'text',
      base: { process: name, pid: process.pid },
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
    },
    pino.multistream(streams as pino.StreamEntry[]),
  );
  let isOpen = true;
  return {
    log(lineLevel, text, fields) {
      if (!isOpen || !logger.isLevelEnabled(lineLevel)) return;

      const shown = hidePasswords(text);
      if (fields === undefined) logger[lineLevel](shown);
      else logger[lineLevel](shownFields(fields, RESERVED), shown);
    },
    close() {
      isOpen = false;
      file?.close();
    },
  };
}
