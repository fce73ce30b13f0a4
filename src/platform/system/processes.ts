/**
 * The processes of the machine: from /proc on Linux, and from `ps` on macOS. Where neither works, the list is empty,
 * and of a single process it is only known whether it exists.
 */
import { Buffer } from 'node:buffer';
import { closeSync, openSync, readSync } from 'node:fs';
import { orElse } from '../../base/or-else.js';
import { namesIn } from './files.js';
import { hasProc, systemOutput } from './system.js';

/** Clock ticks per second in /proc/<pid>/stat. Linux reports 100 to user space whatever the kernel uses. */
const TICKS_PER_SECOND = 100;
const KB_PER_PAGE = 4;

/** A process. `pid` and `startTicks` identify it uniquely, since pids are reused. */
export interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly group: number;
  readonly session: number;
  /** One letter; Z is a zombie, X is dead. */
  readonly state: string;
  /** 0 if unknown. */
  readonly startTicks: number;
  readonly userSeconds: number;
  readonly systemSeconds: number;
  readonly rssPages: number;
}

/** Larger than any line of /proc/<pid>/stat. Shared, since thousands of files are read at once. */
const LINE = Buffer.allocUnsafe(2048);

function readLine(path: string): string | null {
  const file = orElse(() => openSync(path, 'r'), null);
  if (file === null) return null;
  const line = orElse(() => LINE.toString('latin1', 0, readSync(file, LINE, 0, LINE.length, 0)), null);
  closeSync(file);
  return line;
}

/** Parses /proc/<pid>/stat. The name in parentheses can contain any character. Null if the process has exited. */
function readFromProc(pid: number): ProcessEntry | null {
  const text = readLine(`/proc/${pid}/stat`);
  if (text === null) return null;
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ');
  const number = (index: number): number => Number(fields[index]);
  return {
    pid,
    state: fields[0] ?? 'X',
    parent: number(1),
    group: number(2),
    session: number(3),
    userSeconds: number(11) / TICKS_PER_SECOND,
    systemSeconds: number(12) / TICKS_PER_SECOND,
    startTicks: number(19),
    rssPages: number(21),
  };
}

/** Keywords that the `ps` of macOS and of Linux both have. The start time is last, since it has spaces. */
const PS_KEYWORDS = ['pid', 'ppid', 'pgid', 'state', 'rss', 'time', 'lstart'];
export const PS_ARGUMENTS = ['-A', ...PS_KEYWORDS.flatMap((name) => ['-o', `${name}=`])];

/** Of `[DAYS-][HOURS:]MINUTES:SECONDS`. */
function secondsIn(time: string): number {
  const [seconds = 0, minutes = 0, hours = 0, days = 0] = time.split(/[-:]/).map(Number).reverse();
  return ((days * 24 + hours) * 60 + minutes) * 60 + seconds;
}

/** The `ps` of macOS does not show sessions, so the process group stands in. The leader of a session leads one, too. */
export function parsePs(text: string): ProcessEntry[] {
  const lines = text.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S)\S* +(\d+) +([\d:.-]+) +(.+)$/gm);
  return [...lines].map(([, pid, parent, group, state = '', rssKb, time = '', start]) => ({
    pid: Number(pid),
    parent: Number(parent),
    group: Number(group),
    session: Number(group),
    state,
    startTicks: (Date.parse(`${start} UTC`) / 1000) * TICKS_PER_SECOND || 0,
    userSeconds: secondsIn(time),
    systemSeconds: 0,
    rssPages: Math.floor(Number(rssKb) / KB_PER_PAGE),
  }));
}

/** Starting `ps` takes long, so its last result serves requests for single processes during this time. */
const PS_CACHE_MS = 1000;
let latest = { atMs: -Infinity, entries: new Map<number, ProcessEntry>() };

function runPs(): ReadonlyMap<number, ProcessEntry> {
  // That of Linux needs /proc itself.
  const text = ['linux', 'win32'].includes(process.platform) ? '' : systemOutput('/bin/ps', ...PS_ARGUMENTS);
  latest = { atMs: performance.now(), entries: new Map(parsePs(text).map((entry) => [entry.pid, entry])) };
  return latest.entries;
}

export function processExists(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM';
  }
}

/** Null if the process does not exist. */
export function readProcess(pid: number): ProcessEntry | null {
  if (hasProc()) return readFromProc(pid);
  if (!processExists(pid)) return null;
  const cached = performance.now() - latest.atMs < PS_CACHE_MS ? latest.entries.get(pid) : undefined;
  const unknown = { parent: 0, group: 0, session: 0, startTicks: 0, userSeconds: 0, systemSeconds: 0, rssPages: 0 };
  return cached ?? runPs().get(pid) ?? { pid, state: '?', ...unknown };
}

const runs = (entry: ProcessEntry | null): entry is ProcessEntry =>
  entry !== null && entry.state !== 'Z' && entry.state !== 'X';

/** Whether a process still runs and its pid was not reused, as far as start times are known. */
export function isAlive(pid: number, startTicks: number): boolean {
  const entry = readProcess(pid);
  return runs(entry) && (entry.startTicks === startTicks || (!hasProc() && [entry.startTicks, startTicks].includes(0)));
}

/** All visible processes except zombies and dead ones. */
export function listProcesses(): ProcessEntry[] {
  if (!hasProc()) return [...runPs().values()].filter(runs);
  return namesIn('/proc')
    .filter((name) => /^\d+$/.test(name))
    .map(Number)
    .map(readFromProc)
    .filter(runs);
}
