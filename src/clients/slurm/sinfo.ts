/** sinfo: lists partitions and nodes. Nodes share a row if they agree in all fields that are not sums or lists. */
import { connect } from './cluster.js';
import type { SlurmCommand } from './command.js';
import { refused } from './errors.js';
import { columnsOf, type Field, printRows, sortRows } from './formats.js';
import { compressHosts, expandHosts } from './hostlist.js';
import {
  allPartitions,
  DEFAULT_PARTITION,
  featuresOf,
  type Node,
  partitionsOf,
  printGres,
  readNodes,
} from './nodes.js';
import type { Options } from './options.js';
import { SINFO_OPTIONS, SINFO_VARIABLES } from './sinfo-options.js';

interface Row {
  readonly partition: string;
  readonly nodes: readonly Node[];
}

const SHORT_STATES: Readonly<Record<Node['state'], string>> = {
  down: 'down',
  unknown: 'unk',
  draining: 'drng',
  drained: 'drain',
  mixed: 'mix',
  allocated: 'alloc',
  idle: 'idle',
};

/** States that `--states` may name, and that no node has here. */
const OTHER_STATES = ['comp', 'completing', 'fail', 'future', 'maint', 'planned', 'resv', 'reserved'];

export function totalOf({ total }: Node, name: string): number {
  return Math.floor(total?.[name] ?? 0);
}

export function usedOf({ used }: Node, name: string): number {
  return Math.ceil(used[name] ?? 0);
}

export function printFeatures(node: Node): string {
  return [...featuresOf(node).keys()].join(',') || '(null)';
}

/** The value of the first node. The partition of a cluster without agents has none. */
function ofNode(valueOf: (node: Node) => string | number): (row: Row) => string | number {
  return ({ nodes: [node] }) => (node === undefined ? 'n/a' : valueOf(node));
}

/** Allocated, idle, other and all. */
function usageOf({ nodes }: Row, totalOn: (node: Node) => number, usedOn: (node: Node) => number): number[] {
  const sum = (amountOn: (node: Node) => number): number => nodes.reduce((all, node) => all + amountOn(node), 0);
  const other = sum((node) => (node.reason === '' ? 0 : totalOn(node) - usedOn(node)));
  return [sum(usedOn), sum(totalOn) - sum(usedOn) - other, other, sum(totalOn)];
}

const nodeUsage = (row: Row): number[] =>
  usageOf(
    row,
    () => 1,
    (node) => Math.sign(usedOf(node, 'cpus')),
  );
const cpuUsage = (row: Row): number[] =>
  usageOf(
    row,
    (node) => totalOf(node, 'cpus'),
    (node) => usedOf(node, 'cpus'),
  );

const SUMS: readonly Field<Row>[] = [
  ['D', 'nodes', 'NODES', ({ nodes }) => nodes.length],
  ['N', 'nodelist', 'NODELIST', ({ nodes }) => compressHosts(nodes.map(({ name }) => name))],
  ['A', 'nodeai', 'NODES(A/I)', (row) => nodeUsage(row).slice(0, 2).join('/')],
  ['F', 'nodeaiot', 'NODES(A/I/O/T)', (row) => nodeUsage(row).join('/')],
  ['C', 'cpusstate', 'CPUS(A/I/O/T)', (row) => cpuUsage(row).join('/')],
];

const FIELDS: readonly Field<Row>[] = [
  ...SUMS,
  ['P', 'partition', 'PARTITION', ({ partition }) => (partition === DEFAULT_PARTITION ? `${partition}*` : partition)],
  ['R', 'partitionname', 'PARTITION', ({ partition }) => partition],
  ['a', 'available', 'AVAIL', () => 'up'],
  ['l', 'time', 'TIMELIMIT', () => 'infinite'],
  ['L', 'defaulttime', 'DEFAULTTIME', () => 'n/a'],
  ['s', 'size', 'JOB_SIZE', () => '1-infinite'],
  ['r', 'root', 'ROOT', () => 'no'],
  ['h', 'oversubscribe', 'OVERSUBSCRIBE', () => 'NO'],
  ['g', 'groups', 'GROUPS', () => 'all'],
  ['p', 'prioritytier', 'PRIO_TIER', () => 1],
  ['O', 'cpusload', 'CPU_LOAD', () => 'N/A'],
  ['w', 'weight', 'WEIGHT', () => 1],
  ['t', 'statecompact', 'STATE', ofNode(({ state }) => SHORT_STATES[state])],
  ['T', 'statelong', 'STATE', ofNode(({ state }) => state)],
  ['E', 'reason', 'REASON', ofNode(({ reason }) => reason || 'none')],
  // The master does not record who has taken a node out of use, or when.
  ['u', 'user', 'USER', () => 'Unknown'],
  ['U', 'userlong', 'USER', () => 'Unknown'],
  ['H', 'timestamp', 'TIMESTAMP', () => 'Unknown'],
  ['n', 'nodehost', 'HOSTNAMES', ofNode(({ name }) => name)],
  ['o', 'nodeaddr', 'NODE_ADDR', ofNode(({ name }) => name)],
  ['c', 'cpus', 'CPUS', ofNode((node) => totalOf(node, 'cpus'))],
  ['z', 'socketcorethread', 'S:C:T', ofNode((node) => `${totalOf(node, 'cpus')}:1:1`)],
  ['m', 'memory', 'MEMORY', ofNode((node) => totalOf(node, 'mem'))],
  ['e', 'freemem', 'FREE_MEM', ofNode((node) => totalOf(node, 'mem') - usedOf(node, 'mem'))],
  ['', 'allocmem', 'ALLOCMEM', ofNode((node) => usedOf(node, 'mem'))],
  ['d', 'disk', 'TMP_DISK', ofNode((node) => totalOf(node, 'disk'))],
  ['f', 'features', 'AVAIL_FEATURES', ofNode(printFeatures)],
  ['b', 'features_act', 'ACTIVE_FEATURES', ofNode(printFeatures)],
  ['G', 'gres', 'GRES', ofNode(({ total }) => printGres(total ?? {}) || '(null)')],
  ['', 'gresused', 'GRES_USED', ofNode(({ total, used }) => printGres(total ?? {}, used) || '(null)')],
];

function standardFormat(options: Options): string {
  const isLong = options.has('long');
  if (options.has('list-reasons')) return isLong ? '%20E %12U %19H %6t %N' : '%20E %9u %19H %N';
  if (options.has('summarize')) return '%#P %.5a %.10l %.16F %N';
  if (options.has('Node')) return `%#N %.6D %.9P ${isLong ? '%.11T %4c %.8z %.6m %.8d %.6w %.8f %20E' : '%6t'}`;
  return `%#P %.5a %.10l ${isLong ? '%.10s %.4r %.8h %.10g %.6D %.11T' : '%.6D %.6t'} %N`;
}

function nodeFilterOf(options: Options): (node: Node) => boolean {
  const states = options.list('states')?.map((word) => word.toLowerCase());
  const known = ['all', ...Object.entries(SHORT_STATES).flat(), ...OTHER_STATES];
  const unknown = states?.find((word) => !known.includes(word));
  if (unknown !== undefined) throw refused('--states', unknown, `use ${Object.keys(SHORT_STATES).join(', ')}`);
  const names = options.has('nodes') ? new Set(expandHosts(options.get('nodes')!)) : undefined;
  return ({ name, state, reason }) =>
    (names?.has(name) ?? true) &&
    (states?.some((word) => word === 'all' || word === SHORT_STATES[state] || state.startsWith(word)) ?? true) &&
    (reason !== '' || !options.has('list-reasons')) &&
    ((state !== 'down' && state !== 'unknown') || !options.has('responding'));
}

export const sinfo: SlurmCommand = {
  usage: '[OPTION…]',
  options: SINFO_OPTIONS,
  variables: SINFO_VARIABLES,
  async run({ options, operands: [stray] }, context) {
    if (stray !== undefined) throw refused('argument', stray, 'select with --partition or --nodes');
    const columns = columnsOf(FIELDS, options, standardFormat(options));
    const isWanted = nodeFilterOf(options);
    const all = await readNodes(connect(context));
    const partitions = allPartitions(all).filter((name) => options.list('partition')?.includes(name) ?? true);
    const members = partitions.flatMap((partition): Row[] => {
      if (all.length === 0) return [{ partition, nodes: [] }];
      const nodes = all.filter((node) => isWanted(node) && partitionsOf(node).includes(partition));
      return nodes.map((node) => ({ partition, nodes: [node] }));
    });
    const shared = columns.flatMap(({ field }) => (field === null || SUMS.includes(field) ? [] : [field]));
    const nodeOf = (row: Row): unknown => (options.has('list-reasons') ? row.nodes[0] : row);
    const keyOf = options.has('Node') ? nodeOf : (row: Row) => shared.map((field) => field[3](row)).join('\n');
    const rows = [...Map.groupBy(members, keyOf).values()].map((group) => ({
      partition: group[0]!.partition,
      nodes: [...new Set(group.flatMap(({ nodes }) => nodes))],
    }));
    const keys = options.list('sort') ?? (options.has('Node') ? ['N'] : []);
    context.write(printRows(columns, sortRows(FIELDS, rows, keys), options));
    return 0;
  },
};
