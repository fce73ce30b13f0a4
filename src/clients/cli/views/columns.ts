/** Prints the columns that commands share with the web UI. */
import type { SharedColumn } from '../../columns/column.js';
import { shortId } from '../../columns/ids.js';
import { ageText } from '../object-text.js';

export interface Rows {
  readonly columns: readonly string[];
  readonly rows: string[][];
}

export function headingOf<Row>({ title, heading = title.toUpperCase() }: SharedColumn<Row>): string {
  return heading;
}

/** Terminals show short ids and ages; scripts get complete ids and times. */
export function cellOf<Row>(column: SharedColumn<Row>, row: Row, isTerminal: boolean, shorten = shortId): string {
  const { value, exact, rounded, format, use } = column;
  if (isTerminal && rounded !== undefined) return rounded(row);
  const found = exact?.(row) ?? value(row);
  if (use !== undefined) return `${found}/${use.total(row)}`;
  if (format === 'time') {
    const at = Number(found);
    return at === 0 ? '' : isTerminal ? ageText(at) : new Date(at * 1000).toISOString();
  }
  return format === 'id' && isTerminal ? shorten(String(found)) : String(found);
}

/** The columns with these keys, for scripts. */
export function scriptTable<Row, Key extends string>(
  columns: Readonly<Record<Key, SharedColumn<Row>>>,
  keys: readonly Key[],
  rows: readonly Row[],
): Rows {
  return {
    columns: keys.map((key) => headingOf(columns[key])),
    rows: rows.map((row) => keys.map((key) => cellOf(columns[key], row, false))),
  };
}
