/** The initial state of a master: empty at its start, and filled from the registry after its election. */
import { checkWeight } from '../../allocator/checks/checks.js';
import { HierarchicalAllocator } from '../../allocator/hierarchical-allocator.js';
import { type AllocatorOptions, settingsOf as allocatorSettingsOf } from '../../allocator/state.js';
import { LiveAuthorizer } from '../../authorizer/authorizer.js';
import { noMaintenance } from '../../protocol/messages/maintenance.js';
import { emptyRegistry, type Registry } from '../../protocol/stored/registry.js';
import { AllocatorBatches } from './allocator-batches.js';
import { allocatorQuota, recoverQuotas } from './allocator-quota.js';
import { type MasterConfig, type MasterSettings, settingsOf } from './config.js';
import { createCounters } from './counters.js';
import { noDemandChecks } from './demand-checks.js';
import { newFlow } from './flow/records.js';
import { NumberedOffers } from './offers/numbered-offers.js';
import { newOptimisticState } from './optimistic/records.js';
import { createPreemptionState } from './preemption/records.js';
import { NO_PROMISES, recoverPromises } from './promises.js';
import type { MasterState } from './state.js';
import { fill } from './valid-entries.js';
import { noteStoredIds } from './id-numbers.js';

/**
 * The options for the allocator. With `adaptiveOffers` the master paces offers itself, so this turns off the
 * allocator's own pacing (`firstOffers`), which would start each framework with a few agents and then ramp up.
 */
function allocatorOptionsOf({ adaptiveOffers, allocator }: MasterSettings): AllocatorOptions {
  if (!adaptiveOffers) return allocator;
  return { ...allocator, maxHashedAgents: allocatorSettingsOf(allocator).maxHashedAgents, firstOffers: Infinity };
}

/** Creates the state of a master. Throws MeteError (INVALID_ARGUMENT) for an invalid configuration. */
export function createMaster(config: MasterConfig): MasterState {
  const settings = settingsOf(config);
  const allocator = new HierarchicalAllocator(allocatorOptionsOf(settings));
  allocator.steering.reportLaunches();
  allocator.run(settings.startMs);
  const batches = new AllocatorBatches(allocator);
  const fields: Omit<MasterState, 'allocator'> = {
    settings,
    batches,
    authorizer: settings.acls === undefined ? null : new LiveAuthorizer(settings.acls),
    revokedCertificates: new Set(),
    nowMs: settings.startMs,
    electedMs: null,
    isRecovered: false,
    hasExited: false,
    isStopping: false,
    links: new Map(),
    frameworks: new Map(),
    completedFrameworks: new Map(),
    removedFrameworkIds: new Set(),
    agents: new Map(),
    agentsByNumber: [],
    agentsByAddress: new Map(),
    recoveredAgents: new Map(),
    agentPrincipals: new Map(),
    identities: new Map(),
    volumeChanges: 0,
    claimants: new Map(),
    cluster: { id: null, source: 'registry' },
    receipts: new Map(),
    recoveredCount: 0,
    unreachableAgents: new Map(),
    unreachableInfos: new Map(),
    unreachableOwners: new Map(),
    goneAgents: new Map(),
    deactivatedAgents: new Set(),
    draining: new Map(),
    drainCandidates: new Set(),
    weights: new Map(),
    quotas: new Map(),
    maintenance: noMaintenance(),
    sendsFastForms: false,
    hashSeed: 0,
    changes: null,
    endedTasks: null,
    reports: { unrequested: new Set(), requested: new Set(), received: new Map(), ofJobs: null, isTimerSet: false },
    registering: new Set(),
    transitions: new Map(),
    stores: new Map(),
    offers: new NumberedOffers(settings.masterInfo.id),
    offered: new Set(),
    optimistic: newOptimisticState(settings),
    inverseOffers: new Map(),
    flow: newFlow(settings, allocator.steering.intervalMs),
    counters: createCounters(),
    demandChecks: noDemandChecks(),
    preemption: settings.preemption === undefined ? null : createPreemptionState(settings.preemption),
    nextStore: 1,
    nextFramework: 0,
    nextAgent: 0,
    nextOperation: 1,
    removals: { waiting: new Map(), nextAtMs: 0, timerSet: false },
    isRegistryGcScheduled: false,
    allocateAtMs: Infinity,
    usagesStoredMs: -Infinity,
    promises: { storedJson: NO_PROMISES, nextMs: 0, isTimerSet: false },
    reofferAtMs: Infinity,
    allocatedMs: -Infinity,
    offersAtMs: Infinity,
    scheduled: { gapsEndMs: Infinity, expectEndsAtMs: -Infinity, offers: new Map() },
  };
  // Define the getter separately: in the object literal, it would put the whole state in V8's slow dictionary mode.
  const allocatorField = { get: () => batches.flushed(), enumerable: true };
  const state = Object.defineProperty(fields, 'allocator', allocatorField) as MasterState;
  if (!settings.awaitsRegistry) loadRegistry(state, emptyRegistry());
  return state;
}

/**
 * Loads the registry after this master is elected. Earlier versions may have stored weights and quotas that the
 * allocator rejects. These entries are skipped, and an error message is returned for each.
 */
export function loadRegistry(state: MasterState, registry: Registry): string[] {
  const { allocator, settings } = state;
  state.electedMs = state.nowMs;
  state.isRecovered = true;
  state.cluster = { id: registry.clusterId, source: 'registry' };
  noteStoredIds(state, registry);
  fill(state.recoveredAgents, registry.agents);
  fill(state.agentPrincipals, registry.principals);
  fill(state.identities, registry.identities);
  state.recoveredCount = registry.agents.size;
  fill(state.unreachableAgents, registry.unreachable);
  fill(state.unreachableInfos, registry.unreachableInfos);
  fill(state.goneAgents, registry.gone);
  for (const id of registry.deactivated) state.deactivatedAgents.add(id);
  for (const [id, info] of registry.draining) state.draining.set(id, { info, startedMs: null, storing: false });
  const rejected: string[] = [];
  fill(state.quotas, registry.quotas, rejected, (quota) => {
    allocator.checks.quotas(new Map([[quota.role, allocatorQuota(quota)]]));
  });
  fill(state.weights, registry.weights, rejected, (weight, role) => checkWeight(role, weight));
  // Weights in the registry take precedence over configured weights.
  if (registry.weights.size === 0) for (const { role, weight } of settings.weights) state.weights.set(role, weight);
  state.maintenance = registry.maintenance;
  allocator.run(state.nowMs);
  allocator.updateWeights([...state.weights].map(([role, weight]) => ({ role, weight })));
  if (registry.roleUsages !== null) {
    allocator.recoverRoleUsages(registry.roleUsages.atMs, registry.roleUsages.roles);
  }
  recoverPromises(state, registry.promises);
  recoverQuotas(allocator, state.quotas, registry.agents.size);
  return rejected;
}
