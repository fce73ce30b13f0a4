/** Finds "decliners": frameworks that get offers ahead of a waiting framework, only to decline them. */
import { counted } from '../../../../base/counted.js';
import type { Framework, MasterState } from '../../state.js';
import { nameOf, namesText, type TextContext } from './text.js';

/**
 * A framework counts as a decliner only if it has declined an offer within this time. If its last decline is older, its
 * offer filters probably keep offers away from it, so it delays no other framework.
 */
const RECENT_MS = 30_000;

/** Names the frameworks that get offers first and decline them: `a, b, c and 7 more`. Null if there are none. */
export function declinersText(
  state: MasterState,
  framework: Framework,
  [role]: readonly string[],
  { nowMs, isVisible, isJob }: Omit<TextContext, 'decliners'>,
): string | null {
  // The master keeps running while an explanation is computed, so the framework may have left the role by now.
  if (role === undefined || !state.frameworks.has(framework.id) || !framework.roles.has(role)) return null;

  const before = state.allocator.precedence(framework.id, role);
  const roles = new Set(before.roles.map((one) => one.role));
  const ids = new Set(before.frameworks.map((one) => one.frameworkId));
  // Whether `other` gets offers before `framework`. Besides those that the allocator ranks ahead, count a framework
  // without tasks: it has the smallest share, so it comes before jobs and before frameworks that have tasks.
  const comesFirst = (other: Framework): boolean =>
    ids.has(other.id) ||
    [...other.roles].some((name) => roles.has(name)) ||
    (other.tasks.size === 0 && (isJob || framework.tasks.size > 0));

  const decliners = [...state.frameworks.values()].filter((other) => {
    return other !== framework && isDeclining(other, nowMs) && comesFirst(other);
  });
  if (decliners.length === 0) return null;

  const names = decliners.filter(isVisible).map(nameOf);
  return names.length === 0 ? counted(decliners.length, 'other framework') : namesText(names, decliners.length);
}

function isDeclining({ active, usesQueue, roles, suppressedRoles, offerHistory }: Framework, nowMs: number): boolean {
  const isOffered = active && !usesQueue && suppressedRoles.size < roles.size;
  return isOffered && offerHistory.declinedMs >= offerHistory.askedMs && nowMs - offerHistory.declinedMs < RECENT_MS;
}
