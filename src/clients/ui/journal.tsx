/** Moves through a journal (`mete replay --serve`): the current event with its effects, and the way to others. */
import type { JournalEventJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { clock, count, duration } from './format.js';
import { CHANGED, requestJson, type RequestError } from './http-client.js';
import { usePoll } from './poll.js';

/** The journal does not change; other windows may move it. */
const POLL_MS = 10_000;

/** Moves while the slider is held are sent at most this often. */
const SLIDE_MS = 150;

/** Time between two requests for the progress of a long replay. */
const PROGRESS_MS = 500;

interface Moves {
  /** The event that the slider shows. */
  readonly event: number;
  /** What is in progress; null: nothing. */
  readonly moving: string | null;
  readonly failure: string | null;
  /** A button is pressed. */
  readonly press: (target: object) => void;
  readonly slide: (event: number) => void;
}

/** Moves of the slider are sent after a delay; a button replaces the one that is not sent yet. */
function useMoves(shown: number): Moves {
  const [wanted, setWanted] = useState<number | null>(null);
  /** The latest value of `wanted`: effects are cleaned up only after the next frame. */
  const latest = useRef<number | null>(null);
  const [moving, setMoving] = useState<string | null>(null);
  const [failure, setFailure] = useState<string | null>(null);
  const moves = useRef(0);
  /** Replaces a move that is not complete. */
  const move = async (target: object): Promise<void> => {
    const number = ++moves.current;
    setMoving('replaying…');
    setFailure(null);
    try {
      let position = await requestJson<JournalEventJson>('journal', { method: 'POST', body: JSON.stringify(target) });
      while (position.is_moving && number === moves.current) {
        setMoving(`replaying event ${count(position.event)}…`);
        await new Promise((resolve) => setTimeout(resolve, PROGRESS_MS));
        position = await requestJson<JournalEventJson>('journal');
      }
    } catch (error) {
      setFailure((error as RequestError).message);
    }
    if (number === moves.current) setMoving(null);
    dispatchEvent(new Event(CHANGED));
  };
  useEffect(() => {
    if (wanted === null) return undefined;
    const timer = setTimeout(() => {
      if (latest.current === wanted) void move({ event: wanted });
    }, SLIDE_MS);
    return () => clearTimeout(timer);
  }, [wanted]);
  useEffect(() => setWanted((before) => (before === shown ? null : before)), [shown]);
  const slide = (next: number | null): void => {
    latest.current = next;
    setWanted(next);
  };
  const press = (target: object): void => {
    slide(null);
    void move(target);
  };
  return { event: wanted ?? shown, moving, failure, press, slide };
}

export function JournalBar({ event: shown }: { readonly event: number }): JSX.Element | null {
  const { data } = usePoll<JournalEventJson>('journal', requestJson, POLL_MS);
  const { event, moving, failure, press, slide } = useMoves(shown);
  if (data === null) return null;
  const { events, time, start_time: start, lines } = data;
  // A button that is disabled during a move would lose a click at its begin.
  const go = (name: string, label: string, target: object, isDisabled: boolean): JSX.Element => (
    <button disabled={isDisabled} aria-label={label} title={label} onClick={() => press(target)}>
      {name}
    </button>
  );
  return (
    <section class="journal" aria-label="Journal">
      <p class="tools">
        {go('‹', 'Previous event', { event: event - 1 }, event <= 1)}
        {go('›', 'Next event', { event: event + 1 }, event >= events)}
        {go('Next change', 'Next change', { next: 'change' }, moving !== null || event >= events)}
        {go('Next offers', 'Next offers', { next: 'offers' }, moving !== null || event >= events)}
        <input
          type="range"
          min={1}
          max={events}
          value={event}
          aria-label="Event"
          onInput={({ currentTarget }) => slide(Number(currentTarget.value))}
        />
        <span role="status">
          Event {count(event)} of {count(events)}
          {moving === null ? `, ${clock(time)}, ${duration(time - start)} after start` : `, ${moving}`}
        </span>
      </p>
      {failure === null ? null : <p class="failure">{failure}</p>}
      <pre tabIndex={0} aria-label="What happened">
        {lines.join('\n')}
      </pre>
    </section>
  );
}
