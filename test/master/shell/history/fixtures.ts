/** Records, and stores in temporary directories with a clock of their own. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { copyOf, type HistoryRecord, type Owner } from '../../../../src/master/shell/history/record.js';
import { scan } from '../../../../src/master/shell/history/scan.js';
import { HistoryStore, type StoreOptions } from '../../../../src/master/shell/history/store.js';

export const HOUR = 3_600_000;
export const DAY = 24 * HOUR;

/** Monday, 5 January 2026, 00:00 UTC. */
export const MONDAY = Date.UTC(2026, 0, 5);

export const BOUNDS = { maxBytes: 2 ** 20, taskAgeMs: 9000 * DAY, maxAgeMs: 9000 * DAY };

export function owner(job: string, more: Partial<Owner> = {}): Owner {
  const users = { principal: '', user: 'ann', frameworkUser: 'ann' };
  return { frameworkId: `m-${job}`, framework: job, job, role: '*', ...users, ...more };
}

const USUAL = {
  owner: owner('job'),
  agent: { id: 'm-S0' as never, hostname: 'node1', port: 5051 },
  amounts: new Map([
    ['cpus', 1000],
    ['mem', 1_024_000],
  ]),
  state: 'TASK_FINISHED',
  reason: '',
  message: '',
  exit: {},
  tasks: 1,
  isLost: false,
} as const;

/** A task with 1 cpu and 1 GB in the first hour of Monday. */
export function record(id: string, more: Partial<HistoryRecord> = {}): HistoryRecord {
  return { ...USUAL, id, name: id, startMs: MONDAY, endMs: MONDAY + HOUR, ...more };
}

/** Removed at exit, when no master writes to it any more. */
const ROOT = mkdtempSync(join(tmpdir(), 'mete-history-'));
process.once('exit', () => rmSync(ROOT, { recursive: true, force: true }));

export function temporaryDirectory(): string {
  return mkdtempSync(join(ROOT, 'history-'));
}

export interface TestStore {
  readonly store: HistoryStore;
  readonly log: string[];
}

export async function openStore(
  directory: string,
  more: Partial<StoreOptions> = {},
  previousLeader: string | null = null,
): Promise<TestStore> {
  const log: string[] = [];
  const own = { directory, masterId: 'm', nowMs: () => MONDAY, mayAct: () => true };
  const store = new HistoryStore({ ...BOUNDS, ...own, log: (_level, text) => log.push(text), ...more });
  await store.load(previousLeader, () => undefined);
  return { store, log };
}

export async function write(store: HistoryStore, ...records: readonly HistoryRecord[]): Promise<void> {
  for (const one of records) store.add(one);
  await store.flush();
}

export async function recordsOf(store: HistoryStore): Promise<HistoryRecord[]> {
  const records: HistoryRecord[] = [];
  const add = (one: HistoryRecord): void => void records.push(copyOf(one));
  await scan(store.snapshot(), { wants: () => true, visit: add });
  return records;
}

export async function idsOf(store: HistoryStore): Promise<string[]> {
  return (await recordsOf(store)).map(({ id }) => id).sort();
}
