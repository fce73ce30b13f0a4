/**
 * The accounting of Slurm as `sacct -P` or `-p` prints it: a header, then a line for each job and for each of its
 * steps. Users choose the columns, so most values have several sources.
 */
import { type Column, textIn, type TraceLine } from './trace-line.js';
import type { TraceContext, TraceReader, TraceTasks } from './trace-reader.js';
import { countIn, durationIn, gpusIn, hasValue, megabytesIn, resourcesIn, timeIn } from './trace-values.js';

const TIME = 'a time such as 2026-03-01T09:00:00, or seconds since 1970';
const LENGTH = 'a duration such as 1-02:00:00';

/** sacct does not escape the separator in these. */
const FREE_TEXTS = ['constraints', 'jobname', 'comment', 'admincomment', 'workdir', 'submitline'];

export const SACCT_COLUMNS: readonly Column[] = [
  ...FREE_TEXTS.map((name): Column => [name, 'any text']),
  ['jobid', 'the number of a job'],
  ['jobidraw', 'the number of a job'],
  ['submit', TIME],
  ['start', TIME],
  ['end', TIME],
  ['elapsed', LENGTH],
  ['elapsedraw', 'seconds'],
  ['timelimit', LENGTH],
  ['timelimitraw', 'minutes'],
  ['state', 'any text'],
  ['user', 'any text'],
  ['account', 'any text'],
  ['alloccpus', 'a number'],
  ['ncpus', 'a number'],
  ['reqcpus', 'a number'],
  ['nnodes', 'a number'],
  ['allocnodes', 'a number'],
  ['reqmem', 'a size such as 4G, 2000Mc or 4Gn'],
  ['allocgres', 'a list such as gpu:2'],
  ['reqgres', 'a list such as gpu:2'],
  ['alloctres', 'a list such as cpu=4,mem=8G,gres/gpu=1'],
  ['reqtres', 'a list such as cpu=4,mem=8G,gres/gpu=1'],
];

/** The header, which identifies the format under any file name. */
export const SACCT_HEADER = /^(?=(.*\|)?jobid(raw)?(\||\s*$))(?=.*\|)/i;

const SHAPES = { jobid: /^\d/, submit: /^\d/, start: /^\d/, end: /^\d{4}/, elapsed: /:/, timelimit: /:/ };

/** The duration of a column, or else of the raw column in its unit. */
function lengthIn(line: TraceLine, column: string, rawUnitMs: number): number | null {
  return durationIn(line, column, rawUnitMs) ?? durationIn(line, `${column}raw`, rawUnitMs);
}

/** A job is a gang of equal tasks: one for each node, or more if the machines are smaller. Null: it has no cpus. */
function sizeIn(
  line: TraceLine,
  { machine, change }: TraceContext,
): Pick<TraceTasks, 'count' | 'cpus' | 'mem' | 'gpus'> | null {
  const list = hasValue(line, 'alloctres') ? 'alloctres' : 'reqtres';
  const tres = resourcesIn(line, list);
  const first = (...columns: string[]): number | undefined => {
    const counts = columns.filter((column) => hasValue(line, column)).map((column) => countIn(line, column));
    return counts.find((count) => count > 0);
  };
  const cpus = Math.round(first('alloccpus', 'ncpus', 'reqcpus') ?? tres.cpus ?? 0);
  if (cpus === 0) return null;

  const nodes = Math.max(1, Math.round(first('nnodes', 'allocnodes') ?? tres.nodes ?? 1));
  const size = { cpus, nodes };
  const requestedMb = (): number => (hasValue(line, 'reqmem') ? megabytesIn(line, 'reqmem', size) : 0);
  const mem = tres.mem === undefined ? requestedMb() : megabytesIn(line, list, size, tres.mem);
  // Up to Slurm 20.02, gpus have columns of their own. The request is for each node.
  const allGpus = tres.gpus ?? (gpusIn(line, 'allocgres') || nodes * gpusIn(line, 'reqgres'));

  const count = Math.max(nodes, Math.ceil(cpus / Math.max(1, machine.cpus)));
  const gpus = Math.ceil(allGpus / count);
  if (gpus * count !== allGpus) change('gpus rounded up to the same number on each node');
  return { count, cpus: Math.floor((1000 * cpus) / count) / 1000, mem: mem / count, ...(gpus === 0 ? {} : { gpus }) };
}

/** Longer lines are not repaired. */
const MAX_EXTRA_CELLS = 100;

/** Additional cells belong to one or two free texts: to the first ones that leave ids and times in their columns. */
function aligned(line: TraceLine): TraceLine {
  const {
    head: { positions, width = 0 },
    cells,
  } = line;
  const extra = cells.length - width;
  if (extra <= 0 || extra > MAX_EXTRA_CELLS) return line;
  const isPlausible = (one: TraceLine): boolean =>
    Object.entries(SHAPES).every(([column, shape]) => {
      return shape.test(textIn(one, column)) || !hasValue(one, column);
    });
  const texts = FREE_TEXTS.flatMap((name) => positions[name] ?? []);
  for (const first of texts) {
    for (const second of texts.filter((at) => at >= first)) {
      for (let taken = extra; taken > 0; taken--) {
        const candidate = { ...line, cells: cells.toSpliced(first + 1, taken).toSpliced(second + 1, extra - taken) };
        if (isPlausible(candidate)) return candidate;
      }
    }
  }
  return line;
}

export function sacctReader(context: TraceContext): TraceReader {
  const { addTasks, skip, note } = context;
  const line = (given: TraceLine): void => {
    const row = aligned(given);
    const job = textIn(row, 'jobid') || textIn(row, 'jobidraw');
    // Exports of several periods repeat the header.
    if (/^jobid/i.test(job)) return;
    // Steps, such as 101.batch, are parts of their job.
    if (job.includes('.')) return note('job steps ignored');
    if (row.cells.length < (row.head.width ?? 0) - 1) return skip('in an incomplete line');
    const startMs = timeIn(row, 'start');
    const endMs = timeIn(row, 'end');
    const state = textIn(row, 'state');
    const lengthMs = lengthIn(row, 'elapsed', 1000) ?? (startMs === null || endMs === null ? null : endMs - startMs);
    const hasNoStart = row.head.positions['start'] !== undefined && startMs === null;
    if (hasNoStart || (lengthMs === 0 && /^(CANCELLED|PENDING)/.test(state))) return skip('that never ran');
    if (lengthMs === null || lengthMs < 0) return skip('without a run time');
    const submitMs = timeIn(row, 'submit') ?? startMs;
    if (submitMs === null) return skip('without a time of submission or start');
    const size = sizeIn(row, context);
    if (size === null) return skip('without cpus');
    const statedMs = lengthIn(row, 'timelimit', 60_000) || lengthMs;
    const user = [textIn(row, 'account'), textIn(row, 'user')].filter((name) => name !== '').join('/');
    addTasks({ submitMs, lengthMs, statedMs, isGang: true, user: user === '' ? null : user, job, ...size });
  };
  return { waiting: 0, line, end: () => undefined };
}
