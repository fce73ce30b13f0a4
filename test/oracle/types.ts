/** Arguments and results of the oracle: those of the allocator's public methods. */
import type { ConstrainedAgent, OfferConstraintLimits } from '../../src/allocator/filters/offer-constraints.js';
import type { Resources } from '../../src/resources/resources.js';
import type { Amounts } from './amounts.js';
import type { Witness } from './witness.js';

export interface Domain {
  readonly region: string;
  readonly zone: string;
}

export interface OracleOptions {
  readonly allocationIntervalMs?: number;
  /** Alternative minimums, each a set of amounts that must all be reached. Empty: no minimum. */
  readonly minAllocatable?: readonly Amounts[];
  /** The number of agents in the first offers of a client; absent: all. */
  readonly firstOffers?: number;
  /** The maximum number of grants in a run, which then triggers another one. */
  readonly offersPerRun?: number;
  readonly maxHashedAgents?: number;
  readonly fairSharingExcludedResourceNames?: readonly string[];
  readonly filterGpuResources?: boolean;
  readonly roleSorter?: 'drf' | 'hdrf' | 'usage' | 'random';
  readonly usageHalfLifeMs?: number;
  readonly frameworkSorter?: 'drf' | 'random';
  readonly domain?: Domain | null;
  readonly seed?: number;
  readonly agentRecoveryFactor?: number;
  readonly recoveryTimeoutMs?: number;
  readonly offerConstraintLimits?: OfferConstraintLimits;
  /** Called for each situation that the oracle reaches. */
  readonly witness?: Witness;
}

export type Attributes = ConstrainedAgent['attributes'];

export interface Unavailability {
  readonly startMs: number;
  readonly durationMs?: number;
}

export interface Quota {
  readonly guarantees: Amounts;
  readonly limits: Amounts;
}

/** Resources that a framework uses. */
export interface Used {
  readonly frameworkId: string;
  readonly agentId: string;
  readonly role: string;
  readonly resources: Resources;
}

/** Uses reported by an agent. */
export type UsedOnAgent = Omit<Used, 'agentId'> & { readonly agentId?: string };

/** Uses reported by a framework. */
export type UsedByFramework = Omit<Used, 'frameworkId'> & { readonly frameworkId?: string };

export interface FrameworkUpdate {
  readonly roles: readonly string[];
  readonly capabilities?: readonly string[];
  readonly suppressedRoles?: readonly string[];
  readonly offerFilters?: Readonly<Record<string, { readonly minAllocatable?: readonly Amounts[] }>>;
  readonly offerConstraints?: unknown;
  readonly demand?: Readonly<Record<string, readonly DemandRequest[]>>;
}

/** Equal tasks that a framework waits for. */
export interface DemandRequest {
  readonly resources: Amounts;
  readonly count: number;
  readonly constraints?: unknown;
  readonly gang?: boolean;
  readonly near?: string;
  readonly priority?: number;
  readonly agentId?: string;
  readonly id?: string;
}

export interface NewFramework extends FrameworkUpdate {
  readonly id: string;
  readonly active?: boolean;
  readonly used?: readonly UsedByFramework[];
}

export interface AgentUpdate {
  readonly total?: Resources;
  readonly hostname?: string;
  readonly attributes?: Attributes;
  readonly capabilities?: readonly string[];
  readonly domain?: Domain | null;
}

export interface NewAgent extends AgentUpdate {
  readonly id: string;
  readonly total: Resources;
  readonly unavailability?: Unavailability | null;
  readonly used?: readonly UsedOnAgent[];
}

export interface Filters {
  readonly refuseSeconds?: number;
}

export interface Offer {
  readonly frameworkId: string;
  readonly role: string;
  readonly agentId: string;
  readonly resources: Resources;
  readonly unavailability: Unavailability | null;
  readonly gang?: number;
}

export interface InverseOffer {
  readonly frameworkId: string;
  readonly agentId: string;
  readonly unavailability: Unavailability;
}

export interface RunResult {
  readonly offers: Offer[];
  readonly inverseOffers: InverseOffer[];
}

export type InverseOfferStatus = 'ACCEPT' | 'DECLINE';
