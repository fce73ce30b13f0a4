/** Why the master limits the offers of a framework although agents are free, and what the framework can do. */
import type { ReasonJson } from '../../../../protocol/master-responses.js';
import { HOLD_MS } from '../../flow/held-offers.js';
import type { Recipient } from '../../flow/records.js';
import { isPaused } from '../../flow/whole-events.js';
import type { Framework, MasterState } from '../../state.js';

export interface Pacing {
  readonly cause: string;
  readonly remedy: string;
}

const ASK = 'REVIVE for new work and SUPPRESS without any, or state demand';

function pacingIn({ flow }: MasterState, recipient: Recipient, nowMs: number): Pacing | null {
  if (isPaused(recipient, nowMs)) {
    const cause = 'its offers pause until its filters have ended, so that it gets the free agents in one event';
    return { cause, remedy: `to get offers at once, it can ${ASK}` };
  }

  if (recipient.pacedBy === 'reserve') {
    const cause = 'its offers are paced: it holds offers, so some agents are kept for other frameworks';
    return { cause, remedy: 'to get these agents, it can decline unused offers within a second, or state demand' };
  }

  if (recipient.pacedBy === null || flow.budget === Infinity) return null;

  const cause = `its offers are paced: frameworks share ${flow.budget} unasked offers a second (--offer-budget)`;
  return { cause, remedy: `to get more at once, it can ${ASK}` };
}

/** Why offers that others have held since `sinceMs` are not rescinded for a framework; null if they still may be. */
export function heldText(
  { settings }: MasterState,
  { conduct }: Framework,
  sinceMs: number,
  nowMs: number,
): string | null {
  if (settings.offerTimeoutMs !== undefined || nowMs - sinceMs < 2 * HOLD_MS) return null;

  const hasNoClaim = [...conduct.recipients.values()].some(({ claim }) => claim === null);
  const rule = hasNoClaim
    ? 'are rescinded for it only after its REVIVE'
    : 'are rescinded only as far as shares and quotas give them to it';
  return `offers that others hold ${rule}; --offer-timeout of the master ends all of them`;
}

/** Explains the filters that a framework has not set itself. */
export function skipReasons({ conduct }: Framework): ReasonJson[] {
  if (conduct.refuseMs !== 0 || [...conduct.recipients.values()].every(({ skipped }) => skipped.size === 0)) return [];

  return [
    { reason: 'paced', text: 'the master filters agents that it has declined, until others have had their turn' },
  ];
}

export function pacingOf(
  state: MasterState,
  { conduct }: Framework,
  roles: readonly string[],
  nowMs: number,
): Pacing | null {
  const recipients = roles.flatMap((role) => conduct.recipients.get(role) ?? []);
  return recipients.flatMap((recipient) => pacingIn(state, recipient, nowMs) ?? [])[0] ?? null;
}
