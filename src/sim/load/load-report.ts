/** The result of a load test as a report with charts, and its facts as text. */
import { capitalized } from '../../base/capitalized.js';
import { counted } from '../../base/counted.js';
import { workText } from '../../master/core/preemption/text.js';
import type { LineChart, Part, Point, Report, Section, Series } from '../report/report.js';
import { valueText } from '../../charts/units.js';
import { countAgents } from '../workloads/model/amounts.js';
import { faultOf, loadAnswer } from './answer.js';
import { figureTitle, LATENCY_TITLES } from './figure-titles.js';
import { type Figure, FIGURE_NAMES } from './figures.js';
import { LATENCIES, type Latency, LATENCY_NAMES } from './histograms.js';
import { jobFacts } from './jobs/job-figures.js';
import { lackText } from './lack-advice.js';
import { sorterFacts } from './master-sorters.js';
import { agentGroupsOf } from './mixed-workload.js';
import { parameterInWords } from './parameter-words.js';
import { rampFacts, rampParts } from './ramp.js';
import { readSections } from './read-figures.js';
import type { LoadResult } from './result.js';
import { loadKindOf } from './scenarios.js';
import { isLimited, OUTCOME_TEXTS, utilizationText, verdictText } from './verdict.js';

type Lines = readonly (readonly [figure: string, name: string])[];

interface Chart {
  readonly title: string;
  readonly unit: string;
  readonly lines: Lines;
}

const WORK: readonly Chart[] = [
  {
    title: 'Tasks per second',
    unit: 'tasks/s',
    lines: [
      ['submittedPerSecond', 'submitted'],
      ['launchesPerSecond', 'launched'],
      ['endsPerSecond', 'ended'],
    ],
  },
  {
    title: 'Tasks',
    unit: '',
    lines: [
      ['liveTasks', 'launched, not ended'],
      ['waitingTasks', 'waiting for an offer'],
    ],
  },
];

const MASTER: readonly Chart[] = [
  {
    title: 'CPUs used',
    unit: 'cpus',
    lines: [
      ['masterCpus', 'master'],
      ['generatorCpus', 'generator'],
    ],
  },
  { title: 'Cluster utilization', unit: 'share', lines: [['clusterUse', 'cpus or memory']] },
  {
    title: 'Memory',
    unit: 'bytes',
    lines: [
      ['masterRssBytes', 'master'],
      ['generatorRssBytes', 'generator'],
    ],
  },
  {
    title: 'Event loop and allocations',
    unit: 'ms',
    lines: [
      ['masterLoopDelayMs', 'event loop delay, maximum'],
      ['generatorPauseMs', 'pause of the generator, maximum'],
      ['allocationMs', 'allocation cycle, p99'],
    ],
  },
  { title: 'Events queued in the master', unit: '', lines: [['masterQueue', 'events']] },
  { title: 'Messages per second', unit: 'messages/s', lines: [['messagesPerSecond', 'in and out']] },
  {
    title: 'Registered agents and frameworks',
    unit: '',
    lines: [
      ['agents', 'agents'],
      ['frameworks', 'frameworks'],
    ],
  },
];

export function pointsOf({ rows }: LoadResult, figures: readonly string[]): Point[] {
  const shown = rows.filter(({ phase }) => phase !== 'joining' && phase !== 'preparing');
  return shown.map(({ atMs, figures: row }) => [atMs, ...figures.map((name) => row[name] ?? null)]);
}

function lineChart(result: LoadResult, { title, unit, lines }: Chart): LineChart {
  const series = lines.map(([figure, name]): Series => ({ name, points: pointsOf(result, [figure]) }));
  return { kind: 'lines', title, unit, series, marks: marksOf(result) };
}

function marksOf({ marks, events = [], setup }: LoadResult): NonNullable<LineChart['marks']> {
  const { warmUpMs } = setup.parameters;
  const warm = warmUpMs > 0 ? [{ at: warmUpMs, text: 'end of warm-up' }] : [];
  return [...warm, ...[...marks, ...events].map(({ atMs, text }) => ({ at: atMs, text }))];
}

function latencyCharts(result: LoadResult): LineChart[] {
  const levels = ['p50', 'p90', 'p99'];
  return LATENCY_NAMES.filter((name) => result.latencies[name] !== undefined).map((name) => {
    const points = pointsOf(
      result,
      levels.map((level) => `${name}.${level}`),
    );
    const title = capitalized(LATENCY_TITLES[name]);
    const series = [{ name: title, levels, points }];
    return { kind: 'lines', title, unit: 'ms', scale: 'log', series, marks: marksOf(result) };
  });
}

/** What was measured, for pages and terminals. */
export function factsOf(result: LoadResult): [name: string, value: string][] {
  const { memory, steady } = result;
  const figure = (name: string): string => valueText(steady[name] ?? NaN, FIGURE_NAMES.get(name)!.unit);
  const { unfinishedTasks = 0 } = result;
  const latency = (name: Latency): string => {
    const isBound = unfinishedTasks > 0 && steady[`${name}.p50`] !== undefined;
    return `${isBound ? 'at least ' : ''}${figure(`${name}.p50`)}, ${figure(`${name}.p99`)}`;
  };
  const facts: [string, string][] = [
    ...rampFacts(result),
    ...verdictFacts(result),
    ...(result.events ?? []).map(({ atMs, text }): [string, string] => [`event at ${valueText(atMs, 'ms')}`, text]),
    ...makespanFacts(result),
    ...jobFacts(result.jobs, steady),
    ['tasks submitted', figure('submittedPerSecond')],
    ['tasks ended', figure('endsPerSecond')],
    ['tasks launched', figure('launchesPerSecond')],
    ['offer latency p50, p99', latency('offerLatencyMs')],
    ['task latency p50, p99', latency('taskLatencyMs')],
    ['CPU time per task', `master ${figure('masterTaskMs')}, generator ${figure('generatorTaskMs')}`],
    ['CPUs used', `master ${figure('masterCpus')}, generator ${figure('generatorCpus')}`],
    ['longest pause of master', figure('masterPauseMs')],
    ['longest generator pause', figure('generatorPauseMs')],
    ['master memory', figure('masterRssBytes')],
  ];
  const { bytesPerAgent, bytesPerTask } = memory;
  if (bytesPerAgent !== null) facts.push(['master memory per agent', valueText(bytesPerAgent, 'bytes')]);
  if (bytesPerTask !== null) facts.push(['master memory per task', valueText(bytesPerTask, 'bytes')]);
  if (steady['probeLatencyMs.p50'] !== undefined) {
    facts.push(['probe latency p50, p99', latency('probeLatencyMs')]);
  }
  if (steady['submitLatencyMs.p50'] !== undefined) facts.push(['submit latency p50, p99', latency('submitLatencyMs')]);
  if (steady['offersPerSecond'] !== undefined) {
    facts.push(['offers', figure('offersPerSecond')], ['offers per task', figure('offersPerTask')]);
  }
  facts.push(...unfinishedFacts(result), ...failoverFacts(result));
  return [...facts, ...turnoverFacts(result), ...preemptionFacts(result)];
}

/** What ran, and where. */
export function conditionsOf(result: LoadResult): [name: string, value: string][] {
  const { machine, master, processes, startedAt, program } = result;
  return [
    ...settingFacts(result),
    ...loadFacts(result),
    ...sorterFacts(result.sorters),
    ['master', `${masterText(master)}, ${master.engine} engine, ${master.transport ?? 'unknown'} transport`],
    ['generator', `${counted(processes, 'process', 'processes')}, API ${apiText(result)}`],
    ['machine', `${machineText(result)}, load before ${machine.load.toFixed(1)}`],
    ['when', `${startedAt}, mete ${program}`],
  ];
}

/** What ran. */
function loadFacts({ setup, rows, objective }: LoadResult): [name: string, value: string][] {
  const { rate, growth, stepMs, warmUpMs, durationMs } = setup.parameters;
  const agents = counted(countAgents(agentGroupsOf(setup.parameters)), 'agent');
  const growing = growth === 1 ? '' : `, times ${growth} every ${valueText(stepMs, 'ms')}`;
  const hasRate = rate > 0 && (objective !== undefined || loadKindOf(setup) === 'rate');
  const drainingMs = rows.find(({ phase }) => phase === 'draining')?.atMs ?? rows.at(-1)?.atMs ?? 0;
  // Rows are a second apart, so the planned duration is more exact if the test has reached it.
  const isAsPlanned = durationMs > 0 && Math.abs(drainingMs - durationMs) < 1500;
  const duration = isAsPlanned ? valueText(durationMs, 'ms') : `about ${valueText(Math.max(0, drainingMs), 'ms')}`;
  return [
    ['scenario', `${setup.scenario}, ${agents}`],
    ['requested rate', hasRate ? `${valueText(rate, 'tasks/s')}${growing}` : 'as the workload submits'],
    ['duration', `${duration}${warmUpMs > 0 ? `, with a warm-up of ${valueText(warmUpMs, 'ms')}` : ''}`],
  ];
}

/** Tasks without a final latency. If the check at the end has passed, the test itself has ended them early. */
function unfinishedFacts(result: LoadResult): [name: string, value: string][] {
  const { unfinishedTasks = 0, jobs } = result;
  if (unfinishedTasks === 0) return [];

  const tasks = `${counted(unfinishedTasks, 'task')}; they count with their wait so far`;
  if (faultOf(result) !== null) return [['unfinished', tasks]];
  return [
    ['open at end of measuring', tasks],
    ['these were then', `${jobs === undefined ? 'withdrawn' : 'ended early or withdrawn'} by the test, not lost`],
  ];
}

/** What a bare outcome would hide. */
function reservationText({ isCut, events = [], verdict }: LoadResult): string {
  if (verdict?.outcome === 'master' && events.length > 0) return ', which was away; this does not show its capacity';
  if (verdict?.outcome !== 'held') return '';

  if (isCut) return ' until the test was interrupted';
  return events.length === 0 ? '' : ', except while the master was away';
}

function verdictFacts(result: LoadResult): [name: string, value: string][] {
  const { verdict, steady, processes, waitReason } = result;
  if (verdict === undefined) return [];

  const reason: [string, string][] = waitReason === undefined ? [] : [['why tasks wait', waitReason]];
  const { outcome, backlog, lacks } = verdict;
  if (lacks !== undefined) {
    const hint = lackText(lacks, result);
    return [['verdict', OUTCOME_TEXTS[outcome]], ['why', hint], ...reason];
  }
  if (outcome === 'inconclusive') return [['verdict', OUTCOME_TEXTS[outcome]]];

  const outcomeText = OUTCOME_TEXTS[outcome] + reservationText(result);
  return [
    ['verdict', verdictText(verdict, outcomeText)],
    ...reason,
    ['backlog', `from ${valueText(backlog.first, '')} to ${valueText(backlog.last, 'tasks')}`],
    ['utilization', utilizationText(steady, processes)],
  ];
}

export function apiText({ api, awaitsResponses, jobs }: LoadResult): string {
  if (jobs !== undefined) return 'of jobs';
  return awaitsResponses === true ? `${api}, one call at a time` : api;
}

function makespanFacts({ makespanMs, counts }: LoadResult): [name: string, value: string][] {
  if (makespanMs === undefined) return [];
  return [['all tasks ended after', `${valueText(makespanMs, 'ms')}, ${counts.ended} tasks`]];
}

function turnoverFacts({ counts }: LoadResult): [name: string, value: string][] {
  const { agentsLeft = 0, frameworksLeft = 0, lost } = counts; // absent in results of earlier versions
  if (agentsLeft + frameworksLeft === 0) return [];
  return [
    ['replaced', `${agentsLeft} agents, ${frameworksLeft} frameworks`],
    ['lost and relaunched', `${lost} tasks`],
  ];
}

function preemptionFacts({ lostWork }: LoadResult): [name: string, value: string][] {
  if (lostWork === undefined) return [];
  return [['preempted', `${lostWork.tasks} tasks, ${workText('cpu', lostWork.cpuSeconds)} lost`]];
}

function settingFacts({ setup }: LoadResult): [name: string, value: string][] {
  const {
    parameters: { masterFlag },
    trace,
  } = setup;
  return [
    ...(trace === undefined ? [] : [['trace', trace.files.join(', ')] as [string, string]]),
    ...(masterFlag === undefined ? [] : [['master settings', masterFlag.join(', ')] as [string, string]]),
  ];
}

/** Events after the kill of the master; with leader election also the session timeout, which is a part of them. */
function failoverFacts({ marks, master: { elected } }: LoadResult): [name: string, value: string][] {
  const [killed, ...later] = marks;
  if (killed === undefined) return [];
  const facts = later.map(({ atMs, text }): [string, string] => {
    return [text, `${valueText(atMs - killed.atMs, 'ms')} after the kill`];
  });
  if (elected === undefined) return facts;
  return [['session timeout', valueText(elected.sessionTimeoutMs, 'ms')], ...facts];
}

export function machineText({ machine: { cpus, model, node } }: LoadResult): string {
  return `${cpus} × ${model}, Node ${node}`;
}

export function masterText({ isOwn, address, elected }: LoadResult['master']): string {
  if (!isOwn) return address;
  return elected === undefined ? 'started for the test' : `${elected.from} started for the test, with leader election`;
}

const AGGREGATE_TEXTS: Readonly<Record<NonNullable<Figure['over']>, string>> = {
  mean: ', mean',
  most: ', maximum',
  late: ', mean of the second half',
};

function steadyTable({ steady }: LoadResult): Part {
  const known = [...FIGURE_NAMES].filter(([name]) => steady[name] !== undefined);
  const rows = known.map(([name, { about, unit, over }]) => {
    const description = `${about}${over === undefined ? '' : AGGREGATE_TEXTS[over]}`;
    return [
      { value: figureTitle(name), hint: `in --until and --json: ${name}` },
      valueText(steady[name]!, unit),
      description,
    ];
  });
  const columns = [{ title: 'figure' }, { title: 'value' }, { title: 'description', text: true }];
  return { kind: 'table', columns, rows };
}

function endCheck(result: LoadResult): Part {
  const fault = faultOf(result);
  if (fault !== null) return { kind: 'text', tone: 'bad', text: fault };
  const text = `Nothing lost: ${result.counts.ended} tasks ended exactly once, and the master has none left.`;
  return { kind: 'text', text };
}

export function loadReport(result: LoadResult): Report {
  const { scenario, parameters, seed } = result.setup;
  const given = Object.entries(parameters).map(([name, value]) => parameterInWords(name, value));
  const settings: Part = {
    kind: 'table',
    columns: [{ title: 'parameter' }, { title: 'value', text: true }],
    rows: [...given, ['seed', String(seed)]],
  };
  const work = WORK.map((chart) => lineChart(result, chart));
  const latencies = latencyCharts(result);
  const ramp = rampParts(result);

  // A test that fell behind shows that in its rates; one that kept up has its news in the latency.
  const hasKeptUp = result.verdict !== undefined && !isLimited(result.verdict) && result.marks.length === 0;
  const ofTasks = latencies.find(({ title }) => title === capitalized(LATENCY_TITLES.taskLatencyMs));
  const chart = ramp?.chart ?? (hasKeptUp ? ofTasks : undefined) ?? work[0];
  const without = (charts: readonly LineChart[]): LineChart[] => charts.filter((other) => other !== chart);

  const sections: Section[] = [
    ...(ramp === null ? [] : [ramp.section]),
    { title: 'Figures', parts: [{ kind: 'facts', facts: factsOf(result) }, endCheck(result)] },
    ...readSections(result),
    { title: 'Throughput', parts: without(work) },
    {
      title: 'Latencies',
      about: LATENCY_NAMES.map((name) => `${capitalized(LATENCY_TITLES[name])}: ${LATENCIES[name]}.`).join(' '),
      parts: without(latencies),
    },
    { title: 'Master and generator', parts: MASTER.map((one) => lineChart(result, one)) },
    { title: 'Steady state', parts: [steadyTable(result)] },
    { title: 'Settings and machine', parts: [{ kind: 'facts', facts: conditionsOf(result) }, settings] },
  ];
  return { title: `Load test: ${scenario}`, answer: loadAnswer(result), chart, sections };
}
