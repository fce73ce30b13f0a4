/** The overhead of a task on a master and one agent, and the part of it that checkpoints cause. */
import { mkdtempSync, rmSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { cpuMsOf, startService, TICK_MS } from '../../agent/agent-restart/processes.js';
import type { Run } from '../../harness/run.js';
import { runToEnd } from './local.js';

const NO_OP = fileURLToPath(new URL(`./no-op${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url));

/** Alternates between runs with and without checkpoints, so that both see the same conditions. */
const TURNS = [true, false, false, true];

async function runAlternating(run: Run, tasks: number, master: string, agentPid: number): Promise<void> {
  const job = { module: NO_OP, masters: [master], options: { tasks } };
  // Warm-up of cold code.
  await runToEnd(job);
  for (const checkpoint of TURNS) {
    const beforeMs = cpuMsOf(agentPid);
    const { stats } = await runToEnd({ ...job, checkpoint });
    const which = checkpoint ? '' : ', not checkpointed';
    run.addSample(checkpoint ? 'task, many at once' : `task${which}`, (stats.workSeconds * 1000) / tasks);
    run.addCpuSample(`agent${which}`, cpuMsOf(agentPid) - beforeMs, TICK_MS, tasks);
  }
}

/** Many tasks at once, then one at a time: each of those uses the whole agent, so it waits for the previous one. */
export async function runNoOps(run: Run, tasks: number): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-no-op-'));
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const master = await startService('master', ...quiet, '--registry', 'memory');
  const resources = `cpus:${availableParallelism()};mem:8000;disk:8000;ports:[31000-31100]`;
  const where = ['--master', master.address, '--work-dir', directory, '--registration-backoff-factor', '20ms'];
  const agent = await startService('agent', ...quiet, ...where, '--resources', resources);
  try {
    await runAlternating(run, tasks, master.address, agent.pid);
    const few = { tasks: Math.ceil(tasks / 20) };
    const task = { resources: { cpus: 1 } };
    const single = await runToEnd({ module: NO_OP, masters: [master.address], options: few, task });
    run.addSample('task, one at a time', (single.stats.workSeconds * 1000) / single.stats.tasks);
    run.addSample('start, p50', single.stats.startMs?.p50 ?? NaN);
    run.addSample('start, p99', single.stats.startMs?.p99 ?? NaN);
    run.report('result', single.printed.trim());
  } finally {
    await agent.end('SIGUSR1');
    await master.end('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  }
}
