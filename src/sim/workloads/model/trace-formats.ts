/**
 * Readers of published cluster traces, which convert lines to tasks. Columns are those of the published descriptions:
 * github.com/google/cluster-data (ClusterData2011_2.md and schema.csv of that trace;
 * clusterdata_trace_format_v3.proto), github.com/alibaba/clusterdata (cluster-trace-v2017/schema.csv,
 * cluster-trace-v2018/schema.md), github.com/SWIMProjectUCB/SWIM (workloadSuite/README).
 */
import { MIB } from '../../../base/size.js';
import { googleReader, V2_EVENTS, V3_EVENTS } from './google-events.js';
import { PLAIN_ALIASES, PLAIN_NAMED_COLUMNS, plainLine } from './plain-format.js';
import { SACCT_COLUMNS, SACCT_HEADER, sacctReader } from './sacct.js';
import { SWF_COLUMNS, SWF_ROW, swfReader } from './swf.js';
import type { TraceContext, TraceReader } from './trace-reader.js';
import { isNumber, numberIn, textIn, type TraceLine } from './trace-line.js';
import { type Columns, isHeaderOf } from './trace-start.js';

export interface TraceFormat extends Columns {
  readonly about: string;
  /** File names of this format; of an archive only matching files are read. */
  readonly files: RegExp;
  /** The start of comment lines. */
  readonly comment?: ';';
  /** A row that identifies the format under any file name. */
  readonly row?: RegExp;
  /** The tasks of its gangs may also start one by one, so frameworks need not state their demand. */
  readonly hasLooseGangs?: true;
  readonly reader: (context: TraceContext) => TraceReader;
}

const SECONDS = 1000;

/** What determines the format of a file. */
export interface TraceShape {
  readonly name: string;
  /** Number of columns. */
  readonly width: number;
  /** The first line that is neither empty nor starts with a semicolon. */
  readonly row: string;
}

/** Detects the format by the first row, file name and number of columns. */
export function formatOf({ name, width, row }: TraceShape): TraceFormatName {
  const all = Object.entries(TRACE_FORMATS) as [TraceFormatName, TraceFormat][];
  const byRow = all.find(([, format]) => format.row?.test(row) === true);
  if (byRow !== undefined) return byRow[0];
  // Any table may be called *.tsv.
  if (/\.tsv(\.gz)?$/i.test(name) && isHeaderOf(row, TRACE_FORMATS.plain)) return 'plain';

  const [first, ...others] = all.filter(([own, { files }]) => own !== 'sacct' && files.test(name.toLowerCase()));
  const fits = ([own, { columns }]: [TraceFormatName, TraceFormat]): boolean =>
    own !== 'plain' && columns.length <= width;
  return (fits(first!) ? first! : (others.find(fits) ?? first!))[0];
}

/** The label of the row with sums that spreadsheets add at the end. */
const TOTAL = /^\s*((grand|sub)[ -]?)?(totals?|sum|gesamt|summe|somme|totale|suma|totaal|итого|合计|合計)\W*$/i;

/** Whether the label is the only text of a line; a user of that name has tasks with names. */
function isTotal({ cells }: TraceLine): boolean {
  const label = cells.findIndex((cell) => TOTAL.test(cell));
  return label >= 0 && cells.every((cell, i) => i === label || cell.trim() === '' || isNumber(cell));
}

/** A format in which each line is independent. */
function byLine(read: (line: TraceLine, context: TraceContext) => void): TraceFormat['reader'] {
  return (context) => ({
    waiting: 0,
    line: (line) => {
      if (isTotal(line)) context.skip('in a row of totals');
      else read(line, context);
    },
    end: () => undefined,
  });
}

/** Hadoop's input block size; one task per block. */
const BLOCK = 128 * MIB;
/** The samples have no run times: assume a second, plus the time to read the input at this rate. */
const BYTES_PER_SECOND = 8 * MIB;
const HADOOP_TASK = { cpus: 1, mem: 1024 };

function swimLine(line: TraceLine, { addTasks }: TraceContext): void {
  const submitMs = numberIn(line, 'submit') * SECONDS;
  const job = textIn(line, 'job');
  for (const column of ['map_input', 'shuffle']) {
    const bytes = numberIn(line, column);
    if (bytes === 0 && column === 'shuffle') continue;
    const count = Math.max(1, Math.ceil(bytes / BLOCK));
    const lengthMs = Math.round((1 + bytes / count / BYTES_PER_SECOND) * SECONDS);
    addTasks({ submitMs, lengthMs, user: null, job, count, ...HADOOP_TASK });
  }
}

/** Values for an unknown share in Alibaba's files, besides an empty cell. */
const UNKNOWN = /^(-\d.*|101(\.0*)?)$/;

function shareIn(line: TraceLine, column: string): number {
  return UNKNOWN.test(textIn(line, column)) ? 0 : numberIn(line, column, 0);
}

/** Times before the start of the trace are negative. */
function timeIn(line: TraceLine, column: string): number {
  return textIn(line, column).startsWith('-') ? 0 : numberIn(line, column, 0) * SECONDS;
}

interface AlibabaColumns {
  readonly cpus: string;
  readonly mem: string;
  /** The value that means all memory of a machine. */
  readonly wholeMem: number;
  /** Absent: each line is one instance. */
  readonly count?: string;
}

/** Alibaba uses 100 for one cpu. */
function alibabaLine({ cpus, mem, wholeMem, count }: AlibabaColumns) {
  return (line: TraceLine, { addTasks, skip, change, machine }: TraceContext): void => {
    const startMs = timeIn(line, 'start_time');
    const endMs = timeIn(line, 'end_time');
    if (textIn(line, 'status') === 'Waiting') return skip('that never ran');
    if (endMs < startMs || endMs === 0) return skip('without an end');

    const instances = count === undefined ? 1 : numberIn(line, count, 1);
    if (instances < 1) change('instances raised to 1');
    addTasks({
      submitMs: startMs,
      lengthMs: endMs - startMs,
      user: null,
      job: textIn(line, 'job_name'),
      count: Math.max(1, instances),
      cpus: numberIn(line, cpus, 100) / 100,
      mem: (shareIn(line, mem) / wholeMem) * machine.mem,
    });
  };
}

const BEGIN = 'seconds since the start of the trace';
const TIME = `${BEGIN}, or a date such as 2026-03-01 09:00:00`;

export const TRACE_FORMATS = {
  'google-2011': {
    about: 'Google cluster trace v2: files of task_events',
    files: /task_events|part-\d+-of-\d+/,
    separator: ',',
    columns: [
      ['time', 'microseconds since the start of the trace'],
      ['missing_info', 'a number'],
      ['job_id', 'the number of a job'],
      ['task_index', 'the number of a task in its job'],
      ['machine_id', 'the number of a machine'],
      ['event_type', 'a number from 0 (SUBMIT) to 8 (UPDATE_RUNNING)'],
      ['user', 'any text'],
      ['scheduling_class', 'a number'],
      ['priority', 'a number'],
      ['cpu_request', 'a share of the largest machine, 0 to 1'],
      ['memory_request', 'a share of the largest machine, 0 to 1'],
      ['disk_request', 'a share of the largest machine, 0 to 1'],
      ['different_machines', '0 or 1'],
    ],
    hasHeader: 'never',
    reader: googleReader(V2_EVENTS),
  },
  'google-2019': {
    about: 'Google cluster trace v3: instance_events, JSON lines as published, or CSV with a header',
    files: /instance_events/,
    separator: ',',
    columns: [
      ['time', 'microseconds since the start of the trace'],
      ['type', 'a number from 0 (SUBMIT) to 10 (UPDATE_RUNNING)'],
      ['collection_id', 'the number of a job'],
      ['instance_index', 'the number of a task in its job'],
      ['resource_request_cpus', 'a share of the largest machine, 0 to 1'],
      ['resource_request_memory', 'a share of the largest machine, 0 to 1'],
      ['collection_type', '0 for a job, 1 for an alloc set'],
      ['priority', 'a number'],
      ['user', 'any text, from collection_events'],
    ],
    hasHeader: 'always',
    optional: ['collection_type', 'priority', 'user'],
    reader: googleReader(V3_EVENTS),
  },
  'alibaba-2018': {
    about: 'Alibaba cluster trace 2018: batch_task.csv',
    files: /batch_task/,
    separator: ',',
    columns: [
      ['task_name', 'any text'],
      ['instance_num', 'the number of instances'],
      ['job_name', 'any text'],
      ['task_type', 'any text'],
      ['status', 'any text'],
      ['start_time', BEGIN],
      ['end_time', BEGIN],
      ['plan_cpu', 'hundredths of a cpu'],
      ['plan_mem', 'hundredths of the memory of a machine'],
    ],
    hasHeader: 'never',
    reader: byLine(alibabaLine({ cpus: 'plan_cpu', mem: 'plan_mem', wholeMem: 100, count: 'instance_num' })),
  },
  'alibaba-2018-instances': {
    about: 'Alibaba cluster trace 2018: batch_instance.csv, with times for each instance',
    files: /batch_instance/,
    separator: ',',
    columns: [
      ['instance_name', 'any text'],
      ['task_name', 'any text'],
      ['job_name', 'any text'],
      ['task_type', 'any text'],
      ['status', 'any text'],
      ['start_time', BEGIN],
      ['end_time', BEGIN],
      ['machine_id', 'any text'],
      ['seq_no', 'a number'],
      ['total_seq_no', 'a number'],
      ['cpu_avg', 'hundredths of a cpu'],
      ['cpu_max', 'hundredths of a cpu'],
      ['mem_avg', 'hundredths of the memory of a machine'],
      ['mem_max', 'hundredths of the memory of a machine'],
    ],
    hasHeader: 'never',
    reader: byLine(alibabaLine({ cpus: 'cpu_avg', mem: 'mem_avg', wholeMem: 100 })),
  },
  // Its file name equals that of 2018, but it has one column less.
  'alibaba-2017': {
    about: 'Alibaba cluster trace 2017: batch_task.csv',
    files: /batch_task/,
    separator: ',',
    columns: [
      ['start_time', BEGIN],
      ['end_time', BEGIN],
      ['job_name', 'the number of a job'],
      ['task_name', 'the number of a task'],
      ['instance_num', 'the number of instances'],
      ['status', 'any text'],
      ['plan_cpu', 'hundredths of a cpu'],
      ['plan_mem', 'a share of the memory of a machine, 0 to 1'],
    ],
    hasHeader: 'never',
    reader: byLine(alibabaLine({ cpus: 'plan_cpu', mem: 'plan_mem', wholeMem: 1, count: 'instance_num' })),
  },
  swim: {
    about: "SWIM: samples of Facebook's Hadoop traces, *.tsv",
    files: /\.tsv(\.gz)?$|_samples_\d+_times_/,
    separator: '\t',
    columns: [
      ['job', 'any text'],
      ['submit', BEGIN],
      ['gap', 'seconds since the job before'],
      ['map_input', 'bytes'],
      ['shuffle', 'bytes'],
      ['reduce_output', 'bytes'],
    ],
    hasHeader: 'never',
    hasExtraColumns: true, // paths of the jobs' input
    reader: byLine(swimLine),
  },
  swf: {
    about: 'Standard Workload Format: logs of the Parallel Workloads Archive, *.swf',
    files: /\.swf(\.gz)?$/,
    separator: ' ',
    comment: ';',
    row: SWF_ROW,
    columns: SWF_COLUMNS,
    hasHeader: 'never',
    hasExtraColumns: true,
    hasLooseGangs: true,
    reader: swfReader,
  },
  sacct: {
    about: "Slurm's accounting: the output of sacct -P, with its header",
    files: /sacct/,
    separator: '|',
    row: SACCT_HEADER,
    columns: SACCT_COLUMNS,
    hasHeader: 'always',
    optional: SACCT_COLUMNS.map(([name]) => name),
    hasLooseGangs: true,
    reader: sacctReader,
  },
  // Last: it accepts all files that no other format matches by name.
  plain: {
    about: 'submit,start,finish,user,task,cpu,mem; or other names, with dates and units',
    files: /./,
    separator: ',',
    columns: [
      ['submit', TIME],
      ['start', TIME],
      ['finish', TIME],
      ['user', 'any text'],
      ['task', 'any text'],
      ['cpu', 'cpus'],
      ['mem', 'MB, or a size such as 4G'],
    ],
    hasHeader: 'maybe',
    namedColumns: PLAIN_NAMED_COLUMNS,
    aliases: PLAIN_ALIASES,
    optional: ['user', 'task', 'mem'],
    substitutes: { submit: ['start'], start: ['duration'], finish: ['duration'], cpu: ['resources'] },
    reader: byLine(plainLine),
  },
} as const satisfies Record<string, TraceFormat>;

export type TraceFormatName = keyof typeof TRACE_FORMATS;
