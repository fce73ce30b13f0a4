/**
 * Translates the options for nodes, tasks, memory and GPUs into the resources and constraints of a job. It has one
 * instance on each node. If the options leave it open how many tasks a node has, the scheduler decides that.
 */
import { defined } from '../../base/defined.js';
import { ownValue, setOwn } from '../../base/fields.js';
import { MAX_GANG_COUNT } from '../../protocol/job-limits.js';
import type { JobSpec } from '../../protocol/messages/job.js';
import { malformed, refused, SlurmError } from './errors.js';
import { expandHosts } from './hostlist.js';
import { PROCESSOR_OPTIONS } from './job-options.js';
import { allPartitions, type Amounts, DEFAULT_PARTITION, featuresOf, type Node, partitionsOf } from './nodes.js';
import { plainNumerals } from './numerals.js';
import { MEMORY_OPTIONS, Options } from './options.js';
import { countOf, printSize, sizeOf } from './values.js';

/** With one of these, all nodes of a job are equal, and each is as large as the one with the most tasks needs. */
const EQUAL_NODES = [
  'array',
  'no-kill',
  'overcommit',
  'ntasks-per-node',
  'ntasks-per-gpu',
  'gpus',
  ...PROCESSOR_OPTIONS,
];

/** What a job needs once on each node, however many tasks it has there. */
const PER_NODE = ['gres', 'gpus-per-node', 'mincpus', 'tmp'];

type Placement = Pick<JobSpec, 'anyOf' | 'noneOf'>;

export interface Allocation {
  /** With `fields.tasks`: the least number. */
  readonly nodes: number;
  /** With `fields.tasks`: the number that it would get in the idle cluster. */
  readonly likelyNodes: number | undefined;
  /** Undefined unless the options imply a number. */
  readonly tasks: number | undefined;
  /** The partitions where it may run, with commas. */
  readonly partition: string;
  readonly fields: Placement & Pick<JobSpec, 'resources' | 'gpuModel' | 'allMemory' | 'tasks'>;
}

/** From the state in which a node starts a job soonest. */
const STATE_ORDER: readonly Node['state'][] = ['idle', 'mixed', 'allocated', 'unknown', 'draining', 'drained', 'down'];

/**
 * Adds other nodes to those of `--nodelist` if the job needs more. Constraints apply to all nodes of a job alike, so
 * only a complete list makes sure that it gets the named ones.
 */
function withOtherNodes(options: Options, listed: readonly string[], allowed: readonly Node[]): string[] {
  const [count] = nodeLimitsOf(options);
  const hosts = new Set(listed);
  if (hosts.size >= count) return [...hosts];

  const others = largeEnough(allowed, sizeFor(options, count).resources);
  const rankOf = ({ state }: Node): number => STATE_ORDER.indexOf(state);
  for (const { name } of others.sort((a, b) => rankOf(a) - rankOf(b))) if (hosts.size < count) hosts.add(name);
  if (hosts.size === count) return [...hosts];

  throw refused('--nodelist', options.get('nodelist')!, `the job needs ${count} nodes, and only ${hosts.size} suit it`);
}

/** The nodes that the options allow, and the fields that say so. */
function placementOf(options: Options, all: readonly Node[]): Placement & { suitable: readonly Node[] } {
  const anyOf: Record<string, string> = {};
  let suitable = all;
  const narrow = (flag: string, hint: string, isAllowed: (node: Node) => boolean): void => {
    suitable = suitable.filter(isAllowed);
    if (suitable.length === 0) throw refused(`--${flag}`, options.get(flag) ?? '', `no node is suitable; ${hint}`);
  };
  const partitions = (options.get('partition') || DEFAULT_PARTITION).split(',');
  if (!partitions.includes(DEFAULT_PARTITION)) {
    const hint = `use ${allPartitions(all).join(' or ')}, or start agents with --attributes partition:NAME`;
    narrow('partition', hint, (node) => partitionsOf(node).some((name) => partitions.includes(name)));
  }
  const features = options.get('constraint') ?? '';
  const forms = 'write a&b, a|b or a&(b|c), with alternatives of one attribute';
  if (/[[*]/.test(features)) throw refused('--constraint', features, forms);
  for (const term of features.match(/[^&,]+/g) ?? []) {
    const choices = term.replace(/^\((.*)\)$/, '$1').split('|');
    narrow('constraint', 'sinfo -o %f lists the features', (node) => choices.some((one) => featuresOf(node).has(one)));
    const attributes = suitable.flatMap((node) => choices.flatMap((one) => featuresOf(node).get(one) ?? []));
    const [name = '', other] = new Set(attributes);
    if (other !== undefined || (term !== features && /^[^(].*\|/.test(term))) {
      throw refused('--constraint', features, forms);
    }
    setOwn(anyOf, name, choices.map((one) => (one === name ? 'true' : one)).join(','));
  }
  const listed = expandHosts(options.get('nodelist') ?? '');
  const excluded = expandHosts(options.get('exclude') ?? '');
  const unknown = listed.find((host) => !suitable.some(({ name }) => name === host));
  if (unknown !== undefined) throw refused('--nodelist', unknown, 'it is no suitable node; sinfo -N lists them');
  const allowed = suitable.filter(({ name }) => !excluded.includes(name));
  const wanted = listed.length === 0 ? [] : withOtherNodes(options, listed, allowed);
  if (wanted.length > 0) anyOf['hostname'] = wanted.join(',');
  suitable = suitable.filter(({ name }) => wanted.length === 0 || wanted.includes(name));
  if (excluded.length > 0) narrow('exclude', 'exclude fewer', ({ name }) => !excluded.includes(name));
  if (!partitions.includes(DEFAULT_PARTITION)) {
    anyOf['partition'] = partitions.filter((name) => allPartitions(suitable).includes(name)).join(',');
  }
  const noneOf = excluded.length === 0 ? undefined : { hostname: excluded.join(',') };
  return { suitable, ...defined({ anyOf: Object.keys(anyOf).length === 0 ? undefined : anyOf, noneOf }) };
}

/** Reads `[TYPE:]COUNT`. */
export function gpusOf(options: Options, name: string): { count: number; model: string | undefined } | undefined {
  const text = options.get(name);
  if (text === undefined) return undefined;
  const [, model, count] = /^(?:([^:,]+):)?(\d{1,6})$/.exec(text) ?? [];
  if (count === undefined) throw malformed(`--${name}`, text, 'write COUNT or TYPE:COUNT');
  return { count: Number(count), model };
}

/** Reads `--gres NAME[:TYPE][:COUNT],…`. */
export function gresOf(options: Options): { amounts: Record<string, number>; model: string | undefined } {
  const text = options.get('gres') ?? '';
  const amounts = new Map<string, number>();
  let model: string | undefined;
  for (const item of /^(?:none)?$/i.test(text) ? [] : plainNumerals(text).split(',')) {
    const [, name, type, count = '1'] = /^(?:gres[:/])?([\w.-]+)(?::(?!\d+$)([^:]+))?(?::(\d{1,9}))?$/.exec(item) ?? [];
    const resource = name === 'gpu' ? 'gpus' : name;
    if (resource === undefined || amounts.has(resource) || (type !== undefined && name !== 'gpu')) {
      throw refused('--gres', text, 'write NAME:COUNT or gpu:TYPE:COUNT, with each name once');
    }
    amounts.set(resource, Number(count));
    model ??= type;
  }
  return { amounts: Object.fromEntries(amounts), model };
}

/** `--nodes MIN[-MAX]`. A `k` means 1,024, and a range from 0 or without a minimum begins at 1. */
export function nodeRangeOf(options: Options): readonly [min: number, max: number] | undefined {
  const text = options.get('nodes');
  if (text === undefined) return undefined;

  const range = text.replace(/^0?-/, '1-').replace(/\b(\d+)k\b/gi, (_, digits: string) => `${Number(digits) * 1024}`);
  const [, min, max = min] = /^(\d{1,6})(?:-(\d{1,6}))?$/.exec(range) ?? [];
  if (!(Number(min) > 0 && Number(min) <= Number(max))) throw malformed('--nodes', text, 'write 2 or 2-4');
  return [Number(min), Number(max)];
}

function amountOn({ total }: Node, name: string): number {
  return total === null ? Infinity : (ownValue(total, name) ?? 0);
}

function largeEnough(nodes: readonly Node[], resources: Amounts): Node[] {
  return nodes.filter((node) => Object.entries(resources).every(([name, amount]) => amountOn(node, name) >= amount));
}

/** The tasks, and the resources of each node except default memory, if the job has so many nodes. */
export function sizeFor(options: Options, nodes: number): { tasks?: number; resources: Record<string, number> } {
  const { amounts } = gresOf(options);
  const perNode = countOf(options, 'ntasks-per-node');
  const perGpu = countOf(options, 'ntasks-per-gpu');
  const inAll = gpusOf(options, 'gpus')?.count ?? 0;
  const stated = Math.max(amounts['gpus'] ?? 0, gpusOf(options, 'gpus-per-node')?.count ?? 0, Math.ceil(inAll / nodes));
  const perTask = gpusOf(options, 'gpus-per-task')?.count ?? 0;
  const total = inAll || stated * nodes;
  const byGpus = perTask > 0 ? Math.floor(total / perTask) : total * (perGpu ?? 0);
  const tasks = countOf(options, 'ntasks') ?? (perNode === undefined ? byGpus || undefined : perNode * nodes);
  const tasksHere = Math.ceil((tasks ?? nodes) / nodes);
  const gpus = Math.max(stated, tasksHere * perTask, perGpu === undefined ? 0 : Math.ceil(tasksHere / perGpu));
  const cpus = Math.max(
    (options.has('overcommit') ? 1 : tasksHere) * (countOf(options, 'cpus-per-task') ?? 1),
    gpus * (countOf(options, 'cpus-per-gpu') ?? 0),
    countOf(options, 'mincpus') ?? 0,
  );
  const memory = options.lastOf(...MEMORY_OPTIONS) ?? 'mem';
  const mem = (sizeOf(options, memory) ?? 0) * (memory === 'mem' ? 1 : memory === 'mem-per-cpu' ? cpus : gpus);
  const all = Object.entries({ ...amounts, cpus, gpus, mem, disk: sizeOf(options, 'tmp') ?? 0 });
  return { ...defined({ tasks }), resources: Object.fromEntries(all.filter(([, amount]) => amount > 0)) };
}

/** How many nodes the options allow. */
function nodeLimitsOf(options: Options): readonly [min: number, max: number] {
  const tasks = countOf(options, 'ntasks');
  const listed = new Set(expandHosts(options.get('nodelist') ?? '')).size;
  const [given, max] = nodeRangeOf(options) ?? [listed || 1, listed || (tasks ?? gpusOf(options, 'gpus')?.count ?? 1)];
  const perNode = countOf(options, 'ntasks-per-node') ?? Infinity;
  const min = Math.max(Math.min(given, tasks ?? given), Math.ceil((tasks ?? 1) / perNode));
  if (min > Math.max(max, 1)) throw new SlurmError(`${tasks} tasks do not fit on ${max} nodes with ${perNode} each`);
  return [min, max];
}

/** The fewest equal nodes that are allowed and large enough. */
function nodeCountOf(options: Options, suitable: readonly Node[]): number {
  const tasks = countOf(options, 'ntasks');
  const [min, max] = nodeLimitsOf(options);
  for (let nodes = min; nodes <= Math.min(max, tasks ?? max, suitable.length); nodes++) {
    if (largeEnough(suitable, sizeFor(options, nodes).resources).length >= nodes) return nodes;
  }
  // The cluster is too small now. Ask for more nodes like its largest, since these may join.
  const cpus = suitable.reduce((largest, node) => Math.max(largest, amountOn(node, 'cpus')), 0);
  const fitting = Math.floor(cpus / (countOf(options, 'cpus-per-task') ?? 1));
  return fitting === 0 ? min : Math.max(min, Math.min(max, Math.ceil((tasks ?? 1) / fitting)));
}

/**
 * The memory of a job that takes it by the node: a number, or all. Undefined for other jobs. The amount per cpu or GPU of
 * an exclusive job counts for all of these; if nodes have different numbers of them, it gets all memory of its own.
 */
function memoryOfNode(options: Options, suitable: readonly Node[]): number | 'all' | undefined {
  const option = options.lastOf(...MEMORY_OPTIONS) ?? 'mem';
  const stated = sizeOf(options, option);
  if (stated === 0) return 'all';
  if (!options.has('exclusive')) return undefined;
  if (option === 'mem') return stated ?? 'all';

  const units = option === 'mem-per-cpu' ? 'cpus' : 'gpus';
  const amounts = suitable.map((node) => Math.min(amountOn(node, 'mem'), stated! * amountOn(node, units)));
  const [amount = Infinity, other] = new Set(amounts.filter((one) => one > 0));
  return amount === Infinity || other !== undefined ? 'all' : Math.floor(amount);
}

/** Without an option, a job gets the same share of memory as of cpus, on the node where that is least. */
function withMemory(options: Options, suitable: readonly Node[], resources: Amounts): Record<string, number> {
  if (options.lastOf(...MEMORY_OPTIONS, 'exclusive') !== undefined) return resources;

  const { cpus = 1 } = resources;
  const known = suitable.filter(({ total }) => (total?.['cpus'] ?? 0) > 0);
  const large = largeEnough(known, resources);
  const shareOn = (node: Node): number => amountOn(node, 'mem') * Math.min(1, cpus / amountOn(node, 'cpus'));
  const mem = (large.length > 0 ? large : known).reduce((least, node) => Math.min(least, shareOn(node)), Infinity);
  return mem === Infinity ? resources : { ...resources, mem: Math.floor(mem) };
}

/** The tasks of a job whose nodes may have different numbers of them; undefined if the options rule that out. */
function openTasksOf(options: Options, suitable: readonly Node[]): JobSpec['tasks'] {
  const count = countOf(options, 'ntasks') ?? 1;
  const [minAgents, max] = nodeLimitsOf(options);
  if (max === 1 || minAgents >= count || options.lastOf(...EQUAL_NODES) !== undefined) return undefined;

  const ofOne = new Options([...options.given.filter(([name]) => !PER_NODE.includes(name)), ['ntasks', '1']]);
  const { mem, ...others } = withMemory(options, suitable, sizeFor(ofOne, 1).resources);
  const resources = { ...others, ...defined({ mem: options.lastOf(...MEMORY_OPTIONS) === 'mem' ? undefined : mem }) };
  return { count, resources, minAgents, ...(max < Math.min(count, MAX_GANG_COUNT) ? { maxAgents: max } : {}) };
}

/** The fewest nodes with room for open tasks. Those that the cluster lacks count as its largest. */
function likelyNodesOf(open: NonNullable<JobSpec['tasks']>, suitable: readonly Node[]): number {
  const { count, resources = {}, minAgents = 1, maxAgents = Math.min(count, MAX_GANG_COUNT) } = open;
  const roomOn = (node: Node): number =>
    Math.floor(Math.min(count, ...Object.entries(resources).map(([name, one]) => amountOn(node, name) / one)));
  const rooms = suitable
    .filter(({ total }) => total !== null)
    .map(roomOn)
    .filter((room) => room > 0)
    .sort((a, b) => b - a);

  let nodes = 0;
  for (let left = count; left > 0; nodes++) left -= rooms[nodes] ?? rooms[0] ?? count;
  return Math.max(minAgents, Math.min(nodes, maxAgents));
}

/** Throws SlurmError. Like Slurm, it accepts more cpus or nodes than the cluster has, but not more of anything else. */
export function allocationOf(options: Options, all: readonly Node[]): Allocation {
  const { suitable, ...placement } = placementOf(options, all);
  const open = openTasksOf(options, suitable);
  const nodes = open?.minAgents ?? nodeCountOf(options, suitable);
  const size =
    open === undefined ? sizeFor(options, nodes) : sizeFor(new Options([...options.given, ['ntasks', '1']]), 1);
  const { resources } = size;
  for (const [name, amount] of Object.entries(resources)) {
    const most = suitable.reduce((largest, node) => Math.max(largest, amountOn(node, name)), 0);
    if (name === 'cpus' || suitable.length === 0 || amount <= most) continue;

    const [needed, largest] = [amount, most].map((one) => (name === 'mem' || name === 'disk' ? printSize(one) : one));
    throw new SlurmError(`the job needs ${name}:${needed} on a node, and the largest has ${largest}; see mete agents`);
  }

  const models = ['gpus', 'gpus-per-node', 'gpus-per-task'].map((name) => gpusOf(options, name)?.model);
  const model = resources['gpus'] === undefined ? undefined : [gresOf(options).model, ...models].find(Boolean);
  const least = open === undefined ? withMemory(options, suitable, resources) : { ...open.resources, ...resources };
  const memory = memoryOfNode(options, suitable);
  const fields = {
    ...placement,
    resources: typeof memory === 'number' ? { ...least, mem: memory } : least,
    ...defined({ gpuModel: model, allMemory: memory === 'all' || undefined, tasks: open }),
  };
  return {
    nodes,
    likelyNodes: open && likelyNodesOf(open, suitable),
    tasks: open?.count ?? size.tasks,
    partition: placement.anyOf?.['partition'] ?? DEFAULT_PARTITION,
    fields,
  };
}
