/** Makes the random calls of one seed on a release and on each current engine, until their results differ. */
import { MeteError } from '../../../src/base/errors.js';
import { ENGINES } from '../../allocator/engines.js';
import { Decisions } from '../../allocator/model/decisions.js';
import { optionsOf } from '../../allocator/model/options.js';
import { difference } from '../../allocator/model/state-text.js';
import { type Build, CURRENT } from './builds.js';
import { anyMoves } from './moves.js';
import { type Move, Scene } from './scene.js';
import { type Call, call, CRASH, RUNS, Side } from './side.js';
import { textOf } from './text.js';

/** How often a method returned, and how often it threw. */
export type Counts = Map<string, { returned: number; threw: number }>;

/** A move has no further calls if its own arithmetic on huge amounts leaves the exact range. */
function* callsOf(move: Move, scene: Scene, decide: Decisions): Iterable<Call> {
  try {
    yield* move(scene, decide);
  } catch (error) {
    if (!(error instanceof MeteError && error.code === 'LIMIT_EXCEEDED')) throw error;
  }
}

function* allCalls(scene: Scene, decide: Decisions, moves: number): Iterable<Call> {
  // Reading the state completes deferred work, and could hide a fault in it. So some plays rarely read.
  const readChance = decide.pick([0.25, 0.05, 0.01]);
  for (const move of anyMoves(decide, moves)) {
    yield* callsOf(move, scene, decide);
    if (decide.chance(readChance)) yield call('side.readState');
  }

  yield call('side.readState');
  yield call('close');
  for (let table = 0; table <= scene.lastTable; table++) yield call('side.readTable', table);
  yield call('run', scene.nowMs);
}

/** Returns the calls up to the first difference, and that difference; null if there is none. */
export function play(build: Build, seed: number, moves: number, counts: Counts): string[] | null {
  const decide = new Decisions(seed);
  const options = { ...optionsOf(decide.below(2 ** 24)), ...decide.partly({ incremental: false }, 0.1) };
  const release = new Side('the release', build, { ...options, engine: 'typescript' });
  const sides = ENGINES.map(({ name }) => new Side(`the ${name} engine`, CURRENT, { ...options, engine: name }));
  const made: { readonly call: Call; readonly table: number }[] = [];

  try {
    for (const next of allCalls(new Scene(release, options.allocationIntervalMs!), decide, moves)) {
      made.push({ call: next, table: release.tables.length });
      const expected = release.play(next);

      const count = counts.get(next.method) ?? { returned: 0, threw: 0 };
      count[release.stack === '' ? 'returned' : 'threw']++;
      counts.set(next.method, count);

      for (const side of sides) {
        const lines = difference(expected, side.play(next));
        if (lines.length === 0) continue;

        const calls = made.map(({ call: { method, args }, table }) => {
          return `${RUNS.includes(method) ? `t${table} = ` : ''}${method}(${args.map(textOf).join(', ')})`;
        });
        const verdict = `seed ${seed}: in the last call, ${side.name} (+) differs from the release (-):`;
        return [`new HierarchicalAllocator(${textOf(options)})`, ...calls, '', verdict, ...lines, side.stack];
      }

      // Only a MeteError promises an unchanged state.
      if (expected[0]?.startsWith(CRASH) === true) break;
    }
    return null;
  } finally {
    for (const { allocator } of [release, ...sides]) allocator.close();
  }
}
