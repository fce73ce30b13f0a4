/**
 * Validates a framework's FrameworkInfo, suppressed roles and offer constraints. The master reports a failure with an
 * ERROR event, or with HTTP status 400 for UPDATE_FRAMEWORK.
 */
import { hasCapability } from '../../../protocol/messages/framework-capabilities.js';
import type { FrameworkInfo, OfferConstraintsMessage } from '../../../protocol/messages/framework.js';
import { validateId } from '../../../protocol/valid-id.js';
import { roleRefusal } from '../../../resources/role-name.js';
import { printDouble, printSet, type Refusal } from './refusal.js';

/** The longest duration in Mesos, which stores nanoseconds in a signed 64-bit integer. */
const MAX_SECONDS = 9_223_372_036.854775;

/** The smallest positive double with full precision. Amounts between 0 and this ("subnormal") are rejected. */
const MIN_NORMAL = 2.2250738585072014e-308;

/** The master's rules for frameworks. */
export interface Admission {
  /** The roles that frameworks may use (Mesos' --roles). If this is absent, all roles are allowed. */
  readonly allowedRoles?: ReadonlySet<string> | undefined;
  /** Whether frameworks may run as root (Mesos' --root_submissions). The default is true. */
  readonly rootSubmissions?: boolean | undefined;
  /** Whether a framework with this id was removed. */
  isCompleted(id: string): boolean;
}

/** The roles of a framework: `roles` with the MULTI_ROLE capability, otherwise `role` (default `*`). */
export function frameworkRoles(info: FrameworkInfo): readonly string[] {
  return hasCapability(info, 'MULTI_ROLE') ? (info.roles ?? []) : [info.role ?? '*'];
}

/** Validates the parts of a FrameworkInfo that do not depend on the master's settings or state. */
export function validateFramework(info: FrameworkInfo): Refusal {
  return (
    validateRoles(info) ??
    validateFrameworkId(info.id) ??
    validateOfferFilters(info.offerFilters) ??
    validateFailoverTimeout(info.failoverTimeoutSeconds)
  );
}

function validateRoles(info: FrameworkInfo): Refusal {
  const multiRole = hasCapability(info, 'MULTI_ROLE');
  if (multiRole && info.role !== undefined) {
    return "'FrameworkInfo.role' must not be set when the framework is MULTI_ROLE capable";
  }
  if (!multiRole && (info.roles?.length ?? 0) > 0) {
    return "'FrameworkInfo.roles' must not be set when the framework is not MULTI_ROLE capable";
  }
  if (!multiRole) {
    const refusal = roleRefusal(info.role ?? '*');
    return refusal === null ? null : `'FrameworkInfo.role' is not a valid role: ${refusal}`;
  }
  const seen = new Set<string>();
  const duplicates = new Set<string>();
  for (const role of info.roles ?? []) (seen.has(role) ? duplicates : seen).add(role);
  if (duplicates.size > 0) return `'FrameworkInfo.roles' contains duplicate items: ${printSet(duplicates)}`;
  for (const role of seen) {
    const refusal = roleRefusal(role);
    if (refusal !== null) return `'FrameworkInfo.roles' contains invalid role: ${refusal}`;
  }
  return null;
}

/** Accepts a missing or empty id, since a new framework has not been assigned an id yet. */
function validateFrameworkId(id: string | undefined): Refusal {
  return id === undefined || id === '' ? null : validateId(id);
}

function validateFailoverTimeout(seconds = 0): Refusal {
  // Negative timeouts are accepted as in Mesos; they mean zero.
  if (Math.abs(seconds) <= MAX_SECONDS) return null;
  return `The framework failover_timeout (${printDouble(seconds)}) is invalid`;
}

function validateOfferFilters(filters: FrameworkInfo['offerFilters']): Refusal {
  for (const { minAllocatableResources } of Object.values(filters ?? {})) {
    for (const { quantities } of minAllocatableResources ?? []) {
      const entries = Object.entries(quantities);
      if (entries.length === 0) return 'Resource quantities must contain at least one quantity';
      for (const [name, value] of entries) {
        const refusal = validateInputAmount(value);
        if (refusal !== null) return `Invalid resource quantity for '${name}': ${refusal}`;
      }
    }
  }
  return null;
}

/** Validates an amount in offer filters and quotas. */
export function validateInputAmount(value: number): Refusal {
  if (Number.isNaN(value)) return 'NaN not supported';
  if (!Number.isFinite(value)) return 'Infinite values not supported';
  if (value !== 0 && Math.abs(value) < MIN_NORMAL) return 'Subnormal values not supported';
  return value < 0 ? 'Negative values not supported' : null;
}

/** Checks that a FrameworkInfo is valid and that the master's settings allow it (SUBSCRIBE, UPDATE_FRAMEWORK). */
export function validateAdmission(info: FrameworkInfo, admission: Admission): Refusal {
  const refusal = validateFramework(info);
  if (refusal !== null) return refusal;
  const { allowedRoles } = admission;
  if (allowedRoles !== undefined) {
    // `*` is always allowed.
    const unknownRoles = frameworkRoles(info).filter((role) => role !== '*' && !allowedRoles.has(role));
    if (unknownRoles.length > 0) return `Roles ${printSet(unknownRoles)} are not present in the master's --roles`;
  }
  if (info.user === 'root' && admission.rootSubmissions === false) {
    return "User 'root' is not allowed to run frameworks without --root_submissions set";
  }
  return info.id !== undefined && admission.isCompleted(info.id) ? 'Framework has been removed' : null;
}

/**
 * Rejects an UPDATE_FRAMEWORK that changes `principal`, `user` or `checkpoint`. A SUBSCRIBE is more lenient: it is
 * rejected only for a new principal, and changes of the other two fields are ignored.
 */
export function validateUpdateFramework(old: FrameworkInfo, next: FrameworkInfo): Refusal {
  const refusal = validatePrincipal(old, next);
  if (refusal !== null) return refusal;
  if (next.user !== old.user) return changeRefusal('user', old.user, next.user);
  const before = old.checkpoint ?? false;
  const after = next.checkpoint ?? false;
  return before === after ? null : changeRefusal('checkpoint', String(before), String(after));
}

export function validatePrincipal(old: FrameworkInfo, next: FrameworkInfo): Refusal {
  return old.principal === next.principal ? null : "Changing framework's principal is not allowed.";
}

function changeRefusal(field: string, old: string, next: string): string {
  return `Updating 'FrameworkInfo.${field}' is unsupported; attempted to update from '${old}' to '${next}'`;
}

/** Keeps the old values of `user` and `checkpoint`, which a resubscribing framework cannot change. */
export function keepImmutable(old: FrameworkInfo, next: FrameworkInfo): FrameworkInfo {
  const checkpoint = old.checkpoint ?? false;
  if (next.user === old.user && (next.checkpoint ?? false) === checkpoint) return next;
  return { ...next, user: old.user, checkpoint };
}

/** Suppressed roles and offer constraints must refer to roles of the framework. */
export function validateRolesOfOptions(
  roles: readonly string[],
  suppressedRoles: readonly string[] | undefined,
  constraints: OfferConstraintsMessage | undefined,
): Refusal {
  const own = new Set(roles);
  const unknownRoles = new Set(suppressedRoles?.filter((role) => !own.has(role)));
  if (unknownRoles.size > 0) {
    return `Suppressed roles ${printSet([...unknownRoles].sort())} are not contained in the set of roles`;
  }
  for (const role of Object.keys(constraints?.roleConstraints ?? {})) {
    if (own.has(role)) continue;
    return `Offer constraints specify \`role_constraints\` for a role '${role}'not contained in the set of roles`;
  }
  return null;
}
