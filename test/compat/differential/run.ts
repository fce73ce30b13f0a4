/**
 * The program of `npm run test:differential [-- FIRST-LAST | SEED] [--release DIR] [--moves N] [--counts]`. The
 * allocator must return the same offers, views and errors as that of a reference commit, in random plays.
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ENGINES } from '../../allocator/engines.js';
import { releasedProgram } from '../released-program.js';
import { loadBuild } from './builds.js';
import { type Counts, play } from './play.js';

/** The last commit that has changed the allocator's results on purpose. */
const RELEASE = '8a57d293';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { release: { type: 'string' }, moves: { type: 'string', default: '120' }, counts: { type: 'boolean' } },
});

async function builtRelease(): Promise<string> {
  const released = await releasedProgram(RELEASE);
  if ('missing' in released) throw new Error(`${released.missing}; name a build of it with --release DIR`);
  return join(released.program, '..', '..', '..');
}

const seeds = /^(\d+)(?:-(\d+))?$/.exec(positionals[0] ?? '1-20');
const [first, last, moves] = [Number(seeds?.[1]), Number(seeds?.[2] ?? seeds?.[1]), Number(values.moves)];
if (!(first <= last && moves >= 1)) throw new Error('give seeds as 7 or 1-20, and --moves as a number from 1');

const build = await loadBuild(values.release ?? (await builtRelease()));
const counts: Counts = new Map();
let report: string[] | null = null;
for (let seed = first; seed <= last && report === null; seed++) report = play(build, seed, moves, counts);

if (report === null) {
  if (values.counts === true) console.table(Object.fromEntries([...counts].sort()));

  const calls = [...counts.values()].reduce((sum, { returned, threw }) => sum + returned + threw, 0);
  const engines = ENGINES.map(({ name }) => name).join(', ');
  console.log(`seeds ${first}-${last}: ${calls} calls, no difference from the reference (engines: ${engines})`);
} else {
  console.log(report.join('\n'));
  process.exitCode = 1;
}
