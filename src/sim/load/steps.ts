/** The steps of a growing rate. A step fails if it reaches the objective, or if its backlog grows. */
import type { Counts } from './measures.js';
import type { Objective } from './objective.js';
import type { Measured, Step } from './result.js';
import type { ScenarioParameters } from './scenario-types.js';
import { isLimited, judge, type Verdict } from './verdict.js';
import type { Span, SpanFigures, Watch } from './watch.js';

/** The test ends at this many waiting tasks: more would only fill the generator's memory. */
const MAX_WAITING = 1_000_000;

interface EndedStep {
  readonly span: Span;
  /** The periods of its tasks. The rate grows after each period. */
  readonly firstPeriod: number;
  readonly lastPeriod: number;
}

/** The figures of a span with their verdict. */
export interface Judged extends SpanFigures {
  readonly verdict: Verdict;
}

type JudgedStep = Judged & { readonly rate: number; readonly hasFailed: boolean };

export class Steps {
  private readonly ended: EndedStep[] = [];
  private firstPeriod = 0;
  private lastPeriod = 0;
  private endSpan: () => Span;

  constructor(
    private readonly watch: Watch,
    private readonly parameters: ScenarioParameters,
    private readonly objective: Objective,
    private readonly processes: number,
    private readonly longestTaskMs: number,
  ) {
    this.endSpan = this.begin();
  }

  /** Called with each sample. Resolves to true if a step has failed. */
  async update({ waiting }: Counts): Promise<boolean> {
    const { watch, firstPeriod, lastPeriod } = this;
    if (watch.elapsedMs() < (lastPeriod + 1) * this.parameters.stepMs && waiting <= MAX_WAITING) return false;

    await watch.sample('steady', 'unfinished');
    const step = { span: this.endSpan(), firstPeriod, lastPeriod };
    this.ended.push(step);
    this.firstPeriod = lastPeriod + 1;
    this.endSpan = this.begin();
    return this.judged(step).hasFailed;
  }

  /**
   * The steps up to the first that fails, now with the tasks that ended later. `shown` is the last step that was held,
   * or else the first step.
   */
  result(): { readonly objective: NonNullable<Measured['objective']>; readonly shown: Judged | undefined } {
    const all = this.ended.map((step) => this.judged(step));
    const failed = all.findIndex(({ hasFailed }) => hasFailed);
    const kept = failed < 0 ? all : all.slice(0, failed + 1);
    const held = kept.filter(({ hasFailed, verdict }) => !hasFailed && verdict.outcome === 'held');
    const steps = kept.map(({ rate, figures, verdict }): Step => ({ rate, figures, verdict }));
    return { objective: { text: this.objective.text, isReached: failed >= 0, steps }, shown: held.at(-1) ?? kept[0] };
  }

  /** A step ends at the next growth of the rate that is at least half a period away, so that it has enough data. */
  private begin(): () => Span {
    this.lastPeriod = Math.max(this.firstPeriod, Math.round(this.watch.elapsedMs() / this.parameters.stepMs));
    return this.watch.window();
  }

  private judged({ span, firstPeriod, lastPeriod }: EndedStep): JudgedStep {
    const { rate, growth, warmUpMs, stepMs } = this.parameters;
    const measured = this.watch.figuresOf(span, firstPeriod, lastPeriod);
    const { figures } = measured;
    const filledAtMs = this.watch.clockAt((growth === 1 ? 0 : firstPeriod * stepMs) + this.longestTaskMs);
    const verdict = judge({ ...span, kind: 'rate', figures, processes: this.processes, filledAtMs });

    const isStalled = span.from.counts.waiting > 0 && figures['launchesPerSecond'] === 0;
    const isFlooded = span.to.counts.waiting > MAX_WAITING;
    const hasFailed = this.objective.isReached(figures) || isLimited(verdict) || isStalled || isFlooded;
    // Unlike the measured rate, the target is not random. A step with several rates has only proved its lowest.
    const growths = Math.max(firstPeriod, Math.floor(warmUpMs / stepMs));
    const target = rate === 0 ? figures['submittedPerSecond']! : rate * growth ** growths;
    return { ...measured, verdict, rate: target, hasFailed };
  }
}
