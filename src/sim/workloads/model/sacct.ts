/**
 * The accounting of Slurm as `sacct -P` or `-p` prints it: a header, then a line for each job and for each of its
 * steps. Users choose the columns, so most values have several sources.
 */
import { cellError, type Column, numberIn, textIn, type TraceLine } from './trace-line.js';
import type { TraceContext, TraceReader, TraceTasks } from './trace-reader.js';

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
  ['alloctres', 'a list such as cpu=4,mem=8G,gres/gpu=1'],
  ['reqtres', 'a list such as cpu=4,mem=8G,gres/gpu=1'],
];

/** The header, which identifies the format under any file name. */
export const SACCT_HEADER = /^(?=(.*\|)?jobid(raw)?(\||\s*$))(?=.*\|)/i;

const NO_VALUE = /^(|none|unknown|unlimited|partition_limit|invalid)$/i;
const SHAPES = { jobid: /^\d/, submit: /^\d/, start: /^\d/, end: /^\d{4}/, elapsed: /:/, timelimit: /:/ };
const MEGABYTES: Readonly<Record<string, number>> = { K: 1 / 1024, M: 1, G: 1024, T: 1024 ** 2, P: 1024 ** 3 };

/** The time zone is not known; only differences of times are used. */
function timeIn(line: TraceLine, column: string): number | null {
  const text = textIn(line, column);
  if (NO_VALUE.test(text)) return null;
  if (/^\d{1,11}$/.test(text)) return Number(text) * 1000;
  const parts = /^(\d{4})-(\d\d)-(\d\d)[T ](\d\d):(\d\d)(?::(\d\d))?$/.exec(text);
  if (parts === null) throw cellError(line, column, 'it is not a time');
  const numbers = parts.slice(1).map((one) => Number(one ?? 0));
  const [year = 0, month = 1, day = 1, hours = 0, minutes = 0, seconds = 0] = numbers;
  // Days since a fixed date, in years that begin in March.
  const years = month <= 2 ? year - 1 : year;
  const leapDays = Math.floor(years / 4) - Math.floor(years / 100) + Math.floor(years / 400);
  const days = 365 * years + leapDays + Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 719_469;
  return (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
}

/** `[D-][HH:]MM:SS`, or else the raw column in its unit. */
function lengthIn(line: TraceLine, column: string, rawUnitMs: number): number | null {
  const text = textIn(line, column);
  if (NO_VALUE.test(text)) {
    return NO_VALUE.test(textIn(line, `${column}raw`)) ? null : numberIn(line, `${column}raw`) * rawUnitMs;
  }
  const parts = /^(?:(\d+)-)?(?:(\d+):)?(\d+):(\d+(?:\.\d+)?)$/.exec(text);
  if (parts === null) throw cellError(line, column, 'it is not a duration');
  const [days = 0, hours = 0, minutes = 0, seconds = 0] = parts.slice(1).map((one) => Number(one ?? 0));
  return (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
}

/** Slurm abbreviates large numbers: `2K`. */
function countOf(text: string | undefined): number {
  const [, digits = '0', suffix] = /^(\d+(?:\.\d+)?)(K)?$/.exec(text ?? '') ?? [];
  return Math.round(Number(digits) * (suffix === undefined ? 1 : 1024));
}

/** In MB. Up to Slurm 20.11, `c` and `n` mean for each cpu and for each node. */
function memoryOf(text: string | undefined, cpus: number, nodes: number): number {
  const [, digits = '0', unit = 'M', per] = /^(\d+(?:\.\d+)?)([KMGTP])?([cn])?$/.exec(text ?? '') ?? [];
  return Number(digits) * MEGABYTES[unit]! * (per === 'c' ? cpus : per === 'n' ? nodes : 1);
}

/** A job is a gang of equal tasks: one for each node, or more if the machines are smaller. Null: it has no cpus. */
function sizeIn(line: TraceLine, machineCpus: number): Pick<TraceTasks, 'count' | 'cpus' | 'mem' | 'gpus'> | null {
  const list = textIn(line, 'alloctres') || textIn(line, 'reqtres');
  const tres = new Map(list.split(',').map((item) => item.split('=') as [string, string]));
  const first = (name: string, ...columns: string[]): number => {
    const texts = [...columns.map((column) => textIn(line, column)), tres.get(name)];
    return texts.map(countOf).find((count) => count > 0) ?? 0;
  };
  const cpus = first('cpu', 'alloccpus', 'ncpus', 'reqcpus');
  if (cpus === 0) return null;
  const nodes = Math.max(1, first('node', 'nnodes', 'allocnodes'));
  const mem = memoryOf(tres.get('mem') ?? textIn(line, 'reqmem'), cpus, nodes);
  const count = Math.max(nodes, Math.ceil(cpus / Math.max(1, machineCpus)));
  const gpus = Math.ceil(first('gres/gpu') / count);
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
      return shape.test(textIn(one, column)) || NO_VALUE.test(textIn(one, column));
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

export function sacctReader({ addTasks, skip, machine }: TraceContext): TraceReader {
  const line = (given: TraceLine): void => {
    const row = aligned(given);
    const job = textIn(row, 'jobid') || textIn(row, 'jobidraw');
    // Steps, such as 101.batch, are parts of their job. Exports of several periods repeat the header.
    if (job.includes('.') || /^jobid/i.test(job)) return;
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
    const size = sizeIn(row, machine.cpus);
    if (size === null) return skip('without cpus');
    const statedMs = Math.max(lengthMs, lengthIn(row, 'timelimit', 60_000) ?? 0);
    const user = [textIn(row, 'account'), textIn(row, 'user')].filter((name) => name !== '').join('/');
    addTasks({ submitMs, lengthMs, statedMs, isGang: true, user: user === '' ? null : user, job, ...size });
  };
  return { waiting: 0, line, end: () => undefined };
}
