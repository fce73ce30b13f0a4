/** One run of a new master or relay. The same command, `mete load`, drives and judges both. */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../src/base/package-folder.js';
import { certificatesIn, withoutSettings } from '../../src/clients/cli/load/surroundings.js';
import { type ChildDaemon, lastLine, startChild, stopChild, waitUntilReady } from '../../src/daemon/child-process.js';
import { type LoadResult, readResult } from '../../src/sim/load/result.js';
import { GROWTH, type RunPlan, warmUpRate } from './paths.js';
import type { Observed } from './points.js';

const METE = 'dist/bin/mete.js';
const RELAY = 'dist/bench/curves/serve-relay.js';

/** Lets the last step end before the test does. */
const MARGIN_MS = 100;

/**
 * V8 compiles a master's code for jobs during the first few thousand of them, and needs most of a core for that. The
 * first steps have too few jobs, so the compiler would decide a later one.
 */
const FIRST_JOBS = ['jobs', '--agents=100', '--rate=500', '--allow-overload'];

/**
 * The end of a task may fall into the next step, so its time ends when it runs. That of a job ends when its agent has
 * it, since a pod's ends with its binding.
 */
function latencyOf({ path }: RunPlan): string {
  return path.work === 'jobs' ? 'offerLatencyMs' : 'startupLatencyMs';
}

/** Throws if the run has failed for another reason than overload. */
function observedIn({ objective, failure, problems }: LoadResult, plan: RunPlan): Observed[] {
  const fault = failure ?? problems[0];
  if (fault !== undefined) throw new Error(fault);

  return objective!.steps.map(({ rate, verdict, figures }) => ({
    rate,
    verdict: verdict!,
    achievedRate: figures['launchesPerSecond'] ?? 0,
    p50Ms: figures[`${latencyOf(plan)}.p50`],
    p99Ms: figures[`${latencyOf(plan)}.p99`],
    cpuMs: figures['masterTaskMs'],
  }));
}

export async function runUnderLoad(plan: RunPlan, directory: string, signal: AbortSignal): Promise<Observed[]> {
  const { path, contender, seed, stepMs } = plan;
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
  const size = [`--agents=${path.agents}`, `--seed=${seed}`];
  const ramp = [
    `--rate=${warmUpRate(path)}`,
    `--growth=${GROWTH}`,
    `--step=${stepMs}ms`,
    `--until=${latencyOf(plan)}.p50 > ${stepMs}`,
  ];
  const durationMs = (path.rates.length + 1) * stepMs + MARGIN_MS;
  const times = [`--warm-up=${stepMs}ms`, `--duration=${durationMs}ms`];

  try {
    const server =
      contender === 'relay'
        ? start('relay', RELAY, [directory, JSON.stringify(tls)])
        : start('master', METE, ['master', ...masterFlags, ...tlsFlags]);
    const target = [`--master=${await waitUntilReady(server, signal)}`, ...tlsFlags];
    if (path.work === 'jobs' && contender !== 'relay') {
      const first = start('warm-up', METE, ['load', ...FIRST_JOBS, `--duration=${2 * stepMs}ms`, ...target]);
      await once(first.child, 'exit', { signal });
      if (first.child.exitCode !== 0) throw new Error(`the warm-up has failed: ${lastLine(first.log)}`);
    }

    const load = start('load', METE, ['load', ...path.flags, ...size, ...ramp, ...times, ...target, `--json=${file}`]);
    await Promise.race([load, server].map(({ child }) => once(child, 'exit', { signal })));

    if (!existsSync(file)) throw new Error(`${lastLine(load.log)}; ${server.name}: ${lastLine(server.log)}`);
    return observedIn(readResult(file), plan);
  } finally {
    for (const child of children.reverse()) await stopChild(child);
  }
}
