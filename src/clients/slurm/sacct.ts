/** sacct: lists jobs of the history, each with a row for its script. Steps of srun are not recorded. */
import { ownUser } from '../../base/own-user.js';
import { printableCell } from '../../base/printable.js';
import { submitterOf } from '../../protocol/job-records.js';
import { CLUSTER_NAME, connect, readJobs, withJobUser } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { refused } from './errors.js';
import type { FieldValue } from './formats.js';
import { compressHosts } from './hostlist.js';
import {
  accountOf,
  type JobId,
  type JobRow,
  labelOf,
  NEVER_SATISFIED,
  outputPathOf,
  partitionOf,
  printTres,
  requestedBy,
  readJobIds,
  readStates,
  rowFilterOf,
  rowsWithIds,
  type State,
  usersOf,
} from './job-rows.js';
import { momentOr, printField, readMoment } from './moments.js';
import type { Options } from './options.js';
import { SACCT_OPTIONS, SACCT_VARIABLES } from './sacct-options.js';
import { printSize, printSpan, readSize } from './values.js';
import type { Amounts } from './nodes.js';

type Value = (row: JobRow) => FieldValue | undefined;

/** A negative width aligns left. The script's row applies `ofJob` to the first node, unless `ofScript` is given. */
type Field = readonly [title: string, width: number, ofJob: Value, ofScript?: Value];

const empty: Value = () => '';
const label =
  (name: string): Value =>
  (row) =>
    labelOf(row, name);
const allocated =
  (valueOf: Value): Value =>
  (row) =>
    row.hosts.length === 0 ? 0 : valueOf(row);
const onFirstNode = (row: JobRow): JobRow => {
  const size = row.sizes.length === row.nodes ? row.sizes[0]! : requestedBy(row.job, 1);
  return { ...row, nodes: 1, cpus: Math.ceil(size['cpus'] ?? 0), sizes: [size], hosts: row.hosts.slice(0, 1) };
};
const requested = ({ job, nodes }: JobRow): Amounts => requestedBy(job, nodes);
const exitCode: Value = (row) => `${row.exitCode}:${row.signal}`;
const stateOf = ({ state }: JobRow): State => (state === 'COMPLETING' ? 'RUNNING' : state);
const isKilled = ({ state }: JobRow): boolean => ['CANCELLED', 'TIMEOUT', 'PREEMPTED', 'NODE_FAIL'].includes(state);
/** Members that have not started may share a row, so they share a key. */
const keyOf = ({ id, job, hosts }: JobRow): string => (hosts.length === 0 ? String(job.number) : id);
const reasonOf: Value = ({ launchFailure, state, reason }) =>
  launchFailure || (state === 'PENDING' || reason === NEVER_SATISFIED ? reason : 'None');
const waited: Value = ({ started, job }) => printSpan((started ?? Date.now() / 1000) - job.created);

/** The master does not measure what a job uses; like Slurm without a plugin for that, these have no values. */
const UNMEASURED = [
  'MaxRSS',
  'AveRSS',
  'MaxVMSize',
  'AveVMSize',
  'AveCPU',
  'TotalCPU',
  'UserCPU',
  'SystemCPU',
  'MaxRSSNode',
  'MaxRSSTask',
  'MaxDiskRead',
  'MaxDiskWrite',
  'AveDiskRead',
  'AveDiskWrite',
  'MaxPages',
  'AvePages',
  'MinCPU',
  'ConsumedEnergy',
  'ConsumedEnergyRaw',
  'AveCPUFreq',
  'MaxVMSizeNode',
  'MaxVMSizeTask',
  ...['In', 'Out'].flatMap((way) => ['Ave', 'Max', 'Min', 'Tot'].map((kind) => `TRESUsage${way}${kind}`)),
];

/** A name may be abbreviated; it then means the first that fits. */
const FIELDS: readonly Field[] = [
  ['Account', 10, accountOf],
  ['AllocCPUS', 10, ({ cpus }) => cpus],
  ['AllocNodes', 10, allocated(({ nodes }) => nodes)],
  ['AllocTRES', 10, (row) => (row.hosts.length === 0 ? '' : printTres(row))],
  ['Cluster', 10, () => CLUSTER_NAME],
  ['Comment', 14, label('comment'), empty],
  ['Constraints', 19, label('constraint'), empty],
  ['CPUTime', 10, ({ cpus, elapsed }) => printSpan(cpus * elapsed)],
  ['CPUTimeRAW', 10, ({ cpus, elapsed }) => cpus * elapsed],
  ['Elapsed', 10, ({ elapsed }) => printSpan(elapsed)],
  ['ElapsedRaw', 10, ({ elapsed }) => elapsed],
  ['End', 19, ({ ended }) => momentOr(ended, 'Unknown')],
  ['ExitCode', 8, exitCode, (row) => (isKilled(row) ? '0:15' : exitCode(row))],
  ['GID', 6, label('gid'), empty],
  ['Group', 9, label('gid'), empty],
  ['JobID', -12, ({ id }) => id, ({ id }) => `${id}.batch`],
  ['JobIDRaw', -12, ({ number }) => number, ({ number }) => `${number}.batch`],
  ['JobName', 10, ({ job }) => job.display_name, () => 'batch'],
  ['Licenses', 10, empty],
  ['NCPUS', 10, ({ cpus }) => cpus],
  ['NNodes', 8, ({ nodes }) => nodes],
  ['NodeList', 15, ({ hosts }) => compressHosts(hosts) || 'None assigned'],
  ['NTasks', 8, empty, () => 1],
  ['Partition', 10, partitionOf, empty],
  ['Planned', 10, waited, empty],
  ['Priority', 10, ({ job }) => job.priority, empty],
  ['QOS', 10, (row) => labelOf(row, 'qos') ?? 'normal', empty],
  ['Reason', 22, reasonOf, empty],
  ['ReqCPUS', 8, (row) => requested(row)['cpus'], ({ cpus }) => cpus],
  ['ReqMem', 10, (row) => printSize(requested(row)['mem'] ?? 0), empty],
  ['ReqNodes', 8, ({ nodes }) => nodes],
  ['ReqTRES', 10, (row) => printTres({ ...row, sizes: [requested(row)] }), empty],
  ['Reserved', 10, waited, empty],
  ['Reservation', 20, empty],
  ['Restarts', 8, ({ restarts }) => restarts, empty],
  ['Start', 19, ({ started }) => momentOr(started, 'Unknown')],
  ['State', 10, stateOf, (row) => (isKilled(row) || row.signal !== 0 ? 'CANCELLED' : stateOf(row))],
  ['StdErr', 20, (row) => outputPathOf(row, 'stderr'), empty],
  ['StdOut', 20, (row) => outputPathOf(row, 'stdout'), empty],
  ['Submit', 19, ({ job }) => momentOr(job.created, '')],
  ['Suspended', 10, () => printSpan(0)],
  ['Timelimit', 10, ({ timeLimit }) => printSpan(timeLimit), empty],
  ['TimelimitRaw', 10, ({ timeLimit }) => (timeLimit === null ? 'UNLIMITED' : Math.ceil(timeLimit / 60)), empty],
  ['UID', 6, label('uid'), empty],
  ['User', 9, ({ job }) => submitterOf(job), empty],
  ['WCKey', 10, label('wckey'), empty],
  ['WorkDir', 20, ({ job }) => job.chdir ?? '', empty],
  ...UNMEASURED.map((title): Field => [title, 10, empty]),
];

/** Fields of Slurm for which any value would be a guess, with the reason. */
const UNRECORDED = new Map([
  ['derivedexitcode', 'mete does not record steps; use ExitCode, and let the script fail if srun does'],
  ['eligible', 'mete does not record when a hold or a dependency ends; use Submit or Start'],
  ['submitline', 'mete does not store the command line, which may have secrets; scontrol show job names the script'],
]);

const STANDARD = 'JobID,JobName,Partition,Account,AllocCPUS,State,ExitCode';
const LONG = 'JobID,JobIDRaw,JobName,Partition,NTasks,AllocCPUS,Elapsed,State,ExitCode,ReqMem,ReqTRES,AllocTRES';

/** Reads `NAME[%[-]WIDTH]`. */
function fieldOf(text: string): Field {
  const [, name = '', width] = /^(\w+)(?:%(-?\d{1,4}))?$/.exec(text.trim().toLowerCase()) ?? [];
  const found = FIELDS.find(([title]) => name !== '' && title.toLowerCase().startsWith(name));
  const reason = UNRECORDED.get(name) ?? 'it is unknown or not supported; see --helpformat';
  if (found === undefined) throw refused('field', text, reason);

  const [title, standard, ...values] = found;
  return [title, Number(width ?? 0) || standard, ...values];
}

/** Returns a function that prints the sizes in a value in the unit of `--units` or `--noconvert`. */
function converterOf(options: Options): (text: string) => string {
  const unit = options.get('units')?.toUpperCase() ?? (options.has('noconvert') ? 'M' : undefined);
  if (unit === undefined) return (text) => text;
  if (!/^[KMGTP]$/.test(unit)) throw refused('--units', unit, 'use K, M, G, T or P');
  return (text) =>
    text.replace(/\d+[MGT]/, (size) => {
      const amount = readSize('size', size) / 1024 ** ('KMGTP'.indexOf(unit) - 1);
      return amount.toFixed(Number.isInteger(amount) ? 0 : 2) + unit;
    });
}

function printTable(fields: readonly Field[], rows: readonly (readonly string[])[], options: Options): string {
  const titles = fields.map(([title]) => title);
  const style = options.lastOf('parsable', 'parsable2');
  const delimiter = options.get('delimiter') ?? '|';
  const fitted = (cells: readonly string[], cut: string): string =>
    fields
      .map(([, signed], i) => {
        const width = Math.abs(signed);
        const cell = cells[i]!.length > width ? cells[i]!.slice(0, width - cut.length) + cut : cells[i]!;
        return `${signed < 0 ? cell.padEnd(width) : cell.padStart(width)} `;
      })
      .join('');
  const lineOf = (cells: readonly string[], cut = '+'): string =>
    style === undefined ? fitted(cells, cut) : cells.join(delimiter) + (style === 'parsable' ? delimiter : '');
  const rule = style === undefined ? [lineOf(fields.map(([, width]) => '-'.repeat(Math.abs(width))))] : [];
  const header = options.has('noheader') ? [] : [lineOf(titles, ''), ...rule];
  return [...header, ...rows.map((cells) => lineOf(cells))].map((line) => `${line}\n`).join('');
}

/** In seconds. By default it begins at midnight; with `--jobs` it has no beginning, and with `--state` it is now. */
function periodOf(options: Options, now: number): { since: number; until: number } {
  const standard = options.has('jobs') ? '1970-01-02' : options.has('state') ? 'now' : 'today';
  const since = readMoment('--starttime', options.get('starttime') ?? standard, now);
  const end = options.get('endtime') ?? 'now';
  // The clock of the master may be ahead.
  return { since, until: end.toLowerCase() === 'now' ? Infinity : readMoment('--endtime', end, now) };
}

/** Whether the job was in this state at some time of the period. */
function wasIn(row: JobRow, state: State, since: number, until: number): boolean {
  const { job, started, ended } = row;
  if (state === 'PENDING') return job.created <= until && (started ?? Infinity) >= since;
  if (state === 'RUNNING') return row.hosts.length > 0 && (started ?? 0) <= until && (ended ?? Infinity) >= since;
  return row.state === state && ended !== null && ended >= since && ended <= until;
}

export const sacct: SlurmCommand = {
  usage: '[OPTION…]',
  options: SACCT_OPTIONS,
  variables: SACCT_VARIABLES,
  async run({ options, operands: [stray] }, context) {
    if (stray !== undefined) throw refused('argument', stray, 'select jobs with --jobs');
    if (options.has('helpformat')) return void context.out(FIELDS.map(([title]) => title).join('\n'));
    const preset = options.has('brief') ? 'JobID,State,ExitCode' : options.has('long') ? LONG : undefined;
    const names = options.list('format') ?? (preset ?? context.environment['SACCT_FORMAT'] ?? STANDARD).split(',');
    const fields = names.flatMap((name) => (name.toLowerCase() === 'all' ? FIELDS : [fieldOf(name)]));
    const ids = options.has('jobs') ? readJobIds(options.list('jobs') ?? []) : undefined;
    const states = options.has('state') ? readStates(options.list('state') ?? []) : undefined;
    const { since, until } = periodOf(options, Date.now() / 1000);
    const isOfAll = options.has('allusers') || ids !== undefined || ownUser() === 'root';
    const query = {
      number: ids?.map(({ number }) => number),
      name: options.list('name'),
      user: usersOf(options, await withJobUser(connect(context), context.environment), !isOfAll),
      role: options.list('accounts'),
      since,
      until: until === Infinity ? undefined : until,
    };
    const jobs = await readJobs(connect(context), query, context.environment);
    const rows = rowsWithIds(jobs, ids, options.has('array'))
      .filter(rowFilterOf(options))
      .filter(
        (row) => (row.ended ?? since) >= since && (states?.some((state) => wasIn(row, state, since, until)) ?? true),
      );

    for (const { id } of options.has('duplicates') ? rows.filter(({ restarts }) => restarts > 0) : []) {
      context.err(`sacct: warning: only the last run of job ${id} is listed; mete history has all`);
    }

    const hasSteps = !options.has('allocations');
    const keysOf = (named?: JobId[]): Set<string> | undefined => named && new Set(rowsWithIds(jobs, named).map(keyOf));
    const ofJobs = keysOf(ids?.filter(({ step }) => step !== 'batch' || !hasSteps));
    const ofScripts = keysOf(hasSteps ? ids?.filter(({ step }) => (step ?? 'batch') === 'batch') : []);
    const scriptCellsOf = (row: JobRow): ReturnType<Value>[] =>
      fields.map(([, , ofJob, ofScript = ofJob]) => ofScript(onFirstNode(row)));
    const cells = rows.flatMap((row) => [
      ...((ofJobs?.has(keyOf(row)) ?? true) ? [fields.map(([, , ofJob]) => ofJob(row))] : []),
      ...((ofScripts?.has(keyOf(row)) ?? true) && row.hosts.length > 0 ? [scriptCellsOf(row)] : []),
    ]);
    const formats = fields.map(([title]) => (/Mem$|TRES$/.test(title) ? converterOf(options) : printableCell));
    const timeFormat = context.environment['SLURM_TIME_FORMAT'];
    const texts = cells.map((values) => values.map((value, i) => formats[i]!(printField(value ?? '', timeFormat))));
    context.write(printTable(fields, texts, options));
    return 0;
  },
};
