/**
 * A fork of the engine that contains one framework and some agents, for `mete why` and for the trials of preemption.
 * All other frameworks and agents appear only as sums, in quota consumption and headroom. So the cost depends only on
 * the number of agents in the fork. The allocator's own engine is not changed.
 */
import { describeBare } from '../../resources/descriptor.js';
import { scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { topLevelRole } from '../../resources/role-name.js';
import type { AgentRecord } from '../agents/agent-record.js';
import type { EngineFactory } from '../engine/engine.js';
import { isExcluded } from '../filters/exclusion-masks.js';
import { openTasks } from '../demand/demand.js';
import { Encoding } from '../program/encoding.js';
import type { Verdict } from '../engine/explaining-visit.js';
import { explainingEngine } from './explain.js';
import type { Client, RequestRecord } from '../model.js';
import { EngineLedger } from '../program/ledger.js';
import type { EngineProgram, ProgramRequest } from '../program/program.js';
import { isDefaultQuota, type Quota } from '../roles/role-tree.js';
import { barsOf, canOf, type Consumption, isOfferable, lacksOf, minimumOf, sendQuota } from '../program/send.js';
import { SorterTree, Ids } from '../roles/sorter-tree.js';
import { type AllocatorState, newProgram, noConstraints, sendSettings } from '../state.js';

/** A framework in some of its roles, and the agents to evaluate. */
export interface Waiting {
  readonly clients: readonly Client[];
  readonly agents: readonly AgentRecord[];
  /** The time of the evaluation. Filters that expire before it are ignored. */
  readonly atMs: number;
  /** The only request of a job queue to evaluate. If absent, the queue's first requests are evaluated. */
  readonly requestId?: string | undefined;
  /** The cluster's quota consumption and headroom, or null if no role has a quota. */
  readonly load: QuotaLoad | null;
}

/** The quota consumption and the headroom of the whole cluster. */
export interface QuotaLoad {
  /** The encoding that assigns resource names to the positions of these vectors. */
  readonly encoding: Encoding;
  readonly consumed: Consumption;
  /** Free resources that guarantees may need. */
  readonly headroom: Float64Array;
}

/** Reads the load from the engine; null if there are no quotas. */
export function quotaLoadOf({ encoding, ledger, program, roleTree, scheduler }: AllocatorState): QuotaLoad | null {
  const roles = [...roleTree.roles()];
  if (roles.every((role) => isDefaultQuota(role.quota))) return null;

  const { kinds } = encoding;
  const quotaValues = new Float64Array(2 * kinds);
  const consumed = new Map<string, Float64Array>();
  for (const { name } of roles.filter(({ parent }) => parent === null)) {
    const number = encoding.role(name);
    program.flush();
    program.engine.readQuota!(number, quotaValues);
    consumed.set(name, quotaValues.slice(0, kinds));
  }

  // The engine's headroom excludes free resources that the scheduler withholds, so add them back.
  const headroom = quotaValues.slice(kinds);
  for (const [index, withheld] of scheduler.withheld) {
    const free = ledger.freeOn(index);
    addGoverned(encoding, free.minus(free.minus(withheld)), 1, headroom);
  }
  return { encoding, consumed, headroom };
}

/** Adds the part of resources that counts towards quota and headroom. */
export function addGoverned(encoding: Encoding, resources: Resources, sign: 1 | -1, sum: Float64Array): void {
  encoding.sumInto(resources, sign, new Float64Array(encoding.kinds), sum);
}

/** Returns the quota that a role has in the fork, given its real quota. */
export type ChangedQuota = (quota: Quota, role: string) => Quota;

/** How a fork differs from the allocator. */
export interface ForkOptions {
  readonly engine: EngineFactory;
  /** What is free on an agent; default: what is available now. */
  readonly freeOf?: (agent: AgentRecord) => Resources;
  /** Returns the ordinal that determines an agent's turn in a cycle. The default is the agent's real ordinal. */
  readonly ordinalOf?: (agent: AgentRecord, at: number) => number;
  readonly changed?: ChangedQuota | undefined;
}

/**
 * Returns a copy of the state with its own engine, which the caller must close. In that engine, clients and agents are
 * numbered by their positions in the lists of `waiting`. The clients have no demand yet.
 */
export function forkFor(state: AllocatorState, waiting: Waiting, options: ForkOptions): AllocatorState {
  const { engine, freeOf = (agent) => agent.available, ordinalOf = (agent) => agent.ordinal, changed } = options;
  const sorters = { roleSorter: 'drf', frameworkSorter: 'drf' } as const;
  const unlimited = { offersPerRun: Infinity, maxHashedAgents: Infinity };
  const settings = { ...state.settings, ...sorters, ...unlimited, engine, incremental: false };
  const program = newProgram(settings, state.encoding.kinds, () => state.encoding.kindNames());
  const encoding = new Encoding(program, state.sharedValues);
  const ledger = new EngineLedger(program, encoding.codec, state.clients);
  // Number the kinds as the allocator does, because the vectors of the quota load use those numbers.
  for (const name of state.encoding.kindNames()) encoding.kind(name);
  const minimums = { sets: [settings.minAllocatable], numbers: new Map<string, number>() };
  const constraints = noConstraints();
  const copy: AllocatorState = { ...state, settings, program, encoding, ledger, minimums, constraints };
  sendSettings(copy);
  program.setTotals(encoding.vector(state.totals.amounts()));
  sendClients(copy, waiting);
  const free = waiting.agents.map(freeOf);
  waiting.agents.forEach((agent, at) => {
    program.setAgent(at, ordinalOf(agent, at), isOfferable(state, agent), barsOf(state, agent));
    ledger.setTotals([at], free[at]!);
  });
  sendExclusions(program, waiting);
  sendRefusals(copy, waiting);
  if (waiting.load !== null) {
    sendHeadroom(copy, free, waiting.load);
    sendForkQuotas(copy, waiting.clients, waiting.load, changed);
  }
  program.flush();
  return copy;
}

/** The decisions of one allocation cycle if only this framework wanted offers. */
export function tryFramework(state: AllocatorState, waiting: Waiting, changed?: ChangedQuota): readonly Verdict[] {
  const verdicts: Verdict[] = [];
  const copy = forkFor(state, waiting, { engine: explainingEngine(verdicts), changed });
  if (waiting.clients.some(({ demand }) => demand !== null)) visitOneByOne(copy, waiting);
  else copy.program.engine.cycle(state.run + 1, true);
  copy.program.engine.close();
  return verdicts;
}

/** Runs a separate cycle for each agent, each with the full demand. In one cycle, the first agents would use it up. */
function visitOneByOne(copy: AllocatorState, waiting: Waiting): void {
  const { encoding, program, run } = copy;
  const demands = demandsFor(copy, waiting);
  for (let at = 0; at < waiting.agents.length; at++) {
    demands.forEach((requests, client) => program.setDemand(client, requests, encoding));
    program.nameAgent(at);
    program.cycle(run + 1, false);
  }
}

/** Returns a function that encodes requests for a fork. Their exclusion masks are numbered after the clients' masks. */
export function requestEncoder(
  { program }: AllocatorState,
  { clients, agents }: Waiting,
): (request: RequestRecord, wanted: number) => ProgramRequest {
  let nextMask = clients.filter(isConstrained).length;
  return ({ excludes, needs }, wanted) => {
    if (excludes === null) return { constraint: -1, wanted, needs };
    agents.forEach((agent, at) => program.setExcluded(nextMask, at, excludes(agent)));
    return { constraint: nextMask++, wanted, needs };
  };
}

function demandsFor(copy: AllocatorState, waiting: Waiting): (ProgramRequest[] | null)[] {
  const encode = requestEncoder(copy, waiting);
  return waiting.clients.map((client) => {
    const queued = queuedOf(copy, client, waiting.requestId);
    if (queued !== null) return queued.map((one) => encode(one, one.wanted));
    const open = openTasks(client, true, true);
    return client.demand?.map((request, i) => encode(request, open[i]!)) ?? null;
  });
}

/** The number of requests that are evaluated as a sample of a job queue. */
const SAMPLED_REQUESTS = 10;

/** The requests of a client's queue that are evaluated; null if it has no queue. */
export function queuedOf(
  { scheduler }: AllocatorState,
  client: Client,
  id: string | undefined,
): RequestRecord[] | null {
  const queue = scheduler.queues.byClient.get(client);
  if (queue === undefined) return null;
  const named = id === undefined ? undefined : queue.byId.get(id);
  if (named !== undefined && named.wanted > 0) return [named];
  const first: RequestRecord[] = [];
  for (const record of queue.byId.values()) if (record.wanted > 0 && first.push(record) === SAMPLED_REQUESTS) break;
  return first;
}

/** Sends the free resources of the agents that are not evaluated. */
function sendHeadroom(copy: AllocatorState, free: readonly Resources[], load: QuotaLoad): void {
  const { program, encoding, ledger } = copy;
  const headroom = load.headroom.slice();
  for (const resources of free) addGoverned(encoding, resources, -1, headroom);
  program.setAgent(free.length, 0, false, 0);
  const others = encoding.kindNames().map((name, kind) => scalarLot(describeBare(name), Math.max(0, headroom[kind]!)));
  ledger.setTotals([free.length], Resources.of(others));
}

/** Stands for all roles without clients in a fork: its guarantee is the sum of their unmet ones. No valid role name. */
const OTHER_ROLES = 'other roles';

function sendForkQuotas(
  copy: AllocatorState,
  clients: readonly Client[],
  load: QuotaLoad,
  changed?: ChangedQuota,
): void {
  const { program, encoding, roleTree } = copy;
  const own = new Set(clients.map(({ role }) => topLevelRole(role.name)));
  const unmet = new Float64Array(encoding.kinds);
  for (const [name, consumed] of load.consumed) {
    const quota = roleTree.quota(name);
    const { guarantees, limits } = changed?.(quota, name) ?? quota;
    if (own.has(name)) {
      sendQuota(copy, name, guarantees, limits);
      program.consume(encoding.role(name), consumed);
      continue;
    }
    for (const [resource, amount] of guarantees) {
      const kind = encoding.kind(resource);
      unmet[kind]! += Math.max(0, amount - consumed[kind]!);
    }
  }
  program.setQuota(encoding.role(OTHER_ROLES), unmet, new Float64Array(encoding.kinds).fill(Infinity));
}

function sendClients(copy: AllocatorState, { clients }: Waiting): void {
  const { program, encoding } = copy;
  const ids = new Ids();
  const roleSorter = new SorterTree(program, ids, true);
  for (const { role } of clients) {
    roleSorter.add(role.name);
    roleSorter.setActive(role.name, true);
  }
  let constraints = 0;
  clients.forEach((client, at) => {
    const { framework, role } = client;
    const frameworks = new SorterTree(program, ids, false);
    const node = frameworks.add(framework.id);
    frameworks.setActive(framework.id, true);
    encoding.setRoleNodes(role.name, roleSorter.leafOf(role.name).id, frameworks.root.id);
    const number = encoding.role(role.name);
    const constraint = isConstrained(client) ? constraints++ : -1;
    const minimum = minimumOf(copy, client);
    program.setClient(at, node.id, number, lacksOf(framework, role.name), canOf(framework), minimum, constraint);
  });
}

function isConstrained({ framework, role }: Client): boolean {
  return framework.constraints?.roles.includes(role.name) ?? false;
}

function sendExclusions(program: EngineProgram, { clients, agents }: Waiting): void {
  clients.filter(isConstrained).forEach((client, constraint) => {
    agents.forEach((agent, at) => program.setExcluded(constraint, at, isExcluded(client, agent)));
  });
}

function sendRefusals({ filters, ledger }: AllocatorState, { clients, agents, atMs }: Waiting): void {
  const places = new Map(agents.map((agent, at) => [agent.index, at]));
  clients.forEach((client, at) => {
    for (const { agent, resources, deadlineMs } of filters.ofClient(client)) {
      const place = places.get(agent.index);
      if (place === undefined || deadlineMs < atMs) continue;
      ledger.addFilter(at, place, resources);
    }
  });
}
