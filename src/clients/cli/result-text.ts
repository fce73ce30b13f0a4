/**
 * The layout of the results of benchmarks, load tests and simulations. On a terminal nothing is wider than the window,
 * and nothing is cut off. Scripts read a pipe, so there no line is broken, and tables keep their released layout.
 */
import { printableCell } from '../../base/printable.js';
import type { CommandContext } from './context.js';
import { formatTable, stringWidth, type TerminalSize, wrapText, wrapWords } from './table.js';

type Cells = readonly string[];

export const PIPE: TerminalSize = { isTerminal: false, columns: 80 };

const GAP = 2;

/** Longer lines of text are hard to read, however wide the window is. */
const MAX_TEXT_WIDTH = 100;

/** A column of text is not wrapped to less than this. */
const MIN_TEXT_WIDTH = 24;

const NO_BREAK = '\u00a0';

const NUMBER = /^(?:–|[≥±]? ?-?[\d.,]+\S*(?: \S+)?(?: \(.*\))?)$/u;

export function terminalOf(stream: { readonly isTTY?: boolean; readonly columns?: number }): TerminalSize {
  return { isTerminal: stream.isTTY === true, columns: stream.columns || PIPE.columns };
}

/** Applies `wrap` so that no line ends between a number and its unit. */
function withUnitsKept(text: string, wrap: (text: string) => string): string {
  const glued = text.replace(/(?<=\d) (?=%|(?:[nµm]?s|min|h|[kMG]?B)\b)/g, NO_BREAK);
  return wrap(glued).replaceAll(NO_BREAK, ' ');
}

/** Further lines start with `indent`. */
export function paragraph(text: string, { isTerminal, columns }: TerminalSize, indent = ''): string {
  if (!isTerminal) return text;

  const wrap = (line: string): string => {
    const words = line.trimStart();
    const margin = line.slice(0, line.length - words.length);
    return wrapWords(words, Math.min(columns, MAX_TEXT_WIDTH) - margin.length, indent).replace(/^/gm, margin);
  };
  return withUnitsKept(text, (glued) => glued.split('\n').map(wrap).join('\n'));
}

/** Begins a result. If a script reads standard output, the answer goes to standard error. */
export function printAnswer(
  answer: string,
  { out, err, terminal }: Pick<CommandContext, 'out' | 'err' | 'terminal'>,
): void {
  const text = printableCell(answer);
  if (terminal.isTerminal) out(`${paragraph(text, terminal)}\n`);
  else err(text);
}

/** Names and values in two columns. */
export function factLines(facts: readonly (readonly [name: string, value: string])[], terminal: TerminalSize): string {
  const width = Math.max(...facts.map(([name]) => name.length)) + GAP;
  const room = Math.max(MIN_TEXT_WIDTH, terminal.columns - width);

  const lines = facts.map(([name, value]) => {
    const wrap = (glued: string): string => wrapText(glued, room, Infinity).join(`\n${' '.repeat(width)}`);
    return name.padEnd(width) + (terminal.isTerminal ? withUnitsKept(value, wrap) : value);
  });
  return lines.join('\n');
}

interface Column {
  readonly title: string;
  readonly cells: Cells;
  readonly isNumeric: boolean;
  readonly width: number;
  /** The width if its text is wrapped. */
  readonly minWidth: number;
}

function columnOf(title: string, cells: Cells): Column {
  const filled = cells.filter((cell) => cell !== '');
  const isNumeric = 2 * filled.filter((cell) => NUMBER.test(cell)).length > filled.length;
  const width = Math.max(stringWidth(title), ...cells.map((cell) => stringWidth(cell)));
  return { title, cells, isNumeric, width, minWidth: Math.min(width, MIN_TEXT_WIDTH) };
}

function totalWidth(widths: readonly number[]): number {
  return widths.reduce((sum, width) => sum + GAP + width, -GAP);
}

/** Divides the columns into tables that fit. Each begins with the first column, which names the rows. */
function blocksOf([names, ...others]: readonly Column[], room: number): Column[][] {
  const blocks = [[names!]];
  for (const column of others) {
    const last = blocks.at(-1)!;
    const fits = totalWidth([...last, column].map(({ minWidth }) => minWidth)) <= room;
    if (fits || last.length === 1) last.push(column);
    else blocks.push([names!, column]);
  }
  return blocks;
}

/** Narrows the widest columns until the block fits. */
function widthsIn(block: readonly Column[], room: number): number[] {
  const widths = block.map(({ width }) => width);
  while (totalWidth(widths) > room) {
    const spare = widths.map((width, at) => width - block[at]!.minWidth);
    if (Math.max(...spare) === 0) break;

    widths[spare.indexOf(Math.max(...spare))]!--;
  }
  return widths;
}

/** The title, the rule, and the lines of each row. */
function blockLines(block: readonly Column[], room: number): { readonly top: string[]; readonly rows: string[][] } {
  const widths = widthsIn(block, room);
  const linesOf = (cells: Cells): Cells[] => {
    const wrapped = cells.map((cell, at) =>
      stringWidth(cell) > widths[at]! ? wrapText(cell, widths[at]!, Infinity) : [cell],
    );
    const height = Math.max(...wrapped.map(({ length }) => length));
    return Array.from({ length: height }, (_, line) => wrapped.map((lines) => lines[line] ?? ''));
  };

  const [head, ...moreHeads] = linesOf(block.map(({ title }) => title));
  const rows = block[0]!.cells.map((_, row) => linesOf(block.map(({ cells }) => cells[row]!)));
  const toRight = block.map(({ isNumeric }) => isNumeric);
  const [first, rule, ...lines] = formatTable(head!, [...moreHeads, ...rows.flat()], toRight).split('\n');

  const top = [first!, ...lines.splice(0, moreHeads.length), rule!];
  return { top, rows: rows.map(({ length }) => lines.splice(0, length)) };
}

/**
 * A table that is too wide for the terminal wraps its texts, and continues with its other columns below. A row that is
 * only a text is a heading across all columns.
 */
export function resultTable(head: Cells, rows: readonly (Cells | string)[], terminal: TerminalSize): string {
  if (!terminal.isTerminal) {
    const cells = rows.map((row) => (typeof row === 'string' ? [row] : row).map(printableCell));
    return formatTable(head.map(printableCell), cells);
  }

  const room = terminal.columns;
  const body = rows.filter((row) => typeof row !== 'string');
  const columns = head.map((title, at) =>
    columnOf(
      printableCell(title),
      body.map((row) => printableCell(row[at] ?? '')),
    ),
  );

  const blocks = blocksOf(columns, room).map((block) => {
    const { top, rows: lines } = blockLines(block, room);
    return [...top, ...rows.flatMap((row) => (typeof row === 'string' ? printableCell(row) : lines.shift()!))].join(
      '\n',
    );
  });
  return blocks.join('\n\n');
}
