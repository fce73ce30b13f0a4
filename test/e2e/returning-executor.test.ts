/** An agent with an executor on the v1 HTTP API is killed and restarted. */
import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { SchedulerDriver } from '../../src/framework/driver/shell/scheduler-driver.js';
import type { ExecutorId, TaskId } from '../../src/protocol/schema/schema.js';
import { isTerminal, type TaskInfo, type TaskStatus } from '../../src/protocol/messages/task.js';
import { resourcesToMessages } from '../../src/resources/message-form.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';

const SCRIPT = fileURLToPath(new URL('returning-executor.mjs', import.meta.url));
const RESOURCES = resourcesToMessages(parseResources('cpus:0.1;mem:32'));
const NAMES = ['works', 'ends', 'silent'];

let ground: Ground;
let cluster: Cluster;

before(async () => {
  ground = await openGround();
  // Long timeouts, since the machine may be busy.
  const agentFlags = ['--executor-reregistration-timeout', '15secs'];
  cluster = await startCluster(ground, PORTABLE, { agents: 1, agentFlags });
});
after(() => ground.close());

function taskOf(name: string, agentId: TaskInfo['agentId']): TaskInfo {
  const command = { value: `exec '${process.execPath}' '${SCRIPT}'` };
  const executor = { type: 'CUSTOM' as const, executorId: 'returning' as ExecutorId, command, resources: RESOURCES };
  return { name, taskId: name as TaskId, agentId, resources: RESOURCES, executor };
}

test('[C28] [D61] an executor over HTTP resubscribes with unacknowledged tasks and updates', async () => {
  const statuses: TaskStatus[] = [];
  let launched = false;
  const driver = new SchedulerDriver(
    {
      resourceOffers: (own, offers) => {
        const [offer] = offers;
        if (offer === undefined || launched) return;
        launched = true;
        own.launchTasks(
          [offer.id],
          NAMES.map((name) => taskOf(name, offer.agentId)),
        );
      },
      statusUpdate: (_own, status) => void statuses.push(status),
    },
    {
      masters: [cluster.master],
      frameworkInfo: { user: userInfo().username, name: 'returning', checkpoint: true },
      transport: PORTABLE.transport,
    },
  );
  await driver.start();
  const statesOf = (name: string): string[] => {
    const distinct = new Map(statuses.map((status) => [String(status.uuid), status]));
    return [...distinct.values()].filter(({ taskId }) => taskId === (name as TaskId)).map(({ state }) => state);
  };
  const [agent] = cluster.agents;
  const { frameworks } = await waitFor('tasks', async () => {
    const state = await cluster.state();
    return state.frameworks[0]?.tasks.length === NAMES.length && state;
  });
  const { slave_id: agentId, framework_id: frameworkId } = frameworks[0]!.tasks[0]!;
  const run = `slaves/${agentId}/frameworks/${frameworkId}/executors/returning/runs/latest/launches`;
  const launches = (): string[] => {
    const path = join(agent!.workDir, run);
    return existsSync(path) ? readFileSync(path, 'utf8').trim().split('\n') : [];
  };
  const isUp = (): boolean => statesOf('works').length + statesOf('ends').length === 2 && launches().length === 3;
  await waitFor('tasks that run', isUp, () => [statuses, launches()]);
  process.kill(agent!.running.pid, 'SIGKILL');
  await agent!.running.ended;
  await cluster.restart(agent!);
  const haveEnded = (): boolean => NAMES.every((name) => statesOf(name).some((state) => isTerminal(state as never)));
  await waitFor('all tasks to end', haveEnded, () => statuses);
  assert.deepEqual(NAMES.map(statesOf), [
    ['TASK_RUNNING', 'TASK_FINISHED'],
    ['TASK_RUNNING', 'TASK_FINISHED'],
    ['TASK_FINISHED'],
  ]);
  assert.deepEqual(launches().sort(), [...NAMES].sort(), 'none was given to the executor twice');
  driver.stop();
  await driver.join();
  await cluster.isIdle();
});
