/** Finds the columns of a format in a header whose names users have chosen. */
import { MIB, parseSize } from '../../../base/size.js';
import { parseDuration } from '../../../base/duration.js';

/** The other names of a column, the likeliest first, and what a unit in its name measures. */
export interface Aliases {
  readonly names: readonly string[];
  readonly measures?: 'time' | 'size';
}

export interface FoundColumns {
  readonly positions: Record<string, number>;
  /** Of columns whose name has a unit: milliseconds or megabytes of that unit. */
  readonly units: Record<string, number>;
}

/** Normalizes column names: spreadsheets have `Resource Request CPUs`, BigQuery `resource_request.cpus`. */
export function normalizeName(name: string): string {
  return name
    .trim()
    .toLowerCase()
    .replace(/[\s.-]+/g, '_');
}

/** Words that do not change the meaning: `requested_cpus`, `NumCPUs`, `job_start`. */
const PREFIX = /^(resources?|requests?|requested|req|allocated|alloc|num|n|job|task)/;

/** `Memory (GB)` and `memory_gb` may be `memory` in `gb`. */
const WITH_UNIT = /^(.+?)_*[_([](?:in_)?([a-z]+)[)\]]?$/;

function unitOf(text: string, { measures }: Aliases): number | undefined {
  if (measures === undefined) return undefined;

  const unit = measures === 'time' ? parseDuration(`1${text}`) : parseSize(`1${text.replace(/^bytes$/, 'b')}`) / MIB;
  return unit === null || Number.isNaN(unit) ? undefined : unit;
}

/** Separators do not count, so that `start_time` and `StartTime` are the same. */
function means(name: string, alias: string): boolean {
  let rest = name.replaceAll('_', '');
  while (rest !== alias && PREFIX.test(rest)) rest = rest.replace(PREFIX, '');
  return rest === alias;
}

/** `names` are normalized. A column's own name goes before an alias, and each name stands for one column. */
export function findColumns(
  names: readonly string[],
  columns: readonly string[],
  aliases: Readonly<Record<string, Aliases>> = {},
): FoundColumns {
  const positions: Record<string, number> = {};
  const units: Record<string, number> = {};
  for (const column of columns) if (names.includes(column)) positions[column] = names.indexOf(column);

  for (const [column, own] of Object.entries(aliases)) {
    for (const alias of [column.replaceAll('_', ''), ...own.names]) {
      for (const [position, name] of names.entries()) {
        if (positions[column] !== undefined || Object.values(positions).includes(position)) continue;

        const [, stem = '', suffix = ''] = WITH_UNIT.exec(name) ?? [];
        const unit = means(stem, alias) ? unitOf(suffix, own) : undefined;
        if (unit !== undefined) units[column] = unit;
        if (unit !== undefined || means(name, alias)) positions[column] = position;
      }
    }
  }
  return { positions, units };
}
