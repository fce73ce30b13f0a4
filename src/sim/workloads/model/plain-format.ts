/** The trace format `plain`: a line for each task, or for each job with a `count`. */
import { invalid } from '../../../base/errors.js';
import type { Aliases } from './column-names.js';
import { cellError, type Column, numberIn, textIn, type TraceLine } from './trace-line.js';
import { MAX_PRIORITY, MAX_TASKS } from '../../../allocator/demand/demand-checks.js';
import type { TraceContext, TraceTasks } from './trace-reader.js';
import { countIn, durationIn, gpusIn, hasValue, megabytesIn, resourcesIn, timeIn } from './trace-values.js';

const DURATION = 'seconds, or a duration such as 1:30:00 or 90m';

/** Columns that a file only has if its header names them; their cells may be empty. */
export const PLAIN_NAMED_COLUMNS: readonly Column[] = [
  ['count', 'the number of equal tasks'],
  ['gpus', 'a whole number of gpus'],
  ['gang', 'yes, no or rack'],
  ['priority', 'an integer'],
  ['time_limit', DURATION],
  ['duration', DURATION],
  ['resources', 'a list such as cpus:4;mem:1024 or cpu=4,mem=8G'],
];

function timeNames(...stems: readonly string[]): Aliases {
  const names = stems.flatMap((stem) => ['', 'time', 'at', 'date', 'timestamp', 'ts'].map((end) => stem + end));
  return { names: [...names, ...stems.map((stem) => `time${stem}`)], measures: 'time' };
}

export const PLAIN_ALIASES: Readonly<Record<string, Aliases>> = {
  submit: timeNames('submit', 'submitted', 'submission', 'arrival', 'queued', 'created', 'creation'),
  start: timeNames('start', 'started', 'begin', 'scheduled'),
  finish: timeNames('finish', 'finished', 'end', 'ended', 'completed', 'completion', 'stop'),
  duration: { names: ['runtime', 'elapsed', 'elapsedtime', 'elapsedraw', 'walltime', 'wallclock'], measures: 'time' },
  time_limit: { names: ['walltimelimit', 'timeout'], measures: 'time' },
  user: { names: ['username', 'owner', 'userid', 'uid', 'account', 'team'] },
  task: { names: ['job', 'id', 'name'] },
  cpu: { names: ['cpus', 'cores', 'cpucores', 'cpucount', 'vcpus', 'processors', 'procs', 'slots', 'cpurequest'] },
  mem: { names: ['memory', 'ram', 'memrequest', 'memoryrequest'], measures: 'size' },
  gpus: { names: ['gpu', 'gpucount', 'gpunum', 'gres'] },
  count: { names: ['instances', 'replicas'] },
  resources: { names: ['tres'] },
};

export function plainLine(line: TraceLine, context: TraceContext): void {
  const { addTasks, skip } = context;
  checkWidth(line);
  const startMs = timeIn(line, 'start');
  const finishMs = timeIn(line, 'finish');
  if (startMs === null && line.head.positions['start'] !== undefined) return skip('that never ran');
  if (startMs !== null && finishMs !== null && finishMs < startMs)
    throw cellError(line, 'finish', 'it is before start');

  const lengthMs = startMs === null || finishMs === null ? durationIn(line, 'duration') : finishMs - startMs;
  if (lengthMs === null) return skip('without an end');

  const submitMs = timeIn(line, 'submit') ?? startMs;
  if (submitMs === null) return skip('without a time of submission or start');

  addTasks({
    submitMs,
    lengthMs,
    statedMs: durationIn(line, 'time_limit') || lengthMs,
    user: line.head.positions['user'] === undefined ? null : textIn(line, 'user'),
    job: line.head.positions['task'] === undefined ? String(line.number) : textIn(line, 'task'),
    count: checkWhole(line, 'count', numberIn(line, 'count', 1), 1),
    ...needIn(line, context),
    priority: priorityIn(line),
    ...gangIn(line),
  });
}

/** A column of its own goes before the list of resources. */
function needIn(line: TraceLine, { note }: TraceContext): Pick<TraceTasks, 'cpus' | 'mem' | 'gpus'> {
  const listed = resourcesIn(line, 'resources');
  for (const name of listed.others) note(`amounts of ${name} ignored`);
  if ((listed.nodes ?? 1) > 1) note('numbers of nodes ignored');
  if (!hasValue(line, 'cpu') && listed.cpus === undefined && line.head.positions['cpu'] === undefined) {
    throw cellError(line, 'resources', 'it has no cpus');
  }

  const cpus = hasValue(line, 'cpu') || listed.cpus === undefined ? countIn(line, 'cpu') : listed.cpus;
  const size = { cpus, nodes: 1 };
  const gpus = hasValue(line, 'gpus')
    ? checkWhole(line, 'gpus', gpusIn(line, 'gpus'), 0)
    : checkWhole(line, 'resources', listed.gpus ?? 0, 0);
  if (hasValue(line, 'mem')) return { cpus, gpus, mem: megabytesIn(line, 'mem', size) };
  if (listed.mem !== undefined) return { cpus, gpus, mem: megabytesIn(line, 'resources', size, listed.mem) };

  note('rows without memory given 1 MB');
  return { cpus, gpus, mem: 1 };
}

/** A separator within a name or a number would move the following values into wrong columns. A short line is cut off. */
function checkWidth({ head: { file, columns, positions, width = columns.length }, number, cells }: TraceLine): void {
  const isCut = ['submit', 'start', 'finish', 'cpu', 'mem'].some((name) => (positions[name] ?? 0) >= cells.length);
  if (!isCut && cells.slice(width).every((cell) => cell.trim() === '')) return;

  const reason = `it has ${cells.length} columns, expected ${width}`;
  const hint = isCut ? 'complete the line, or remove it' : 'put quotes around cells that contain the separator';
  throw invalid(`${file}:${number}`, cells.join(','), reason, hint);
}

function checkWhole(line: TraceLine, column: string, value: number, least: number): number {
  if (Number.isInteger(value) && value >= least && value <= MAX_TASKS) return value;
  throw cellError(line, column, `it is not a whole number from ${least} to ${MAX_TASKS}`);
}

function priorityIn(line: TraceLine): number {
  const text = textIn(line, 'priority');
  // Adding 0 turns -0 into 0.
  if (/^([+-]?\d+)?$/.test(text) && Math.abs(Number(text)) <= MAX_PRIORITY) return Number(text) + 0;
  throw cellError(line, 'priority', `it is not an integer from -${MAX_PRIORITY} to ${MAX_PRIORITY}`);
}

function gangIn(line: TraceLine): Pick<TraceTasks, 'isGang' | 'isInRack'> {
  const text = textIn(line, 'gang').toLowerCase();
  if (['', 'no', 'false', '0'].includes(text)) return {};
  if (['yes', 'true', '1', 'rack'].includes(text)) return { isGang: true, isInRack: text === 'rack' };
  throw cellError(line, 'gang', 'it is not a kind of gang');
}
