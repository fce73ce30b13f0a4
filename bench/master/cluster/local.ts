/** Contender `cluster`: master and agents in separate processes, frameworks in this one. */
import { availableParallelism } from 'node:os';
import { compiled } from './compiled.js';
import { type LocalCluster, startLocalCluster } from '../../../src/daemon/local-cluster.js';
import type { ModuleStats } from '../../../src/framework/modules/shell/module-outcome.js';
import { runModule, type RunModuleOptions } from '../../../src/framework/modules/shell/run-module.js';

/** By default, two agents that share the CPUs of this machine. */
export function startCluster(
  agents = 2,
  cpus = Math.max(1, Math.floor(availableParallelism() / agents)),
): Promise<LocalCluster> {
  return startLocalCluster({
    agents,
    ip: '127.0.0.1',
    port: 0,
    resourcesOf: () => `cpus:${cpus};mem:8000;disk:8000;ports:[31000-31100]`,
    masterFlags: ['--log-level', 'error'],
    agentFlags: ['--log-level', 'error'],
    workDir: undefined,
    self: { execPath: process.execPath, args: [compiled('bin/mete.js')] },
  });
}

/** Runs a job to its end and returns its statistics, and its result as printed. */
export async function runToEnd(
  options: RunModuleOptions,
): Promise<{ stats: ModuleStats; printed: string; result: unknown }> {
  const outcome = await runModule(options);
  if (outcome.status !== 'finished') throw new Error(`the job did not finish: ${JSON.stringify(outcome)}`);
  const printed = [...outcome.print()].map((piece) => Buffer.from(piece).toString('latin1')).join('');
  return { stats: outcome.stats, printed, result: outcome.result };
}
