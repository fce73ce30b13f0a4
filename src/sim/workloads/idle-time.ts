/**
 * Makes idle virtual time free. A master allocates every second and pings every agent, also through months in which
 * nothing happens. This core leaves that out, and makes the same offers at the same times as the plain one.
 */
import type { Core } from '../../base/core.js';
import { isPingTimer } from '../../master/core/agents/pings.js';
import type { MasterEffect, MasterEvent } from '../../master/core/events.js';
import { reduceMaster } from '../../master/core/reduce.js';
import { armAllocation } from '../../master/core/send.js';
import type { MasterState } from '../../master/core/state.js';
import { TimerTable } from '../../platform/runner/timer-table.js';

const ALLOCATION_TIMER = 'allocate';

/** `quietUntilMs` returns a time before which the master gets no message, and no stated demand waits. */
export function createSkippingCore(quietUntilMs: () => number): Core<MasterState, MasterEvent, MasterEffect> {
  const otherTimers = new TimerTable();
  /** The time of the previous event, if it was an allocation without a result. */
  let idleAtMs: number | null = null;

  return {
    reduce(state, event, effects) {
      const timer = event.type === 'TimerFired' ? event.timer : null;
      if (timer !== null) otherTimers.clear(timer);
      // Simulated agents never fail, so their first ping is also their last.
      if (timer !== null && isPingTimer(timer)) return;

      // A filter that expires together with a batch may have an effect only in the next one.
      const hasExpiry = timer === ALLOCATION_TIMER && state.allocator.steering.nextExpiryMs() <= event.at;
      const from = effects.length;
      reduceMaster(state, event, effects);

      let isIdle = timer === ALLOCATION_TIMER;
      for (let i = from; i < effects.length; i++) {
        const effect = effects[i]!;
        if (effect.type === 'SetTimer' && effect.timer === ALLOCATION_TIMER) continue;

        isIdle = false;
        if (effect.type === 'SetTimer') otherTimers.set(effect.timer, effect.atMs);
        else if (effect.type === 'ClearTimer') otherTimers.clear(effect.timer);
      }

      const previousMs = idleAtMs;
      idleAtMs = isIdle ? event.at : null;
      // Only a run after a whole idle interval is a batch over all agents. Shorter gaps end with the expiry of a filter.
      const isBatch = isIdle && previousMs !== null && event.at - previousMs === state.allocator.steering.intervalMs;
      if (!isBatch || hasExpiry) return;

      state.allocator.steering.skipBatches(
        Math.min(quietUntilMs(), otherTimers.firstMs(), state.reofferAtMs, state.flow.dueMs),
      );
      armAllocation(state, effects);
    },
  };
}
