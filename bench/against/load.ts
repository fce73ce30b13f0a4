/**
 * CPU time and latency of a checkout's master on each path by which work arrives. The load generator is always that of
 * this checkout, so both versions get the same work at the same rate.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { packageFolder } from '../../src/base/package-folder.js';
import { startChild, stopChild, waitUntilReady } from '../../src/daemon/child-process.js';
import type { LoadResult } from '../../src/sim/load/result.js';
import { OUTCOME_TEXTS } from '../../src/sim/load/verdict.js';
import { timeProgram } from '../agent/command-tasks/peers/programs.js';
import type { Figures } from './compare.js';

interface LoadPath {
  readonly name: string;
  /** Tasks per second; low enough for released versions. */
  readonly rate: number;
  readonly flags: readonly string[];
  /** The master needs a registry on disk. */
  readonly stores?: true;
}

const PATHS: readonly LoadPath[] = [
  { name: 'native', rate: 10_000, flags: ['steady'] },
  { name: 'v1 JSON', rate: 3000, flags: ['steady', '--api', 'json'] },
  { name: 'v1 protobuf', rate: 3000, flags: ['steady', '--api', 'protobuf'] },
  { name: 'v1 JSON without pipelining', rate: 1000, flags: ['steady', '--api', 'json', '--await-responses'] },
  { name: 'jobs', rate: 200, flags: ['jobs'], stores: true },
];

const SIZES = {
  default: { agents: 5000, slowdown: 1, warmUp: '6secs', duration: '21secs' },
  quick: { agents: 100, slowdown: 4, warmUp: '2secs', duration: '6secs' },
};

const FIGURES = {
  masterTaskMs: "master's CPU time per task",
  'taskLatencyMs.p50': 'task latency p50',
  'taskLatencyMs.p99': 'task latency p99',
};

const MASTER_FLAGS = ['master', '--ip', '127.0.0.1', '--port', '0', '--log-level', 'warn'];

function programOf(checkout: string): string {
  const bundle = join(checkout, 'dist/bin/mete.js');
  return existsSync(bundle) ? bundle : join(checkout, 'dist/src/bin/mete.js');
}

/** Runs a load test on a new master of the checkout. */
async function runLoad(checkout: string, flags: readonly string[], stores: boolean): Promise<LoadResult> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-against-'));
  const file = join(directory, 'result.json');
  const registry = stores ? ['--work-dir', join(directory, 'registry')] : ['--registry', 'memory'];
  const self = { execPath: process.execPath, args: [programOf(checkout)] };
  const master = startChild('master', [...MASTER_FLAGS, ...registry], directory, self);
  try {
    const common = ['--master', await waitUntilReady(master), '--allow-overload', '--json', file];
    await timeProgram(process.execPath, [programOf(packageFolder()), 'load', ...flags, ...common]);
    return JSON.parse(readFileSync(file, 'utf8')) as LoadResult;
  } finally {
    await stopChild(master);
    rmSync(directory, { recursive: true, force: true });
  }
}

/** One measurement for each path, so that the versions can alternate on each. */
export function loadMeasurements(isQuick: boolean): ((checkout: string) => Promise<Figures>)[] {
  const { agents, slowdown, warmUp, duration } = isQuick ? SIZES.quick : SIZES.default;
  return PATHS.map(({ name, rate: fullRate, flags, stores = false }) => async (checkout) => {
    const rate = fullRate / slowdown;
    const size = ['--agents', String(agents), '--rate', String(rate), '--warm-up', warmUp, '--duration', duration];
    const { steady, verdict } = await runLoad(checkout, [...flags, ...size], stores);
    const title = `${name}, ${rate.toLocaleString('en')}/s`;
    if (verdict !== undefined && verdict.outcome !== 'held') {
      console.error(`${title} in ${checkout}: ${OUTCOME_TEXTS[verdict.outcome]}`);
    }

    const known = Object.entries(FIGURES).filter(([figure]) => steady[figure] !== undefined);
    return new Map(known.map(([figure, about]) => [`${title}: ${about}`, steady[figure]!]));
  });
}
