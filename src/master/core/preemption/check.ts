/**
 * The main loop of a preemption check, like PostFilter in kube-scheduler (docs/internals/preemption.md). In fair-share
 * order, it selects victims for the waiting tasks that do not fit. It skips a task if a preemption is already freeing
 * resources for it.
 */
import type { RequestView } from '../../../allocator/preemption/preemption-calls.js';
import type { Shortage } from '../../../allocator/preemption/shortages.js';
import { backoffMs } from '../../../base/backoff.js';
import { compareUtf8 } from '../../../base/utf8.js';
import type { FrameworkId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import type { Agent, Framework, MasterState } from '../state.js';
import type { Search } from './candidates.js';
import { decide, MAX_WORK } from './decision.js';
import { unusedNotices } from './endings.js';
import type { Entitlement } from './entitlements.js';
import { Ledger } from './ledger.js';
import { startPreemption } from './lifecycle.js';
import { type Attempts, type Preemption, type PreemptionState, tasksOf } from './model.js';
import type { Outlook } from './outlook.js';
import { barredUntilMs } from './room.js';
import { checkIntervalMs } from './settings.js';
import { nameOfRequest } from './text.js';
import { entitlementsOf, lowestPriorities, mayGetRights, noteWaits, rightsOf, tasksStartingSoon } from './waits.js';

/**
 * The fixed cost of one victim search, counted against `MAX_WORK`. For comparison, examining an agent or task costs 1.
 */
const WORK_PER_SEARCH = 150;

/** The maximum backoff after failed searches, in check intervals. */
const MAX_BACKOFF = 16;

/**
 * Starts preemptions for the waiting tasks. To keep the master responsive, it stops early at the work limit
 * (`MAX_WORK`), and then returns `cut`.
 */
export function runCheck(
  state: MasterState,
  own: PreemptionState,
  outlook: Outlook,
  effects: MasterEffect[],
): 'complete' | 'cut' {
  const calls = state.allocator.preemption;
  const shortages = state.allocator.isPaused ? [] : calls.shortages();
  const search = searchOf(state, own, outlook, shortages);
  noteWaits(search, shortages);
  calls.limitBorrowers(shortages, {
    rightsOf: (shortage) => rightsOf(search, shortage),
    mayGetRights: (role, priority) => mayGetRights(search, role, priority),
  });

  const due = dueShortages(search, shortages);
  const covered = new Map<Shortage, number>();
  for (const { shortage, tasks } of calls.inOrder([...due.keys()], state.nowMs - own.settings.waitMs)) {
    const attempts = due.get(shortage)!;
    if (own.failed.has(attempts)) continue;

    let left = tasks - (covered.get(shortage) ?? tasksWithRoomComing(state, own, shortage));
    while (left > 0 && !own.failed.has(attempts)) {
      const entitlements = entitlementsOf(search, shortage, left);
      if (entitlements.length === 0) break;
      if (search.work >= MAX_WORK) return 'cut';

      left -= preemptFor(search, shortage, entitlements, attempts, effects);
    }
    covered.set(shortage, Math.max(0, -left));
  }

  own.failed.clear();
  return 'complete';
}

/**
 * Creates the context for the victim searches of one preemption check. Fields that require a scan of all agents or
 * tasks are computed lazily, because most checks never need them.
 */
function searchOf(state: MasterState, own: PreemptionState, outlook: Outlook, shortages: readonly Shortage[]): Search {
  const wanted = own.settings.fairShare === 0 ? null : state.allocator.preemption.wantedByRoles(shortages);
  const byName = (a: Agent, b: Agent): number =>
    compareUtf8(a.info.hostname, b.info.hostname) || compareUtf8(a.id, b.id);
  let ledger: Ledger | undefined;
  let lowest: Map<string, number> | undefined;
  let agents: Agent[] | undefined;

  return {
    state,
    preemption: own,
    outlook,
    get ledger() {
      return (ledger ??= new Ledger(state, outlook, wanted));
    },
    lowestPriority: (role) => (lowest ??= lowestPriorities(state)).get(role) ?? Infinity,
    agents: () => (agents ??= [...state.agents.values()].sort(byName)),
    work: 0,
  };
}

function frameworkOf({ frameworks }: MasterState, { frameworkId }: Shortage): Framework {
  return frameworks.get(frameworkId as FrameworkId)!;
}

/**
 * Returns the shortages that are due for a victim search: those that may preempt, and are not backing off after a
 * failed search.
 *
 * All backoffs are ignored while some task has a preemption notice that no preemption needs any more. That notice is
 * about to be withdrawn, so this is the last chance to preempt the task without a new notice period.
 */
function dueShortages(search: Search, shortages: readonly Shortage[]): Map<Shortage, Attempts> {
  const { state, preemption: own } = search;
  const hasNotices = unusedNotices(own).length > 0;
  if (hasNotices) own.failed.clear();

  const all = new Map<string, Attempts>();
  const due = new Map<Shortage, Attempts>();
  for (const shortage of shortages) {
    const isBarred = barredUntilMs(own, frameworkOf(state, shortage)) > state.nowMs;
    if (isBarred || entitlementsOf(search, shortage, 1).length === 0) continue;

    const key = state.allocator.preemption.searchKeyOf(shortage);
    const attempts = all.get(key) ?? own.attempts.get(key) ?? { cursor: 0, failures: 0, obstacle: null, retryMs: 0 };
    all.set(key, attempts);
    if (hasNotices || attempts.retryMs <= state.nowMs) due.set(shortage, attempts);
  }

  own.attempts = all;
  return due;
}

function runningFor({ running }: PreemptionState, { key }: Shortage): Preemption[] {
  return [...running].filter(({ shortage }) => shortage.key === key);
}

function tasksWithRoomComing(state: MasterState, own: PreemptionState, shortage: Shortage): number {
  return runningFor(own, shortage).reduce((sum, one) => sum + tasksOf(one), tasksStartingSoon(state, shortage));
}

/**
 * Describes which agents the request may use, and for how many tasks. Running preemptions are taken into account. For
 * example, if `maxPerAgent` is 3 and resources for 2 tasks are being freed on an agent, only 1 more task may go there.
 */
function viewFor({ state, preemption: own }: Search, shortage: Shortage): RequestView {
  const view = state.allocator.preemption.view(shortage, shortage.request.index);
  if ((shortage.taskClass?.maxPerAgent ?? Infinity) === Infinity) return view;

  const rooms = runningFor(own, shortage).flatMap((one) => one.rooms);
  const roomsOn = Map.groupBy(rooms, ({ agent }): string => agent.id);
  const allowedOn = (id: string): number =>
    (roomsOn.get(id) ?? []).reduce((left, { tasks }) => left - tasks, view.allowedOn(id));
  return { ...view, allowedOn, placeOf: (id) => (allowedOn(id) > 0 ? view.placeOf(id) : null) };
}

/**
 * Searches for victims under each entitlement (a rule that allows preempting) in turn. Starts a preemption as soon as a
 * search succeeds, and returns the number of waiting tasks that it serves. If all searches fail, starts a backoff and
 * returns 0.
 */
function preemptFor(
  search: Search,
  shortage: Shortage,
  entitlements: readonly Entitlement[],
  attempts: Attempts,
  effects: MasterEffect[],
): number {
  const { state, preemption: own } = search;
  const { frameworkId, role, request } = shortage;
  const view = viewFor(search, shortage);
  let advance = state.agents.size;

  for (const entitlement of entitlements) {
    const position = { cursor: attempts.cursor };
    const decision = decide(search, entitlement, view, position);
    search.work += WORK_PER_SEARCH;
    advance = Math.min(advance, position.cursor - attempts.cursor);
    if (typeof decision === 'string') {
      attempts.obstacle = decision;
      continue;
    }

    const preemptor = { framework: frameworkOf(state, shortage), frameworkId, role };
    const cause = { ...preemptor, trigger: entitlement.trigger, request, name: nameOfRequest(own, preemptor, request) };
    Object.assign(attempts, { failures: 0, obstacle: null, retryMs: 0, cursor: attempts.cursor + advance });
    return tasksOf(startPreemption(search, cause, shortage, decision, effects));
  }

  const intervalMs = checkIntervalMs(own.settings);
  attempts.retryMs = state.nowMs + backoffMs(Math.floor(attempts.failures), intervalMs, intervalMs * MAX_BACKOFF);
  attempts.failures += advance / Math.max(1, state.agents.size);
  attempts.cursor += advance;
  own.failed.add(attempts);
  return 0;
}
