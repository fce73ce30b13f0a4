/**
 * Metrics of the machine (Mesos' `system/…`) and of the Node process (`process/…`): memory, CPU time, event loop delay.
 */
import { availableParallelism, freemem, loadavg, totalmem } from 'node:os';
import { type Histogram, monitorEventLoopDelay, performance } from 'node:perf_hooks';

export interface ProcessMetrics {
  read(): Record<string, number>;
  stop(): void;
}

/** Sampling interval of the event loop delay, and the minimum window for its percentiles. */
const RESOLUTION_MS = 10;
const WINDOW_MS = 60_000;

/** Minimum window of the latest delay: slightly less than a second, for clients that poll every second. */
const LATEST_MS = 900;

const NANOSECONDS = 1e6;

/** Metrics of the machine, with Mesos' names. */
export function systemFigures(): Record<string, number> {
  const [one = 0, five = 0, fifteen = 0] = loadavg();
  return {
    'system/cpus_total': availableParallelism(),
    'system/load_1min': one,
    'system/load_5min': five,
    'system/load_15min': fifteen,
    'system/mem_total_bytes': totalmem(),
    'system/mem_free_bytes': freemem(),
  };
}

/** Starts measuring the event loop of this process. `nowMs` is a monotonic clock. */
export function watchProcess(nowMs: () => number = () => performance.now()): ProcessMetrics {
  const delay = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  const latest = monitorEventLoopDelay({ resolution: RESOLUTION_MS });
  delay.enable();
  latest.enable();
  let sinceMs = nowMs();
  let latestSinceMs = sinceMs;
  let latestMs = 0;
  /** The maximum of those that were read in this window. `delay` takes its samples at other moments. */
  let longestMs = 0;
  let loop = performance.eventLoopUtilization();
  /** Resets the samples after a minute, when metrics are read. */
  const renew = (): void => {
    if (nowMs() - sinceMs < WINDOW_MS) return;
    sinceMs = nowMs();
    longestMs = 0;
    delay.reset();
    loop = performance.eventLoopUtilization();
  };
  const late = ({ count }: Histogram, nanoseconds: number): number =>
    count === 0 ? 0 : Math.max(0, nanoseconds / NANOSECONDS - RESOLUTION_MS);
  /** The maximum delay since the last read; cached for a second, so that concurrent clients get the same value. */
  const longestOfLatest = (): number => {
    if (nowMs() - latestSinceMs < LATEST_MS) return latestMs;
    latestSinceMs = nowMs();
    latestMs = late(latest, latest.max);
    longestMs = Math.max(longestMs, latestMs);
    latest.reset();
    return latestMs;
  };
  return {
    read() {
      const memory = process.memoryUsage();
      const cpu = process.cpuUsage();
      const busy = performance.eventLoopUtilization(loop).utilization;
      const figures = {
        ...systemFigures(),
        'process/uptime_secs': process.uptime(),
        'process/cpu_user_secs': cpu.user / 1e6,
        'process/cpu_system_secs': cpu.system / 1e6,
        'process/rss_bytes': memory.rss,
        'process/heap_used_bytes': memory.heapUsed,
        'process/heap_total_bytes': memory.heapTotal,
        'process/external_bytes': memory.external,
        'process/event_loop_utilization': Number.isFinite(busy) ? busy : 0,
        'process/event_loop_delay_ms/p50': late(delay, delay.percentile(50)),
        'process/event_loop_delay_ms/p99': late(delay, delay.percentile(99)),
        'process/event_loop_delay_ms/max': Math.max(longestMs, late(delay, delay.max)),
        'process/event_loop_delay_ms/latest': longestOfLatest(),
      };
      renew();
      return figures;
    },
    stop() {
      delay.disable();
      latest.disable();
    },
  };
}
