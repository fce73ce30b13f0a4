/** `mete bench curves`: doubles the rate of each path until a contender falls behind, several times. */
import { isLimited } from '../../src/sim/load/verdict.js';
import type { CurveOptions } from './options.js';
import { contendersOn } from './paths.js';
import { summaryAnswer, summaryTable } from './points.js';
import { type Match, type Player, playUnhindered, runSession } from './session.js';

export async function climb(player: Player, rates: readonly number[], ms: number, seed: number): Promise<void> {
  for (const rate of rates) {
    const observed = await playUnhindered(player, { rate, ms, seed });
    player.keep(observed);
    if (isLimited(observed.verdict)) return;
  }
}

/** Contenders take turns, and each round has all runs, so that a slow time of the machine shows as spread. */
function* matches({ paths, contenders, repeats, stepMs }: CurveOptions): Generator<Match> {
  for (let seed = 1; seed <= repeats; seed++) {
    for (const path of paths) {
      for (const contender of contendersOn(path, contenders)) {
        yield { path, contenders: [contender], run: ([player]) => climb(player!, path.rates, stepMs, seed) };
      }
    }
  }
}

/** Resolves to the exit code. */
export function runCurves(args: readonly string[]): Promise<number> {
  return runSession({ command: 'curves', matches, answer: summaryAnswer, summary: summaryTable }, args);
}
