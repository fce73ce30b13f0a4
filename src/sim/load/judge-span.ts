/** Collects what was observed in a span of a test, and has it judged. Whole tests and steps both go through here. */
import type { Objective } from './objective.js';
import { loadKindOf, longestTaskMs, type Setup } from './scenarios.js';
import { judge, type Verdict } from './verdict.js';
import type { Span, SpanFigures, Watch, WatchOptions } from './watch.js';

/** A step ends at this many waiting tasks: more would only fill the generator's memory. */
export const MAX_WAITING = 1_000_000;

export interface JudgeOptions extends Pick<WatchOptions, 'workers'> {
  readonly setup: Setup;
  /** The rate grows until this objective is reached. */
  readonly objective: Objective | null;
  /** Of a run of a search: the condition that fails it. */
  readonly limit?: Objective | undefined;
  /** The master runs on another machine. */
  readonly isRemote?: boolean;
}

/** The figures of a span with their verdict. */
export interface Judged extends SpanFigures {
  readonly verdict: Verdict;
  /** The lowest requested rate of the span; without one, the achieved rate. */
  readonly rate: number;
}

/** Judges the tasks that were planned in these periods. The rate grows after each period. */
export function judgeSpan(
  watch: Watch,
  options: JudgeOptions,
  span: Span,
  firstPeriod = 0,
  lastPeriod = Infinity,
): Judged {
  const { setup, workers, objective, limit, isRemote = false } = options;
  const { rate: firstRate, growth, warmUpMs, stepMs, tasks } = setup.parameters;
  const measured = watch.figuresOf(span, firstPeriod, lastPeriod);
  const { figures } = measured;
  const kind = objective === null ? loadKindOf(setup) : 'rate';
  const rate = firstRate * growth ** Math.max(firstPeriod, Math.floor(warmUpMs / stepMs));
  const isStalled = span.seconds.length > 0 && span.from.counts.waiting > 0 && figures['launchesPerSecond'] === 0;

  const verdict = judge({
    ...span,
    kind,
    figures,
    isRemote,
    hasOutage: span.to.counts.disconnects > 0,
    processes: workers.length,
    objective: limit ?? objective,
    requestedRate: kind === 'rate' && (tasks === 0 || objective !== null) ? rate : undefined,
    isStuck: kind === 'rate' && (isStalled || span.to.counts.waiting > MAX_WAITING),
    filledAtMs: watch.clockAt((growth === 1 ? 0 : firstPeriod * stepMs) + longestTaskMs(setup)),
  });
  return { ...measured, verdict, rate: rate === 0 ? figures['submittedPerSecond']! : rate };
}
