/** Remembers which frameworks were removed. Their ids are never reused, and agents' reports of them are ignored. */
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import { evictOldest } from '../history.js';
import type { Framework, MasterState } from '../state.js';

/**
 * How many ids of removed frameworks are remembered. The limit matters only for ids that other masters have issued:
 * this master recognizes its own ids by their sequence number (see `isRemovedFramework`).
 */
const MAX_REMOVED_IDS = 10_000;

export function keepRemoved(state: MasterState, framework: Framework): void {
  state.completedFrameworks.set(framework.id, framework);
  evictOldest(state.completedFrameworks, state.settings.maxCompletedFrameworks);
  state.removedFrameworkIds.add(framework.id);
  evictOldest(state.removedFrameworkIds, MAX_REMOVED_IDS);
}

/** Whether a framework with this id existed and is removed. */
export function isRemovedFramework(state: MasterState, id: FrameworkId): boolean {
  if (state.frameworks.has(id)) return false;
  if (state.completedFrameworks.get(id)?.isPresumedCompleted === false) return true;
  if (state.removedFrameworkIds.has(id)) return true;
  // This master numbers its framework ids in sequence. If it has already issued this number, but no longer knows the
  // framework, the framework was removed.
  const prefix = `${state.settings.masterInfo.id}-`;
  if (!id.startsWith(prefix)) return false;
  const rest = id.slice(prefix.length).replace(/^u[0-9a-f]+-/, '');
  return /^\d{4,}$/.test(rest) && Number(rest) < state.nextFramework;
}
