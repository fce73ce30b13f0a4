/** Shows the columns that commands print, too: short ids, relative times, amounts with units. */
import type { ComponentChildren } from 'preact';
import type { SharedColumn } from '../columns/column.js';
import { Time, Use } from './components.jsx';
import { amount } from './format.js';
import { type Column, Id } from './table.jsx';

/** The columns with these keys. `changes` are links and other things that only the web UI has. */
export function webColumns<Row, Key extends string>(
  columns: Readonly<Record<Key, SharedColumn<Row>>>,
  keys: readonly Key[],
  changes: Readonly<Partial<Record<Key, Omit<Partial<Column<Row>>, 'title'>>>>,
): readonly Column<Row>[] {
  return keys.map((key) => ({ ...webColumn(columns[key]), ...changes[key] }));
}

export function webColumn<Row>({ title, value, rounded, format, use }: SharedColumn<Row>): Column<Row> {
  if (rounded !== undefined) return { title, value, show: rounded, isNumber: true };
  if (use !== undefined) {
    const show = (row: Row): ComponentChildren => (
      <Use kind={use.kind} used={Number(value(row))} total={use.total(row)} />
    );
    return { title, value, show, isNumber: true };
  }
  if (format === 'time') return { title, value, show: (row) => <Time at={Number(value(row))} /> };
  if (format === 'id') {
    const id = (row: Row): string => String(value(row));
    return { title, value, id, show: (row) => <Id of={id(row)} /> };
  }
  if (format === undefined) return { title, value };
  return { title, value, show: (row) => amount(Number(value(row)), format), isNumber: true };
}
