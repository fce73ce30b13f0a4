/** The parts of the README that are made from the stored results: its table, and the first lines of `mete bench`. */
import { valueText } from '../../src/charts/units.js';
import type { LoadResult } from '../../src/sim/load/result.js';
import clusterInUse from '../allocator/cluster-in-use/scenario.js';
import overview from '../allocator/overview/scenario.js';
import { capacityOf, rateText } from '../curves/capacity.js';
import type { CurveRecord } from '../curves/points.js';
import { shortDuration } from '../harness/numbers.js';
import type { BenchRecord } from '../harness/record.js';
import { caseText } from '../harness/report-text.js';
import { figuresOf, gainIn, gainTextIn } from '../harness/rows.js';
import { resultsOf } from './measurements.js';
import { masterSavingText, runsOf, steadyFigure } from './tables.js';

/** Some paths of `mete bench capacity`, in words that need no introduction. */
const PATH_TITLES = {
  bulk: 'equal tasks in batches',
  single: 'different tasks, one at a time',
  jobs: 'jobs stored on disk',
};

function libraryRow(): string[] {
  const runs = runsOf('in-use').filter((run) => run.case === 'ports');
  const row = figuresOf(clusterInUse, runs).mainRows[0]!;
  const [native, typescript] = row.cells.map((cell) => shortDuration(cell!.median));

  return [
    'How much faster is C++ in the allocator, used as a library?',
    `a round on ${valueText(Number(runs[0]!.size['agents']), '')} agents, with tasks of many sizes`,
    `**${gainTextIn(row, gainIn(row)!)}**: ${native} instead of ${typescript}`,
  ];
}

function masterRow(): string[] {
  const { agents } = resultsOf<LoadResult>('master-declines')[0]!.setup.parameters;
  const [native, typescript] = (['master-declines', 'master-declines-typescript'] as const).map((name) =>
    shortDuration(steadyFigure(name, 'masterOfferMs').median),
  );

  return [
    'How much CPU time does C++ save a master with TLS?',
    `an offer that a framework declines, with ${valueText(Number(agents), '')} agents`,
    `**${masterSavingText('master-declines')}**: ${native} instead of ${typescript}`,
  ];
}

function capacityRows(): string[][] {
  const { runs, paths } = resultsOf<CurveRecord>('capacity')[0]!;

  return Object.entries(PATH_TITLES).map(([name, title], at) => {
    const { agents } = paths.find((path) => path.name === name)!;
    const capacity = capacityOf(runs.filter(({ path, contender }) => path === name && contender === 'native'))!;
    return [
      at === 0 ? 'How much work does one master start, with TLS?' : '',
      `${title}, on ${valueText(agents, '')} agents`,
      `**${rateText(capacity)} a second**`,
    ];
  });
}

function machinesText(): string {
  const { cpus, model } = resultsOf<LoadResult>('master-declines')[0]!.machine;
  const others = (['in-use', 'engines', 'capacity'] as const).map(
    (name) => resultsOf<BenchRecord>(name)[0]!.machine.cpu,
  );
  return `Measured on ${cpus} virtual cores (${[...new Set([...others, model])].join('; ')}), which simulated agents share.`;
}

function headline(): string {
  const rows = [
    ['question', 'measured for', 'answer'],
    ['---', '---', '---'],
    libraryRow(),
    masterRow(),
    ...capacityRows(),
  ];
  return [...rows.map((cells) => `| ${cells.join(' | ')} |`), '', machinesText()].join('\n');
}

/** The answer, as a terminal shows it. */
function benchOutput(): string {
  const layout = { terminal: { isTerminal: true, columns: 80 }, isOverview: true, isTitleFirst: false };
  const [answer] = caseText(overview, overview.scales.default[0]!, runsOf('engines'), layout).split('\n\n');
  return ['```console', '$ mete bench', answer, '…', '```'].join('\n');
}

/** By the name in the README's comment. */
export const HEADLINE_PARTS: Readonly<Record<string, () => string>> = { headline, benchOutput };
