/**
 * An agent is killed while it runs many tasks, and restarted immediately: measures the time until the master has all of
 * them back. The tasks are sleep commands; their executors survive and reconnect to the new agent.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { SchedulerDriver } from '../../../src/framework/driver/shell/scheduler-driver.js';
import type { OfferMessage, OperationMessage } from '../../../src/protocol/messages/offer.js';
import type { ExecutorId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { resourcesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { type Benchmark, ms, problem } from '../../harness/problem.js';
import { cpuMsOf, POLL_MS, requestJson, type Service, startService, untilConnected } from './processes.js';

interface RestartSize extends Record<string, number> {
  readonly tasks: number;
  readonly executors: number;
}

const OF_TASK = resourcesToMessages(parseResources('cpus:0.01;mem:1'));
const OF_EXECUTOR = resourcesToMessages(parseResources('cpus:0.01;mem:32;disk:1'));

function taskOf({ agentId }: OfferMessage, n: number): TaskInfo {
  const command = { value: 'exec sleep 86400' };
  return { name: `task ${n}`, taskId: `task-${n}` as TaskId, agentId, resources: OF_TASK, command };
}

/** The n-th executor with its share of the tasks. */
function groupOf(offer: OfferMessage, n: number, { tasks, executors }: RestartSize): OperationMessage {
  const numbers = Array.from({ length: tasks }, (_, i) => i).filter((i) => i % executors === n);
  const taskGroup = { tasks: numbers.map((i) => taskOf(offer, i)) };
  const executor = { type: 'DEFAULT' as const, executorId: `executor-${n}` as ExecutorId, resources: OF_EXECUTOR };
  return { type: 'LAUNCH_GROUP', launchGroup: { executor, taskGroup } };
}

/** Starts a framework and resolves when all tasks run; `ends` has the states of tasks that have ended. */
async function runTasks(master: string, size: RestartSize) {
  const ends: string[] = [];
  const running = new Set<string>();
  let launched = false;
  const driver = new SchedulerDriver(
    {
      resourceOffers: (own, offers) => {
        const [offer] = offers;
        if (offer === undefined || launched) return;
        launched = true;
        own.acceptOffers(
          [offer.id],
          Array.from({ length: size.executors }, (_, n) => groupOf(offer, n, size)),
        );
        own.suppressOffers();
      },
      statusUpdate: (_own, { taskId, state, message }) => {
        if (state === 'TASK_RUNNING') running.add(taskId);
        else if (state !== 'TASK_STARTING') ends.push(`${state} ${message ?? ''}`);
      },
    },
    { masters: [master], frameworkInfo: { user: userInfo().username, name: 'sleepers', checkpoint: true } },
  );
  await driver.start();
  while (running.size < size.tasks) {
    if (ends.length > 0) throw new Error(`a task ended too early: ${ends[0]}`);
    await sleep(POLL_MS);
  }
  return { ends, stop: () => driver.stop() };
}

/** Number of running tasks according to the master. */
async function runningAt(master: string): Promise<number> {
  const { frameworks } = await requestJson<{ frameworks: { tasks: { state: string }[] }[] }>(master, 'state');
  return frameworks.flatMap(({ tasks }) => tasks).filter(({ state }) => state === 'TASK_RUNNING').length;
}

const benchmark: Benchmark<RestartSize> = async (run, size) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-bench-restart-'));
  const quiet = ['--ip', '127.0.0.1', '--port', '0', '--log-level', 'error'];
  const master = await startService('master', ...quiet, '--registry', 'memory');
  const resources = 'cpus:1000;mem:1000000;disk:10000;ports:[]';
  const startAgent = (port: string): Promise<Service> => {
    const flags = ['--port', port, '--master', master.address, '--work-dir', directory, '--resources', resources];
    return startService('agent', ...quiet, ...flags);
  };
  let agent = await startAgent('0');
  const [, port = ''] = agent.address.split(':');
  try {
    const tasks = await runTasks(master.address, size);
    await agent.end('SIGKILL');
    await untilConnected(master.address, 0);
    const startMs = performance.now();
    agent = await startAgent(port);
    run.addSample('serves', performance.now() - startMs);
    await untilConnected(master.address, 1);
    run.addSample('registered', performance.now() - startMs);
    run.addSample('processor time', cpuMsOf(agent.pid));
    run.report('tasks that run', await runningAt(master.address));
    run.report('tasks that have ended', tasks.ends.length);
    tasks.stop();
  } finally {
    await agent.end('SIGUSR1');
    await master.end('SIGTERM');
    rmSync(directory, { recursive: true, force: true });
  }
};

export default problem<RestartSize>({
  name: 'agent-restart',
  title: 'Restart: an agent is killed and recovers its tasks',
  shape:
    'Sleep commands under executors that keep running. The agent is killed with SIGKILL and started again at once; ' +
    'times begin with that start and include that of Node, the random pause before registering (up to 1 s) and the ' +
    'reconnect delays of the executors.',
  parameters: { tasks: 'tasks that run', executors: 'executors that run them' },
  metrics: {
    serves: ms('until the agent has recovered its checkpoint and listens'),
    registered: ms('until all executors have reregistered and the master has the agent with its tasks'),
    'processor time': ms('CPU time that the agent has used until then'),
  },
  mainSteps: { registered: 'the recovery of a killed agent' },
  scales: {
    tiny: [{ name: 'tasks', size: { tasks: 4, executors: 2 } }],
    quick: [{ name: 'tasks', size: { tasks: 50, executors: 2 } }],
    default: [
      { name: 'tasks', size: { tasks: 1000, executors: 10 }, repeats: 5 },
      { name: 'many-executors', size: { tasks: 1000, executors: 100 }, repeats: 3 },
    ],
  },
  contenders: { cluster: benchmark },
});
