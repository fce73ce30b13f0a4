/**
 * Notifications of webhooks. One is stored with the change that it reports, and removed when it is delivered. So it is
 * delivered at least once, also across a change of the leader, and those of a job arrive in order.
 */
import { backoffMs } from '../../base/backoff.js';
import type { JobNotification } from '../../protocol/job-responses.js';
import type { ControllerEffects, WebhookPosted } from './events.js';
import { nextSequence } from './sequence.js';
import { amend, type ControllerState, type Job, wantedCount } from './state.js';
import { timerOf } from './timers.js';

/** Undelivered notifications of a job; beyond that the oldest one that waits is dropped. */
const MAX_PENDING = 20;
/** The delay doubles from attempt to attempt, so a notification is given up after 34 minutes. */
const MAX_ATTEMPTS = 12;
const BACKOFF_MS = 1_000;
/** A job reports failing instances at most once in this time. */
export const FAILING_MS = 600_000;
const MAX_MESSAGE = 1000;

/** Adds a notification, if the job wants it. */
export function notify(state: ControllerState, job: Job, event: JobNotification['event'], message: string): void {
  const { spec, notifications = [] } = job.stored;
  const { name, notify: webhook } = spec;
  if (webhook === undefined || (webhook.on === 'failure' && (event === 'succeeded' || event === 'stopped'))) return;
  const id = `${name}.${nextSequence(state).toString(36)}`;
  // The instances are those of the run before.
  const isOmitted = event === 'missed' || event === 'skipped';
  const { succeeded, failed } = isOmitted ? { succeeded: 0, failed: 0 } : job.counts;
  const short = message.slice(0, MAX_MESSAGE);
  const body: JobNotification = {
    id,
    job: name,
    event,
    time: state.nowMs / 1000,
    count: wantedCount(job),
    succeeded,
    failed,
    message: short,
    text: `job ${name}: ${event}${short === '' ? '' : `: ${short}`}`,
  };
  const kept = notifications.filter((_one, i) => notifications.length < MAX_PENDING || i !== 1);
  amend(state, job, { notifications: [...kept, { id, url: webhook.url, body: JSON.stringify(body) }] });
  state.continuations.push({ type: 'notify', name, id });
}

export function notifyFailing(state: ControllerState, job: Job, message: string): void {
  if (state.nowMs - job.failingMs < FAILING_MS) return;
  job.failingMs = state.nowMs;
  notify(state, job, 'failing', message);
}

/** Starts to deliver the first notification of a job. REQUIRES: it is stored. */
export function deliver(job: Job, effects: ControllerEffects): void {
  if (!job.isNotifying) post(job, effects);
}

export function post(job: Job, effects: ControllerEffects): void {
  const [notification] = job.stored.notifications ?? [];
  job.isNotifying = notification !== undefined;
  if (notification !== undefined) effects.push({ type: 'PostWebhook', name: job.stored.spec.name, notification });
}

export function webhookPosted(
  state: ControllerState,
  job: Job,
  { id, result }: WebhookPosted,
  effects: ControllerEffects,
): void {
  const { name } = job.stored.spec;
  // The request may have been that of a deleted job with this name.
  if (!job.isNotifying || job.stored.notifications?.[0]?.id !== id) return;
  if (result.outcome === 'failed' && ++job.attempts < MAX_ATTEMPTS) {
    const atMs = state.nowMs + backoffMs(job.attempts - 1, BACKOFF_MS);
    effects.push({ type: 'SetTimer', timer: timerOf('notify', name), atMs });
    return;
  }
  const rest = (job.stored.notifications ?? []).slice(1);
  amend(state, job, { notifications: rest.length === 0 ? undefined : rest });
  job.attempts = 0;
  job.isNotifying = false;
  if (rest.length > 0) state.continuations.push({ type: 'notify', name, id: rest[0]!.id });
  if (result.outcome === 'delivered') return;
  const { reason } = result;
  const lost = `a notification was not delivered: ${reason}`;
  const { message = '', notificationLost = false } = job.stored;
  if (!notificationLost) {
    amend(state, job, { message: message === '' ? lost : `${message}; ${lost}`, notificationLost: true });
  }
  effects.push({ type: 'Log', level: 'warn', text: 'notification not delivered', fields: { job: name, reason } });
}
