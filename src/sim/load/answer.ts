/** What a load test has found, in one or two sentences. */
import { valueText } from '../../charts/units.js';
import { countAgents } from '../workloads/model/amounts.js';
import { figureTitle } from './figure-titles.js';
import { FIGURE_NAMES, type Row } from './figures.js';
import { JOB_FIGURES, type JobFigure } from './jobs/job-figures.js';
import { lackText } from './lack-advice.js';
import { agentGroupsOf } from './mixed-workload.js';
import { parseObjective } from './objective.js';
import { firstFailure, heldRate, heldStep, lacksSamples } from './ramp.js';
import type { LoadResult, Step } from './result.js';
import { hasSteadyRate, loadKindOf } from './scenarios.js';
import { DISTORTION_TEXTS, isHindered, isLimited, OUTCOME_TEXTS, USUAL_LIMIT, type Verdict } from './verdict.js';

function rateText(perSecond: number | undefined, noun = 'tasks'): string {
  return `${valueText(perSecond ?? NaN, '')} ${noun} a second`;
}

export function agentsText({ setup }: LoadResult): string {
  const agents = countAgents(agentGroupsOf(setup.parameters));
  return `${valueText(agents, '')} ${agents === 1 ? 'agent' : 'agents'}`;
}

/** The failure of a test as a sentence; null if there is none. */
export function faultOf({ problems, isCut, failure }: LoadResult): string | null {
  if (failure !== undefined) return `The test ended early: ${failure}`;
  if (isCut) return 'The test was interrupted.';
  return problems.length > 0 ? `The check at the end failed: ${problems.join('; ')}.` : null;
}

/** Tasks that never end have no task latency, but one until they run. */
function latencyOf(figures: Row): { readonly p50: number; readonly p99: number } | null {
  const name = ['taskLatencyMs', 'startupLatencyMs'].find((one) => figures[`${one}.p99`] !== undefined);
  return name === undefined ? null : { p50: figures[`${name}.p50`] ?? NaN, p99: figures[`${name}.p99`]! };
}

function isSlow(figures: Row): boolean {
  return (latencyOf(figures)?.p99 ?? 0) >= USUAL_LIMIT.bound;
}

/** '' without a latency. */
function delaySentence(figures: Row, verdict: Verdict | undefined, isBound = false): string {
  const latency = latencyOf(figures);
  if (latency === null) return '';

  const [p50, p99] = [latency.p50, latency.p99].map((ms) => valueText(ms, 'ms'));
  const distortion = verdict?.distortion;
  const cause = distortion === undefined || distortion === verdict?.outcome ? '' : `; ${DISTORTION_TEXTS[distortion]}`;
  const least = isBound ? 'at least ' : '';
  return ` A task was delayed by ${least}${p50} in the median, and by ${least}${p99} at p99${cause}.`;
}

/** Why a step or a run of a search has failed. */
function failureReason({ verdict, figures }: Step, limit: string): string {
  if (verdict !== undefined && isLimited(verdict)) return `the test was ${OUTCOME_TEXTS[verdict.outcome]}`;

  const { figure, bound, isReached } = parseObjective(limit);
  if (!isReached(figures)) return 'tasks were not launched';

  const [value, most] = [figures[figure]!, bound].map((one) => valueText(one, FIGURE_NAMES.get(figure)!.unit));
  const cause = verdict?.distortion === undefined ? '' : `; ${DISTORTION_TEXTS[verdict.distortion]}`;
  return `${figureTitle(figure)} was ${value}, and its limit is ${most}${cause}`;
}

/** Whether a step has failed because of the load generator or the machine. */
function isLowerBound({ verdict }: Step): boolean {
  return verdict !== undefined && (isLimited(verdict) ? isHindered(verdict) : verdict.distortion !== undefined);
}

/** Whether the master might have held a higher rate than a search or a growing rate has found. */
export function isRateLowerBound(result: LoadResult): boolean {
  const failed = firstFailure(result);
  return failed === null || isLowerBound(failed);
}

/** Of a search or a growing rate. */
function highestRateAnswer(result: LoadResult, limit: string): string {
  if (lacksSamples(result))
    return `No rate was found: the test has no samples of ${figureTitle(parseObjective(limit).figure)}.`;

  const failed = firstFailure(result);
  const held = heldStep(result);
  const above = failed === null ? '' : ` At ${rateText(failed.rate)}, ${failureReason(failed, limit)}.`;
  if (held === null) return `No rate was confirmed.${above}`;

  const p99 = latencyOf(held.figures)?.p99;
  const delay = p99 === undefined ? '' : `, with a p99 delay of ${valueText(p99, 'ms')}`;
  const found = `${rateText(heldRate(result)!)} on ${agentsText(result)}${delay}`;
  if (failed === null) return `The master held at least ${found}. The search ended before it found a limit.`;
  return `The master held ${isLowerBound(failed) ? 'at least' : 'up to'} ${found}.${above}`;
}

/** Of a scenario that measures something other than a rate; null for the others. */
function ownAnswer(result: LoadResult): string | null {
  const { marks, reads = [], jobs = {}, steady, setup, verdict } = result;
  const [killed, ...later] = marks;
  if (killed !== undefined) {
    const events = later.map(({ atMs, text }) => `${text} after ${valueText(atMs - killed.atMs, 'ms')}`);
    return `The master of ${agentsText(result)} was killed: ${events.join('; ') || 'the cluster did not recover during the test'}.`;
  }

  const [slowest] = reads.filter(({ ms }) => ms !== undefined).sort((a, b) => b.longestWaitMs - a.longestWaitMs);
  if (slowest !== undefined) {
    const { name, longestWaitMs, ms } = slowest;
    return `Of all reads on ${agentsText(result)}, ${name} delays tasks most: by up to ${valueText(longestWaitMs, 'ms')}. It takes ${valueText(ms!, 'ms')}.`;
  }

  const times = Object.entries(JOB_FIGURES).flatMap(([name, { subject }]) => {
    const value = jobs[name as JobFigure];
    return value === undefined || subject === null ? [] : `${subject} takes ${valueText(value, 'ms')}`;
  });
  if (times.length > 0) return `On ${agentsText(result)}, ${times.join('; ')}.`;

  const isSubmitting = loadKindOf(setup) === 'requests' && (steady['jobsPerSecond'] ?? 0) > 0;
  if (!isSubmitting) return null;

  const accepted = `The master of ${agentsText(result)} accepted ${rateText(steady['jobsPerSecond'], 'jobs')}`;
  return verdict !== undefined && isHindered(verdict)
    ? `${accepted}, a lower bound: the test was ${OUTCOME_TEXTS[verdict.outcome]}.`
    : `${accepted}.`;
}

function rateAnswer(result: LoadResult): string {
  const { verdict, steady, setup, makespanMs, counts, events = [], unfinishedTasks = 0 } = result;
  const delay = delaySentence(steady, verdict, unfinishedTasks > 0);
  const started = `${rateText(steady['launchesPerSecond'])} started on ${agentsText(result)}`;
  const away = events.length === 0 ? '' : ' The master was away for a part of the test.';

  if (verdict?.outcome === 'held') {
    const rate = verdict.rate ?? (hasSteadyRate(setup) ? setup.parameters.rate : steady['submittedPerSecond']);
    const slow = isSlow(steady) ? ', but some tasks waited long' : '';
    return `The master held ${rateText(rate)} on ${agentsText(result)}${slow}.${delay}${away}`;
  }

  const limit = verdict !== undefined && isLimited(verdict) ? `, ${OUTCOME_TEXTS[verdict.outcome]}` : '';
  if (limit !== '' && hasSteadyRate(setup)) {
    return `The test fell behind its rate of ${rateText(setup.parameters.rate)}${limit}: ${started}.${delay}${away}`;
  }
  if (makespanMs !== undefined) {
    return `All ${valueText(counts.ended, '')} tasks ended after ${valueText(makespanMs, 'ms')} on ${agentsText(result)}${limit}.${delay}${away}`;
  }
  if (verdict?.lacks !== undefined) return `No verdict: ${lackText(verdict.lacks, result)}.`;
  if (steady['launchesPerSecond'] === undefined) return 'Nothing was measured.';
  return `${started}${limit}.${delay}${away}`;
}

export function loadAnswer(result: LoadResult): string {
  const limit = result.objective?.text ?? result.search?.limit;
  const found = limit === undefined ? (ownAnswer(result) ?? rateAnswer(result)) : highestRateAnswer(result, limit);
  const fault = faultOf(result);
  const reason = result.waitReason === undefined ? '' : ` The master's reason: ${result.waitReason}`;
  return (fault === null ? found : `${fault.replace(/\.?$/, '.')} ${found}`) + reason;
}
