/** Compares rules of preemption on a week of the Philly trace, and prints tables in Markdown (bench/README.md). */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parseDuration } from '../../../src/base/duration.js';
import { createEngineFactory } from '../../../src/allocator/native/create-engine.js';
import { PREEMPTION_DEFAULTS } from '../../../src/master/core/preemption/settings.js';
import { valueText } from '../../../src/charts/units.js';
import { armadaCluster, armadaWorkload } from './armada.js';
import { RULES, simulateRule } from './comparison.js';
import { measure, type Outcome, type RoleOutcome } from './measure.js';
import { agentsFor, GPUS_PER_AGENT, type Job, readJobs, WEEK_MS, workloadOf } from './philly-trace.js';
import { parseRuns, printRuns, type Run } from './runs.js';

const USAGE = `usage: philly.ts philly.csv [--week 2017-10-16] [--loads 100,130]
  --rules LIST   of ${RULES.join(', ')}; each is simulated
  --out DIR      writes their runs as LOAD-RULE.csv, and the input of Armada's simulator
  --read LIST    more rules, whose runs are read from that folder
  --fair-share 1, --max-loss ${PREEMPTION_DEFAULTS.maxLoss}, --wait 10m, --seed 1
`;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    week: { type: 'string', default: '2017-10-16' },
    loads: { type: 'string', default: '100,130' },
    rules: { type: 'string', default: RULES.join() },
    out: { type: 'string' },
    read: { type: 'string', default: '' },
    'fair-share': { type: 'string', default: '1' },
    'max-loss': { type: 'string', default: String(PREEMPTION_DEFAULTS.maxLoss) },
    wait: { type: 'string', default: '10m' },
    seed: { type: 'string', default: '1' },
  },
});

function printRow(cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

function printHead(cells: readonly string[]): void {
  process.stdout.write('\n');
  printRow(cells);
  printRow(cells.map((_, i) => (i === 0 ? '---' : '---:')));
}

const time = (ms: number): string => valueText(ms, 'ms');
const whole = (value: number): string => Math.round(value).toLocaleString('en-US');
const listOf = (text: string): string[] => text.split(',').filter((item) => item !== '');

function write(name: string, text: string): void {
  if (values.out === undefined) return;
  mkdirSync(values.out, { recursive: true });
  writeFileSync(join(values.out, name), text);
}

function* runsOfRules(jobs: readonly Job[], load: string, agents: number, waitMs: number): Generator<[string, Run[]]> {
  const setup = { fairShare: Number(values['fair-share']), maxLoss: Number(values['max-loss']), waitMs };
  for (const rule of RULES.filter((one) => listOf(values.rules).includes(one))) {
    const engine = createEngineFactory();
    const runs = simulateRule(workloadOf(jobs, agents), { ...setup, rule, engine, seed: Number(values.seed) });
    write(`${load}-${rule}.csv`, printRuns(runs));
    yield [rule, runs];
  }
  for (const rule of listOf(values.read)) {
    yield [rule, parseRuns(readFileSync(join(values.out ?? '.', `${load}-${rule}.csv`), 'utf8'))];
  }
}

function printRoles(title: string, outcomes: ReadonlyMap<string, Outcome>, cell: (role: RoleOutcome) => string): void {
  printHead([title, 'jobs', ...outcomes.keys()]);
  const all = [...outcomes.values()];
  for (const [role, { waitingMs }] of all[0]?.roles ?? []) {
    const cells = all.map(({ roles }) => cell(roles.get(role)!));
    if (waitingMs.count > 0) printRow([role, whole(waitingMs.count), ...cells]);
  }
}

function compare(path: string, waitMs: number): void {
  const jobs = readJobs(readFileSync(path, 'utf8'), values.week);
  write('armada-workload.json', JSON.stringify(armadaWorkload(jobs)));
  const outcomes = new Map<string, Outcome>();
  process.stdout.write(`${whole(jobs.filter(({ atMs }) => atMs >= WEEK_MS).length)} jobs in the week\n`);
  const hours = ['GPU-hours lost', 'used', 'below share', 'for large jobs'];
  printHead(['load, rule', 'GPUs', 'tasks preempted', ...hours, 'time below share p50', 'p99', 'max']);
  for (const load of listOf(values.loads)) {
    const agents = agentsFor(jobs, Number(load) / 100);
    write(`armada-cluster-${load}.json`, JSON.stringify(armadaCluster(agents)));
    for (const [rule, runs] of runsOfRules(jobs, load, agents, waitMs)) {
      const outcome = measure(jobs, GPUS_PER_AGENT * agents, runs);
      const { preempted, lostGpuHours, lackingGpuHours, lackingForLargeGpuHours, belowShareMs, roles } = outcome;
      const used = [...roles.values()].reduce((sum, { usedGpuHours }) => sum + usedGpuHours, 0);
      const counts = [GPUS_PER_AGENT * agents, preempted, lostGpuHours, used, lackingGpuHours, lackingForLargeGpuHours];
      const { p50, p99, max } = belowShareMs;
      outcomes.set(`${load} %, ${rule}`, outcome);
      printRow([`${load} %, ${rule}`, ...counts.map(whole), ...[p50, p99, max].map(time)]);
    }
  }
  printRoles('wait p90', outcomes, ({ waitingMs }) => time(waitingMs.p90));
  printRoles('GPU-hours used', outcomes, ({ usedGpuHours }) => whole(usedGpuHours));
}

const [trace] = positionals;
const waitMs = parseDuration(values.wait);
if (trace !== undefined && waitMs !== null) compare(trace, waitMs);
else {
  process.stderr.write(USAGE);
  process.exitCode = 64;
}
