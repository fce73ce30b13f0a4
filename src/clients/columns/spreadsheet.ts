/** Cells and lines for spreadsheets. Cells contain texts of users, which must stay text there. */
import { printableCell } from '../../base/printable.js';

/** Spreadsheets run a cell as a formula if it begins like one; an apostrophe makes it text. Numbers stay. */
export function withoutFormula(cell: string): string {
  return /^\s*[=+\-@\uff1d\uff0b\uff0d\uff20]./.test(cell) && Number.isNaN(Number(cell)) ? `'${cell}` : cell;
}

/**
 * A line of CSV (RFC 4180). In many countries spreadsheets split lines at semicolons, and then ignore quotation marks
 * within a line. So what follows a semicolon must not be a formula either.
 */
export function csvLine(cells: readonly string[]): string {
  const safe = (cell: string): string =>
    withoutFormula(printableCell(cell)).replace(/;(?=[\s"]*[=+\-@\uff1d\uff0b\uff0d\uff20])/g, ";'");
  return cells
    .map(safe)
    .map((cell) => (/[",;]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell))
    .join(',');
}
