/**
 * Google's traces describe tasks by events. A task waits from its submission and runs from its first SCHEDULE. A task
 * that is evicted, fails or is lost has ended; the trace submits it again, and so does the simulation. Files of the
 * trace of 2019 are unordered and one task's events are in several of them, so events are sorted first.
 */
import type { OrderedRows, TraceContext, TraceReader } from './trace-reader.js';
import { cellError, copyText, numberIn, textIn, type TraceLine } from './trace-line.js';

/** Meanings of events, in their order at the same time: an ended task may be resubmitted at once. */
const ENDED = 0;
const SUBMITTED = 1;
const STARTED = 2;
const MEANING_COUNT = 3;
type Meaning = typeof ENDED | typeof SUBMITTED | typeof STARTED | null;

interface EventTable {
  readonly columns: Readonly<Record<'event' | 'job' | 'task' | 'cpus' | 'mem', string>>;
  /** By event number. */
  readonly meanings: readonly Meaning[];
}

export const V2_EVENTS: EventTable = {
  columns: { event: 'event_type', job: 'job_id', task: 'task_index', cpus: 'cpu_request', mem: 'memory_request' },
  // SUBMIT SCHEDULE EVICT FAIL FINISH KILL LOST UPDATE_PENDING UPDATE_RUNNING
  meanings: [SUBMITTED, STARTED, ENDED, ENDED, ENDED, ENDED, ENDED, null, null],
};

export const V3_EVENTS: EventTable = {
  columns: {
    event: 'type',
    job: 'collection_id',
    task: 'instance_index',
    cpus: 'resource_request_cpus',
    mem: 'resource_request_memory',
  },
  // SUBMIT QUEUE ENABLE SCHEDULE EVICT FAIL FINISH KILL LOST UPDATE_PENDING UPDATE_RUNNING
  meanings: [SUBMITTED, null, null, STARTED, ENDED, ENDED, ENDED, ENDED, ENDED, null, null],
};

/** Events with this time (2^63 - 1 in the files) happened after the end of the trace. */
const AFTER_THE_END = 9e18;

/** Names of the priority tiers, used for traces without users; from "Borg: the Next Generation" (2020). */
const TIERS: readonly (readonly [least: number, name: string])[] = [
  [360, 'monitoring'],
  [120, 'production'],
  [116, 'mid'],
  [110, 'batch'],
  [0, 'free'],
];

/** Columns: time in microseconds combined with the meaning, job, task, user, cpus, mem (shares of a machine). */
const WIDTH = 6;

export function googleReader({ columns, meanings }: EventTable): (context: TraceContext) => TraceReader {
  return (context) => {
    const events = context.createOrderedRows(WIDTH);
    const users = new Map<string, number>();
    let ended = 0;
    const numberOf = (user: string): number => {
      const known = users.get(user);
      if (known !== undefined) return known;
      users.set(copyText(user), users.size);
      return users.size - 1;
    };
    return {
      get waiting() {
        return ended;
      },
      line(line) {
        const time = numberIn(line, 'time');
        const meaning = meanings[numberIn(line, columns.event)];
        if (meaning === undefined) throw cellError(line, columns.event, 'unknown event type');
        if (meaning === null) return;
        if (time > AFTER_THE_END) return context.note('events after the end of the trace ignored');
        if (numberIn(line, 'collection_type', 0) === 1) return context.note('events of alloc sets ignored');
        if (meaning === ENDED) ended++;
        events.add([
          time * MEANING_COUNT + meaning,
          numberIn(line, columns.job),
          numberIn(line, columns.task),
          numberOf(userOf(line)),
          numberIn(line, columns.cpus, 0),
          numberIn(line, columns.mem, 0),
        ]);
      },
      end() {
        giveTasks(events, [...users.keys()], context);
      },
    };
  };
}

interface OpenTask {
  readonly submitMs: number;
  startMs: number | null;
  readonly user: string;
  readonly job: string;
  readonly cpus: number;
  readonly mem: number;
}

function giveTasks(
  events: OrderedRows,
  users: readonly string[],
  { addTasks, skip, note, machine }: TraceContext,
): void {
  const open = new Map<string, OpenTask>();
  let atMs = 0;
  const end = ({ startMs, ...rest }: OpenTask): void => {
    if (startMs === null) skip('that never ran');
    else addTasks({ ...rest, count: 1, lengthMs: atMs - startMs });
  };
  for (const row of events.read()) {
    const [at, job, index, user, cpus, mem] = row as unknown as [number, number, number, number, number, number];
    const meaning = at % MEANING_COUNT;
    atMs = Math.round((at - meaning) / MEANING_COUNT / 1000);
    const key = `${job}/${index}`;
    let task = open.get(key);
    if (meaning === ENDED) {
      open.delete(key);
      if (task === undefined) skip('without a submission');
      else end(task);
      continue;
    }
    if (task === undefined) {
      const need = { cpus: cpus * machine.cpus, mem: mem * machine.mem };
      task = { submitMs: atMs, startMs: null, user: users[user]!, job: String(job), ...need };
      open.set(key, task);
    }
    if (meaning === STARTED) task.startMs ??= atMs;
  }
  for (const task of open.values()) {
    if (task.startMs !== null) note('unfinished tasks ended with the trace');
    end(task);
  }
}

function userOf(line: TraceLine): string {
  const user = textIn(line, 'user');
  if (user !== '') return user;
  const priority = numberIn(line, 'priority', 0);
  return TIERS.find(([least]) => priority >= least)![1];
}
