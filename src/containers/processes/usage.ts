/** Resource usage of a container's running processes, for metrics. */
import { CONTAINER_VARIABLE, type Marks } from './members.js';
import { type ProcessEntry, readProcessTable } from './proc.js';

/** Page size for /proc/<pid>/stat; Linux on x86-64 and most arm64 systems. */
export const PAGE_BYTES = 4096;

export interface Usage {
  readonly processes: number;
  /** CPU time of the running processes, in user and kernel mode. */
  readonly userSeconds: number;
  readonly systemSeconds: number;
  /** Resident memory; shared pages are counted for each process. */
  readonly memoryBytes: number;
}

function usageOf(members: readonly ProcessEntry[]): Usage {
  return {
    processes: members.length,
    userSeconds: members.reduce((sum, entry) => sum + entry.userSeconds, 0),
    systemSeconds: members.reduce((sum, entry) => sum + entry.systemSeconds, 0),
    memoryBytes: members.reduce((sum, entry) => sum + entry.rssPages * PAGE_BYTES, 0),
  };
}

/** The usage of many containers, from one snapshot. Zeros if processes cannot be listed. */
export function readUsages<K>(containers: ReadonlyMap<K, Marks>, table = readProcessTable()): Map<K, Usage> {
  return new Map([...readMembers(containers, table)].map(([key, entries]) => [key, usageOf(entries)]));
}

/**
 * The processes of many containers, found in one pass: each belongs to the container of its session, of its environment
 * or of its parent.
 */
export function readMembers<K>(
  containers: ReadonlyMap<K, Marks>,
  table = readProcessTable(),
): ReadonlyMap<K, readonly ProcessEntry[]> {
  const bySession = new Map<number, K>();
  const byVariable = new Map<string, K>();
  for (const [key, { variable, sessions }] of containers) {
    byVariable.set(variable, key);
    for (const session of sessions) bySession.set(session, key);
  }
  const owners = new Map<number, K>();
  const members = new Map<K, ProcessEntry[]>([...containers.keys()].map((key) => [key, []]));
  const assign = (entry: ProcessEntry, key: K | undefined): boolean => {
    if (key === undefined) return false;
    owners.set(entry.pid, key);
    members.get(key)!.push(entry);
    return true;
  };
  let others = table.processes.filter((entry) => {
    if (entry.pid === process.pid || assign(entry, bySession.get(entry.session))) return false;
    return !assign(entry, byVariable.get(table.variableOf(entry.pid, CONTAINER_VARIABLE) ?? ''));
  });
  for (let before = -1; before !== others.length;) {
    before = others.length;
    others = others.filter((entry) => !assign(entry, owners.get(entry.parent) ?? owners.get(entry.session)));
  }
  return members;
}
