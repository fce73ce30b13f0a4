/** What reads of a master cost, in results, reports and comparisons. */
import { valueText } from '../../charts/units.js';
import type { Section } from '../report/report.js';
import type { FigureRow } from './figures.js';

export interface ReadFigures {
  readonly name: string;
  /** The size of one response; the mean time, and the master's mean CPU time, for all readers. Absent without readers. */
  readonly bytes?: number;
  readonly ms?: number;
  readonly cpuMs?: number;
  /** From the submission of a task until it runs. */
  readonly longestWaitMs: number;
}

interface WithReads {
  readonly reads?: readonly ReadFigures[];
}

const COLUMNS = [
  { field: 'bytes', title: 'size', unit: 'bytes' },
  { field: 'ms', title: 'time', unit: 'ms' },
  { field: 'cpuMs', title: 'master CPU', unit: 'ms' },
  { field: 'longestWaitMs', title: 'longest task wait', unit: 'ms' },
] as const;

/** Null if the test had no readers. */
export function readTable({ reads }: WithReads): { heads: string[]; rows: string[][] } | null {
  if (reads === undefined) return null;

  const rows = reads.map((read) => [
    read.name,
    ...COLUMNS.map(({ field, unit }) => valueText(read[field] ?? NaN, unit)),
  ]);
  return { heads: ['request', ...COLUMNS.map(({ title }) => title)], rows };
}

export function readSections(result: WithReads): Section[] {
  const table = readTable(result);
  if (table === null) return [];

  const columns = table.heads.map((title) => ({ title }));
  return [{ title: 'Readers', parts: [{ kind: 'table', columns, rows: table.rows }] }];
}

export function comparedReads(results: readonly WithReads[]): FigureRow[] {
  const names = new Set(results.flatMap(({ reads = [] }) => reads.map(({ name }) => name)));
  return [...names].flatMap((name) =>
    (['cpuMs', 'longestWaitMs'] as const).map((field): FigureRow => {
      const values = results.map(({ reads }) => reads?.find((read) => read.name === name)?.[field] ?? null);
      const { title } = COLUMNS.find((column) => column.field === field)!;
      return { name: `${name}: ${field}`, title: `${name}: ${title}`, unit: 'ms', better: 'less', values };
    }),
  );
}
