/** The command lines of `mete bench capacity` and `mete bench curves`. */
import { parseArgs } from 'node:util';
import { errorMessage, invalid } from '../../src/base/errors.js';
import { checkResultFiles } from '../../src/clients/cli/result-files.js';
import { type Contender, CONTENDERS, type Path, PATHS, ratesFrom } from './paths.js';

export type Command = 'capacity' | 'curves';

const SHARED_HELP = `  --json FILE          write every run; -: to standard output
  --peers              also run Kubernetes; micromamba installs it
  --path NAME,…        of ${PATHS.map(({ name }) => name).join(', ')}; default: all
  --contender NAME,…   of ${Object.keys(CONTENDERS).join(', ')}
  --agents N           default: those of each path`;

const CAPACITY_HELP = `Usage: mete bench capacity [options]

measure how much work a whole master starts, and its latency at a fixed rate,
beside a bare relay and Kubernetes. It takes minutes, and needs a quiet machine

Options:
${SHARED_HELP}
  --in-flight N        tasks submitted and not started; default: by path
  --rate N             per second, for the latencies; default: by path
  --repeats N          turns of each contender; default: 3
  --seconds N          of each turn; default: 3`;

const CURVES_HELP = `Usage: mete bench curves [options]

measure latency against rate on a whole master, with both engines, beside a bare
relay and Kubernetes. It takes up to an hour, and needs a quiet machine

Options:
${SHARED_HELP}
  --svg FILE           draw the curves
  --rate N             the first rate, per second; default: that of each path
  --steps N            rates, each twice the one before; default: 6, for jobs 7
  --repeats N          runs of each contender; default: 3
  --seconds N          of each step; default: 5`;

export const COMMANDS = {
  capacity: { help: CAPACITY_HELP, lacks: ['svg', 'steps'], seconds: '3', contender: 'native,relay' },
  curves: { help: CURVES_HELP, lacks: ['in-flight'], seconds: '5', contender: 'native,typescript,relay' },
} as const;

export interface CurveOptions {
  readonly paths: readonly Path[];
  readonly contenders: readonly Contender[];
  readonly repeats: number;
  readonly stepMs: number;
  readonly svg: string | undefined;
  readonly json: string | undefined;
}

const TEXT = { type: 'string' } as const;
const FLAGS = {
  svg: TEXT,
  json: TEXT,
  path: TEXT,
  contender: TEXT,
  rate: TEXT,
  steps: TEXT,
  'in-flight': TEXT,
  agents: TEXT,
  repeats: TEXT,
  seconds: TEXT,
  peers: { type: 'boolean' },
} as const;

/** The last rate is then half a million times the first. */
const MAX_STEPS = 20;

function countOf(flag: string, text: string, most = 999_999): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= most) return Number(text);
  throw invalid(flag, text, `it is not a whole number from 1 to ${most}`, 'write only its digits');
}

function namesOf<Name extends string>(flag: string, text: string, known: readonly Name[]): Name[] {
  const given = text.split(',');
  const unknown = given.find((name) => !known.includes(name as Name));
  if (unknown !== undefined) throw invalid(flag, unknown, 'unknown name', `use some of ${known.join(',')}`);
  return known.filter((name) => given.includes(name));
}

function flagsIn(
  args: readonly string[],
  command: Command,
): ReturnType<typeof parseArgs<{ options: typeof FLAGS }>>['values'] {
  try {
    const { values } = parseArgs({ args: [...args], options: FLAGS });
    const foreign = COMMANDS[command].lacks.find((name) => name in values);
    if (foreign !== undefined) throw new Error(`Unknown option '--${foreign}'`);
    return values;
  } catch (error) {
    throw invalid('options', args.join(' '), errorMessage(error), `see mete bench ${command} --help`);
  }
}

/** Throws MeteError INVALID_ARGUMENT. */
export function readCurveOptions(args: readonly string[], command: Command = 'curves'): CurveOptions {
  const flags = flagsIn(args, command);
  const { svg, json, agents, rate, steps, repeats = '3', 'in-flight': inFlight } = flags;
  const { seconds = COMMANDS[command].seconds, contender = COMMANDS[command].contender } = flags;
  checkResultFiles({ svg, json });

  const allNames = PATHS.map(({ name }) => name);
  const names = flags.path === undefined ? allNames : namesOf('--path', flags.path, allNames);
  const paths = PATHS.filter(({ name }) => names.includes(name)).map((path) => ({
    ...path,
    agents: agents === undefined ? path.agents : countOf('--agents', agents),
    inFlight: inFlight === undefined ? path.inFlight : countOf('--in-flight', inFlight),
    openRate: rate === undefined ? path.openRate : countOf('--rate', rate),
    rates: ratesFrom(
      rate === undefined ? path.rates[0]! : countOf('--rate', rate),
      steps === undefined ? path.rates.length : countOf('--steps', steps, MAX_STEPS),
    ),
  }));

  const wanted = flags.peers === true ? `${contender},kubernetes` : contender;
  const contenders = namesOf('--contender', wanted, Object.keys(CONTENDERS) as Contender[]);
  if (contenders.includes('kubernetes') && !names.includes('jobs')) {
    throw invalid('--path', flags.path, 'Kubernetes runs only on the path jobs', 'add jobs, or run without Kubernetes');
  }
  return {
    paths,
    contenders,
    repeats: countOf('--repeats', repeats),
    stepMs: 1000 * countOf('--seconds', seconds),
    svg,
    json,
  };
}
