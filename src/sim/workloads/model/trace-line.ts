/** One line of a trace: cells by column name, and errors with position, value and hint. */
import { invalid, MeteError } from '../../../base/errors.js';
import { checkJsonLimits, MAX_VALUES } from '../../../base/parse-limits.js';
import { type Aliases, findColumns, type FoundColumns, normalizeName } from './column-names.js';
import { CsvParser } from './csv-package.js';
import { type NumberError, type NumberStyle, readNumber } from './trace-number.js';
import type { DateStyle } from './trace-time.js';

/** A column and its description, with the unit. */
export type Column = readonly [name: string, about: string];

/** Common to all lines of a file. */
export interface TraceHeader {
  readonly file: string;
  /** Position of each column in a line. */
  readonly positions: Readonly<Record<string, number>>;
  readonly columns: readonly Column[];
  readonly numbers: NumberStyle & DateStyle;
  /** Of columns whose name has a unit: milliseconds or megabytes of that unit. */
  readonly units?: Readonly<Record<string, number>>;
  /** The number of cells in the header line, if there is one. */
  readonly width?: number;
  /** The names in that line that the format does not have. */
  readonly unknown?: readonly string[];
  /** The names in that line that stand for a column of another name. */
  readonly renamed?: readonly (readonly [name: string, column: string])[];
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
  // Slurm quotes nothing, so a quote in its output belongs to the cell. Other lines without quotes need no parser.
  if (separator === '|' || !text.includes('"')) return text.split(separator);

  const { data } = new CsvParser({ delimiter: separator, newline: '\n' }).parse(text, 0, false) as { data: string[][] };
  return data[0] ?? [''];
}

/** Whether the last cell has an open quote, so that it continues on the next line. */
export function hasOpenQuote(text: string): boolean {
  if (!text.includes('"')) return false;
  const closed = text.replace(/(^|[,;\t])"(?:[^"]|"")*"(?=[,;\t]|$)/g, '$1');
  return /(^|[,;\t])"/.test(closed);
}

/**
 * Cells of a line that is a JSON object, by name; field `b` of object `a` is `a_b`. `place` is the position for errors.
 * Throws MeteError.
 */
export function cellsOfObject(place: string, text: string): Map<string, string> {
  const cells = new Map<string, string>();
  for (const [name, value] of Object.entries(objectOf(place, text))) {
    const fields = typeof value === 'object' && value !== null ? Object.entries(value) : [['', value] as const];
    for (const [inner, own] of fields) {
      cells.set(normalizeName(inner === '' ? name : `${name}_${inner}`), String(own ?? ''));
    }
  }
  return cells;
}

type Scalar = string | number | boolean;

function objectOf(place: string, text: string): Record<string, Scalar | Record<string, Scalar | null> | null> {
  checkJsonLimits(text, MAX_VALUES.item, { field: place });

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
  throw numberError(line, column, value);
}

export function numberError(line: TraceLine, column: string, error: NumberError): MeteError {
  const hint = 'set the decimal separator with --decimal . or --decimal ,';
  if (error === 'mixed')
    return cellError(line, column, 'other numbers in the file use another decimal separator', hint);
  if (error === 'ambiguous')
    return cellError(line, column, 'it is ambiguous: decimal separator or thousands separator', hint);
  return cellError(line, column, textIn(line, column) === '' ? 'it is empty' : 'it is not a non-negative number');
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

/** The columns of a format that has a header. */
export interface HeaderColumns {
  readonly columns: readonly Column[];
  /** Columns that may be missing in a header. */
  readonly optional?: readonly string[];
  /** Further columns that a header may name. */
  readonly namedColumns?: readonly Column[];
  /** Other names of columns. Only formats whose headers users write have them. */
  readonly aliases?: Readonly<Record<string, Aliases>>;
  /** For a column, others of which one can replace it. */
  readonly substitutes?: Readonly<Record<string, readonly string[]>>;
}

function columnsIn(names: readonly string[], { columns, namedColumns = [], aliases }: HeaderColumns): FoundColumns {
  return findColumns(
    names,
    [...columns, ...namedColumns].map(([name]) => name),
    aliases,
  );
}

function missingColumn(
  { positions }: FoundColumns,
  { columns, optional = [], substitutes }: HeaderColumns,
): string | undefined {
  const isGiven = (name: string): boolean => [name, ...(substitutes?.[name] ?? [])].some((one) => one in positions);
  return columns.find(([name]) => !optional.includes(name) && !isGiven(name))?.[0];
}

/** Whether these cells are column names, including all that are required. */
export function hasColumnNames(cells: readonly string[], format: HeaderColumns): boolean {
  return missingColumn(columnsIn(cells.map(normalizeName), format), format) === undefined;
}

/** Parses a header line. Throws MeteError if a required column is missing. */
export function readHeader(
  file: string,
  cells: readonly string[],
  format: HeaderColumns,
  numbers: TraceHeader['numbers'],
): TraceHeader {
  const { columns, namedColumns = [] } = format;
  const names = cells.map(normalizeName);
  const found = columnsIn(names, format);
  const missing = missingColumn(found, format);
  if (missing !== undefined) {
    const hint = `name the columns in the first line: ${columns.map(([own]) => own).join(',')}`;
    throw invalid(`${file}:1`, cells.join(','), `column ${missing} is missing`, hint);
  }

  const used = Object.entries(found.positions);
  const unknown = names.filter((name, i) => name !== '' && !used.some(([, position]) => position === i));
  const renamed = used.map(([column, at]) => [names[at]!, column] as const).filter(([name, column]) => name !== column);
  return { file, ...found, columns: [...columns, ...namedColumns], numbers, width: cells.length, unknown, renamed };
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
  numbers: TraceHeader['numbers'] = { decimal: null, assumed: '.' },
): TraceHeader {
  return { file, columns, numbers, positions: Object.fromEntries(columns.map(([name], i) => [name, i])) };
}
