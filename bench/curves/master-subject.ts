/** A new master or relay as a subject, with the simulated agents and frameworks of `mete load` in this process. */
import { join } from 'node:path';
import { errorMessage } from '../../src/base/errors.js';
import { packageFolder } from '../../src/base/package-folder.js';
import { certificatesIn, LOAD_PRINCIPAL } from '../../src/clients/cli/load/surroundings.js';
import { clientAt } from '../../src/clients/cli/master-client.js';
import { type ChildDaemon, lastLine, startChild, waitUntilReady } from '../../src/daemon/child-process.js';
import { Tls, type TlsFiles } from '../../src/platform/tls/tls.js';
import { addLatencies, createLatencySet } from '../../src/sim/load/histograms.js';
import { createWorker } from '../../src/sim/load/load-worker.js';
import { cpuSecsOf } from '../../src/sim/load/master-metrics.js';
import { workloadOf } from '../../src/sim/load/scenarios.js';
import { checkOpenFiles, sourceAddresses } from '../../src/sim/load/system-limits.js';
import { setupOf } from './paths.js';
import { TIMEOUT_MS, until } from './slice.js';
import type { Subject, SubjectPlan } from './subject.js';

const METE = 'dist/bin/mete.js';
const RELAY = 'dist/bench/curves/serve-relay.js';

/** A task has started when its framework learns that. A job has when its agent has it, since a pod is only bound. */
const LATENCY = { tasks: 'startupLatencyMs', jobs: 'offerLatencyMs' } as const;

function startServer({ path, contender, directory }: SubjectPlan, tls: TlsFiles): ChildDaemon {
  const start = (name: string, program: string, args: readonly string[]): ChildDaemon =>
    startChild(name, args, directory, { execPath: process.execPath, args: [join(packageFolder(), program)] });
  if (contender === 'relay') return start('relay', RELAY, [directory, JSON.stringify(tls)]);

  const tlsFlags = [`--tls-cert=${tls.cert}`, `--tls-key=${tls.key}`, `--tls-ca=${tls.ca}`];
  const registry = path.work === 'jobs' ? `--work-dir=${join(directory, 'registry')}` : '--registry=memory';
  const flags = ['--ip=127.0.0.1', '--port=0', '--log-level=warn', `--engine=${contender}`, registry];
  return start('master', METE, ['master', ...flags, ...tlsFlags, `--operators=${LOAD_PRINCIPAL}`]);
}

export async function openMaster(plan: SubjectPlan): Promise<Subject> {
  const { path, directory } = plan;
  const setup = setupOf(path, path.openRate, 1);
  const { parameters, seed } = setup;
  const workload = { ...workloadOf(setup), batches: () => [] };
  const sizes = { agents: path.agents, frameworks: workload.frameworks.length, processes: 1, hasMaster: true };
  checkOpenFiles(sizes);

  let failure: string | undefined;
  const tls = certificatesIn(directory);
  const server = startServer(plan, tls);
  process.once('exit', () => server.child.kill('SIGKILL'));
  server.child.once('exit', () => (failure = `the ${server.name} has exited: ${lastLine(server.log)}`));

  const master = await waitUntilReady(server);
  const request = clientAt(master, null, TIMEOUT_MS, new Tls(tls));
  const worker = createWorker({
    workload,
    master,
    tls,
    seed,
    worker: 0,
    workers: 1,
    api: path.api ?? 'native',
    credential: null,
    nameSuffix: '',
    sources: sourceAddresses(0, sizes, master),
    turnover: parameters,
    periods: { warmUpMs: 0, stepMs: null },
    jobs: path.work === 'jobs' ? { script: null, parameters, userSecret: null } : null,
    onFault: (error) => console.error(errorMessage(error)),
  });
  const check = (): void => {
    if (failure !== undefined) throw new Error(failure);
  };

  await until('all agents and frameworks have joined', () => {
    check();
    const { agents, frameworks } = worker.sample('counts').counts;
    return agents === sizes.agents && frameworks === sizes.frameworks;
  });
  worker.begin(performance.timeOrigin);

  return {
    submit: worker.submit,
    backlog() {
      check();
      return worker.backlog();
    },
    isDrained() {
      const { counts, jobs } = worker.sample('counts');
      failure ??= jobs?.failure;
      if (counts.lost + counts.startedAgain + counts.endedAgain > 0)
        failure ??= 'a task was lost, or has started or ended twice';
      check();
      return counts.ended === counts.submitted && counts.live === 0;
    },
    cpuMs: async () => 1000 * cpuSecsOf((await request('/metrics/process')) as Record<string, number>),
    takeLatencies() {
      const set = createLatencySet();
      for (const { latencies } of worker.sample('latencies').latencies) addLatencies(set, latencies);
      return set[LATENCY[path.work]];
    },
  };
}
