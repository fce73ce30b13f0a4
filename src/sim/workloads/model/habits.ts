/** How real frameworks handle offers. docs/tools/habits.md names the frameworks that have each habit. */
import { DEFAULT_BEHAVIOR, type OfferBehavior } from './workload.js';

export interface Habit {
  readonly about: string;
  readonly behavior: OfferBehavior;
}

function habit(about: string, behavior: Partial<OfferBehavior>): Habit {
  return { about, behavior: { ...DEFAULT_BEHAVIOR, ...behavior } };
}

/** The master never learns whether such a framework has work. */
const PASSIVE = { suppresses: false, revives: 'never' } as const;

export const HABITS = {
  plain: habit('never suppresses or revives offers, and declines them for 5 s', PASSIVE),
  eager: habit('as plain, but declines without a filter', { ...PASSIVE, refuseSeconds: 0 }),
  filtering: habit('declines for 2 minutes, and revives offers for new work', {
    suppresses: false,
    refuseSeconds: 120,
  }),
  slow: habit('answers offers after 200 ms', { holdMs: 200, refuseSeconds: 0 }),
  pooling: habit('keeps unused offers for 2 minutes', { ...PASSIVE, poolMs: 120_000 }),
  stale: habit('as pooling, but also launches on rescinded offers', {
    ...PASSIVE,
    poolMs: 120_000,
    ignoresRescinds: true,
  }),
  keeping: habit('launches one task per offer, and keeps all other offers', {
    ...PASSIVE,
    tasksPerOffer: 1,
    holdMs: Infinity,
  }),
  silent: habit('never answers offers, and has no tasks', { ...PASSIVE, tasksPerOffer: 0, holdMs: Infinity }),
  spreading: habit('spreads its tasks over the offers of an event', { placement: 'spread' }),
  together: habit('needs an agent for each task of a job in one event', { placement: 'together' }),
  gathering: habit('keeps offers until it has an agent for each task of a job', {
    placement: 'gathered',
    refuseSeconds: 0,
  }),
  pinned: habit('uses one agent in 500, and sets no offer constraint', { usesOneAgentIn: 500 }),
  reviving: habit('as filtering, and revives offers whenever a task ends', {
    suppresses: false,
    refuseSeconds: 120,
    revives: 'after-each-task',
  }),
} as const satisfies Record<string, Habit>;
