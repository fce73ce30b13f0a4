/** The state of the allocator: records by name, an engine with integers, and the mapping between them. */
import { invalid } from '../base/errors.js';
import { quantitiesFromRecord, type Quantities } from '../resources/quantities.js';
import { CapabilitySets } from './agents/agent-fields.js';
import { AgentColumns } from './agents/agent-columns.js';
import type { AgentRecord } from './agents/agent-record.js';
import { AgentSet } from './engine/agent-set.js';
import { SharedValues } from './agents/shared-values.js';
import { Encoding } from './program/encoding.js';
import type { EngineFactory } from './engine/engine.js';
import { type GangTable, noGangs } from './demand/gang-table.js';
import { checkOptions } from './checks/input-checks.js';
import type { Client, FaultDomain, FrameworkRecord, RequestRecord, RoleClients } from './model.js';
import type { OfferConstraintLimits } from './filters/offer-constraints.js';
import { OfferFilters } from './filters/offer-filters.js';
import type { Steer } from './offers/steered-cycle.js';
import { checkedKey, type CustomSorter, isCustomSorter } from './roles/custom-sorter.js';
import { PLAN_ORDERS, type PlanOrder } from './scheduler/model.js';
import { SchedulerTable } from './scheduler/table.js';
import { EngineLedger } from './program/ledger.js';
import { EngineProgram } from './program/program.js';
import { ClientColumns } from './roles/client-columns.js';
import { RoleTree } from './roles/role-tree.js';
import { Ids, SorterTree } from './roles/sorter-tree.js';
import { SentFamilies } from './program/sent-families.js';
import { ClusterTotals } from './agents/totals.js';
import { newUsageTable, type UsageTable } from './roles/usage-table.js';
import { MAX_FIRST_OFFERS, OfferWindows } from './filters/windows.js';

/** How roles are ordered: by dominant share, by hierarchical DRF, by share plus past use, or weighted random. */
export const ROLE_SORTERS = ['drf', 'hdrf', 'usage', 'random'] as const;
export type RoleSorter = (typeof ROLE_SORTERS)[number];

/** How the frameworks of a role are ordered: by dominant share, or weighted random. */
export const FRAMEWORK_SORTERS = ['drf', 'random'] as const;
export type FrameworkSorter = (typeof FRAMEWORK_SORTERS)[number];

export interface AllocatorOptions {
  /** Milliseconds between batch runs. */
  readonly allocationIntervalMs?: number;
  /** Alternative minimums for an offer. Resources are offered only if they reach at least one of them. */
  readonly minAllocatable?: readonly Quantities[];
  /**
   * Number of agents offered to a framework at first when it revives offers; four times as many after 20 ms, and all
   * after 80 ms, or later if its responses are awaited. Absent: all at once.
   */
  readonly firstOffers?: number;
  /**
   * Maximum number of offers of a run. The other agents are left to a run that follows at once, so that events are
   * processed in between. Absent: unlimited.
   */
  readonly offersPerRun?: number;
  /**
   * With more agents than this, runs with a limit on offers or with stated demand use a random order whose cost does
   * not grow with the cluster. Default: 64 with `firstOffers` or `offersPerRun`; otherwise Infinity, the order of 0.2.
   */
  readonly maxHashedAgents?: number;
  readonly fairSharingExcludedResourceNames?: readonly string[];
  /** Whether agents with gpus are offered only to frameworks with GPU_RESOURCES. */
  readonly filterGpuResources?: boolean;
  readonly roleSorter?: RoleSorter | CustomSorter;
  readonly frameworkSorter?: FrameworkSorter | CustomSorter;
  /** With the role sorter `usage`: the time after which past use counts half. */
  readonly usageHalfLifeMs?: number;
  /** The order of the requests of one user and priority (docs/run/queue.md). */
  readonly planOrder?: PlanOrder;
  /** The master's own fault domain. */
  readonly domain?: FaultDomain | null;
  /** Random seed of all random orders. */
  readonly seed?: number;
  /** The fraction of the expected agents that must reregister to end the pause after a failover. */
  readonly agentRecoveryFactor?: number;
  readonly recoveryTimeoutMs?: number;
  readonly offerConstraintLimits?: OfferConstraintLimits;
  /** If false, the engine sorts and visits everything in every run. This is only useful for comparisons. */
  readonly incremental?: boolean;
  readonly engine: EngineFactory;
  /** A clock in milliseconds for the metrics of runs; without it they are absent. */
  readonly stopwatch?: () => number;
}

export type Settings = Required<Omit<AllocatorOptions, 'offerConstraintLimits' | 'stopwatch'>> &
  Pick<AllocatorOptions, 'offerConstraintLimits' | 'stopwatch'>;

export const DEFAULT_MINIMUM: readonly Quantities[] = [
  quantitiesFromRecord({ cpus: 0.01 }, 'minAllocatable'),
  quantitiesFromRecord({ mem: 32 }, 'minAllocatable'),
];

const DAY_MS = 86_400_000;
export const MIN_HALF_LIFE_MS = 60_000;
export const MAX_HALF_LIFE_MS = 365 * DAY_MS;

const FIRST_KINDS = 4;

/** Up to this many agents, sorting is as fast as walking a permutation, and a small permutation is less uniform. */
const MAX_HASHED_AGENTS = 64;

/** Durations of the latest runs, bounded. */
export interface RunTimes {
  runMs: number[];
  latencyMs: number[];
  pendingSinceMs: number | null;
}

export interface AllocatorState {
  readonly settings: Settings;
  program: EngineProgram;
  encoding: Encoding;
  ledger: EngineLedger;
  readonly sharedValues: SharedValues;
  readonly nodeIds: Ids;
  readonly agentIds: Ids;
  readonly clientIds: Ids;
  roleSorter: SorterTree;
  readonly roleTree: RoleTree;
  filters: OfferFilters;
  readonly windows: OfferWindows<Client>;
  /** Directs the visits of each cycle while a master makes a run. It is null at other times. */
  steer: Steer | null;
  /** Past use of roles; null unless the role sorter needs it. */
  readonly usage: UsageTable | null;
  readonly agents: AgentColumns;
  readonly capabilitySets: CapabilitySets;
  readonly frameworks: Map<string, FrameworkRecord>;
  readonly clients: ClientColumns;
  readonly roles: Map<string, RoleClients>;
  readonly minimums: MinimumTable;
  constraints: ConstraintTable;
  readonly gangs: GangTable;
  readonly scheduler: SchedulerTable;
  /** The current run has left requests unexamined, such as those behind a gang. Another run then follows at once. */
  needsAnotherRun: boolean;
  /** Roles in which priorities have changed since the last run. */
  readonly rerankedRoles: Set<RoleClients>;
  /** Clients that wait for resources that no agent has, with the number of kinds when their demand was sent. */
  readonly awaitingKinds: Map<Client, number>;
  /** Whether the caller reports all launches, and otherwise returns only whole offers, as a master does. */
  reportsLaunches: boolean;
  readonly totals: ClusterTotals;
  readonly families: SentFamilies;
  whitelist: ReadonlySet<string> | null;
  paused: boolean;
  expectedAgents: number | null;
  resumeAtMs: number;
  /** Number of batch timers set before the timer of the failover pause. */
  resumeGeneration: number;
  clockMs: number;
  nextBatchMs: number;
  /** Number of batch timers set so far. */
  generation: number;
  run: number;
  runsMade: number;
  nextOrdinal: number;
  /** Whether an event-driven run is due. */
  pending: boolean;
  /** Candidates of the next run: all agents, or those named. A pause drops the run, not its candidates. */
  pendingAll: boolean;
  readonly pendingAgents: AgentSet;
  /** For each framework that has not been added yet, the agents on which it uses resources. */
  readonly unclaimed: Map<string, Set<AgentRecord>>;
  readonly inMaintenance: Set<AgentRecord>;
  readonly times: RunTimes;
  /** How many numbers were in use when the engine was last built. `compactIfWorthwhile` compares with this. */
  builtSize: number;
}

/** Minimum sets by engine number: 0 is the allocator's own, others belong to clients. */
export interface MinimumTable {
  readonly sets: (readonly Quantities[])[];
  readonly numbers: Map<string, number>;
}

/** The exclusion masks by engine number. `masks` has the test that defines each, or undefined for a free number. */
export interface ConstraintTable {
  readonly ids: Ids;
  readonly masks: (((agent: AgentRecord) => boolean) | undefined)[];
  /** The masks, by a key of their constraints. */
  readonly shared: Map<string, { readonly number: number; readonly users: Set<MaskUser> }>;
  /** For each user, the key of its mask in `shared`. */
  readonly keys: Map<MaskUser, string>;
  /** The keys of masks in `shared` without a user, oldest first. */
  readonly unused: Set<string>;
}

/** A client with offer constraints, or a request with constraints. */
export type MaskUser = Client | RequestRecord;

export function noConstraints(): ConstraintTable {
  return { ids: new Ids(), masks: [], shared: new Map(), keys: new Map(), unused: new Set() };
}

function checkSorter(field: string, value: string | CustomSorter, known: readonly string[]): void {
  if (isCustomSorter(value) || known.includes(value)) return;
  throw invalid(
    field,
    value,
    'unknown sorter',
    `give ${known.map((name) => `'${name}'`).join(' or ')}, or { name, key }`,
  );
}

export function settingsOf(options: AllocatorOptions): Settings {
  checkOptions(options);
  const hasLimit = Number.isFinite(options.firstOffers) || Number.isFinite(options.offersPerRun);
  const settings: Settings = {
    allocationIntervalMs: options.allocationIntervalMs ?? 1000,
    minAllocatable: options.minAllocatable ?? DEFAULT_MINIMUM,
    firstOffers: options.firstOffers ?? Infinity,
    offersPerRun: options.offersPerRun ?? Infinity,
    maxHashedAgents: options.maxHashedAgents ?? (hasLimit ? MAX_HASHED_AGENTS : Infinity),
    fairSharingExcludedResourceNames: options.fairSharingExcludedResourceNames ?? [],
    filterGpuResources: options.filterGpuResources ?? true,
    roleSorter: options.roleSorter ?? 'drf',
    frameworkSorter: options.frameworkSorter ?? 'drf',
    usageHalfLifeMs: options.usageHalfLifeMs ?? DAY_MS,
    planOrder: options.planOrder ?? 'fair',
    domain: options.domain ?? null,
    seed: options.seed ?? 0,
    agentRecoveryFactor: options.agentRecoveryFactor ?? 0.8,
    recoveryTimeoutMs: options.recoveryTimeoutMs ?? 600_000,
    incremental: options.incremental ?? true,
    engine: options.engine,
    ...(options.offerConstraintLimits === undefined ? {} : { offerConstraintLimits: options.offerConstraintLimits }),
    ...(options.stopwatch === undefined ? {} : { stopwatch: options.stopwatch }),
  };
  if (!(settings.allocationIntervalMs > 0 && settings.allocationIntervalMs < Infinity)) {
    const given = options.allocationIntervalMs;
    throw invalid('allocationIntervalMs', given, 'it is not a positive number', 'give milliseconds');
  }
  if (!Number.isInteger(settings.seed)) throw invalid('seed', options.seed, 'it is not an integer', 'give an integer');
  checkCount('firstOffers', settings.firstOffers);
  checkCount('offersPerRun', settings.offersPerRun);
  checkCount('maxHashedAgents', settings.maxHashedAgents);
  const factor = settings.agentRecoveryFactor;
  if (!(factor >= 0 && factor <= 1)) throw invalid('agentRecoveryFactor', factor, 'it is out of range', 'give 0 to 1');
  checkSorter('roleSorter', settings.roleSorter, ROLE_SORTERS);
  checkSorter('frameworkSorter', settings.frameworkSorter, FRAMEWORK_SORTERS);
  if (!PLAN_ORDERS.includes(settings.planOrder)) {
    throw invalid('planOrder', settings.planOrder, 'unknown order', `give ${PLAN_ORDERS.join(', ')}`);
  }
  const { usageHalfLifeMs: halfLifeMs } = settings;
  if (!(halfLifeMs >= MIN_HALF_LIFE_MS && halfLifeMs <= MAX_HALF_LIFE_MS)) {
    throw invalid('usageHalfLifeMs', halfLifeMs, 'it is out of range', 'give milliseconds: 1 minute to 365 days');
  }
  return settings;
}

function checkCount(field: string, value: number): void {
  if (value === Infinity || (Number.isInteger(value) && value > 0 && value <= MAX_FIRST_OFFERS)) return;
  const hint = `give an integer from 1 to ${MAX_FIRST_OFFERS}, or leave it out`;
  throw invalid(field, value, 'it is out of range', hint);
}

export function newProgram(settings: Settings, kinds: number, kindNames: () => readonly string[]): EngineProgram {
  const roles = checkedKey(settings.roleSorter);
  const frameworks = checkedKey(settings.frameworkSorter);

  return new EngineProgram(
    settings.engine({
      kinds,
      seed: settings.seed | 0,
      randomRoles: settings.roleSorter === 'random',
      hierarchicalRoles: settings.roleSorter === 'hdrf',
      randomFrameworks: settings.frameworkSorter === 'random',
      incremental: settings.incremental,
      ...(roles === null && frameworks === null ? {} : { sortKeys: { roles, frameworks, kindNames } }),
    }),
  );
}

function initialKinds(settings: Settings): number {
  const names = new Set(settings.minAllocatable.flatMap((quantities) => [...quantities.keys()]));
  for (const name of settings.fairSharingExcludedResourceNames) names.add(name);
  return roomFor(names.size);
}

export function roomFor(kinds: number): number {
  let room = FIRST_KINDS;
  while (room < kinds) room *= 2;
  return room;
}

export function createState(options: AllocatorOptions): AllocatorState {
  const settings = settingsOf(options);
  const program = newProgram(settings, initialKinds(settings), (): string[] => encoding.kindNames());
  const sharedValues = new SharedValues();
  const encoding = new Encoding(program, sharedValues);
  const nodeIds = new Ids();
  const clients = new ClientColumns();
  const ledger = new EngineLedger(program, encoding.codec, clients);
  const agents = new AgentColumns(ledger);
  const state: AllocatorState = {
    settings,
    program,
    encoding,
    nodeIds,
    agentIds: new Ids(),
    clientIds: new Ids(),
    roleSorter: new SorterTree(program, nodeIds, true),
    roleTree: new RoleTree(),
    filters: new OfferFilters(ledger, agents, clients),
    windows: new OfferWindows(settings.firstOffers),
    steer: null,
    usage: settings.roleSorter === 'usage' ? newUsageTable(settings.usageHalfLifeMs) : null,
    ledger,
    sharedValues,
    agents,
    capabilitySets: new CapabilitySets(),
    frameworks: new Map(),
    clients,
    roles: new Map(),
    minimums: { sets: [settings.minAllocatable], numbers: new Map() },
    constraints: noConstraints(),
    gangs: noGangs(),
    scheduler: new SchedulerTable(),
    needsAnotherRun: false,
    rerankedRoles: new Set(),
    awaitingKinds: new Map(),
    reportsLaunches: false,
    totals: new ClusterTotals(),
    families: new SentFamilies(),
    whitelist: null,
    paused: false,
    expectedAgents: null,
    resumeAtMs: Infinity,
    resumeGeneration: 0,
    clockMs: 0,
    nextBatchMs: settings.allocationIntervalMs,
    generation: 1,
    run: 0,
    runsMade: 0,
    nextOrdinal: 1,
    pending: false,
    pendingAll: false,
    pendingAgents: new AgentSet(),
    unclaimed: new Map(),
    inMaintenance: new Set(),
    times: { runMs: [], latencyMs: [], pendingSinceMs: null },
    builtSize: 0,
  };
  sendSettings(state);
  state.roleTree.onReserved = (role, quantities, sign) => {
    state.scheduler.outdate();
    const vector = state.encoding.vector(quantities).map((amount) => sign * amount);
    state.program.consume(state.encoding.role(role), vector);
  };
  return state;
}

/** Sends the kinds that are excluded from shares, and the minimum sets. */
export function sendSettings(state: AllocatorState): void {
  const { program, encoding, settings } = state;
  const unfair = new Float64Array(encoding.kinds);
  for (const name of settings.fairSharingExcludedResourceNames) unfair[encoding.kind(name)] = 1;
  program.setUnfairKinds(unfair);
  program.setMostGrants(settings.offersPerRun === Infinity ? 0 : settings.offersPerRun);
  program.setMaxHashed(settings.maxHashedAgents === Infinity ? -1 : settings.maxHashedAgents);
  for (let number = 0; number < state.minimums.sets.length; number++) sendMinimum(state, number);
}

export function sendMinimum(state: AllocatorState, number: number): void {
  const alternatives = state.minimums.sets[number]!.map((quantities) =>
    [...quantities].map(([name, amount]) => [state.encoding.kind(name), amount] as const),
  );
  state.program.setMinimum(number, alternatives);
}
