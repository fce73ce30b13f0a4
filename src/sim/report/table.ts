/** Tables, and the comparison of runs as a table. */
import { attribute, escaped } from '../../charts/markup.js';
import type { Cell, Column, ComparedRow, Comparison, MarkedCell, Table } from './report.js';
import { digits, timesText, valueText } from '../../charts/units.js';
import { shiftText } from './shift.js';

function cellText(value: string | number | null, column: Column): string {
  if (value === null) return '';
  if (typeof value === 'string') return value;
  return column.unit === undefined ? digits(value) : valueText(value, column.unit);
}

function cellOf(cell: Cell, column: Column, isName: boolean): string {
  const marked: MarkedCell = typeof cell === 'object' && cell !== null ? cell : { value: cell };
  const classes = [column.text === true ? 'text' : '', marked.tone ?? ''].filter((name) => name !== '').join(' ');
  const marks = `${attribute('class', classes)}${attribute('title', marked.hint)}`;
  const text = escaped(cellText(marked.value, column));
  return isName ? `<th scope="row"${marks}>${text}</th>` : `<td${marks}>${text}</td>`;
}

export function table({ title, columns, rows }: Table): string {
  const heads = columns.map((column, i) => {
    const side = column.text === true || i === 0 ? 'text' : '';
    return `<th scope="col"${attribute('class', side)}>${escaped(column.title)}</th>`;
  });
  const body = rows.map((row) => {
    return `<tr>${row.map((cell, i) => cellOf(cell, columns[i] ?? { title: '' }, i === 0)).join('')}</tr>`;
  });
  const caption = title === undefined ? '' : `<caption>${escaped(title)}</caption>`;
  return (
    `<div class="table"><table>${caption}<thead><tr>${heads.join('')}</tr></thead>` +
    `<tbody>${body.join('')}</tbody></table></div>`
  );
}

function ratioCell({ values, shifts }: ComparedRow, run: number): MarkedCell | null {
  const first = values[0] ?? null;
  const own = values[run] ?? null;
  if (own === null || first === null || first === 0) return null;

  const shift = shifts?.[run] ?? null;
  const text = timesText(own / first);
  if (shift === null) return { value: text };

  const value = `${text}, ${shiftText(shift)}`;
  if (shift.kind === 'equal' || shift.kind === 'undecided') return { value };
  return { value, tone: shift.kind === 'better' ? 'good' : 'bad' };
}

/** Two runs have separate columns for ratios; more runs have the ratios after the values. */
const MAX_RUNS_WITH_COLUMNS = 2;

export function comparison(compared: Comparison): string {
  return compared.runs.length <= MAX_RUNS_WITH_COLUMNS ? ratiosInColumns(compared) : ratiosInCells(compared);
}

function ratiosInCells({ title, runs, rows }: Comparison): string {
  return table({
    kind: 'table',
    ...(title === undefined ? {} : { title }),
    columns: [{ title: '' }, ...runs.map((run, i) => ({ title: i === 0 ? `${run} (1×)` : run }))],
    rows: rows.map((row) => [
      row.name,
      ...runs.map((_, i): Cell => {
        const value = row.values[i] ?? null;
        if (value === null) return null;
        const ratio = i === 0 ? null : ratioCell(row, i);
        const text = valueText(value, row.unit);
        return ratio === null ? text : { ...ratio, value: `${text} (${ratio.value})` };
      }),
    ]),
  });
}

function ratiosInColumns({ title, runs, rows }: Comparison): string {
  const columns = runs.flatMap((run, i) => [{ title: run }, ...(i === 0 ? [] : [{ title: `vs ${runs[0]}` }])]);
  return table({
    kind: 'table',
    ...(title === undefined ? {} : { title }),
    columns: [{ title: '' }, ...columns],
    rows: rows.map((row) => [
      row.name,
      ...runs.flatMap((_, i) => {
        const value = row.values[i] ?? null;
        const cell = value === null ? null : valueText(value, row.unit);
        return i === 0 ? [cell] : [cell, ratioCell(row, i)];
      }),
    ]),
  });
}
