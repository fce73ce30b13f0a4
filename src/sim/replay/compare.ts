/**
 * Compares two masters. One journal on two engines must give identical results: effects are compared after each event,
 * and states at intervals. If a state differs, the interval is replayed and compared event by event. Two journals (of
 * another run or version) always differ in ids and times, so their readable form is compared: the messages to the
 * master in order, and its effects.
 */
import { snapshotMaster } from './replay-cores.js';
import { areSame, differences } from './difference.js';
import { effectText, eventText, timesSince } from './describe.js';
import { createMasterNames, type MasterNames } from './master-names.js';
import type { JournalReplay, Step } from './journal-replay.js';

export interface Difference {
  /** Number of the first event after which they differ. */
  readonly number: number;
  readonly what: 'event' | 'effects' | 'state' | 'end';
  /** The effects of each side, as lines. */
  readonly sides: readonly [readonly string[], readonly string[]];
  /** Paths of different values, if known. */
  readonly places: readonly string[];
}

export interface Comparison {
  /** Events that both have processed. */
  readonly events: number;
  readonly difference: Difference | null;
}

/** Comparing states is much more expensive than comparing effects. */
const STATE_EVERY = 1000;

function linesOf(step: Step, names: MasterNames, startMs: number): string[] {
  const effects = step.effects.map((effect) => effectText(effect, names)).filter((text) => text !== null);
  const event = `${timesSince(startMs)(step.event.at)}  ${eventText(step.event, names)}`;
  return [event, ...effects.map((text) => `  ${text}`)];
}

/** One journal on two engines; `open` restarts it. */
export function compareEngines(open: () => readonly [JournalReplay, JournalReplay]): Comparison {
  const first = pass(open, 0, STATE_EVERY);
  if (first.difference?.what !== 'state') return first;
  return pass(open, Math.max(0, first.difference.number - STATE_EVERY), 1);
}

function pass(open: () => readonly [JournalReplay, JournalReplay], from: number, every: number): Comparison {
  const replays = open();
  const names = [createMasterNames(replays[0].state), createMasterNames(replays[1].state)] as const;
  try {
    for (let number = 0; ; number++) {
      if (number >= from && (number % every === 0 || replays[0].peek() === null)) {
        const states = [snapshotMaster(replays[0].state), snapshotMaster(replays[1].state)] as const;
        if (!areSame(...states)) {
          const places = differences(...states);
          return { events: number, difference: { number, what: 'state', sides: [[], []], places } };
        }
      }
      const a = replays[0].next();
      const b = replays[1].next();
      if (a === null || b === null) return { events: number, difference: null };
      names[0].follow(a);
      names[1].follow(b);
      if (areSame(a.effects, b.effects)) continue;
      const sides = [linesOf(a, names[0], replays[0].startMs), linesOf(b, names[1], replays[1].startMs)] as const;
      const places = differences(a.effects, b.effects);
      return { events: number, difference: { number: a.number, what: 'effects', sides, places } };
    }
  } finally {
    for (const replay of replays) replay.close();
  }
}

/** Timer events and pings differ in time between runs, so they are skipped. */
function isComparable(step: Step): boolean {
  if (step.event.type === 'TimerFired') return step.effects.some((effect) => effect.type === 'Send');
  return step.event.type !== 'MessageReceived' || step.event.message.type !== 'PONG';
}

function nextComparable(replay: JournalReplay, names: MasterNames): Step | null {
  for (;;) {
    const step = replay.next();
    if (step !== null) names.follow(step);
    if (step === null || isComparable(step)) return step;
  }
}

/** Compares the readable form of two journals. */
export function compareJournals(a: JournalReplay, b: JournalReplay): Comparison {
  const names = [createMasterNames(a.state), createMasterNames(b.state)] as const;
  for (let events = 0; ; events++) {
    const steps = [nextComparable(a, names[0]), nextComparable(b, names[1])] as const;
    if (steps[0] === null && steps[1] === null) return { events, difference: null };
    const sides = [
      steps[0] === null ? [] : linesOf(steps[0], names[0], a.startMs),
      steps[1] === null ? [] : linesOf(steps[1], names[1], b.startMs),
    ] as const;
    const number = steps[0]?.number ?? steps[1]!.number;
    const [left, right] = sides.map(([event = '', ...effects]) => [event.replace(/^\S+ +/, ''), effects.join('\n')]);
    const what = steps[0] === null || steps[1] === null ? 'end' : left![0] !== right![0] ? 'event' : 'effects';
    if (what === 'effects' && left![1] === right![1]) continue;
    return { events, difference: { number, what, sides, places: [] } };
  }
}
