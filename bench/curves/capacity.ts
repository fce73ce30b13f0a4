/** `mete bench capacity`: how much work each contender starts at full load, and its latency and CPU time at one rate. */
import { counted } from '../../src/base/counted.js';
import { valueText } from '../../src/charts/units.js';
import { isHindered, isLimited } from '../../src/sim/load/verdict.js';
import type { TextTable } from '../harness/markdown.js';
import { factorText } from '../harness/numbers.js';
import { type Estimate, estimate, gainOf, gainText, spreadText } from '../harness/spread.js';
import type { CurveOptions } from './options.js';
import { CONTENDERS, contendersOn, type Path } from './paths.js';
import { contendersIn, type CurveRun } from './points.js';
import { type Match, type Player, playUnhindered, runSession, WARM_UP_STEPS } from './session.js';

/** A 99th percentile needs more time than a rate. */
const LATENCY_STEPS = 2;

/** Estimates of the time that is not measured: servers and agents start, and each slice fills and drains the cluster. */
const OVERHEAD_MS = { contender: 5000, slice: 3000 };

/** Contenders alternate within seconds, and in both directions, so a change of the machine's speed meets all alike. */
function* turnsOf(players: readonly Player[], repeats: number): Generator<{ player: Player; seed: number }> {
  for (let seed = 1; seed <= repeats; seed++) {
    for (const player of seed % 2 === 1 ? players : players.toReversed()) yield { player, seed };
  }
}

/** Measures the capacities first, and then the latencies at the path's fixed rate. */
export async function alternate(
  players: readonly Player[],
  path: Path,
  { repeats, stepMs }: CurveOptions,
): Promise<void> {
  for (const { player, seed } of turnsOf(players, repeats)) {
    player.keep(await player.play({ rate: 0, ms: stepMs, seed }));
  }

  for (const { player, seed } of turnsOf(players, repeats)) {
    player.keep(await playUnhindered(player, { rate: path.openRate, ms: LATENCY_STEPS * stepMs, seed }));
  }
}

function* matches(options: CurveOptions): Generator<Match> {
  for (const path of options.paths) {
    const contenders = contendersOn(path, options.contenders);
    if (contenders.length > 0) yield { path, contenders, run: (players) => alternate(players, path, options) };
  }
}

export function durationText(options: CurveOptions): string {
  const { repeats, stepMs } = options;

  let totalMs = 0;
  for (const { path, contenders } of matches(options)) {
    const steps = WARM_UP_STEPS[path.work] + repeats * (1 + LATENCY_STEPS);
    const slices = 1 + 2 * repeats;
    totalMs += contenders.length * (OVERHEAD_MS.contender + steps * stepMs + slices * OVERHEAD_MS.slice);
  }

  const more = options.contenders.includes('kubernetes') ? ', plus the setup of Kubernetes' : '';
  return `This takes about ${counted(Math.ceil(totalMs / 60_000), 'minute')} on a quiet machine${more}.`;
}

interface Capacity {
  /** Starts a second. */
  readonly rate: Estimate;
  /** The load generator or the machine was the limit. */
  readonly isBound: boolean;
}

export function capacityOf(own: readonly CurveRun[]): Capacity | null {
  const turns = own.filter(({ rate }) => rate === 0);
  if (turns.length === 0) return null;

  const rate = estimate([turns.map(({ achievedRate }) => achievedRate)]);
  return { rate, isBound: 2 * turns.filter(({ verdict }) => isHindered(verdict)).length >= turns.length };
}

function roundedText({ median }: Estimate): string {
  return valueText(Number(median.toPrecision(2)), '');
}

export function rateText({ rate, isBound }: Capacity): string {
  return `${isBound ? 'at least ' : ''}${roundedText(rate)}`;
}

function capacityText(own: readonly CurveRun[]): string {
  const capacity = capacityOf(own);
  if (capacity === null) return '';

  const { rate, isBound } = capacity;
  return `${isBound ? '≥ ' : ''}${roundedText(rate)}/s ${spreadText(rate)}`.trim();
}

function medianText(turns: readonly CurveRun[], figure: 'p50Ms' | 'p99Ms' | 'cpuMs'): string {
  const values = turns.flatMap((turn) => turn[figure] ?? []);
  return values.length === 0 ? '?' : valueText(Number(estimate([values]).median.toPrecision(2)), 'ms');
}

function latencyText(own: readonly CurveRun[]): string {
  const turns = own.filter(({ rate }) => rate > 0);
  if (turns.length === 0) return '';
  if (2 * turns.filter(({ verdict }) => isLimited(verdict)).length >= turns.length) return 'not held';

  return `${medianText(turns, 'p50Ms')}, ${medianText(turns, 'p99Ms')}, ${medianText(turns, 'cpuMs')}`;
}

/** Two rows for each path. */
export function capacityTable(runs: readonly CurveRun[], paths: readonly Path[]): TextTable {
  const contenders = contendersIn(runs);
  const rows = paths.flatMap(({ name, title, openRate }) => {
    const columns = contenders.map((contender) =>
      runs.filter((run) => run.path === name && run.contender === contender),
    );
    return [
      [title, ...columns.map(capacityText)],
      [`… at ${valueText(openRate, '')}/s: p50, p99, CPU time`, ...columns.map(latencyText)],
    ];
  });
  return { head: ['capacity', ...contenders.map((name) => CONTENDERS[name].title)], rows };
}

/** The capacity of the first contender on the first path, and how it compares with the second one's. */
export function capacityAnswer(runs: readonly CurveRun[], paths: readonly Path[]): string {
  const path = paths.find(({ name }) => name === runs[0]!.path)!;
  const [first, second] = contendersIn(runs).flatMap((name) => {
    const capacity = capacityOf(runs.filter((run) => run.path === path.name && run.contender === name));
    return capacity === null ? [] : { title: CONTENDERS[name].title, ...capacity };
  });

  const found = `${path.title}: ${first!.title} starts ${rateText(first!)} ${path.work} a second on ${valueText(path.agents, '')} agents.`;
  if (second === undefined) return found;

  const other = `${found} For comparison, ${second.title} starts ${rateText(second)}`;
  const gain = gainOf(first!.rate, second.rate);
  if (first!.isBound || second.isBound) return `${other}; the load generator or the machine was a limit.`;
  if (gain.kind === 'equal') return `${other}, which is ${gainText(gain)}.`;
  if (gain.kind === 'undecided' || gain.kind === 'unknown') return `${other}; more runs are needed to tell them apart.`;
  return `${other}, ${factorText(gain.ratio)} times as many.`;
}

/** Resolves to the exit code. */
export function runCapacity(args: readonly string[]): Promise<number> {
  return runSession(
    { command: 'capacity', announce: durationText, matches, answer: capacityAnswer, summary: capacityTable },
    args,
  );
}
