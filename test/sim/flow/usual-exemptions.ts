/** How often each exemption may be used. Otherwise a slower flow could hide behind them, and still pass. */
import type { Exemption } from './check.js';

/** The plays in 1,000 that use each exemption, as `npm run test:flow` counts them. */
const USUAL_PLAYS: Record<Exemption, number> = {
  'stuck-under-mesos': 26,
  budget: 16,
  'no-room': 6,
  'own-filters': 1,
  'own-fragments': 8,
  'exclusive-offers': 4,
  'whole-event': 4,
  'late-answers': 1,
  gathering: 1,
  'taken-by-gathering': 95,
  'smaller-share': 1,
  'many-clients': 18,
  holding: 5,
  'partly-declined': 1,
  'kept-for-demand': 1,
};

/** Half as many again as usual, plus three standard deviations of such a count, and one play for the rarest. */
export function mostPlaysWith(reason: Exemption, plays: number): number {
  const usual = (USUAL_PLAYS[reason] * plays) / 1000;
  return Math.ceil(1.5 * usual + 3 * Math.sqrt(usual)) + 1;
}
