/** The help of the benchmarks, in the layout of the other commands of `mete`. */
import { plainBlocks } from '../../src/clients/cli/help/format.js';
import { CONTENDER_NAMES } from './contenders.js';

export const USAGE_LINE = 'Usage: mete bench [options] [problem...]';

const START = `${USAGE_LINE}
       npm run bench -- [options] [problem...]

run benchmarks. Without arguments: compare the C++ engine with the TypeScript
engine, in about a minute

Examples:
  mete bench                     # native against TypeScript
  mete bench --html report.html  # also from 1,000 to 1,000,000 agents
  mete bench capacity --help     # a whole master: tasks and jobs a second
  mete bench curves --help       # a whole master: latency against rate
  mete bench decline-offers --size agents=10000 --size frameworks=1000
  mete bench --agents '20*cpus:16;mem:65536' --frameworks 50
  mete bench compare before/ after/ --threshold 20%  # a gate for CI`;

const COMMON = {
  'What runs': [
    ['--list', 'list the problems; with their names or --all, also parameters and sizes'],
    ['--size NAME=V[,V…]', 'other values of a parameter, as a grid; repeatable'],
    ['--engine NAME', 'only native or typescript; default: both'],
    ['--quick', 'small sizes and few rounds; without a name or --all, one case of each problem'],
  ],
  Results: [
    ['--html FILE', 'write a report with charts, as one file'],
    ['--json FILE', 'write all measurements; -: to standard output'],
  ],
} as const;

const ALL = {
  'What runs': [
    ...COMMON['What runs'],
    ['--all', 'run all problems; this takes long. Other options also apply to all problems if none is named'],
    ['--contender NAME', `only this contender; repeatable: ${CONTENDER_NAMES.join(', ')}`],
  ],
  'Your own cluster': [
    [
      '--agents GROUP',
      "compare the engines on these agents: '20*cpus:16;mem:65536', or a number of machines of mixed sizes; " +
        'repeatable',
    ],
    ['--frameworks N', 'with --agents: the number of frameworks, which go to the roles in turn (default: 100)'],
    ['--roles N', 'with --agents: the number of roles (default: those with a quota or weight, or else 10)'],
    ['--quota ROLE=RES', "with --agents: a guarantee, as 'ads=cpus:100;mem:4096'; repeatable"],
    ['--weight ROLE=N', 'with --agents: the weight of a role; repeatable'],
    ['--size NAME=V,V…', 'with --agents: a table for each number of agents, frameworks or roles'],
    ['--role-sorter LIST', 'a table for each of these sorters: drf, hdrf, usage, random, or modules of your own'],
    ['--framework-sorter LIST', 'the same for the frameworks of a role: drf, random, or modules'],
    ['--snapshot FILE', 'compare the engines on the JSON of allocator.snapshot()'],
  ],
  Repetitions: [
    ['--warm-ups N', 'how many times each case runs before it is timed (default: 0)'],
    ['--repeats N', 'how many times each case is timed'],
    ['--processes N', 'how many processes each contender gets, in turn (default: 1; 3 if no problem is named)'],
  ],
  'Other comparisons': [
    [
      '--budgets',
      'check that ratios of times stay within their recorded limits. Unless other options select what runs, only sizes and ' +
        'contenders with budgets run. Exit code 1 if none can be checked',
    ],
    [
      '--peers',
      'compare calls, command-tasks or submissions with other programs, such as Ray, instead. They are installed ' +
        "in a temporary directory, or kept in METE_PEERS_DIR; needs Linux, Python and Debian's apt-get",
    ],
    [
      '--against COMMIT',
      'with npm run bench: build that commit, and run the main benchmarks or the named problems alternately on both ' +
        'versions; load names the three paths of a master under load. Takes only --quick and --repeats. Exit code 1 ' +
        'for a regression',
    ],
  ],
  Results: COMMON.Results,
} as const;

const NOTES = `Each contender runs in its own process, and their offers are compared before any
time is shown. Steps that change the state are timed around the public call, the
others by tinybench. A figure is the median. Mesos' figures were recorded in
another run, on another machine.

The exit code is 1 if offers differ, a run fails or a budget is exceeded, and 64
for an invalid command line. After Ctrl-C, the finished cases are reported.`;

export function benchHelp(isBrief: boolean): string {
  const end = isBrief
    ? ['mete bench --help lists all options.']
    : ['All options\n===========', ...plainBlocks(ALL), NOTES];
  return [START, ...plainBlocks(COMMON), ...end].join('\n\n');
}
