/**
 * Runs the cluster of docs/operate/high-availability.md under a light mix of jobs, prints the memory of its masters and agents
 * each minute, and fails unless it levels off. The first part of the time fills the bounded lists of ended work.
 */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { AGENTS, curlAs, leaderOf, MASTERS, NO_PRODUCTION, openProduction, OPERATOR, setUp } from './production.js';

const MINUTES = Number(process.argv[2] ?? 60);
const ROUNDS_PER_MINUTE = 6;
const JOBS_PER_ROUND = 8;

/** Garbage is collected this often, in equal periods; more often would hide how V8 lets the heap grow. */
const PERIODS = 6;

/** By how much the last period may exceed the one that ends two periods earlier. */
const TOLERANCE_MB = { rss: 8, heap: 2 };

const MACHINES = [...MASTERS, ...AGENTS];
const SMALL = { cpus: 0.05, mem: 32 };

const STANDING = [
  {
    name: 'checked',
    restart: 'always',
    count: 2,
    command: 'while sleep 5; do date; done',
    health: { type: 'command', command: 'true' },
  },
  { name: 'crashing', restart: 'always', command: 'echo starting; sleep 11; exit 1' },
  { name: 'every-minute', schedule: '* * * * *', command: 'date' },
  { name: 'report', schedule: '*/2 * * * *', count: 5, command: 'date' },
];

/** In MB. The heap is that of long-lived objects. */
interface Memory {
  readonly rss: number;
  readonly heap: number;
}

assert.equal(NO_PRODUCTION, false);
const production = await openProduction('--import /opt/mete/test/faults/gc-on-signal.mjs');
const run = (commands: string): Promise<string> => production.run(OPERATOR, commands);

async function request(user: string, path: string, body?: object): Promise<string> {
  const data = body === undefined ? '' : `-H content-type:application/json -d '${JSON.stringify(body)}'`;
  return run(`${curlAs(user)} --fail-with-body ${data} 'https://10.77.0.1:5050${path}'`);
}

async function apply(user: string, role: string, jobs: readonly object[]): Promise<void> {
  await request(user, '/apply', { jobs: jobs.map((job) => ({ ...job, role, resources: SMALL })) });
}

async function playRound(round: number): Promise<void> {
  const single = (i: number): object => ({
    name: `job-${round}-${i}`,
    command: `echo ${round}; exit ${i === 0 ? 1 : 0}`,
  });
  await apply(
    'alice',
    'ads',
    Array.from({ length: JOBS_PER_ROUND }, (_, i) => single(i)),
  );
  await request('ops', '/jobs?limit=50');

  const turn = round % ROUNDS_PER_MINUTE;
  if (turn === 1) await apply('alice', 'ads', [{ name: `array-${round}`, count: 50, command: 'echo $METE_INDEX' }]);
  if (turn === 3) {
    await run(
      'head -c 300K /dev/urandom > data; mete run --context alice --role ads --cpus 0.05 --file data -- cksum data',
    );
  }
  if (turn === 5) await apply('alice', 'ads', [{ ...STANDING[0], env: { ROUND: String(round) } }]);
}

async function memoryOf(machine: string): Promise<Memory> {
  const url = `https://${production.host(machine).address}:${MASTERS.includes(machine) ? 5050 : 5051}/metrics`;
  const metrics = await run(`${curlAs('prometheus')} -f ${url}`);
  const sum = (pattern: RegExp): number =>
    [...metrics.matchAll(pattern)].reduce((all, [, bytes]) => all + Number(bytes) / 1e6, 0);
  return {
    rss: sum(/^process_resident_memory_bytes (\S+)/gm),
    heap: sum(/^nodejs_heap_space_size_used_bytes\{space="(?:old|large_object)"\} (\S+)/gm),
  };
}

async function sampleAll(): Promise<Memory[]> {
  const sample: Memory[] = [];
  for (const machine of MACHINES) sample.push(await memoryOf(machine));
  return sample;
}

/** The resident memory before a collection of garbage, and the heap after it. */
async function levelsAfter(sample: readonly Memory[]): Promise<Memory[]> {
  for (const machine of MACHINES) await production.run(machine, 'kill -USR2 $(cat /var/lib/units/mete-*.pid)');
  return (await sampleAll()).map(({ heap }, index) => ({ rss: sample[index]!.rss, heap }));
}

function print(label: string, sample: readonly Memory[]): void {
  console.log([label, ...sample.flatMap(({ rss, heap }) => [rss.toFixed(0), heap.toFixed(1)])].join('\t'));
}

function grownBetween(before: readonly Memory[], after: readonly Memory[]): string[] {
  return MACHINES.flatMap((machine, index) =>
    (['rss', 'heap'] as const)
      .filter((kind) => after[index]![kind] - before[index]![kind] > TOLERANCE_MB[kind])
      .map((kind) => `${machine} ${kind}`),
  );
}

try {
  await setUp(production);
  await apply('alice', 'ads', STANDING);
  const leader = await leaderOf(production);
  console.log(`${leader} leads; resident memory and heap in MB\nminute\t${MACHINES.join('\t\t')}`);

  const levels: Memory[][] = [];
  const startMs = performance.now();
  for (let round = 1; round <= MINUTES * ROUNDS_PER_MINUTE; round++) {
    await playRound(round);
    await sleep(Math.max(0, startMs + (round * 60_000) / ROUNDS_PER_MINUTE - performance.now()));
    if (round % ROUNDS_PER_MINUTE === 0) print(String(round / ROUNDS_PER_MINUTE), await sampleAll());
    if (round % ((MINUTES * ROUNDS_PER_MINUTE) / PERIODS) !== 0) continue;

    levels.push(await levelsAfter(await sampleAll()));
    print('GC', levels.at(-1)!);
  }

  const metrics = await run(`${curlAs('ops')} https://${production.host(leader).address}:5050/metrics`);
  console.log(metrics.match(/^mete_tasks_ended_total.*/gm)?.join('\n'));
  assert.deepEqual(grownBetween(levels.at(-3)!, levels.at(-1)!), [], 'memory levels off');
  assert.equal(await leaderOf(production), leader);
} catch (error) {
  console.log(await production.logs());
  throw error;
} finally {
  await production.close();
}
