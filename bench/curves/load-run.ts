/** One run of a new master or relay. The same command, `mete load`, drives and judges both. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../src/base/package-folder.js';
import { certificatesIn, withoutSettings } from '../../src/clients/cli/load/surroundings.js';
import { type ChildDaemon, lastLine, startChild, stopChild, waitUntilReady } from '../../src/daemon/child-process.js';
import { type LoadResult, readResult } from '../../src/sim/load/result.js';
import type { RunPlan } from './paths.js';
import type { Observed } from './points.js';

const METE = 'dist/bin/mete.js';
const RELAY = 'dist/bench/curves/serve-relay.js';

/** An overloaded run ends this long after its last submission. Its latencies are then lower bounds. */
export const DRAIN_MS = 5000;

/** Throws if the run has failed for another reason than overload. */
function observedIn(result: LoadResult, { path }: RunPlan): Observed {
  const { steady, verdict, failure, problems, counts } = result;
  const isDrained = counts.waiting + counts.live === 0;
  const fault = failure ?? (isDrained || verdict?.outcome === 'held' ? problems[0] : undefined);
  if (fault !== undefined) throw new Error(fault);

  // The time of a job ends when its agent has it, since a pod's ends with its binding.
  const latency = path.work === 'jobs' ? 'offerLatencyMs' : 'taskLatencyMs';
  return {
    verdict: verdict!,
    achievedRate: steady['launchesPerSecond'] ?? 0,
    p50Ms: steady[`${latency}.p50`],
    p99Ms: steady[`${latency}.p99`],
    cpuMs: steady['masterTaskMs'],
  };
}

export async function runUnderLoad(plan: RunPlan, directory: string, signal: AbortSignal): Promise<Observed> {
  const { path, contender, rate, seed, warmUpMs, durationMs } = plan;
  const environment = { ...withoutSettings(process.env), XDG_CONFIG_HOME: directory };
  const children: ChildDaemon[] = [];
  const start = (name: string, program: string, args: readonly string[]): ChildDaemon => {
    const self = { execPath: process.execPath, args: [join(packageFolder(), program)] };
    const child = startChild(name, args, directory, self, environment);
    children.push(child);
    return child;
  };

  const tls = path.work === 'jobs' ? certificatesIn(directory) : null;
  const tlsFlags = tls === null ? [] : [`--tls-cert=${tls.cert}`, `--tls-key=${tls.key}`, `--tls-ca=${tls.ca}`];
  const registry = path.work === 'jobs' ? `--work-dir=${join(directory, 'registry')}` : '--registry=memory';
  const masterFlags = ['--ip=127.0.0.1', '--port=0', '--log-level=warn', `--engine=${contender}`, registry];
  const file = join(directory, 'result.json');
  const size = [`--agents=${path.agents}`, `--rate=${rate}`, `--seed=${seed}`];
  const times = [`--warm-up=${warmUpMs}ms`, `--duration=${durationMs}ms`, `--drain=${DRAIN_MS}ms`];

  try {
    const server =
      contender === 'relay'
        ? start('relay', RELAY, [directory, JSON.stringify(tls)])
        : start('master', METE, ['master', ...masterFlags, ...tlsFlags]);
    const target = [`--master=${await waitUntilReady(server, signal)}`, ...tlsFlags];
    const load = start('load', METE, ['load', ...path.flags, ...size, ...times, ...target, `--json=${file}`]);
    await Promise.race([load, server].map(({ child }) => once(child, 'exit', { signal })));

    if (!existsSync(file)) throw new Error(`${lastLine(load.log)}; ${server.name}: ${lastLine(server.log)}`);
    return observedIn(readResult(file), plan);
  } finally {
    for (const child of children.reverse()) await stopChild(child);
  }
}
