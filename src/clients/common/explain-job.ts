/** Why a job waits: the master's explanation, or the job's own state if resources are not the cause. */
import { timeBetween } from '../../base/duration.js';
import type { JobView } from '../../protocol/job-responses.js';
import type { ExplanationJson } from '../../protocol/master-responses.js';
import type { ReadMaster } from './read-master.js';

/** Instances that are looked at, besides those that run or have failed. */
const MAX_INSTANCES = 50;

type Cause = Pick<ExplanationJson, 'summary' | 'reasons'>;

function causeOf({ name }: JobView, reason: string, text: string): Cause {
  const isPredicate = /^(waits|has|no longer) /.test(text);
  return { summary: `Job ${name} ${isPredicate ? '' : 'waits: '}${text}.`, reasons: [{ reason, text }] };
}

/** `retry`: in seconds since 1970. */
export function backoffText(retry: number, nowMs: number): string {
  return `is in its backoff for another ${timeBetween(nowMs, Math.max(nowMs, retry * 1000), Math.ceil)}`;
}

/** What a job does that needs no resources now. It may have got them since its state was printed. */
async function progressOf(
  request: ReadMaster,
  { name, running, failed }: JobView,
  nowMs: number,
): Promise<Cause | null> {
  const job = (await request(`/jobs/${name}?limit=${running + failed + MAX_INSTANCES}`)) as JobView;
  const {
    instances,
    state,
    message,
    spec: { hold = false, parallelism = Infinity },
  } = job;
  if (state === 'SCHEDULED') return causeOf(job, 'schedule', 'waits for its next run');
  if (job.waiting === 0 && state !== 'WAITING') return causeOf(job, 'demand-met', 'no longer waits');
  if (hold) return causeOf(job, 'job', message);
  if (job.running >= parallelism) return causeOf(job, 'parallelism', `its parallelism is ${parallelism}`);
  const [next] = instances.filter(({ retry }) => retry !== null).sort((a, b) => a.retry! - b.retry!);
  if (next !== undefined) return causeOf(job, 'backoff', `instance ${next.index} ${backoffText(next.retry!, nowMs)}`);
  const lost = instances.find((instance) => instance.state === 'UNREACHABLE');
  if (lost !== undefined) return causeOf(job, 'unreachable', `the agent of instance ${lost.index} is unreachable`);
  const index = instances.find((instance) => instance.state === 'STARTING')?.index;
  if (index !== undefined) return causeOf(job, 'demand-met', `has its resources: instance ${index} is starting`);
  return message === '' ? null : causeOf(job, 'job', message);
}

/** The job must have a framework. */
export async function explainJob(request: ReadMaster, job: JobView, nowMs: number): Promise<ExplanationJson> {
  // Jobs share a framework: what another job waits for is of no interest.
  const query = new URLSearchParams({ framework: job.framework_id!, request: job.request_id, request_role: job.role });
  const explanation = (await request(`/why?${query.toString()}`)) as ExplanationJson;
  const first = explanation.reasons[0]?.reason;
  // The framework of jobs leaves the roles that are forbidden to it. That is a result of the wait, not its cause.
  if (first === 'not-subscribed' && job.message !== '') return { ...explanation, ...causeOf(job, first, job.message) };
  if (first !== 'demand-met') return explanation;

  const { summary, reasons } = (await progressOf(request, job, nowMs)) ?? explanation;
  const others = reasons[0]?.reason === 'demand-met' ? explanation.reasons.slice(1) : [];
  return { ...explanation, summary, reasons: [...reasons.slice(0, 1), ...others] };
}

/** The texts of the reasons that the summary does not give already. */
export function otherReasons({ summary, reasons }: ExplanationJson): string[] {
  return reasons.map(({ text }) => text).filter((text) => !summary.includes(text.replace(/^it /, '')));
}
