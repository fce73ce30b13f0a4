/**
 * Finds the first row of a trace and its format. Spreadsheets separate cells by commas, semicolons or tabs, have titles
 * above the header, and empty cells at the end of lines.
 */
import { MeteError } from '../../../base/errors.js';
import {
  cellsOf,
  checkWidth,
  hasColumnNames,
  type HeaderColumns,
  isNumber,
  publishedHeader,
  readHeader,
  type TraceHeader,
} from './trace-line.js';
import type { DecimalSign } from './trace-number.js';
import { type DateOrder, readDate } from './trace-time.js';

/** How the lines of a format are laid out. */
export interface Columns extends HeaderColumns {
  /** A blank stands for any number of them. */
  readonly separator: ',' | '\t' | ' ' | '|';
  /** Whether files have a header line. */
  readonly hasHeader: 'never' | 'maybe' | 'always';
  /** Whether lines may have additional columns at the end. */
  readonly hasExtraColumns?: true;
}

export interface TraceStart {
  readonly head: TraceHeader;
  readonly separator: string;
  /** The line is a header without values. */
  readonly isHeader: boolean;
  /** The number of lines above it that were taken for titles. */
  readonly titles: number;
}

/** What the user has said about a file; the rest is detected. */
export interface Notation {
  readonly decimal?: DecimalSign | undefined;
  readonly dates?: DateOrder | undefined;
}

/** The separators that are rarest inside cells come first. */
const SEPARATORS = ['\t', ';', ','] as const;

/** Maximum number of title lines above the rows. */
const MAX_TITLE_LINES = 20;

export interface StartFinder {
  /** Parses a line as the start; null for a title. Throws MeteError if it is neither. */
  parseLine(text: string): TraceStart | null;
  /** Throws MeteError if there were only titles. */
  end(): void;
}

export function createStartFinder(file: string, format: Columns, { decimal, dates }: Notation): StartFinder {
  let titles = 0;
  let refusal: MeteError | null = null;
  return {
    parseLine(text) {
      const separator = separatorOf(text, format);
      const cells = cellsOf(text, separator);
      // With another separator than that of its format, a file comes from a spreadsheet, which may group thousands.
      const numbers = {
        decimal: decimal ?? null,
        assumed: separator === format.separator ? '.' : null,
        dates,
      } as const;
      try {
        return { separator, titles, ...headerOf(file, format, cells, { ...numbers }) };
      } catch (error) {
        if (!(error instanceof MeteError)) throw error;
        refusal ??= error;
        const filled = cells.filter((cell) => cell.trim() !== '').length;
        if (filled * 2 >= format.columns.length || ++titles > MAX_TITLE_LINES) throw refusal;
        return null;
      }
    },
    end() {
      if (refusal !== null) throw refusal;
    },
  };
}

/** The separator for which the line is a row or header of the format. */
function separatorOf(text: string, format: Columns): string {
  const { columns, hasExtraColumns = false, separator } = format;
  if (separator === '|') return separator;
  const fits = (own: string): boolean => {
    const cells = cellsOf(text, own);
    if (hasColumnNames(cells, format)) return true;
    return hasExtraColumns ? cells.length >= columns.length : hasAllColumns(cells, columns);
  };
  return SEPARATORS.find(fits) ?? separator;
}

/** At least as many cells as columns; additional ones must be empty. */
function hasAllColumns(cells: readonly string[], columns: Columns['columns']): boolean {
  return cells.length >= columns.length && cells.slice(columns.length).every((cell) => cell.trim() === '');
}

/** Parses the header, or derives it from the format. Throws MeteError. */
function headerOf(
  file: string,
  format: Columns,
  cells: readonly string[],
  numbers: TraceHeader['numbers'],
): { head: TraceHeader; isHeader: boolean } {
  const { columns, hasHeader } = format;
  const isHeader =
    hasHeader === 'always' || !cells.some((cell) => isNumber(cell) || readDate(cell.trim(), {}) !== 'none');
  // Files published without a header often get one in copies, with different names.
  if (isHeader && hasHeader !== 'never') return { head: readHeader(file, cells, format, numbers), isHeader };
  if (!hasAllColumns(cells, columns)) checkWidth(file, cells, format);
  return { head: publishedHeader(file, columns, numbers), isHeader };
}

/** Whether a line is a header of the format, with any separator. */
export function isHeaderOf(text: string, format: HeaderColumns): boolean {
  return SEPARATORS.some((separator) => hasColumnNames(cellsOf(text, separator), format));
}

/** The maximum number of cells over all separators. */
export function widthOf(text: string): number {
  return Math.max(...SEPARATORS.map((separator) => cellsOf(text, separator).length));
}
