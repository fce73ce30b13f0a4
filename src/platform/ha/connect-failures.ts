/**
 * Reports failed connections to ZooKeeper: once every server has failed, and then at most every 30 seconds. A single
 * failed server needs no report.
 */
import type { LogFunction } from '../../base/core.js';
import { type EnsembleUrl, printEnsembleUrl } from '../../base/ensemble-url.js';

const PAUSE_MS = 30_000;

export class ConnectFailures {
  private attempts = 0;
  private nextMs = -Infinity;

  constructor(private readonly options: { readonly url: EnsembleUrl; readonly log?: LogFunction | undefined }) {}

  failed(reason: string, nowMs = performance.now()): void {
    const { url, log } = this.options;
    if (++this.attempts < url.servers.length || nowMs < this.nextMs) return;
    this.nextMs = nowMs + PAUSE_MS;
    log?.('warn', 'cannot connect to ZooKeeper, retrying', { servers: printEnsembleUrl(url), error: reason });
  }

  connected(): void {
    this.attempts = 0;
    this.nextMs = -Infinity;
  }
}
