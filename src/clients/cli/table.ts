/**
 * Tables. `formatTable` pads columns to their widest cell. `printTable` is for lists of cluster objects: on a terminal
 * it truncates cells to the terminal width; otherwise it prints tab-separated lines for scripts. Cells contain data
 * from frameworks and agents, so control characters are removed; `--output tsv` is safe for spreadsheets.
 */
import Table from 'cli-table3';
import unicodeWidth from 'string-width';
import { printableCell } from '../../base/printable.js';
import { withoutFormula } from '../columns/spreadsheet.js';

/** Whether the output is a terminal, and its width. */
export interface TerminalSize {
  readonly isTerminal: boolean;
  readonly columns: number;
  /** With `--output tsv`: tab-separated lines for spreadsheets. */
  readonly isTsv?: boolean;
}

type Cells = readonly string[];

const GAP = 2;
const NARROWEST = 6;

function isNumeric(rows: readonly Cells[], column: number): boolean {
  return rows.every((row) => /^[-\d.,/ x×%]*( [a-zµ]+)?$/u.test(row[column] ?? ''));
}

/** Most texts are ASCII. They spare a command the library, which takes longer to load than the rest of mete. */
function stringWidth(text: string): number {
  return /^[ -~]*$/.test(text) ? text.length : unicodeWidth(text);
}

/** The widest cell of each column, in columns of the terminal: most Chinese characters and emoji take two. */
function widthsOf(head: Cells, rows: readonly Cells[]): number[] {
  const widths = head.map((cell) => stringWidth(cell));
  for (const row of rows) row.forEach((cell, i) => (widths[i] = Math.max(widths[i] ?? 0, stringWidth(cell))));
  return widths;
}

export function formatTable(
  head: Cells,
  rows: readonly Cells[],
  toRight: readonly boolean[] = head.map((_, i) => isNumeric(rows, i)),
): string {
  const widths = widthsOf(head, rows);
  const line = (cells: Cells): string =>
    cells
      .map((cell, i) => {
        const padding = ' '.repeat(widths[i]! - stringWidth(cell));
        return toRight[i] === true ? padding + cell : cell + padding;
      })
      .join('  ')
      .trimEnd();
  return [line(head), line(widths.map((width) => '-'.repeat(width))), ...rows.map(line)].join('\n');
}

/** Whether no line of a text is wider than the terminal, if there is one. */
export function fitsTerminal(text: string, { isTerminal, columns }: TerminalSize): boolean {
  return !isTerminal || text.split('\n').every((line) => stringWidth(line) <= columns);
}

export { printableCell, stringWidth };

/** Breaks a text at spaces; further lines start with `indent`. Words that are too long are not broken. */
export function wrapWords(text: string, width: number, indent = ''): string {
  const lines: string[] = [];
  let line = '';
  for (const word of text.split(' ')) {
    if (line !== '' && line.length + 1 + word.length > width) {
      lines.push(line);
      line = indent + word;
    } else {
      line = line === '' ? word : `${line} ${word}`;
    }
  }
  return [...lines, line].join('\n');
}

/** Shrinks the widest columns until all fit the terminal; none gets narrower than `NARROWEST`. */
export function fitWidths(widths: readonly number[], columns: number): number[] {
  const fitted = [...widths];
  let excess = fitted.reduce((sum, width) => sum + width, 0) + GAP * (fitted.length - 1) - columns;
  while (excess > 0) {
    const widest = Math.max(...fitted);
    const at = fitted.indexOf(widest);
    if (widest <= NARROWEST) break;
    const next = Math.max(NARROWEST, ...fitted.filter((width) => width < widest));
    const cut = Math.min(excess, Math.max(1, widest - next));
    fitted[at] = widest - cut;
    excess -= cut;
  }
  return fitted;
}

/** Columns with ids and names: their cells are cut so that they still differ. */
const NAMES: ReadonlySet<string> = new Set(['ID', 'NAME', 'FRAMEWORK', 'AGENT', 'HOST', 'MACHINE', 'ROLE', 'VOLUME']);

/** The longest start of a text that fits a width. */
function startOf(text: string, width: number): string {
  let start = '';
  for (const letter of text) {
    if (stringWidth(start + letter) > width) break;
    start += letter;
  }
  return start;
}

function endOf(text: string, width: number): string {
  const letters = [...text];
  while (letters.length > 0 && stringWidth(letters.join('')) > width) letters.shift();
  return letters.join('');
}

/** Breaks a text between words into at most `most` lines of a width; the last is cut. */
export function wrapText(text: string, width: number, most: number): string[] {
  const rest = text.trim();
  if (stringWidth(rest) <= width) return rest === '' ? [] : [rest];
  if (most === 1) return [`${startOf(rest, width - 1)}…`];
  const start = startOf(rest, width);
  const line = rest[start.length] === ' ' ? start : start.replace(/ +[^ ]*$/, '');
  return [line, ...wrapText(rest.slice(line.length), width, most - 1)];
}

/** Cuts names to a width: at the end, at the start or in the middle, whichever keeps most of them different. */
export function cutNames(names: readonly string[], width: number): string[] {
  const left = width - 1;
  const tail = Math.ceil(left / 2);
  const ways: ((name: string) => string)[] = [
    (name) => `${startOf(name, left)}…`,
    (name) => `…${endOf(name, left)}`,
    (name) => `${startOf(name, left - tail)}…${endOf(name, tail)}`,
  ];
  const cuts = ways.map((cut) => names.map((name) => (stringWidth(name) <= width ? name : cut(name))));
  const counts = cuts.map((cells) => new Set(cells).size);
  return cuts[counts.indexOf(Math.max(...counts))]!;
}

const NO_LINES = Object.fromEntries(
  [
    'top',
    'top-mid',
    'top-left',
    'top-right',
    'bottom',
    'bottom-mid',
    'bottom-left',
    'bottom-right',
    'left',
    'left-mid',
    'mid',
    'mid-mid',
    'right',
    'right-mid',
    'middle',
  ].map((name) => [name, '']),
);

/** If the table is too wide, it has no empty columns. */
function terminalTable(head: Cells, rows: readonly Cells[], columns: number): string {
  const widths = widthsOf(head, rows);
  const isTooWide = fitWidths(widths, columns).some((width, i) => width < widths[i]!);
  const isShown = head.map((_, i) => !isTooWide || rows.length === 0 || rows.some((row) => row[i] !== ''));
  const shown = <T>(cells: readonly T[]): T[] => cells.filter((_, i) => isShown[i]);
  return fittedTable(shown(head), rows.map(shown), fitWidths(shown(widths), columns));
}

function fittedTable(head: Cells, rows: readonly Cells[], fitted: readonly number[]): string {
  const table = new Table({
    head: [...head],
    chars: NO_LINES,
    style: { 'padding-left': 0, 'padding-right': GAP, head: [], border: [] },
    truncate: '…',
    colWidths: fitted.map((width) => width + GAP),
    colAligns: head.map((name, i) => (!NAMES.has(name) && isNumeric(rows, i) ? 'right' : 'left')),
  });
  const named = head.map((name, i) =>
    NAMES.has(name)
      ? cutNames(
          rows.map((row) => row[i]!),
          fitted[i]!,
        )
      : null,
  );
  rows.forEach((row, at) => table.push(row.map((cell, i) => named[i]?.[at] ?? cell)));
  return table
    .toString()
    .split('\n')
    .map((line) => line.trimEnd())
    .join('\n');
}

/** Spreadsheets read a cell that begins with a quotation mark up to the next one, also across tabs and lines. */
function quoted(cell: string): string {
  return cell.includes('"') ? `"${cell.replaceAll('"', '""')}"` : cell;
}

/** A table for a terminal, otherwise tab-separated lines with a header. Without a trailing line end. */
export function printTable(head: Cells, rows: readonly Cells[], terminal: TerminalSize): string {
  const clean = rows.map((row) => head.map((_, i) => printableCell(row[i] ?? '')));
  if (terminal.isTerminal) return terminalTable(head, clean, terminal.columns);
  const rowsOut = terminal.isTsv === true ? clean.map((row) => row.map((cell) => quoted(withoutFormula(cell)))) : clean;
  return [head, ...rowsOut].map((row) => row.join('\t')).join('\n');
}
