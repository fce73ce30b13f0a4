/** Steps through a journal: each event with its effects and the resulting changes of the master's state. */
import type { MasterEffect } from '../../master/core/events.js';
import { diffSummaries, type StateSummary, summarizeState } from './state-summary.js';
import { effectText, eventText, timerText, timesSince } from './describe.js';
import { createMasterNames } from './master-names.js';
import type { JournalReplay, Step } from './journal-replay.js';

export interface ReplayStepper {
  readonly replay: JournalReplay;
  /** Number of the last processed event. */
  readonly done: number;
  /** Processes the next event and describes it; null at the end. */
  step(): string[] | null;
  /** Skips to the next event with new offers and describes it without state changes. Null: there is none. */
  toOffers(): string[] | null;
  /** The same for the next event that is not only a timer, ping or heartbeat. */
  toChange(): string[] | null;
  /** Processes events without describing them while the condition holds for the next one. */
  skipWhile(holds: (next: { readonly number: number; readonly atMs: number }) => boolean): void;
  /** The whole state of the master, as lines. */
  stateLines(): string[];
}

const KEEPALIVES: ReadonlySet<string> = new Set(['PING', 'PONG', 'HEARTBEAT']);

function isRoutine(effect: MasterEffect): boolean {
  const { type } = effect;
  return type === 'SetTimer' || type === 'ClearTimer' || (type === 'Send' && KEEPALIVES.has(effect.message.type));
}

/** Whether something happened, other than timers, pings and heartbeats. */
function isChange({ event, effects }: Step): boolean {
  const isKeepalive = event.type === 'MessageReceived' && KEEPALIVES.has(event.message.type);
  return !(isKeepalive || event.type === 'TimerFired') || !effects.every(isRoutine);
}

function hasOffers({ effects }: Step): boolean {
  return effects.some((effect) => effect.type === 'Send' && effect.message.type === 'OFFERS');
}

export function createReplayStepper(replay: JournalReplay): ReplayStepper {
  const names = createMasterNames(replay.state);
  const time = timesSince(replay.startMs);
  let done = 0;
  let summary: StateSummary | null = null;
  const advance = (): Step | null => {
    const step = replay.next();
    if (step === null) return null;
    names.follow(step);
    done = step.number;
    return step;
  };
  // Ids begin with the id of their master; it is removed from the lines to shorten them.
  const own = `${replay.state.settings.masterInfo.id}-`;
  const lines = (step: Step): string[] => {
    const effects = step.effects.map((effect) => effectText(effect, names) ?? timerText(effect, time));
    return [
      `#${step.number}  ${time(step.event.at)}  ${eventText(step.event, names)}`,
      ...effects.filter((text) => text !== null).map((text) => `    ${text}`),
    ].map((line) => line.replaceAll(own, ''));
  };
  const to = (isWanted: (step: Step) => boolean): string[] | null => {
    summary = null;
    for (let step = advance(); step !== null; step = advance()) if (isWanted(step)) return lines(step);
    return null;
  };
  return {
    replay,
    get done() {
      return done;
    },
    step() {
      const before = summary ?? summarizeState(replay.state, names);
      const step = advance();
      if (step === null) return null;
      summary = summarizeState(replay.state, names);
      return [...lines(step), ...diffSummaries(before, summary).map((text) => `  ${text}`)];
    },
    toOffers: () => to(hasOffers),
    toChange: () => to(isChange),
    skipWhile(holds) {
      for (let next = replay.peek(); next !== null; next = replay.peek()) {
        if (!holds({ number: done + 1, atMs: next.at - replay.startMs })) return;
        summary = null;
        advance();
      }
    },
    stateLines: () => [...summarizeState(replay.state, names)].map(([name, parts]) => `${name}: ${parts.join(', ')}`),
  };
}
