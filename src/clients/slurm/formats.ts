/** The formats of squeue and sinfo: `--format '%.9P %j'` and `--Format partition:.9,name`, and their `--sort`. */
import { naturalKey } from '../../base/natural-order.js';
import { printableCell } from '../../base/printable.js';
import { refused } from './errors.js';
import { printField } from './moments.js';
import type { Options } from './options.js';
import { readSize } from './values.js';

export type FieldValue = string | number | Date;

/** `letter` is empty if only `--Format` has the field. */
export type Field<Row> = readonly [letter: string, name: string, title: string, valueOf: (row: Row) => FieldValue];

export interface Column<Row> {
  /** Null for the text before the first field. */
  readonly field: Field<Row> | null;
  /** 0: as wide as the value. */
  readonly width: number;
  readonly isRight: boolean;
  readonly suffix: string;
}

const DEFAULT_WIDTH = 20;
const MIN_FITTED_WIDTH = 9;
/** A part of a duration would read as another one, so these exceed their width if they are aligned right. */
const DURATIONS = ['timeused', 'timelimit', 'timeleft'];

export function fieldOf<Row>(fields: readonly Field<Row>[], key: 0 | 1, wanted: string): Field<Row> {
  const found = fields.find((field) => wanted !== '' && field[key] === wanted);
  if (found !== undefined) return found;
  const known = fields.map((field) => field[key]).filter((text) => text !== '');
  throw refused('field', wanted, `it is unknown or not supported; use ${known.join(' ')}`);
}

/** `%#N` is as wide as its widest value, and `%all` has every field. Throws SlurmError. */
export function columnsOf<Row>(fields: readonly Field<Row>[], options: Options, standard: string): Column<Row>[] {
  if (options.lastOf('format', 'Format') === 'Format') {
    return options
      .get('Format')!
      .split(',')
      .map((item) => {
        const [, name = '', dot, width, suffix = ''] = /^([^:]*)(?::(\.?)(\d{0,4})(.*))?$/s.exec(item) ?? [];
        const field = fieldOf(fields, 1, name.trim().toLowerCase());
        return { field, width: Number(width ?? DEFAULT_WIDTH), isRight: dot === '.', suffix };
      });
  }
  const format = options.get('format') ?? standard;
  if (format.toLowerCase() === '%all') {
    return fields.map((field, i) => ({ field, width: 0, isRight: false, suffix: i < fields.length - 1 ? '|' : '' }));
  }
  const parts = format.matchAll(/%(?!%)(\.?)(#|\d{0,4})(.?)|%%|[^%]+/gs);
  return [...parts].map(([text, dot, width, letter]) => {
    if (letter === undefined) return { field: null, width: 0, isRight: false, suffix: text === '%%' ? '%' : text };
    const field = fieldOf(fields, 0, letter);
    return { field, width: width === '#' ? -1 : Number(width), isRight: dot === '.', suffix: '' };
  });
}

/** `timeFormat`: as for `printField`. */
export function printRows<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  options: Options,
  timeFormat?: string,
): string {
  const titles = columns.map(({ field }) => field?.[2] ?? '');
  const values = rows.map((row) =>
    columns.map(({ field }) => printableCell(printField(field?.[3](row) ?? '', timeFormat))),
  );
  const widths = columns.map(({ width }, i) =>
    width >= 0 ? width : values.reduce((most, cells) => Math.max(most, cells[i]!.length), MIN_FITTED_WIDTH),
  );
  const lineOf = (cells: readonly string[]): string =>
    columns
      .map(({ field, isRight, suffix }, i) => {
        const [cell, width] = [cells[i]!, widths[i]!];
        if (width === 0) return cell + suffix;
        const text = isRight && DURATIONS.includes(field?.[1] ?? '') && /^\d/.test(cell) ? cell : cell.slice(0, width);
        return (isRight ? text.padStart(width) : text.padEnd(width)) + suffix;
      })
      .join('');
  const header = options.has('long') ? [dateLine(), lineOf(titles)] : [lineOf(titles)];
  return (options.has('noheader') ? [] : header)
    .concat(values.map(lineOf))
    .map((line) => `${line}\n`)
    .join('');
}

/** Durations and sizes are ordered by their amounts. */
function sortKeyOf(name: string, value: FieldValue): string | number {
  if (value instanceof Date) return naturalKey(printField(value));
  if (typeof value === 'number') return value;
  if (name === 'minmemory') return readSize('size', value);
  if (!DURATIONS.includes(name)) return naturalKey(value);
  return value === 'UNLIMITED' ? Infinity : Number(value.replace(/\D/g, ''));
}

/** Sorts stably by keys such as `P,-t`. Throws SlurmError. */
export function sortRows<Row>(fields: readonly Field<Row>[], rows: readonly Row[], keys: readonly string[]): Row[] {
  const orders = keys.map((key) => ({ field: fieldOf(fields, 0, key.replace(/^[+-]/, '')), isDown: key[0] === '-' }));
  const keyed = rows.map((row) => ({ row, values: orders.map(({ field }) => sortKeyOf(field[1], field[3](row))) }));
  keyed.sort((a, b) => {
    const at = a.values.findIndex((value, i) => value !== b.values[i]);
    if (at < 0) return 0;
    return a.values[at]! < b.values[at]! === orders[at]!.isDown ? 1 : -1;
  });
  return keyed.map(({ row }) => row);
}

/** The first line of `--long`. */
function dateLine(): string {
  const now = new Date();
  return now.toDateString().replace(/\d+$/, (year) => `${now.toTimeString().slice(0, 8)} ${year}`);
}
