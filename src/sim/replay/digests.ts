/**
 * Digests of a replay at intervals, as text, so that another version can find its first different decision. The first
 * line is a header; each other one is `event effects state`.
 */
import { invalid } from '../../base/errors.js';
import { createDigest, digestOf } from '../../platform/runner/journal-digest.js';
import { snapshotMaster } from './replay-cores.js';
import type { JournalReplay } from './journal-replay.js';

const HEAD = /^mete digests 1 every (\d+) /;

/** The digests of a whole journal; `maker` is the program and engine that created them. */
export function digestsOf(replay: JournalReplay, every: number, maker: string): string[] {
  const lines = [`mete digests 1 every ${every} by ${maker}`, `0 - ${digestOf(snapshotMaster(replay.state))}`];
  let digest = createDigest();
  for (let step = replay.next(); step !== null; step = replay.next()) {
    for (const effect of step.effects) digest.add(effect);
    if (step.number % every !== 0 && replay.peek() !== null) continue;
    lines.push(`${step.number} ${digest.end()} ${digestOf(snapshotMaster(replay.state))}`);
    digest = createDigest();
  }
  return lines;
}

/** Number of events between two digests. Throws MeteError if the text is no digest file. */
export function intervalOf(lines: readonly string[], path: string): number {
  const every = Number(HEAD.exec(lines[0] ?? '')?.[1]);
  if (every >= 1) return every;
  const reason = 'it is neither a journal nor a file of digests';
  throw invalid('against', path, reason, 'give a journal, or a file written by mete replay --digests');
}

export interface DigestDifference {
  /** Range of events with the first difference. */
  readonly from: number;
  readonly to: number;
  readonly what: 'effects' | 'state' | 'length';
}

/**
 * The first interval with different effects; if all effects are equal, the first with a different state. A state that
 * only changed its encoding differs from the start (event 0) and does not indicate a different decision.
 */
export function compareDigests(before: readonly string[], now: readonly string[]): DigestDifference | null {
  const rows = (lines: readonly string[]): string[][] => lines.slice(1).map((line) => line.split(' '));
  const old = rows(before);
  const young = rows(now);
  const first = (column: number): number => {
    return old.findIndex((row, i) => young[i] !== undefined && row[column] !== young[i][column]);
  };
  const at = (row: number): number => Number(old[row]?.[0] ?? 0);
  for (const [column, what] of [
    [1, 'effects'],
    [2, 'state'],
  ] as const) {
    const row = first(column);
    if (row >= 0) return { from: row === 0 ? 0 : at(row - 1) + 1, to: at(row), what };
  }
  if (old.length === young.length) return null;
  const end = Math.min(old.length, young.length) - 1;
  return { from: at(end) + 1, to: Infinity, what: 'length' };
}
