/**
 * The state of the allocator, and updates of allocations in all its parts.
 *
 * Allocations are stored in three places: in the agent, in the role sorter (clients are roles) and in the framework
 * sorter of the role (clients are frameworks). A framework is a client of a role while it is subscribed to it or has
 * allocations in it. Allocations of unknown frameworks are stored in the agent only.
 */
import type { Resources } from '../../src/resources/resources.js';
import type { OracleAgent } from './agent.js';
import { NOTHING, plus, type Amounts } from './amounts.js';
import type { OracleFramework } from './framework.js';
import type { OracleGangs } from './gang.js';
import { OracleHdrfSorter } from './hdrf-sorter.js';
import { OracleRandomSorter } from './random-sorter.js';
import { OracleRoleTree } from './role-tree.js';
import { OracleDrfSorter, type OracleSorter, type SorterOptions } from './sorter.js';
import { OracleTimers, type Timer } from './timers.js';
import type { OracleOptions } from './types.js';
import { OracleUsageSorter } from './usage-sorter.js';
import { OracleWindows } from './windows.js';
import { NO_WITNESS, type Situation, type Witness } from './witness.js';

/** A hundredth of a cpu or 32 MB of memory. */
const MIN_ALLOCATABLE: readonly Amounts[] = [new Map([['cpus', 10]]), new Map([['mem', 32_000]])];

export interface Settings {
  readonly allocationIntervalMs: number;
  readonly minAllocatable: readonly Amounts[];
  readonly firstOffers: number;
  readonly offersPerRun: number;
  readonly maxHashedAgents: number;
  readonly excludedNames: readonly string[];
  readonly filterGpuResources: boolean;
  readonly roleSorter: 'drf' | 'hdrf' | 'usage' | 'random';
  readonly usageHalfLifeMs: number;
  readonly frameworkSorter: 'drf' | 'random';
  readonly region: string | null;
  readonly seed: number;
  readonly agentRecoveryFactor: number;
  readonly recoveryTimeoutMs: number;
  readonly witness: Witness;
}

export function settingsFrom(options: OracleOptions): Settings {
  return {
    allocationIntervalMs: options.allocationIntervalMs ?? 1000,
    minAllocatable: options.minAllocatable ?? MIN_ALLOCATABLE,
    firstOffers: options.firstOffers ?? Infinity,
    offersPerRun: options.offersPerRun ?? Infinity,
    maxHashedAgents:
      options.maxHashedAgents ?? ([options.firstOffers, options.offersPerRun].some(Number.isFinite) ? 64 : Infinity),
    excludedNames: options.fairSharingExcludedResourceNames ?? [],
    filterGpuResources: options.filterGpuResources ?? true,
    roleSorter: options.roleSorter ?? 'drf',
    usageHalfLifeMs: options.usageHalfLifeMs ?? 86_400_000,
    frameworkSorter: options.frameworkSorter ?? 'drf',
    region: options.domain?.region ?? null,
    seed: options.seed ?? 0,
    agentRecoveryFactor: options.agentRecoveryFactor ?? 0.8,
    recoveryTimeoutMs: options.recoveryTimeoutMs ?? 600_000,
    witness: options.witness ?? NO_WITNESS,
  };
}

export class OracleState {
  readonly timers: OracleTimers;
  readonly windows: OracleWindows;
  readonly agents = new Map<string, OracleAgent>();
  readonly frameworks = new Map<string, OracleFramework>();
  readonly roleTree = new OracleRoleTree();
  readonly roleSorter: OracleSorter;
  /** Framework sorters by role. */
  readonly frameworkSorters = new Map<string, OracleSorter>();
  readonly gangs: OracleGangs = { queue: [], restUntilMs: 0, offered: 0, isMore: false };
  /** The whitelist of hostnames; null: all. */
  whitelist: ReadonlySet<string> | null = null;
  readonly isWhitelisted = ({ hostname }: { readonly hostname: string }): boolean =>
    this.whitelist === null || this.whitelist.has(hostname.toLowerCase());
  paused = false;
  /** Candidates of the next run. */
  readonly candidates = new Set<string>();
  /** Whether a run was triggered that has not taken place yet. */
  runPending = false;
  runs = 0;
  agentsEverAdded = 0;
  /** The hold-off after a failover: no run until enough agents have reregistered or the timeout expires. */
  holdOff: { readonly expectedAgents: number; readonly timer: Timer } | null = null;

  constructor(readonly settings: Settings) {
    const { excludedNames, witness } = settings;
    this.timers = new OracleTimers(witness);
    this.windows = new OracleWindows(settings.firstOffers, this.timers, () => {
      this.note('window grown that was used up');
      this.trigger(this.agents.keys());
    });
    const { roleSorter: kind, usageHalfLifeMs } = settings;
    const options = { excludedNames, witness };
    this.roleSorter = kind === 'usage' ? new OracleUsageSorter(options, usageHalfLifeMs) : newSorter(kind, options);
  }

  /** Moves the clock; earlier times are ignored. */
  moveTo(atMs: number): void {
    this.timers.moveTo(atMs);
    if (this.roleSorter instanceof OracleUsageSorter) this.roleSorter.advance(this.timers.nowMs);
  }

  note(situation: Situation): void {
    this.settings.witness(situation);
  }

  /** All agents in order of addition. */
  agentsInOrder(): OracleAgent[] {
    return [...this.agents.values()].sort((a, b) => a.ordinal - b.ordinal);
  }

  /** Triggers a run for some agents; ignored during a pause. */
  trigger(agentIds: Iterable<string>): void {
    if (this.paused) return;
    for (const agentId of agentIds) this.candidates.add(agentId);
    this.runPending = true;
  }

  frameworkSorter(role: string): OracleSorter {
    return this.frameworkSorters.get(role)!;
  }

  isTracked(frameworkId: string, role: string): boolean {
    return this.frameworkSorters.get(role)?.contains(frameworkId) ?? false;
  }

  /** Adds the framework as a client of the role, and the role as a client, if missing. */
  track(framework: OracleFramework, role: string): void {
    if (this.isTracked(framework.id, role)) return;
    let sorter = this.frameworkSorters.get(role);
    if (sorter === undefined) {
      this.roleSorter.add(role);
      if (this.settings.roleSorter !== 'hdrf') this.roleSorter.activate(role);
      const { frameworkSorter, excludedNames, witness } = this.settings;
      sorter = newSorter(frameworkSorter, { excludedNames, flat: true, witness });
      for (const agent of this.agents.values()) sorter.addAgent(agent.id, agent.total.scalarQuantities());
      this.frameworkSorters.set(role, sorter);
    }
    sorter.add(framework.id);
    this.roleTree.trackFramework(framework.id, role);
  }

  /**
   * Removes the framework as a client of the role unless it is still subscribed or has allocations. A role is removed
   * with its last framework.
   */
  untrackIfIdle(framework: OracleFramework, role: string): void {
    if (!this.isTracked(framework.id, role)) return;
    const sorter = this.frameworkSorter(role);
    if (framework.roles.has(role)) return;
    if (sorter.allocationAgents(framework.id).length > 0) {
      this.note('client kept by what it holds');
      return;
    }
    sorter.remove(framework.id);
    this.roleTree.untrackFramework(framework.id, role);
    this.refreshRole(role);
    if (sorter.count > 0) return;
    this.roleSorter.remove(role);
    this.frameworkSorters.delete(role);
  }

  /** Clients are active in the framework sorters while they accept offers. */
  refreshActivity(framework: OracleFramework): void {
    this.windows.refresh(framework);
    for (const [role, sorter] of this.frameworkSorters) {
      if (!sorter.contains(framework.id)) continue;
      if (framework.wantsOffersIn(role)) sorter.activate(framework.id);
      else sorter.deactivate(framework.id);
      this.refreshRole(role);
    }
  }

  /** For H-DRF, roles without active frameworks are inactive. */
  private refreshRole(role: string): void {
    if (this.settings.roleSorter !== 'hdrf') return;
    if (this.frameworkSorter(role).sort(0).length > 0) this.roleSorter.activate(role);
    else this.roleSorter.deactivate(role);
  }

  /** Adds an allocation to the sorters as one grant, unless the framework is unknown. */
  enterInSorters(agentId: string, frameworkId: string, role: string, resources: Resources): void {
    const framework = this.frameworks.get(frameworkId);
    if (framework === undefined || resources.isEmpty) return;
    this.track(framework, role);
    this.roleSorter.allocated(role, agentId, resources);
    this.frameworkSorter(role).allocated(frameworkId, agentId, resources);
  }

  /** Removes an allocation from the sorters. */
  strikeFromSorters(agentId: string, frameworkId: string, role: string, resources: Resources): void {
    const framework = this.frameworks.get(frameworkId);
    if (framework === undefined || resources.isEmpty) return;
    this.frameworkSorter(role).unallocated(frameworkId, agentId, resources);
    this.roleSorter.unallocated(role, agentId, resources);
    this.untrackIfIdle(framework, role);
  }

  /** Allocates resources of an agent to a framework. */
  give(agent: OracleAgent, frameworkId: string, role: string, resources: Resources): void {
    agent.setHeldBy(frameworkId, role, agent.heldBy(frameworkId, role).plus(resources));
    this.enterInSorters(agent.id, frameworkId, role, resources);
  }

  takeBack(agent: OracleAgent, frameworkId: string, role: string, resources: Resources): void {
    agent.setHeldBy(frameworkId, role, agent.heldBy(frameworkId, role).minus(resources));
    this.strikeFromSorters(agent.id, frameworkId, role, resources);
  }

  /** Adds the total of a new agent. */
  enterTotal(agent: OracleAgent): void {
    this.roleTree.trackReservations(agent.total);
    const scalars = agent.total.scalarQuantities();
    for (const sorter of this.allSorters()) sorter.addAgent(agent.id, scalars);
  }

  strikeTotal(agent: OracleAgent): void {
    this.roleTree.untrackReservations(agent.total);
    for (const sorter of this.allSorters()) sorter.removeAgent(agent.id);
  }

  setTotal(agent: OracleAgent, total: Resources): void {
    this.strikeTotal(agent);
    agent.total = total;
    this.enterTotal(agent);
  }

  /** Free scalars of all agents that are neither reserved nor revocable. */
  availableHeadroom(): Amounts {
    return this.agentsInOrder()
      .map((agent) => agent.total.minus(agent.held))
      .map((free) => free.unreserved().nonRevocable().scalarQuantities())
      .reduce(plus, NOTHING);
  }

  dropFilters(framework: OracleFramework, which: { role?: string; agentId?: string }): void {
    for (const filter of [...framework.offerFilters]) {
      if (which.role !== undefined && which.role !== filter.role) continue;
      if (which.agentId !== undefined && which.agentId !== filter.agentId) continue;
      this.timers.cancel(filter.timer);
      framework.offerFilters = framework.offerFilters.filter((other) => other !== filter);
    }
  }

  dropInverseFilters(framework: OracleFramework, which: { agentId?: string }): void {
    for (const filter of [...framework.inverseOfferFilters]) {
      if (which.agentId !== undefined && which.agentId !== filter.agentId) continue;
      this.timers.cancel(filter.timer);
      framework.inverseOfferFilters = framework.inverseOfferFilters.filter((other) => other !== filter);
    }
  }

  private allSorters(): OracleSorter[] {
    return [this.roleSorter, ...this.frameworkSorters.values()];
  }
}

function newSorter(kind: 'drf' | 'hdrf' | 'random', options: SorterOptions): OracleSorter {
  if (kind === 'hdrf') return new OracleHdrfSorter(options);
  return kind === 'random' ? new OracleRandomSorter(options) : new OracleDrfSorter(options);
}
