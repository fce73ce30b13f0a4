/** Explains why the master limits offers to a framework although agents are free, and suggests a remedy. */
import type { ReasonJson } from '../../../../protocol/master-responses.js';
import { EXCLUSIVE_MS } from '../../flow/constants.js';
import type { Recipient } from '../../flow/records.js';
import type { Framework, MasterState } from '../../state.js';

export interface Pacing {
  readonly cause: string;
  readonly remedy: string;
}

const ASK = 'REVIVE for new work and SUPPRESS without any, or state demand';

function pacingIn({ flow: { budget } }: MasterState, { state, maxEvent }: Recipient): Pacing | null {
  if (state === 'paused') {
    const cause = 'its offers pause until its filters have ended, so that it gets the free agents in one event';
    return { cause, remedy: `to get offers at once, it can ${ASK}` };
  }

  if (state === 'at-quota') {
    const cause = 'the offers that it keeps already have all that quotas leave to it';
    return { cause, remedy: 'to get other agents, it can decline unused offers' };
  }

  const isPaced = state === 'awaiting' || state === 'throttled';
  if (!isPaced || maxEvent !== Infinity || budget.total === Infinity) return null;

  const cause = `its offers are paced: frameworks share ${Math.round(budget.total)} unasked offers a second (--offer-budget)`;
  return { cause, remedy: `to get more at once, it can ${ASK}` };
}

/**
 * Explains why offers to another framework have stayed exclusive for longer than the usual `EXCLUSIVE_MS`: that
 * framework may be gathering resources, up to its fair share. `sinceMs` is when the oldest of these offers was made.
 * Returns null if that offer is no older than `EXCLUSIVE_MS`, or if no framework is gathering.
 */
export function heldText({ optimistic }: MasterState, sinceMs: number, nowMs: number): string | null {
  if (optimistic.gathered.size === 0 || nowMs - sinceMs <= EXCLUSIVE_MS) return null;
  return 'a framework may gather offers until it has its fair share; --offer-timeout of the master ends all offers';
}

/**
 * Explains a wait that is due to rotation: the framework has declined an agent without asking for an offer filter, but
 * the master still offers that agent to other frameworks first. The texts of `pacing`, if any, are appended. Returns an
 * empty list if rotation is not the cause.
 */
export function skipReasons({ offerHistory, recipients }: Framework, pacing: Pacing | null): ReasonJson[] {
  if (offerHistory.refuseMs !== 0 || [...recipients.values()].every(({ skipped }) => skipped.size === 0)) return [];

  const skips = 'the master filters agents that it has declined, until others have had their turn';
  const texts = pacing === null ? [skips] : [skips, pacing.cause, pacing.remedy];
  return texts.map((text) => ({ reason: 'paced', text }));
}

export function pacingOf(state: MasterState, { recipients }: Framework, roles: readonly string[]): Pacing | null {
  const ofRoles = roles.flatMap((role) => recipients.get(role) ?? []);
  return ofRoles.flatMap((recipient) => pacingIn(state, recipient) ?? [])[0] ?? null;
}
