/** Texts for ids, times, resources and states of cluster objects. Times of the master are in seconds. */
import { timeBetween } from '../../base/duration.js';
import { hostPort } from '../../base/host-port.js';
import type { AgentJson } from '../../protocol/master-responses.js';
import { shortId } from '../columns/ids.js';
import { printableCell, printTable, type TerminalSize } from './table.js';

/** The id of a task; that of the driver of a detached job without the prefix of its master: `0003-driver`. */
export function shortTaskId(id: string): string {
  return id.endsWith('-driver') ? shortId(id) : id;
}

/** `agent M-S12 (node12:5051)`, for messages. */
export function nameOfAgent({ id, hostname, port }: AgentJson): string {
  return printableCell(hostname === '' ? `agent ${id}` : `agent ${id} (${hostPort(hostname, port)})`);
}

/** The time since a moment: `42s`, `3m`, `2h`, `5d`. */
export function ageText(seconds: number, nowMs = Date.now()): string {
  return timeBetween(seconds * 1000, nowMs);
}

/** `2026-12-20 16:17:19+01:00 (3m ago)`; '' without a time. */
export function timeText(seconds: number | undefined, nowMs = Date.now()): string {
  if (seconds === undefined || seconds === 0) return '';
  return `${clockText(seconds)} (${ageText(seconds, nowMs)} ago)`;
}

/** The local time with its offset: `2026-12-20 16:17:19+01:00`; `2026-12-20 15:17:19Z` in UTC. */
export function clockText(seconds: number): string {
  const minutes = -new Date(seconds * 1000).getTimezoneOffset();
  const digits = (count: number): string => String(Math.floor(Math.abs(count))).padStart(2, '0');
  const offset = minutes === 0 ? 'Z' : `${minutes < 0 ? '-' : '+'}${digits(minutes / 60)}:${digits(minutes % 60)}`;
  return new Date(seconds * 1000 + minutes * 60_000)
    .toISOString()
    .replace('T', ' ')
    .replace(/\.\d+Z$/, offset);
}

type Facts = readonly (readonly [name: string, value: string | undefined])[];

/** Names and values in two columns, without empty values and control characters; with `--output tsv` as a table. */
export function factLines(facts: Facts, terminal: TerminalSize): string {
  const shown = facts.flatMap(([name, value = '']) => (value === '' ? [] : [[name, value] as const]));
  if (terminal.isTsv === true) return printTable(['FIELD', 'VALUE'], shown, terminal);
  const width = Math.max(...shown.map(([name]) => name.length));
  return shown.map(([name, value]) => `${name.padEnd(width)}  ${printableCell(value)}`).join('\n');
}

/** Says after a failover that tasks are missing; null if none is. */
export function awaitedText(agents: number): string | null {
  if (agents === 0) return null;
  const subject = agents === 1 ? '1 agent has' : `${agents} agents have`;
  return `${subject} not reregistered since the failover; tasks there keep running, but are not listed yet`;
}
