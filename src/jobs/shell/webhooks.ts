/**
 * Sends the notifications of jobs. The master may reach servers that users may not, so it sends only to the hosts that
 * its operator has listed, follows no redirect, and reports nothing of a response but its status. It obeys
 * `Retry-After` and the proxy variables.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { timerMs } from '../../base/duration.js';
import { startTimer } from '../../base/long-timer.js';
import { retryAfterMs } from '../../containers/images/registry/retries.js';
import { createPool, requestResponse } from '../../platform/tls/http-request.js';
import { routeTo } from '../../platform/tls/proxy.js';
import type { WebhookResult } from '../core/events.js';
import type { StoredNotification } from '../../protocol/stored/jobs.js';

export interface Webhooks {
  /** Why the master does not send to this URL; null if it does. */
  readonly refusal: (url: string) => string | null;
  post(notification: StoredNotification): Promise<WebhookResult>;
  /** Aborts the requests in progress. */
  close(): void;
}

const TIMEOUT_MS = 10_000;
/** A server cannot hold back notifications for longer, at a time. */
const MAX_PAUSE_MS = 3_600_000;
/** Further requests to a host wait; their timeout starts when they are sent. */
const REQUESTS_PER_HOST = 8;

const STOPPING = 'the master is stopping';

interface HostQueue {
  /** Requests that are in progress or wait. */
  count: number;
  readonly waiting: (() => void)[];
}

/** `pattern`: `*`, a host, or `*.` and a domain; the last two may have a port. */
function matches(pattern: string, { hostname, port, protocol }: URL): boolean {
  const names = [hostname, `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`];
  if (pattern === '*') return true;
  return names.some((name) => (pattern.startsWith('*.') ? name.endsWith(pattern.slice(1)) : name === pattern));
}

function resultOf(status: number): WebhookResult {
  if (status >= 200 && status < 300) return { outcome: 'delivered' };
  const reason = `the server responded with ${status}${status >= 300 && status < 400 ? ', a redirect' : ''}`;
  return { outcome: status >= 500 || status === 408 || status === 429 ? 'failed' : 'rejected', reason };
}

export function createWebhooks(hosts: readonly string[], timeoutMs: number = TIMEOUT_MS): Webhooks {
  const patterns = hosts.map((host) => host.toLowerCase());
  const plain = createPool(false, { keepAlive: false });
  const secure = createPool(true, { keepAlive: false });
  const pending = new Set<AbortController>();
  /** By URL, the end of the pause that its server has asked for. */
  const pauses = new Map<string, Promise<void>>();
  let isClosed = false;
  const pause = (url: string, ms: number): void => {
    const over = sleep(timerMs(Math.min(ms, MAX_PAUSE_MS)), undefined, { ref: false }).then(() => {
      if (pauses.get(url) === over) pauses.delete(url);
    });
    pauses.set(url, over);
  };
  const refusal = (text: string): string | null => {
    const url = new URL(text);
    if (patterns.some((pattern) => matches(pattern, url))) return null;
    return `the master sends no notifications to ${url.host}; an operator allows it with --notify-hosts ${url.host}`;
  };
  const send = async ({ id, url, body }: StoredNotification): Promise<WebhookResult> => {
    const headers = { 'content-type': 'application/json', 'user-agent': 'mete', 'idempotency-key': id };
    const route = routeTo(new URL(url), headers, new URL(url).protocol === 'https:' ? secure : plain);
    const stop = new AbortController();
    const timer = startTimer(() => stop.abort(), timeoutMs).unref();
    pending.add(stop);
    try {
      const response = await requestResponse(url, { method: 'POST', ...route, body, signal: stop.signal });
      const result = resultOf(response.destroy().statusCode ?? 0);
      const pauseMs = result.outcome === 'failed' ? retryAfterMs(response, Date.now()) : 0;
      if (pauseMs > 0) pause(url, pauseMs);
      return result;
    } catch (error) {
      if (error instanceof URIError) throw error;
      if (stop.signal.aborted) return { outcome: 'failed', reason: isClosed ? STOPPING : 'the request timed out' };

      const { code, message } = error as NodeJS.ErrnoException;
      return { outcome: 'failed', reason: code === undefined ? message : `the request failed with ${code}` };
    } finally {
      clearTimeout(timer);
      pending.delete(stop);
    }
  };
  const queues = new Map<string, HostQueue>();
  const inTurn = async <T>(host: string, work: () => Promise<T>): Promise<T> => {
    const queue = queues.get(host) ?? { count: 0, waiting: [] };
    queues.set(host, queue);
    if (++queue.count > REQUESTS_PER_HOST) await new Promise<void>((resolve) => queue.waiting.push(resolve));
    try {
      return await work();
    } finally {
      if (--queue.count === 0) queues.delete(host);
      queue.waiting.shift()?.();
    }
  };
  /** Null: its server has asked for a pause while it was queued. */
  const attempt = async (notification: StoredNotification): Promise<WebhookResult | null> => {
    if (isClosed) return { outcome: 'failed', reason: STOPPING };
    if (pauses.has(notification.url)) return null;
    // Node throws for a URL whose user or password is not properly escaped.
    return send(notification).catch((): WebhookResult => ({
      outcome: 'rejected',
      reason: 'the URL, or the proxy of the master, is invalid',
    }));
  };
  return {
    refusal,
    async post(notification) {
      const reason = refusal(notification.url);
      if (reason !== null) return { outcome: 'rejected', reason };
      for (;;) {
        await pauses.get(notification.url);
        const result = await inTurn(new URL(notification.url).host, () => attempt(notification));
        if (result !== null) return result;
      }
    },
    close() {
      isClosed = true;
      for (const stop of pending) stop.abort();
    },
  };
}
