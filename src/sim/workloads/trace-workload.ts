/**
 * Converts a trace to a workload. Files are read once, before the simulation. They may have any size and order, and a
 * task may be known only at its end, so tasks are sorted first (trace-spool.ts). Each user becomes a framework with its
 * own role.
 */
import { createHash, type Hash } from 'node:crypto';
import { counted } from '../../base/counted.js';
import { defined } from '../../base/defined.js';
import { invalid, type MeteError } from '../../base/errors.js';
import { nameSalt } from '../../base/mix32.js';
import { roleRefusal } from '../../resources/role-name.js';
import { amountsOf } from './model/amounts.js';
import { gangRoomOf } from './model/job-traits.js';
import { adaptValues } from './model/trace-changes.js';
import { formatOf, TRACE_FORMATS, type TraceFormat, type TraceFormatName } from './model/trace-formats.js';
import { copyText, type TraceLine } from './model/trace-line.js';
import type { TraceTasks } from './model/trace-reader.js';
import type { Notation } from './model/trace-start.js';
import {
  type AgentGroup,
  DEFAULT_BEHAVIOR,
  isGang,
  type Need,
  type TaskBatch,
  type Workload,
} from './model/workload.js';
import { detectShape, fileSize, readTrace } from './trace-file.js';
import { Spool } from './trace-spool.js';

export interface TraceOptions extends Notation {
  /** Read in order, as one trace. */
  readonly files: readonly string[];
  /** Absent: detected from the first file. */
  readonly format?: TraceFormatName;
  readonly agents: readonly AgentGroup[];
  /** Maximum number; further users share them. */
  readonly frameworks: number;
  /** Stops reading after this number of tasks. */
  readonly limit?: number;
  /** Divides submission times by this factor; run times do not change. */
  readonly speedUp?: number;
  /** Gives the workload `jobNames`, which need memory for each job. */
  readonly keepsJobNames?: boolean;
  /** Progress callback: share of the files read (0 to 1), number of tasks found. */
  readonly onProgress?: (share: number, tasks: number) => void;
}

export interface Trace {
  readonly workload: Workload;
  readonly format: TraceFormatName;
  readonly tasks: number;
  /** SHA-256 of the tasks as they were read, whatever their notation. */
  readonly digest: string;
  /** Skipped tasks by reason. */
  readonly leftOut: ReadonlyMap<string, number>;
  /** What was read, and what was skipped. */
  readonly summary: string;
  /** One for each kind of value that was changed. */
  readonly warnings: readonly string[];
  /** Removes temporary files. */
  close(): void;
}

/** Number of frameworks for traces without users; jobs are distributed over them. */
const DEFAULT_USERS = 10;

/** In a full cluster most offers are useless to most frameworks, so filters are long. */
const BEHAVIOR = { ...DEFAULT_BEHAVIOR, refuseSeconds: 60 };

const TOO_LARGE = 'larger than any agent';

/** Columns in the spool: submitMs, lengthMs, framework, job, count, cpus, mem, gpus, statedMs, gang, priority. */
const WIDTH = 11;

/** The column gang, by its value. */
const GANGS: readonly Partial<TaskBatch>[] = [{}, { isGang: true }, { isGang: true, near: 'rack' }];

/** Reads the files. Throws MeteError with file, line and hint. */
export async function openTrace(options: TraceOptions): Promise<Trace> {
  const { files, agents, frameworks, speedUp = 1 } = options;
  const name = options.format ?? formatOf(await detectShape(files[0]!));
  const spool = new Spool(WIDTH);
  const users = new Users(frameworks);
  const found: Found = {
    tasks: 0,
    hash: createHash('sha256'),
    leftOut: new Map(),
    notes: new Map(),
    changes: new Map(),
    jobNames: options.keepsJobNames === true ? [] : undefined,
    gangs: 0,
    splitGangs: 0,
    unknownColumns: new Set(),
    renamedColumns: new Map(),
    isLimited: false,
  };
  try {
    await readAll(options, TRACE_FORMATS[name], { spool, users, found });
    if (found.tasks === 0) throw emptyTraceError(files, name, found.leftOut);
  } catch (error) {
    spool.close();
    throw error;
  }
  const { hasLooseGangs }: TraceFormat = TRACE_FORMATS[name];
  const behavior = found.gangs === 0 || hasLooseGangs === true ? BEHAVIOR : { ...BEHAVIOR, statesDemand: true };
  const plans = users.names.map((user, i) => ({ name: user, role: users.roles[i]!, behavior }));
  const batches = (): Iterable<TaskBatch> => batchesOf(spool, speedUp);
  const workload = {
    name: files[0]!.replace(/^.*[\\/]/, ''),
    agents,
    frameworks: plans,
    batches,
    ...defined({ jobNames: found.jobNames }),
  };
  const { tasks, leftOut } = found;
  return {
    workload,
    format: name,
    tasks,
    digest: found.hash.digest('hex'),
    leftOut,
    summary: summaryOf(name, found),
    warnings: [...found.changes].map(([what, count]) => `${what} in ${counted(count, 'record')} of the trace`),
    close: () => {
      spool.close();
    },
  };
}

function summaryOf(format: string, found: Found): string {
  const { tasks, leftOut, notes, splitGangs, unknownColumns, renamedColumns, isLimited } = found;
  const skipped = [...leftOut].map(([reason, count]) => `; skipped: ${count} ${reason}`);
  const split = splitGangs === 0 ? '' : `; gangs that are too large, and start task by task: ${splitGangs}`;
  const names = [...unknownColumns].map((name) => name.replace(NOT_IN_NAMES, '_'));
  const ignored = names.length === 0 ? '' : `; ignored columns: ${names.join(', ')}`;
  const pairs = [...renamedColumns].map(([name, column]) => `${name.replace(NOT_IN_NAMES, '_')} as ${column}`);
  const renamed = pairs.length === 0 ? '' : `; columns: ${pairs.join(', ')}`;
  const noted = [...notes].map(([what, count]) => `; ${what}: ${count}`);
  const limit = isLimited ? '; reading stopped at --limit' : '';
  return `${counted(tasks, 'task')}, read as ${format}${skipped.join('')}${split}${renamed}${ignored}${noted.join('')}${limit}`;
}

interface Found {
  tasks: number;
  readonly hash: Hash;
  readonly leftOut: Map<string, number>;
  /** Counts of other things that were left out or replaced. */
  readonly notes: Map<string, number>;
  /** Counts of values that were changed. */
  readonly changes: Map<string, number>;
  readonly jobNames: string[] | undefined;
  isLimited: boolean;
  gangs: number;
  /** Gangs that do not fit even on idle agents. */
  splitGangs: number;
  /** Only of formats whose headers users write: these may be misspelt. */
  readonly unknownColumns: Set<string>;
  readonly renamedColumns: Map<string, string>;
}

interface TraceOutput {
  readonly spool: Spool;
  readonly users: Users;
  readonly found: Found;
}

async function readAll(
  options: TraceOptions,
  format: TraceFormat,
  { spool, users, found }: TraceOutput,
): Promise<void> {
  const { files, decimal, dates, limit = Infinity, onProgress } = options;
  const agents = options.agents.map(({ resources }) => amountsOf(resources));
  const machine = { cpus: largest(agents, 'cpus'), mem: largest(agents, 'mem') };
  const others: Spool[] = [];
  const skip = (reason: string, count = 1): void => {
    found.leftOut.set(reason, (found.leftOut.get(reason) ?? 0) + count);
  };
  const note = (what: string): void => void found.notes.set(what, (found.notes.get(what) ?? 0) + 1);
  const change = (what: string): void => void found.changes.set(what, (found.changes.get(what) ?? 0) + 1);
  const numberOfJob = found.jobNames === undefined ? nameSalt : numbering(found.jobNames);
  const roomOf = gangRoomOf(options.agents);
  const gangOf = (given: TraceTasks, count: number, need: Need): number => {
    if (given.isGang !== true || count === 1) return 0;
    const gang = given.isInRack === true ? 2 : 1;
    const fits = count <= roomOf(need, GANGS[gang]!.near);
    found[fits ? 'gangs' : 'splitGangs']++;
    return fits ? gang : 0;
  };
  const hashed = new Float64Array(WIDTH);
  const addTasks = (given: TraceTasks): void => {
    const { cpus, mem, statedMs, changes } = adaptValues(given);
    const count = Math.min(given.count, limit - found.tasks);
    const { gpus = 0 } = given;
    const fits = agents.some((has) => {
      return cpus <= (has['cpus'] ?? 0) && mem <= (has['mem'] ?? 0) && gpus <= (has['gpus'] ?? 0);
    });
    if (!fits) skip(TOO_LARGE, given.count);
    else if (count > 0) {
      const { submitMs, lengthMs, user, priority = 0 } = given;
      changes.forEach(change);
      // Unicode normalization: some systems write ö as one character, others as two.
      const job = given.job.normalize();
      const framework = users.numberOf(user?.normalize() ?? null, job);
      if (user !== null && !users.has(user.normalize())) note('rows of users beyond --frameworks given to other users');
      const gang = gangOf(given, count, { cpus, mem, gpus });
      const row = [submitMs, lengthMs, framework, numberOfJob(job), count, cpus, mem, gpus, statedMs, gang, priority];
      spool.add(row);
      hashed.set(row);
      found.hash.update(hashed);
      found.tasks += count;
    }
  };
  const createOrderedRows = (width: number): Spool => {
    const own = new Spool(width);
    others.push(own);
    return own;
  };
  try {
    const reader = format.reader({ machine, addTasks, skip, note, change, createOrderedRows });
    const known = (): number => found.tasks + reader.waiting;
    let style: TraceLine['head']['numbers'] | undefined;
    const take = (line: TraceLine): boolean => {
      if (format.aliases !== undefined) {
        for (const name of line.head.unknown ?? []) found.unknownColumns.add(name);
        for (const [name, column] of line.head.renamed ?? []) found.renamedColumns.set(name, column);
      }
      reader.line(line);
      style = line.head.numbers;
      return known() < limit;
    };
    const lengths = files.map(fileSize);
    const wholeBytes = lengths.reduce((sum, bytes) => sum + bytes, 0);
    let beforeBytes = 0;
    for (const [i, file] of files.entries()) {
      const onRead = (readBytes: number): void => {
        // A pipe has the size 0.
        onProgress?.(lengths[i] === 0 ? 0 : (beforeBytes + readBytes) / wholeBytes, known());
      };
      await readTrace(file, format, take, { decimal, dates, note, onRead });
      if (style?.mayBeSerial === true) {
        const hint = 'add --dates serial, or name the unit in the header: submit_secs, start_secs, finish_secs';
        throw invalid('trace', file, 'its times may be seconds, or serial dates (days) of a spreadsheet', hint);
      }
      found.isLimited = known() >= limit;
      if (found.isLimited) break;
      beforeBytes += lengths[i]!;
    }
    reader.end();
  } finally {
    for (const own of others) own.close();
  }
}

/** Returns a function that gives the position of a name in `names`, to which it adds new ones. */
function numbering(names: string[]): (name: string) => number {
  const numbers = new Map<string, number>();
  return (name) => {
    if (!numbers.has(name)) {
      const copy = copyText(name);
      numbers.set(copy, names.length);
      names.push(copy);
    }
    return numbers.get(name)!;
  };
}

function emptyTraceError(files: readonly string[], format: string, leftOut: ReadonlyMap<string, number>): MeteError {
  const others = [...leftOut.keys()].map((reason) => `; skipped: tasks ${reason}`).join('');
  const hint = `set another --format, or ${leftOut.has(TOO_LARGE) ? 'larger --agents' : 'check its columns and rows'}`;
  return invalid('trace', files.join(' '), `it has no usable task in format ${format}${others}`, hint);
}

/** The largest amount that an agent has. */
function largest(agents: readonly Readonly<Record<string, number>>[], kind: string): number {
  return Math.max(...agents.map((agent) => agent[kind] ?? 0));
}

/** Users in published traces are hashes, in which a slash has no meaning. */
const HASH = /^[\w+/]{43}=$/;

/** Names may contain letters and digits of all languages, with combining marks. */
const NOT_IN_ROLES = /[^\p{L}\p{M}\p{N}_/-]/gu;
const NOT_IN_NAMES = /[^\p{L}\p{M}\p{N}_-]/gu;

/** `ads/web` is a child role; null if the name is no valid one. */
function branchOf(user: string): string | null {
  const role = user.replace(NOT_IN_ROLES, '_');
  return role.includes('/') && role.length <= 128 && !HASH.test(user) && roleRefusal(role) === null ? role : null;
}

/** Assigns numbers to users, and converts their names to valid framework and role names. */
class Users {
  readonly names: string[] = [];
  readonly roles: string[] = [];
  private readonly numbers = new Map<string, number>();

  constructor(private readonly most: number) {}

  /** Whether the user has a framework of its own. */
  has(user: string): boolean {
    return this.numbers.has(user);
  }

  numberOf(user: string | null, job: string): number {
    const given = user ?? `jobs-${(nameSalt(job) % Math.min(DEFAULT_USERS, this.most)) + 1}`;
    const known = this.numbers.get(given);
    if (known !== undefined) return known;
    if (this.names.length === this.most) return nameSalt(given) % this.most;
    const number = this.names.length;
    this.numbers.set(copyText(given), number);
    const name = this.nameOf(given);
    const branch = branchOf(given);
    this.names.push(name);
    this.roles.push(branch === null || this.roles.includes(branch) ? name : branch);
    return number;
  }

  private nameOf(user: string): string {
    const letters = [...user.replace(NOT_IN_NAMES, '_').replace(/^-/, '_')];
    const plain = letters.slice(0, letters.length > 32 ? 12 : 32).join('');
    return plain === '' ? 'nobody' : this.names.includes(plain) ? `${plain}-${this.names.length + 1}` : plain;
  }
}

/** Tasks in order of submission; consecutive equal tasks form one batch. */
function* batchesOf(spool: Spool, speedUp: number): Generator<TaskBatch> {
  let firstMs: number | null = null;
  let waiting: TaskBatch[] = [];
  for (const row of spool.read() as Iterable<number[]>) {
    const [submitMs, lengthMs, framework, job, count, cpus, mem, gpus, statedMs, gang, priority] = row;
    firstMs ??= submitMs!;
    const atMs = Math.round((submitMs! - firstMs) / speedUp);
    const common = { atMs, framework: framework!, job: job!, lengthMs: Math.round(lengthMs!) };
    const batch = {
      ...common,
      count: count!,
      need: { cpus: cpus!, mem: mem!, ...(gpus === 0 ? {} : { gpus: gpus! }) },
      ...(statedMs === lengthMs ? {} : { statedMs: Math.round(statedMs!) }),
      ...GANGS[gang!],
      ...(priority === 0 ? {} : { priority: priority! }),
    };
    const [last] = waiting;
    if (last !== undefined && isAlike(last, batch)) batch.count += last.count;
    else yield* waiting;
    waiting = [batch];
  }
  yield* waiting;
}

function isAlike(a: TaskBatch, b: TaskBatch): boolean {
  const isSameWork = a.job === b.job && a.framework === b.framework && a.lengthMs === b.lengthMs;
  const isSameNeed = a.need.cpus === b.need.cpus && a.need.mem === b.need.mem && a.need.gpus === b.need.gpus;
  const isSameRequest = a.statedMs === b.statedMs && a.priority === b.priority && !isGang(a) && !isGang(b);
  return isSameWork && isSameNeed && isSameRequest && a.atMs === b.atMs;
}
