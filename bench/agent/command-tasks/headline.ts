/** The figures of commands and of the command line, for `--against`. They need only the program of a checkout. */
import { mkdtemp, rm } from 'node:fs/promises';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Comparison, Figures } from '../../against/compare.js';
import { summarize } from '../../harness/statistics.js';
import { startCommandCluster } from './cluster.js';
import { outputOf, timeProgram } from './peers/programs.js';
import { SPAWN_LOOP } from './spawn-loop.js';

const SINGLE = 'a command in its own task';
const INDEX = 'an index of an array';
const AGENTS = '`mete agents`';
const RUN = '`mete run -- true`';
const SPAWN = '`posix_spawn`';
const NODE = '`node -e 0`';

const SIZES = { default: { singles: 2500, indices: 10_000 }, quick: { singles: 500, indices: 1000 } };
const WARM_UP = 2 / 5;
const SPAWNS = 3000;
const STARTS = 7;

/** The median of several runs after a first one, which fills caches. */
async function medianOf(run: () => Promise<number>): Promise<number> {
  await run();
  const samples: number[] = [];
  for (let i = 0; i < STARTS; i++) samples.push(await run());
  return summarize(samples).median;
}

function hasArrays(checkout: string): boolean {
  return outputOf(process.execPath, [join(checkout, 'dist/bin/mete.js'), 'run', '--help']).includes('--count');
}

export async function measureHeadline(checkout: string, isQuick: boolean): Promise<Figures> {
  const { singles, indices } = SIZES[isQuick ? 'quick' : 'default'];
  const directory = await mkdtemp(join(tmpdir(), 'mete-headline-'));
  const figures = new Map<string, number>();
  try {
    const cluster = await startCommandCluster(checkout, directory);
    try {
      await cluster.runSingles(singles * WARM_UP);
      figures.set(SINGLE, (await cluster.runSingles(singles)) / singles);
      figures.set(AGENTS, await medianOf(() => cluster.runClient('agents')));
      figures.set(RUN, await medianOf(() => cluster.runClient('run', '--', 'true')));
      if (hasArrays(checkout)) figures.set(INDEX, (await cluster.runArray(indices)) / indices);
    } finally {
      await cluster.stop();
    }
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  return figures;
}

/** What the same work takes without mete. */
export async function measureFloors(): Promise<Figures> {
  const spawnMs = await timeProgram('python3', ['-c', SPAWN_LOOP, `${SPAWNS}`, `${availableParallelism()}`]);
  return new Map([
    [SPAWN, spawnMs / SPAWNS],
    [NODE, await medianOf(() => timeProgram(process.execPath, ['-e', '0']))],
  ]);
}

/** The figures of this checkout as ratios to those without mete. */
export function floorsText(figures: readonly Comparison[]): string {
  const msOf = (wanted: string): number => figures.find(({ name }) => name === wanted)?.ownMs ?? NaN;
  const rate = (name: string): string => Math.round(1000 / msOf(name)).toString();
  const ratio = (above: string, below: string): string => (msOf(above) / msOf(below)).toFixed(2);
  return [
    `commands a second: ${rate(SINGLE)} in their own tasks, ${rate(INDEX)} in an array, ${rate(SPAWN)} by ${SPAWN}`,
    `rate of an array ÷ ${SPAWN}: ${ratio(SPAWN, INDEX)}`,
    `${AGENTS} ÷ ${NODE}: ${ratio(AGENTS, NODE)}`,
    `${RUN} ÷ ${NODE}: ${ratio(RUN, NODE)}`,
  ].join('\n');
}
