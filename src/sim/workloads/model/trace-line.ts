/** One line of a trace: cells by column name, and errors with position, value and hint. */
import { invalid, MeteError } from '../../../base/errors.js';
import { type NumberStyle, readNumber } from './trace-number.js';

/** A column and its description, with the unit. */
export type Column = readonly [name: string, about: string];

/** Common to all lines of a file. */
export interface TraceHeader {
  readonly file: string;
  /** Position of each column in a line. */
  readonly positions: Readonly<Record<string, number>>;
  readonly columns: readonly Column[];
  readonly numbers: NumberStyle;
  /** The number of cells in the header line, if there is one. */
  readonly width?: number;
  /** The names in that line that the format does not have. */
  readonly unknown?: readonly string[];
}

export interface TraceLine {
  readonly head: TraceHeader;
  /** From 1. */
  readonly number: number;
  readonly cells: readonly string[];
}

/** Splits a line into cells; cells that contain separators may be quoted. */
export function cellsOf(text: string, separator: string): string[] {
  if (separator === ' ') return text.trim().split(/\s+/);
  if (separator === '|' || !text.includes('"')) return text.split(separator);
  const cells: string[] = [];
  const pattern = new RegExp(`${separator}(?:"((?:[^"]|"")*)"|([^${separator}]*))`, 'gy');
  for (const [, quoted, unquoted = ''] of `${separator}${text}`.matchAll(pattern)) {
    cells.push(quoted?.replaceAll('""', '"') ?? unquoted);
  }
  return cells;
}

/** Whether the last cell has an open quote, so that it continues on the next line. */
export function hasOpenQuote(text: string): boolean {
  if (!text.includes('"')) return false;
  const closed = text.replace(/(^|[,;\t])"(?:[^"]|"")*"(?=[,;\t]|$)/g, '$1');
  return /(^|[,;\t])"/.test(closed);
}

/**
 * Cells of a line that is a JSON object, in column order; `a_b` also matches field `b` of object `a`. `place` is the
 * position for errors. Throws MeteError.
 */
export function cellsOfObject(place: string, text: string, columns: readonly Column[]): string[] {
  const cells = new Map<string, string>();
  for (const [name, value] of Object.entries(objectOf(place, text))) {
    const fields = typeof value === 'object' ? Object.entries(value ?? {}) : [['', value] as const];
    for (const [inner, own] of fields) {
      if (own !== null) cells.set(normalizeName(inner === '' ? name : `${name}_${inner}`), String(own));
    }
  }
  return columns.map(([name]) => cells.get(name) ?? '');
}

type Scalar = string | number | boolean;

function objectOf(place: string, text: string): Record<string, Scalar | Record<string, Scalar | null> | null> {
  try {
    return JSON.parse(text) as Record<string, Scalar>;
  } catch (cause) {
    const reason = 'it is not a valid JSON object';
    const hint = 'write one object on each line, as BigQuery exports them';
    throw new MeteError('INVALID_ARGUMENT', { field: place, value: text, reason, hint, cause });
  }
}

/**
 * Copies a string to separate memory. A substring keeps the whole original string in memory, which is too much if
 * something is kept of each of a million lines.
 */
export function copyText(text: string): string {
  return [...text].join('');
}

/** Text of a cell; '' if it is empty or the column does not exist. */
export function textIn({ head, cells }: TraceLine, column: string): string {
  return cells[head.positions[column] ?? -1]?.trim() ?? '';
}

/** A non-negative number; `fallback` is the value of an empty cell. Throws MeteError. */
export function numberIn(line: TraceLine, column: string, fallback?: number): number {
  const text = textIn(line, column);
  if (text === '' && fallback !== undefined) return fallback;
  const value = readNumber(text, line.head.numbers);
  if (typeof value === 'number') return value;
  if (value === 'none') throw cellError(line, column, notNumberReason(text));
  const hint = 'set the decimal separator with --decimal . or --decimal ,';
  if (value === 'mixed') throw cellError(line, column, 'other numbers in the file use another decimal separator', hint);
  throw cellError(line, column, 'it is ambiguous: decimal separator or thousands separator', hint);
}

function notNumberReason(text: string): string {
  if (text === '') return 'it is empty';
  return /^\d+([-/.])\d+\1\d+/.test(text) ? 'it is a date, not a number' : 'it is not a non-negative number';
}

export function cellError(line: TraceLine, column: string, reason: string, hint?: string): MeteError {
  const { head, number, cells } = line;
  const position = head.positions[column];
  const about = head.columns.find(([name]) => name === column)?.[1] ?? 'a value';
  const place = position === undefined ? `column ${column}` : `column ${position + 1} (${column})`;
  return new MeteError('INVALID_ARGUMENT', {
    field: `${head.file}:${number}, ${place}`,
    value: position === undefined ? undefined : cells[position],
    reason,
    hint: hint ?? `write ${about}, or set another --format`,
  });
}

/** Normalizes column names: spreadsheets have `Resource Request CPUs`, BigQuery `resource_request.cpus`. */
const normalizeName = (name: string): string =>
  name
    .trim()
    .toLowerCase()
    .replace(/[\s.-]+/g, '_');

/** Whether these cells are column names, including all that are not optional. */
export function hasColumnNames(
  cells: readonly string[],
  columns: readonly Column[],
  optional: readonly string[],
): boolean {
  const names = cells.map(normalizeName);
  return columns.every(([name]) => optional.includes(name) || names.includes(name));
}

/** The columns of a format that has a header. */
interface HeaderColumns {
  readonly columns: readonly Column[];
  readonly optional?: readonly string[];
  readonly namedColumns?: readonly Column[];
}

/** Parses a header line. Throws MeteError if a column that is not optional is missing. */
export function readHeader(
  file: string,
  cells: readonly string[],
  { columns, optional = [], namedColumns = [] }: HeaderColumns,
  numbers: NumberStyle,
): TraceHeader {
  const names = cells.map(normalizeName);
  const positions: Record<string, number> = {};
  for (const [name] of columns) {
    const position = names.indexOf(name);
    if (position >= 0) positions[name] = position;
    else if (!optional.includes(name)) {
      const hint = `name the columns in the first line: ${columns.map(([own]) => own).join(',')}`;
      const reason = `column ${name} is missing`;
      throw invalid(`${file}:1`, cells.join(','), reason, hint);
    }
  }
  for (const [name] of namedColumns) if (names.includes(name)) positions[name] = names.indexOf(name);
  const unknown = names.filter((name) => name !== '' && !Object.hasOwn(positions, name));
  return { file, positions, columns: [...columns, ...namedColumns], numbers, width: cells.length, unknown };
}

export function isNumber(cell: string): boolean {
  return typeof readNumber(cell.trim().replace(/^-/, ''), { decimal: null, assumed: '.' }) !== 'string';
}

/** Throws MeteError if a file without header has the wrong number of columns. */
export function checkWidth(
  file: string,
  cells: readonly string[],
  { columns, hasExtraColumns = false }: { readonly columns: readonly Column[]; readonly hasExtraColumns?: boolean },
): void {
  const isRight = hasExtraColumns ? cells.length >= columns.length : cells.length === columns.length;
  if (isRight) return;
  const hint = `write ${columns.map(([own]) => own).join(',')}, or set another --format`;
  throw invalid(`${file}:1`, cells.join(','), `it has ${cells.length} columns, expected ${columns.length}`, hint);
}

/** Columns in their published order, for files without header. */
export function publishedHeader(
  file: string,
  columns: readonly Column[],
  numbers: NumberStyle = { decimal: null, assumed: '.' },
): TraceHeader {
  return { file, columns, numbers, positions: Object.fromEntries(columns.map(([name], i) => [name, i])) };
}
