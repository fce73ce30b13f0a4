/**
 * Handles operator calls for weights and quotas. UPDATE_QUOTA sets the guarantees and limits of roles atomically. It
 * rescinds offers that exceed a new limit or block a new guarantee.
 *
 * The older calls SET_QUOTA and REMOVE_QUOTA change `state.quotas` at once, without waiting for the registry write. A
 * conflicting call, such as a second SET_QUOTA for the same role, is thus rejected even during that write.
 */
import { checkWeight } from '../../../allocator/checks/checks.js';
import {
  addQuantities,
  containsQuantities,
  NO_QUANTITIES,
  type Quantities,
  quantitiesFromRecord,
  subtractQuantities,
} from '../../../resources/quantities.js';
import { type QuotaEntry, setQuota } from '../../../protocol/stored/registry.js';
import { limitsContain } from '../../../resources/limits.js';
import { isSelfOrAncestor } from '../../../resources/role-name.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from '../offers/offers.js';
import { type CallResult, type CallOf, DONE, type OperatorHandler, refused } from './handler.js';
import { usageOfRole } from '../frameworks/roles.js';
import { allocatorQuota } from '../allocator-quota.js';
import type { MasterState } from '../state.js';
import {
  validateCapacity,
  validateConsumption,
  validateQuota,
  validateQuotaInfo,
  validateWeight,
} from '../validation/index.js';

function allowedRoles({ settings }: MasterState): ReadonlySet<string> | undefined {
  return settings.roles === undefined ? undefined : new Set(settings.roles);
}

type Calls = 'UPDATE_WEIGHTS' | 'UPDATE_QUOTA' | 'SET_QUOTA' | 'REMOVE_QUOTA';

export const OPERATOR_ROLE_CALLS: { readonly [T in Calls]: OperatorHandler<CallOf<T>> } = {
  UPDATE_WEIGHTS: {
    check(state, call) {
      const allowed = allowedRoles(state);
      for (const { role, weight } of call.weights) {
        const refusal = validateWeight(role, weight, allowed);
        if (refusal !== null) return refused(refusal);
        checkWeight(role.trim(), weight);
      }
      return null;
    },
    store: (_state, call) => ({ type: 'UPDATE_WEIGHTS', weights: trimmed(call) }),
    act: updateWeights,
  },
  UPDATE_QUOTA: {
    check(state, call) {
      const allowed = allowedRoles(state);
      for (const config of call.configs) {
        const refusal = validateQuota(config, allowed);
        if (refusal !== null) return refused(refusal);
        checkForAllocator(state, config);
      }
      return refused(call.force === true ? null : overcommitment(state, call.configs.map(mutable)));
    },
    store: (_state, call) => ({ type: 'UPDATE_QUOTA', configs: call.configs.map(mutable) }),
    act(state, call, effects) {
      const configs = call.configs.map(mutable);
      for (const config of configs) setQuota(state.quotas, config);
      const quotas = new Map(configs.map((config) => [config.role, allocatorQuota(config)]));
      state.allocator.updateQuotas(quotas, { force: true });
      for (const config of configs) rescindFor(state, config, effects);
      state.optimistic.mayExceedQuota = true;
      return DONE;
    },
  },
  SET_QUOTA: {
    check: checkSetQuota,
    store(state, call) {
      const config = configOf(call);
      setQuota(state.quotas, config);
      return { type: 'UPDATE_QUOTA', configs: [config] };
    },
    act(state, call, effects) {
      const config = configOf(call);
      state.allocator.updateQuotas(new Map([[config.role, allocatorQuota(config)]]), { force: true });
      rescindForGuarantee(state, config, effects);
      state.optimistic.mayExceedQuota = true;
      return DONE;
    },
  },
  REMOVE_QUOTA: {
    check(state, { role, path }) {
      const of = path === undefined ? '' : ` for path '${path}'`;
      const allowed = allowedRoles(state);
      if (path !== undefined && allowed !== undefined && role !== '*' && !allowed.has(role)) {
        return refused(`Failed to validate remove quota request${of}: Unknown role '${role}'`);
      }
      if (state.quotas.has(role)) return null;
      return refused(`Failed to remove quota${of}: Role '${role}' has no quota set`);
    },
    store(state, { role }) {
      state.quotas.delete(role);
      return { type: 'UPDATE_QUOTA', configs: [{ role }] };
    },
    act(state, { role }) {
      state.allocator.updateQuotas(new Map([[role, allocatorQuota({ role })]]), { force: true });
      return DONE;
    },
  },
};

/** Throws MeteError if the allocator would reject the quota. This keeps invalid quotas out of the registry. */
function checkForAllocator({ allocator }: MasterState, config: QuotaEntry): void {
  allocator.checks.quotas(new Map([[config.role, allocatorQuota(config)]]));
}

function mutable({ role, guarantees, limits }: CallOf<'UPDATE_QUOTA'>['configs'][number]): QuotaEntry {
  return {
    role,
    ...(guarantees === undefined ? {} : { guarantees: { ...guarantees } }),
    ...(limits === undefined ? {} : { limits: { ...limits } }),
  };
}

function trimmed({ weights }: CallOf<'UPDATE_WEIGHTS'>): { role: string; weight: number }[] {
  return weights.map(({ role, weight }) => ({ role: role.trim(), weight }));
}

/** Updates weights. If a framework uses one of the roles, all outstanding offers are rescinded. */
function updateWeights(state: MasterState, call: CallOf<'UPDATE_WEIGHTS'>, effects: MasterEffect[]): CallResult {
  const weights = trimmed(call);
  state.allocator.updateWeights(weights);
  for (const { role, weight } of weights) state.weights.set(role, weight);
  const inUse = new Set([...state.frameworks.values()].flatMap((framework) => [...framework.roles]));
  if (weights.some(({ role }) => inUse.has(role))) {
    for (const offer of [...state.offers]) rescindOffer(state, offer, effects);
  }
  return DONE;
}

/** Why new quotas overcommit: a role exceeds its new limits, or the guarantees exceed the cluster's capacity. */
function overcommitment(state: MasterState, configs: readonly QuotaEntry[]): string | null {
  for (const config of configs) {
    const { consumed } = usageOfRole(state, config.role);
    const refusal = validateConsumption(config.role, consumed, allocatorQuota(config).limits);
    if (refusal !== null) return refusal;
  }
  const { guarantees, capacity } = guaranteesAndCapacity(state, configs);
  return validateCapacity(guarantees, capacity);
}

/** Returns the cluster's capacity, and the total of all guarantees as it would be after applying `configs`. */
function guaranteesAndCapacity(
  state: MasterState,
  configs: readonly QuotaEntry[],
): { guarantees: Quantities; capacity: Quantities } {
  const all = new Map(state.quotas);
  for (const config of configs) all.set(config.role, config);
  let guarantees: Quantities = NO_QUANTITIES;
  for (const { guarantees: own = {} } of all.values()) {
    guarantees = addQuantities(guarantees, quantitiesFromRecord(own));
  }
  let capacity: Quantities = NO_QUANTITIES;
  for (const { total } of state.agents.values()) {
    capacity = addQuantities(capacity, total.nonRevocable().scalarQuantities());
  }
  return { guarantees, capacity };
}

/** Converts the older call SET_QUOTA to a quota. In that call, the guarantee is also the limit. */
function configOf({ role, guarantee }: CallOf<'SET_QUOTA'>): QuotaEntry {
  const amounts = Object.fromEntries(guarantee.map(({ name, scalar = 0 }) => [name, scalar]));
  return { role, guarantees: amounts, limits: amounts };
}

function checkSetQuota(state: MasterState, call: CallOf<'SET_QUOTA'>): CallResult | null {
  const { role, guarantee } = call;
  const failed = 'Failed to validate set quota request';
  const invalid = validateQuotaInfo(role, guarantee);
  if (invalid !== null) return refused(`${failed}: ${invalid}`);
  const allowed = allowedRoles(state);
  if (allowed !== undefined && role !== '*' && !allowed.has(role)) return refused(`${failed}: Unknown role '${role}'`);
  if (state.quotas.has(role)) {
    return refused(`${failed}: Cannot set quota for role '${role}' which already has quota`);
  }
  if (role.includes('/')) return refused(`Setting quota on nested role '${role}' is not supported yet`);
  checkForAllocator(state, configOf(call));
  if (call.force === true) return null;
  const { guarantees, capacity } = guaranteesAndCapacity(state, [configOf(call)]);
  const beyond = validateCapacity(guarantees, capacity);
  if (beyond === null) return null;
  const why = beyond.replace('Invalid QuotaConfig: t', 'T').replace(" (use 'force' flag to bypass this check)", '');
  return { status: 409, body: `Quota guarantees overcommit the cluster (use 'force' to bypass this check): ${why}` };
}

function rescindFor(state: MasterState, config: QuotaEntry, effects: MasterEffect[]): void {
  const { role } = config;
  const quota = allocatorQuota(config);
  const { consumed, offered } = usageOfRole(state, role);
  let held = addQuantities(consumed, offered);
  for (const framework of state.frameworks.values()) {
    for (const offer of [...framework.offers]) {
      if (limitsContain(quota.limits, held)) break;
      if (!isSelfOrAncestor(role, offer.role)) continue;
      held = subtractQuantities(held, offer.resources.scalarQuantities());
      rescindOffer(state, offer, effects);
    }
  }
  for (const agent of state.agents.values()) {
    for (const offer of [...agent.offers]) {
      if (containsQuantities(held, quota.guarantees)) return;
      if (isSelfOrAncestor(role, offer.role)) continue;
      held = addQuantities(held, offer.resources.scalarQuantities());
      rescindOffer(state, offer, effects);
    }
  }
}

/**
 * Frees resources for the guarantee in a SET_QUOTA call, by rescinding the exclusive offers of one agent after another.
 * Stops when the rescinded offers both cover the guarantee and span as many agents as the role has active frameworks.
 */
function rescindForGuarantee(state: MasterState, { role, guarantees = {} }: QuotaEntry, effects: MasterEffect[]): void {
  const wanted = quantitiesFromRecord(guarantees);
  const takers = [...state.frameworks.values()].filter((framework) => framework.roles.has(role) && framework.active);
  let rescinded: Quantities = NO_QUANTITIES;
  let visited = 0;
  for (const agent of state.agents.values()) {
    if (containsQuantities(rescinded, wanted) && visited >= takers.length) return;
    if (!agent.active || agent.offers.size === 0) continue;
    for (const offer of [...agent.offers]) {
      rescinded = addQuantities(rescinded, offer.resources.scalarQuantities());
      rescindOffer(state, offer, effects);
    }
    visited++;
  }
}
