/** How often each exemption may be used. Otherwise a slower flow could hide behind them, and still pass. */
import type { Exemption } from './check.js';

/** How many of the plays 1 to 5,000 use each exemption, as `npm run test:flow` counts them. */
const USUAL_PLAYS: Record<Exemption, number> = {
  'stuck-under-mesos': 78,
  budget: 55,
  'no-room': 31,
  'own-filters': 0,
  'own-fragments': 9,
  'exclusive-offers': 4,
  'whole-event': 16,
  'late-answers': 16,
  gathering: 5,
  'never-asked': 1,
  'taken-by-gathering': 506,
  'smaller-share': 6,
  'many-clients': 107,
  holding: 21,
  'partly-declined': 0,
  'kept-for-demand': 13,
};

/** Half as many again as usual, plus three standard deviations of such a count, and one play for the rarest. */
export function mostPlaysWith(reason: Exemption, plays: number): number {
  const usual = (USUAL_PLAYS[reason] * plays) / 5000;
  return Math.ceil(1.5 * usual + 3 * Math.sqrt(usual)) + 1;
}
