/** The steps of a growing rate. A step fails if it reaches the objective, or if its backlog grows. */
import { type Judged, type JudgeOptions, judgeSpan, MAX_WAITING } from './judge-span.js';
import type { Counts } from './measures.js';
import type { Objective } from './objective.js';
import type { Measured, Step } from './result.js';
import { hasFailed, hasPassed } from './verdict.js';
import type { Span, Watch } from './watch.js';

interface EndedStep {
  readonly span: Span;
  /** The periods of its tasks. The rate grows after each period. */
  readonly firstPeriod: number;
  readonly lastPeriod: number;
}

export class Steps {
  private readonly ended: EndedStep[] = [];
  private firstPeriod = 0;
  private lastPeriod = 0;
  private endSpan: () => Span;

  constructor(
    private readonly watch: Watch,
    private readonly options: JudgeOptions,
    private readonly objective: Objective,
  ) {
    this.endSpan = this.begin();
  }

  /** Called with each sample. Resolves to true if a step has failed. */
  async update({ waiting }: Counts): Promise<boolean> {
    const { watch, firstPeriod, lastPeriod } = this;
    if (watch.elapsedMs() < (lastPeriod + 1) * this.options.setup.parameters.stepMs && waiting <= MAX_WAITING)
      return false;

    await watch.sample('steady', 'unfinished');
    const step = { span: this.endSpan(), firstPeriod, lastPeriod };
    this.ended.push(step);
    this.firstPeriod = lastPeriod + 1;
    this.endSpan = this.begin();
    return hasFailed(this.judged(step).verdict);
  }

  /**
   * The steps up to the first that fails, now with the tasks that ended later. `shown` is the last step that was held,
   * or else the one that has failed, or the first.
   */
  result(): { readonly objective: NonNullable<Measured['objective']>; readonly shown: Judged | undefined } {
    const all = this.ended.map((step) => this.judged(step));
    const failed = all.findIndex(({ verdict }) => hasFailed(verdict));
    const kept = failed < 0 ? all : all.slice(0, failed + 1);
    const held = kept.filter(({ verdict }) => hasPassed(verdict));
    const steps = kept.map(({ rate, figures, verdict }): Step => ({ rate, figures, verdict }));
    return {
      objective: { text: this.objective.text, isReached: failed >= 0, steps },
      shown: held.at(-1) ?? kept[failed] ?? kept[0],
    };
  }

  /** A step ends at the next growth of the rate that is at least half a period away, so that it has enough data. */
  private begin(): () => Span {
    this.lastPeriod = Math.max(
      this.firstPeriod,
      Math.round(this.watch.elapsedMs() / this.options.setup.parameters.stepMs),
    );
    return this.watch.window();
  }

  private judged({ span, firstPeriod, lastPeriod }: EndedStep): Judged {
    return judgeSpan(this.watch, this.options, span, firstPeriod, lastPeriod);
  }
}
