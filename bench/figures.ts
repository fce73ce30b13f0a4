/**
 * `npm run figures [-- WORD]`: measures the figures of docs/performance.md on this machine. It runs each command of the
 * page's console blocks, or those that contain WORD (`=WORD`: that are WORD), and replaces the output below it. A
 * Markdown table follows the block. An image after the block of a benchmark is drawn again; the README shows
 * the same file.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { splitLine } from '../src/clients/cli/completion/shell-words.js';
import { barChartFile } from '../src/sim/report/bar-chart.js';
import type { BarChart } from '../src/sim/report/report.js';
import { calibrate, describeMachine } from './harness/machine.js';
import type { BenchRecord } from './harness/record.js';
import { phaseEstimate } from './harness/report-overview.js';

const PAGE = 'docs/performance.md';
const BLOCK = /^```console\n\$ mete (.*)\n[^]*?^```\n(?:\n(?:\|.*\n)+)?(?:\n!\[(.*)\]\((.*)\)\n)?/gm;
const MACHINE = /^Machine: .*$/m;
const COLORS = ['#0067b0', '#d1570b', '#00875f', '#a23b8f', '#8a6d00'];

/** The warm times of a benchmark's first case. */
function chartOf(title: string, { runs }: BenchRecord): BarChart {
  const shown = runs.filter((run) => run.case === runs[0]?.case).slice(0, COLORS.length);
  const groups = (shown[0]?.measurements ?? []).map(({ metric }) => ({
    label: metric,
    bars: shown.map((run, i) => {
      return { label: run.contender, value: phaseEstimate(run, metric, 'warm')?.median ?? 0, color: COLORS[i]! };
    }),
  }));
  const key = shown.map(({ contender }, i) => ({ text: contender, color: COLORS[i]! }));
  return { kind: 'bars', title, unit: 'ms', groups, key };
}

function mete(args: readonly string[]): string {
  const stdio = ['ignore', 'pipe', 'inherit'] as const;
  return execFileSync(process.execPath, ['dist/bin/mete.js', ...args], { encoding: 'utf8', stdio: [...stdio] });
}

/** Runs the command of a block, and returns the block with its output. */
function measure(line: string, title: string | undefined, image: string | undefined): string {
  const { words } = splitLine(`${line} `);
  const block = (output: string): string => {
    const text = `${output.trimEnd()}\n`;
    const [inside, after] = text.startsWith('|') ? ['', `\n${text}`] : [text, ''];
    return `\`\`\`console\n$ mete ${line}\n${inside}\`\`\`\n${after}`;
  };
  if (title === undefined || image === undefined) return block(mete(words));
  if (words[1] === 'curves') return `${block(mete([...words, '--svg', join('docs', image)]))}\n![${title}](${image})\n`;

  const directory = mkdtempSync(join(tmpdir(), 'mete-figures-'));
  try {
    const file = join(directory, 'record.json');
    const output = mete([...words, '--json', file]);
    const record = JSON.parse(readFileSync(file, 'utf8')) as BenchRecord;
    writeFileSync(join('docs', image), barChartFile(chartOf(title, record)));
    return `${block(output)}\n![${title}](${image})\n`;
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const [word = ''] = process.argv.slice(2);
const { cpu, cpus, system } = describeMachine();
const speed = `it sorts 500,000 random doubles in ${Math.round(calibrate().sort500kMs)} ms`;
const machine = `Machine: ${cpus} × ${cpu}, ${system}, Node ${process.version}; ${speed}.`;
for (const [block, line = '', title, image] of readFileSync(PAGE, 'utf8').matchAll(BLOCK)) {
  if (word.startsWith('=') ? line !== word.slice(1) : !line.includes(word)) continue;
  console.error(`mete ${line}`);
  const measured = measure(line, title, image);
  // Written after each command, so that a later failure loses nothing.
  writeFileSync(
    PAGE,
    readFileSync(PAGE, 'utf8')
      .replace(block, () => measured)
      .replace(MACHINE, () => machine),
  );
}
