/** The command line of the benchmarks. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import { MeteError } from '../../src/base/errors.js';
import { ENGINE_NOTE } from '../../src/daemon/settings/sorters.js';
import { type ClusterFlags, readCluster } from '../allocator/own-cluster/description.js';
import { ownCluster } from '../allocator/own-cluster/scenario.js';
import { sweepCases } from '../allocator/own-cluster/sweep.js';
import { readBudgets } from './budgets.js';
import { CONTENDER_NAMES, CONTENDERS } from './contenders.js';
import { benchHelp } from './help.js';
import { type ContenderName, type Problem, type Scale, type Size, sizeText } from './problem.js';

export interface BenchOptions {
  readonly problems: readonly Problem[];
  /** Whether no problem was selected: the first one is shown as one table, with progress. */
  readonly isOverview: boolean;
  /** Whether only the main case of each problem runs, so that `--quick` alone ends within minutes. */
  readonly isSurvey: boolean;
  readonly scale: Scale;
  readonly contenders: readonly ContenderName[];
  /** Whether contenders were selected by name or engine, so that an unavailable one is a failure. */
  readonly requiresAll: boolean;
  /** Parameter values that override those of the sizes; empty: no overrides. */
  readonly values: ReadonlyMap<string, readonly string[]>;
  readonly warmUps: number;
  readonly repeats: number | null;
  readonly processes: number | null;
  /** The cluster that the user has described; null: none. */
  readonly cluster: unknown;
  readonly budgets: boolean;
  /** Whether only cases and contenders with budgets run. */
  readonly budgetsOnly: boolean;
  readonly json: string | null;
  readonly html: string | null;
}

/** The parsed command line: a text to print, an error, problems to compare with peers, or benchmarks to run. */
export type Request =
  | { readonly text: string }
  | { readonly wrong: string }
  | { readonly peersOf: readonly Problem[] }
  | { readonly options: BenchOptions };

const ENGINES = ['both', 'native', 'typescript'];

const FLAGS = {
  all: { type: 'boolean', default: false },
  list: { type: 'boolean', default: false },
  quick: { type: 'boolean', default: false },
  engine: { type: 'string' },
  contender: { type: 'string', multiple: true, default: [] as string[] },
  size: { type: 'string', multiple: true, default: [] as string[] },
  'warm-ups': { type: 'string', default: '0' },
  repeats: { type: 'string' },
  processes: { type: 'string' },
  agents: { type: 'string', multiple: true, default: [] as string[] },
  frameworks: { type: 'string' },
  roles: { type: 'string' },
  quota: { type: 'string', multiple: true, default: [] as string[] },
  weight: { type: 'string', multiple: true, default: [] as string[] },
  'role-sorter': { type: 'string' },
  'framework-sorter': { type: 'string' },
  snapshot: { type: 'string' },
  budgets: { type: 'boolean', default: false },
  peers: { type: 'boolean', default: false },
  against: { type: 'string' },
  json: { type: 'string' },
  html: { type: 'string' },
  help: { type: 'boolean', short: 'h', default: false },
} satisfies ParseArgsConfig['options'];

/** Parses a command line. */
export function readOptions(args: readonly string[], all: readonly Problem[]): Request {
  let parsed;
  try {
    parsed = parseArgs({ args: [...args], allowPositionals: true, tokens: true, options: FLAGS });
  } catch (error) {
    return { wrong: error instanceof Error ? error.message : String(error) };
  }
  const { values, positionals, tokens } = parsed;
  if (values.help) return { text: benchHelp(!args.includes('--help')) };
  if (values.against !== undefined) return { wrong: '--against: it needs a clone of mete; use npm run bench there' };
  const unknown = positionals.find((name) => !all.some((problem) => problem.name === name));
  if (unknown !== undefined) return { wrong: `unknown problem ${unknown}; --list shows all` };
  let cluster;
  try {
    cluster = ownProblem(values);
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return { wrong: error.message };
  }
  if (typeof cluster === 'string') return { wrong: cluster };
  if (cluster !== null && (positionals.length > 0 || values.all || values.budgets || values.peers)) {
    return {
      wrong: '--agents and --snapshot replace the problems: remove their names, --all, --budgets and --peers',
    };
  }
  const isChosen = positionals.length + values.contender.length + values.size.length > 0 || values.engine !== undefined;
  const budgetsOnly = values.budgets && !isChosen;
  const isOverview =
    cluster !== null ||
    tokens.every((token) => token.kind === 'option' && ['json', 'html', 'processes'].includes(token.name));
  const problems = (cluster === null ? all : [cluster.problem]).filter((problem) => {
    if (cluster !== null) return true;
    if (isOverview) return problem.name === 'overview' || (problem.name === 'growth' && values.html !== undefined);
    if (budgetsOnly) return readBudgets(problem).length > 0;
    return positionals.length === 0 || positionals.includes(problem.name);
  });
  if (values.peers) {
    const peersOf = problems.filter(({ comparePeers }) => comparePeers !== undefined);
    if (peersOf.length > 0) return { peersOf };
    return { wrong: '--peers: only calls, command-tasks and submissions have peers' };
  }
  if (values.list) {
    const isDetailed = positionals.length > 0 || values.all || cluster !== null;
    return { text: isDetailed ? problems.map(describeProblem).join('\n\n') : listProblems(problems) };
  }
  const contenders = contendersOf(values.engine, values.contender);
  if (typeof contenders === 'string') return { wrong: contenders };
  if (!problems.some((problem) => contenders.some((name) => name in problem.contenders))) {
    const possible = new Set(problems.flatMap((problem) => Object.keys(problem.contenders)));
    return { wrong: `--engine and --contender leave nothing to run; choose among ${[...possible].join(', ')}` };
  }
  if (
    cluster?.problem.scales.default.some((one) => one.contenders !== undefined) &&
    !contenders.includes('typescript')
  ) {
    return { wrong: `${ENGINE_NOTE}: remove --engine and --contender` };
  }
  if (values.size.length > 0 && positionals.length === 0 && problems.length > 1) {
    return { wrong: `--size ${values.size[0]}: name the problem, such as overview; --list shows all` };
  }
  const sizes = valuesOf(cluster === null ? values.size : [], problems);
  if (typeof sizes === 'string') return { wrong: sizes };
  const [repeats = null, processes = null] = [values.repeats, values.processes].map((text) =>
    text === undefined ? null : Number(text),
  );
  for (const [flag, count] of Object.entries({ repeats, processes })) {
    if (count !== null && !(Number.isInteger(count) && count > 0))
      return { wrong: `--${flag}: write a whole number above 0` };
  }
  const warmUps = Number(values['warm-ups']);
  if (values['warm-ups'] === '' || !Number.isInteger(warmUps) || warmUps < 0) {
    return { wrong: '--warm-ups: write a whole number, 0 or more' };
  }
  return {
    options: {
      problems,
      isOverview,
      isSurvey: values.quick && cluster === null && positionals.length === 0 && !values.all && !values.budgets,
      scale: values.quick ? 'quick' : 'default',
      contenders: isOverview ? contenders.filter((name) => name === 'native' || name === 'typescript') : contenders,
      requiresAll: (values.engine ?? 'both') !== 'both' || values.contender.length > 0,
      values: sizes,
      warmUps,
      repeats,
      processes,
      cluster: cluster?.input ?? null,
      budgets: values.budgets,
      budgetsOnly,
      json: values.json ?? null,
      html: values.html ?? null,
    },
  };
}

/** The problem of the user's cluster, or an error; null if the flags describe none. Throws MeteError. */
function ownProblem(flags: ClusterFlags): { readonly problem: Problem; readonly input: unknown } | string | null {
  const cluster = readCluster(flags);
  if (cluster === null) return null;

  const values = valuesOf(flags.size, [ownCluster([{ name: 'own', ...cluster }])]);
  if (typeof values === 'string') return values;
  return { problem: ownCluster(sweepCases(flags, gridOf({}, values))), input: cluster.input };
}

/** The selected contenders, or an error. */
function contendersOf(engine: string | undefined, named: readonly string[]): readonly ContenderName[] | string {
  if (engine !== undefined && !ENGINES.includes(engine)) return `--engine ${engine}: use one of ${ENGINES.join(', ')}`;
  const unknown = named.find((name) => !Object.hasOwn(CONTENDERS, name));
  if (unknown !== undefined) return `--contender ${unknown}: use one of ${CONTENDER_NAMES.join(', ')}`;
  return CONTENDER_NAMES.filter((name) => {
    const wanted = engine === undefined || engine === 'both' || CONTENDERS[name].engine === engine;
    return wanted && (named.length === 0 || named.includes(name));
  });
}

/** What a parameter takes, or null if the value is valid. Words must be among those of the problem's own sizes. */
function expectedInstead({ scales, patterns, parameters }: Problem, name: string, value: string): string | null {
  if (typeof scales.default[0]!.size[name] === 'number') {
    return Number.isInteger(Number(value)) && Number(value) > 0 ? null : 'a whole number above 0';
  }
  const pattern = patterns?.[name];
  if (pattern !== undefined) return pattern.test(value) ? null : parameters[name]!;
  const words = new Set(Object.values(scales).flatMap((cases) => cases.map(({ size }) => size[name])));
  return words.has(value) ? null : `one of ${[...words].join(', ')}`;
}

/** Values by parameter, or an error. */
function valuesOf(given: readonly string[], problems: readonly Problem[]): ReadonlyMap<string, string[]> | string {
  const values = new Map<string, string[]>();
  for (const text of given) {
    const [name, list] = text.split('=', 2);
    if (name === undefined || list === undefined || list === '') return `--size ${text}: write NAME=VALUE[,VALUE…]`;
    const unknown = problems.find((problem) => !Object.hasOwn(problem.parameters, name));
    if (unknown !== undefined) {
      return `--size ${text}: ${unknown.name} has the parameters ${Object.keys(unknown.parameters).join(', ')}`;
    }
    values.set(name, [...(values.get(name) ?? []), ...list.split(',')]);
  }
  for (const [name, list] of values) {
    for (const problem of problems) {
      for (const value of list) {
        const expected = expectedInstead(problem, name, value);
        if (expected !== null) return `--size ${name}=${value}: write ${expected}`;
      }
    }
  }
  return values;
}

/** All combinations of the given values, based on `base`. */
export function gridOf(base: Size, values: ReadonlyMap<string, readonly string[]>): Size[] {
  let grid: Size[] = [base];
  for (const [name, list] of values) {
    const isNumber = typeof base[name] === 'number';
    grid = grid.flatMap((size) => list.map((value) => ({ ...size, [name]: isNumber ? Number(value) : value })));
  }
  return grid;
}

function listProblems(problems: readonly Problem[]): string {
  const width = Math.max(...problems.map(({ name }) => name.length));
  const lines = problems.map(({ name, title }) => `${name.padEnd(width)}  ${title}`);
  return [...lines, '', 'mete bench PROBLEM --list shows its parameters, steps and sizes.'].join('\n');
}

function describeProblem(problem: Problem): string {
  const lines = [`${problem.name}: ${problem.title}`, `  ${problem.shape}`];
  for (const [name, meaning] of Object.entries(problem.parameters)) lines.push(`  parameter ${name}: ${meaning}`);
  for (const [name, { title }] of Object.entries(problem.metrics)) lines.push(`  step ${name}: ${title}`);
  lines.push(`  contenders: ${Object.keys(problem.contenders).join(', ')}`);
  for (const scale of ['default', 'quick'] as const) {
    for (const { name, size } of problem.scales[scale]) {
      lines.push(`  size ${name}${scale === 'quick' ? ' with --quick' : ''}: ${sizeText(size)}`);
    }
  }
  return lines.join('\n');
}
