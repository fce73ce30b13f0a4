/**
 * Finds and kills the processes of a container.
 *
 * A container starts as leader of its own session and process group, with its id in the environment. Its members are:
 * all processes of that session and of sessions recorded for the container, all processes started with that variable,
 * and all descendants of these. A child that left the session, lost its parent or cleared its environment is still
 * found by one of the other criteria. Only a process that does all three before it was first seen escapes (a PID
 * namespace would prevent that).
 */
import { type ProcessEntry, readProcessTable } from './proc.js';
import type { Signal } from './signals.js';

/** Environment variables that identify the processes of a container, and of one task in it. */
export const CONTAINER_VARIABLE = 'METE_CONTAINER_ID';
export const TASK_VARIABLE = 'METE_TASK_ID';
/** Marks the processes of a command that runs beside a task, so that all of them can be killed. */
export const SESSION_VARIABLE = 'METE_SESSION_ID';

/** How the processes of a container or task are identified. */
export interface Marks {
  /** `NAME=value` in their initial environment. */
  readonly variable: string;
  /** Leaders of their sessions. */
  readonly sessions: ReadonlySet<number>;
  /** Further members. */
  readonly pids?: readonly number[];
}

/**
 * The running processes of a container: sessions and marked processes, then their descendants and the members of their
 * sessions. Empty without /proc. A shared table makes many lookups cheap.
 */
export function findMembers(marks: Marks, { processes, wasStartedWith } = readProcessTable()): ProcessEntry[] {
  const sessions = new Set(marks.sessions);
  const pids = new Set(marks.pids);
  for (const entry of processes) {
    if (entry.pid === process.pid) continue;
    if (sessions.has(entry.session) || wasStartedWith(entry.pid, marks.variable)) pids.add(entry.pid);
  }
  for (let before = -1; before !== pids.size;) {
    before = pids.size;
    for (const entry of processes) {
      if (entry.pid === process.pid || entry.pid === 1) continue;
      if (entry.pid === entry.session && pids.has(entry.pid)) sessions.add(entry.session);
      if (pids.has(entry.parent) || sessions.has(entry.session)) pids.add(entry.pid);
    }
  }
  return processes.filter((entry) => pids.has(entry.pid));
}

/** Sends a signal. A process that has exited or belongs to another user is not an error. */
export function signal(pid: number, name: Signal): void {
  try {
    process.kill(pid, name);
  } catch {
    // The caller continues with the other processes.
  }
}

/** Signals the process groups of a container's sessions, and every member outside of them. */
export function signalAll(marks: Marks, name: Signal): void {
  for (const leader of marks.sessions) signal(-leader, name);
  for (const entry of findMembers(marks)) {
    if (!marks.sessions.has(entry.group)) signal(entry.pid, name);
  }
}

/** Interval and maximum number of rounds. A fork bomb cannot outrun them, since its processes are stopped first. */
const ROUND_MS = 10;
const MAX_ROUNDS = 200;

/**
 * Kills every process of a container: sends SIGSTOP to all, so that none forks meanwhile, then SIGKILL, and repeats
 * until none is left.
 */
export async function killAll(marks: Marks): Promise<void> {
  for (const leader of marks.sessions) signal(-leader, 'SIGKILL');
  let members = findMembers(marks);
  for (let round = 0; members.length > 0 && round < MAX_ROUNDS; round++) {
    for (const entry of members) signal(entry.pid, 'SIGSTOP');
    for (const entry of findMembers(marks)) signal(entry.pid, 'SIGKILL');
    await new Promise((resolve) => setTimeout(resolve, ROUND_MS));
    members = findMembers(marks);
  }
}
