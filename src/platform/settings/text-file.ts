/** Reads files written by users, in any supported encoding. */
import { readFileSync } from 'node:fs';
import { errorMessage } from '../../base/errors.js';
import { checkJsonLimits, MAX_VALUES, maxStoredValues } from '../../base/parse-limits.js';
import { decodeText } from '../../base/text-decoder.js';
import { rejectValue } from './setting.js';

/**
 * Reads a text file and converts line ends to `\n`. `source` is the flag or field that names the file; `hint` is that
 * of the error if the file is not readable. Throws MeteError INVALID_ARGUMENT.
 */
export function readTextFile(path: string, source: string, hint = 'give the path of a readable file'): string {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(path);
  } catch (cause) {
    return rejectValue(source, path, errorMessage(cause), hint, cause);
  }
  return decodeText(bytes, { field: source, value: path });
}

/** Parses JSON. `given` is the value shown in errors, such as the path of the file. Throws MeteError. */
export function parseJson(text: string, source: string, given = text, hint = 'give JSON'): unknown {
  checkJsonLimits(text, MAX_VALUES.file, { field: source, value: given });
  return parseChecked(text, source, given, hint);
}

function parseChecked(text: string, source: string, given: string, hint: string): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    return rejectValue(source, given, withLine((cause as Error).message, text), hint, cause);
  }
}

/** Whether a text that does not parse could be the beginning of JSON. */
function isBeginning(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch (error) {
    const { message } = error as Error;
    return /end of JSON/.test(message) || Number(/at position (\d+)/.exec(message)?.[1]) >= text.length;
  }
}

/** The number of the line with the first syntax error of a text that is not JSON. */
export function faultyLine(text: string): number {
  const lines = text.split('\n');
  let valid = 0;
  let invalid = lines.length;
  while (invalid - valid > 1) {
    const middle = (valid + invalid) >> 1;
    if (isBeginning(lines.slice(0, middle).join('\n'))) valid = middle;
    else invalid = middle;
  }
  return invalid;
}

/** Adds the line to a parser's message; newer versions of Node include it. */
function withLine(message: string, text: string): string {
  const position = /at position (\d+)$/.exec(message)?.[1];
  if (position === undefined) return message;
  const before = text.slice(0, Number(position)).split('\n');
  return `${message} (line ${before.length} column ${before.at(-1)!.length + 1})`;
}

/** Reads and parses a JSON file. Throws MeteError INVALID_ARGUMENT. */
export function readJsonFile(path: string, source: string, hint = 'give the path of a readable JSON file'): unknown {
  return parseJson(readTextFile(path, source, hint), source, path, hint);
}

/** As `readJsonFile`, for a file that mete has written, and that may have any size. */
export function readStoredJsonFile(path: string, source: string, hint: string): unknown {
  const text = readTextFile(path, source, hint);
  checkJsonLimits(text, maxStoredValues(text), { field: source, value: path }, Infinity);
  return parseChecked(text, source, path, hint);
}
