/** Compares rules of preemption on a week of the Philly trace, and prints tables in Markdown (docs/preemption.md). */
import { readFileSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { parseDuration } from '../../src/base/duration.js';
import { createEngineFactory } from '../../src/engine/create-engine.js';
import { valueText } from '../../src/report/units.js';
import { type Outcome, RULES, simulateRule } from './comparison.js';
import { readJobs, WEEK_MS, workloadOf } from './philly-trace.js';

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    week: { type: 'string', default: '2017-10-16' },
    loads: { type: 'string', default: '1,1.3' },
    rules: { type: 'string', default: RULES.join() },
    'fair-share': { type: 'string', default: '1' },
    'max-loss': { type: 'string', default: '1,10' },
    wait: { type: 'string', default: '10m' },
    seed: { type: 'string', default: '1' },
  },
});

function printRow(cells: readonly (string | number)[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

function printHead(cells: readonly string[]): void {
  printRow(cells);
  printRow(cells.map((_, i) => (i === 0 ? '---' : '---:')));
}

const time = (ms: number): string => valueText(ms, 'ms');

function compare(path: string, waitMs: number): void {
  const jobs = readJobs(readFileSync(path, 'utf8'), values.week);
  const common = { fairShare: Number(values['fair-share']), waitMs, seed: Number(values.seed) };
  const runs = RULES.filter((rule) => values.rules.split(',').includes(rule)).flatMap((rule) => {
    return (rule === 'mete' ? values['max-loss'] : '0').split(',').map((text) => ({ rule, maxLoss: Number(text) }));
  });
  const outcomes = new Map<string, Outcome>();
  process.stdout.write(`${jobs.filter(({ atMs }) => atMs >= WEEK_MS).length} jobs in the week\n\n`);
  printHead(['load, rule', 'GPUs', 'tasks preempted', 'GPU-hours lost', 'GPU-hours below share', 'p50', 'p99', 'max']);
  for (const load of values.loads.split(',').map(Number)) {
    const workload = workloadOf(jobs, load);
    for (const { rule, maxLoss } of runs) {
      const outcome = simulateRule(workload, { ...common, rule, maxLoss, engine: createEngineFactory() });
      const { preempted, lost, lacking, belowShareMs: { p50, p99, max } } = outcome;
      const name = `${Math.round(load * 100)} %, ${rule}${rule === 'mete' ? ` ${maxLoss}` : ''}`;
      outcomes.set(name, outcome);
      const counts = [8 * workload.agents[0]!.count, preempted, Math.round(lost), Math.round(lacking)];
      printRow([name, ...counts, ...[p50, p99, max].map(time)]);
    }
  }
  process.stdout.write('\n');
  printHead(['wait p90', 'tasks', ...outcomes.keys()]);
  const [first] = outcomes.values();
  for (const [role, { count }] of first?.waitingMs ?? []) {
    if (count > 0) printRow([role, count, ...[...outcomes.values()].map((one) => time(one.waitingMs.get(role)!.p90))]);
  }
}

const [trace] = positionals;
const waitMs = parseDuration(values.wait);
if (trace !== undefined && waitMs !== null) compare(trace, waitMs);
else {
  const flags = Object.entries(values).map(([name, value]) => `[--${name} ${value}]`).join(' ');
  process.stderr.write(`usage: philly.ts philly.csv ${flags}\n`);
  process.exitCode = 64;
}
