/** Executor processes that are killed before they run, and last messages after an exit. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { AgentEvent, LaunchExecutor } from '../../../src/agent/core/events.js';
import { Executors, type ExecutorsOptions } from '../../../src/agent/shell/executors.js';
import { createResizer, type Isolation } from '../../../src/agent/shell/isolation.js';
import { prepareWorkDir } from '../../../src/agent/shell/work-dir.js';
import { TaskSecrets } from '../../../src/agent/shell/task-secrets.js';
import type { ResourceLimits } from '../../../src/containers/cgroups/cgroup-files.js';
import { createMesosContainerizer } from '../../../src/containers/mesos-containerizer.js';
import { createFetcher } from '../../../src/containers/sandbox/fetcher.js';
import { SecretFiles } from '../../../src/containers/sandbox/secret-files.js';
import { createSecretResolver } from '../../../src/containers/sandbox/secrets.js';
import type { ContainerInfo } from '../../../src/protocol/messages/container.js';
import type { ContainerId, ExecutorId, FrameworkId } from '../../../src/protocol/schema/schema.js';
import { until } from '../../wait.js';
import { executorInfo, Harness, only, task } from '../core/harness.js';

const root = mkdtempSync(join(tmpdir(), 'mete-executors-'));
after(() => rmSync(root, { recursive: true, force: true }));

const workDir = prepareWorkDir(root, { execPath: process.execPath, args: [] });

const noSecrets = new TaskSecrets({
  state: new Harness().state,
  secrets: {
    resolve: createSecretResolver({ directory: undefined, mayUse: () => true }),
    files: new SecretFiles(join(root, 'secrets')),
  },
  log: () => undefined,
});

interface Stage {
  readonly executors: Executors;
  readonly events: AgentEvent[];
  linked: boolean;
  /** Called by `isLinked`. */
  asked: () => void;
  readonly exited: () => Promise<AgentEvent>;
}

function stage(more: Partial<ExecutorsOptions> = {}): Stage {
  const events: AgentEvent[] = [];
  let wake = (): void => undefined;
  const made: Stage = {
    events,
    linked: false,
    asked: () => undefined,
    exited: async () => {
      for (;;) {
        const found = events.find(({ type }) => type === 'ExecutorExited' || type === 'ExecutorFailedToStart');
        if (found !== undefined) return found;
        await new Promise<void>((resolve) => (wake = resolve));
      }
    },
    executors: new Executors({
      workDir,
      fetcher: createFetcher(workDir.fetchDirectory),
      secrets: noSecrets,
      switchUser: false,
      now: () => 0,
      isLinked: () => {
        made.asked();
        return made.linked;
      },
      push: (event) => {
        events.push(event);
        wake();
      },
      ...more,
    }),
  };
  return made;
}

function launch(containerId: string, value: string): LaunchExecutor {
  return {
    type: 'LaunchExecutor',
    containerId: containerId as ContainerId,
    frameworkId: 'F' as FrameworkId,
    executorId: containerId as ExecutorId,
    executorInfo: { executorId: containerId as ExecutorId, command: { value } },
    frameworkInfo: { user: '', name: 'f' },
    task: null,
    directory: join(root, 'runs', containerId),
    environment: {},
    user: null,
  };
}

test('an executor killed before it runs is reported as started and exited', async () => {
  const { executors, events, exited } = stage();
  executors.launch(launch('early', 'sleep 1000'));
  executors.destroy('early' as ContainerId);
  executors.destroy('unknown' as ContainerId);
  const end = await exited();
  assert.deepEqual(
    events.map(({ type }) => type),
    ['ExecutorStarted', 'ExecutorExited'],
  );
  assert.equal(end.type === 'ExecutorExited' && end.status, 9);
  await executors.destroyAll();
  assert.equal(executors.count, 0);
});

test('the exit of an executor is reported after its connection is closed', async () => {
  const made = stage();
  made.linked = true;
  made.executors.launch(launch('talks', 'exit 5'));
  await new Promise<void>((resolve) => (made.asked = resolve));
  assert.deepEqual(
    made.events.map(({ type }) => type),
    ['ExecutorStarted'],
  );
  made.linked = false;
  const end = await made.exited();
  assert.equal(end.type === 'ExecutorExited' && end.status, 5 << 8);
});

test('an executor that opens its output again appends to it', async () => {
  const made = stage();
  made.executors.launch(launch('writes', 'echo 1; echo 2 > /dev/stdout; echo 3 | tee /dev/stderr; echo 4'));
  await made.exited();
  const read = (name: string): string => readFileSync(join(root, 'runs', 'writes', name), 'utf8');
  assert.deepEqual([read('stdout'), read('stderr')], ['1\n2\n3\n4\n', '3\n']);
});

test('all executors are killed in parallel; their usage is reported until then', async () => {
  const { executors, events } = stage();
  for (const name of ['a', 'b', 'c']) executors.launch(launch(name, "trap '' TERM; while :; do sleep 0.01; done"));
  await until(() => events.length >= 3);
  assert.ok(executors.usage().processes >= 3 && executors.usage().memoryBytes > 0);
  await executors.destroyAll();
  assert.deepEqual([executors.count, executors.usage().processes], [0, 0]);
});

test('a container gets a control group if it has an image, unless its containerizer limits it', async () => {
  const entered: [id: string, isPlain: boolean][] = [];
  const isolation: Isolation = {
    enter: (containerId, isPlain) => {
      entered.push([containerId, isPlain]);
      throw new Error('this test starts nothing');
    },
    takeOver: () => undefined,
    resize: () => undefined,
    confine: () => undefined,
    checkMemoryLimit: () => undefined,
    leave: () => undefined,
    stop: () => undefined,
  };
  const images = { ...createMesosContainerizer(), refusalOf: () => null };
  const start = async (id: string, container: ContainerInfo, isolatesOnlyImages: boolean): Promise<void> => {
    const containerizers = [{ ...images, hasOwnGroups: container.type === 'DOCKER' }];
    const { executors, exited } = stage({ isolation, isolatesOnlyImages, containerizers });
    const effect = launch(id, 'exit 0');
    executors.launch({ ...effect, executorInfo: { ...effect.executorInfo, container } });
    await exited();
  };
  const image = { type: 'DOCKER', docker: { name: 'busybox' } } as const;
  await start('plain', { type: 'MESOS' }, true);
  await start('limited', { type: 'MESOS' }, false);
  await start('image', { type: 'MESOS', mesos: { image } }, true);
  await start('docker', { type: 'DOCKER', docker: { image: 'busybox' } }, false);
  assert.deepEqual(entered, [
    ['limited', true],
    ['image', false],
  ]);
});

test('the limits of an executor are computed once for tasks that arrive together, and only if it has any', async () => {
  const agent = Harness.registered({ isolates: true });
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 1 }] as const;
  for (const id of ['t1', 't2', 't3']) agent.run(task(id, { resources: [...resources] }));
  const effects = only(agent.take(), 'ResizeExecutor');
  assert.equal(effects.length, 2);
  const asked: (() => ResourceLimits)[] = [];
  const executors = { resize: (_id: ContainerId, limits: () => ResourceLimits): void => void asked.push(limits) };
  const resize = createResizer({ state: agent.state, isolation: null, executors });
  for (const effect of effects) resize(effect);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(
    asked.map((limits) => limits()),
    [{ cpus: 3, memoryBytes: 0 }],
  );
});

test('the limits of an executor shrink some time after tasks have ended, once for all', async () => {
  const agent = Harness.registered({ isolates: true });
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 1 }] as const;
  for (const id of ['t1', 't2', 't3']) agent.run(task(id, { resources: [...resources] }));
  const link = agent.subscribe();
  agent.take();
  const found: ResourceLimits[] = [];
  const executors = { resize: (_id: ContainerId, limits: () => ResourceLimits): void => void found.push(limits()) };
  const resize = createResizer({ state: agent.state, isolation: null, executors, shrinkDelayMs: 5 });
  for (const id of ['t1', 't2']) {
    agent.update(link, id, 'TASK_FINISHED', 1);
    for (const effect of only(agent.take(), 'ResizeExecutor')) resize(effect);
  }
  assert.deepEqual(found, []);
  await until(() => found.length > 0);
  assert.deepEqual(found, [{ cpus: 1, memoryBytes: 0 }]);
});

test('an executor without cpus of its own keeps its limits if all its tasks end together', async () => {
  const agent = Harness.registered({ isolates: true });
  for (const id of ['t1', 't2']) agent.run(task(id));
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 0.1 }] as const;
  agent.run(task('t3', { executor: executorInfo('own', { resources: [...resources] }) }));
  const [link, own] = [agent.subscribe(), agent.subscribe('own')];
  agent.take();
  const resized: ContainerId[] = [];
  const executors = { resize: (containerId: ContainerId): void => void resized.push(containerId) };
  const resize = createResizer({ state: agent.state, isolation: null, executors, shrinkDelayMs: 5 });
  for (const id of ['t1', 't2']) agent.update(link, id, 'TASK_FINISHED', 1);
  agent.update(own, 't3', 'TASK_FINISHED', 2);
  const effects = only(agent.take(), 'ResizeExecutor');
  assert.equal(effects.length, 2, 'the first task of the one executor, and that of the other');
  for (const effect of effects) resize(effect);
  await until(() => resized.length > 0);
  assert.deepEqual(resized, [agent.executor('own').containerId]);
});
