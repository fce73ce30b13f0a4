/** The assignment of devices in the agent's core. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AgentConfig } from '../../../src/agent/core/config.js';
import { adoptDevices } from '../../../src/agent/core/devices.js';
import type { AgentEffect } from '../../../src/agent/core/events.js';
import type { TaskInfo } from '../../../src/protocol/messages/task.js';
import { type Device, deviceVariablesIn } from '../../../src/resources/devices.js';
import { Resources } from '../../../src/resources/resources.js';
import fc from '../../property.js';
import { Checkpointed } from './checkpointed.js';
import { executorInfo, FRAMEWORK, frameworkInfo, Harness, only, sent, task, taskId } from './harness.js';

const VARIABLE = 'CUDA_VISIBLE_DEVICES';

function machine(...models: string[]): Partial<AgentConfig> {
  const devices = models.map((model, index): Device => {
    const id = `GPU-${index}`;
    const names = { id, uuid: id, cdiName: `x/gpu=${index}` };
    return { resource: 'gpus', ...names, model, index, variable: VARIABLE, nodes: [`/dev/nvidia${index}`] };
  });
  return { devices, resources: Resources.fromScalars({ cpus: 4, gpus: models.length }) };
}

const FOUR = machine('A100', 'A100', 'A100', 'A100');
const gpus = (scalar: number): NonNullable<TaskInfo['resources']> => [{ name: 'gpus', type: 'SCALAR', scalar }];

function command(id: string, count: number, model?: string): TaskInfo {
  const labels = model === undefined ? {} : { labels: [{ key: 'gpus.model', value: model }] };
  const environment = { variables: [{ name: VARIABLE, value: '0,1,2,3' }] };
  return task(id, { command: { value: 'train', environment }, resources: gpus(count), ...labels });
}

function valueIn({ command: info }: TaskInfo): string | undefined {
  const [found, ...others] = info?.environment?.variables?.filter(({ name }) => name === VARIABLE) ?? [];
  assert.deepEqual(others, []);
  return found?.value;
}

/** The variable of each command that is started. */
function started(effects: readonly AgentEffect[]): Record<string, string | undefined> {
  const launches = only(effects, 'LaunchExecutor');
  return Object.fromEntries(launches.map((launch) => [launch.executorId, valueIn(launch.task!)]));
}

const ends = (effects: readonly AgentEffect[]): string[] =>
  sent(effects, 'STATUS_UPDATE').map(({ update: { status } }) => `${status.taskId} ${status.state} ${status.message}`);

test('[C88] each task gets its own GPUs, and a task without GPUs gets none', () => {
  const agent = Harness.registered(FOUR);
  for (const info of [command('a', 1), command('b', 2), command('c', 0)]) agent.run(info);
  const effects = agent.take();
  assert.deepEqual(started(effects), { a: '0', b: '1,2', c: '' });
  const holders = sent(effects, 'UPDATE_AGENT')
    .at(-1)
    ?.devices?.map((device) => device.taskId);
  assert.deepEqual(holders, ['a', 'b', 'b', undefined]);
  agent.update(agent.subscribe('a'), 'a', 'TASK_FINISHED', 1);
  assert.equal(valueIn(sent(agent.take(), 'LAUNCH')[0]!.task), '0');
  agent.run(command('d', 2));
  assert.deepEqual(started(agent.take()), { d: '0,3' });
});

test('[C88] with a device cgroup a command counts its GPUs from 0, and a task of a group gets UUIDs', () => {
  const agent = Harness.registered({ ...FOUR, deniesDevices: true });
  agent.run(command('a', 1));
  agent.run(command('b', 1));
  assert.deepEqual(started(agent.take()), { a: '0', b: '0' });
  const group = { frameworkInfo: frameworkInfo(), executor: executorInfo('e1', { type: 'DEFAULT' }) };
  agent.fromMaster({ type: 'RUN_TASK_GROUP', ...group, taskGroup: { tasks: [command('c', 1), command('d', 0)] } });
  const link = agent.subscribe();
  assert.deepEqual(sent(agent.take(), 'LAUNCH_GROUP')[0]?.taskGroup.tasks.map(valueIn), ['GPU-2', '']);
  agent.fromMaster({ type: 'RUN_TASK_GROUP', ...group, taskGroup: { tasks: [command('e', 1)] } });
  assert.equal(only(agent.take(), 'ConfineDevices').length, 1);
  agent.update(link, 'c', 'TASK_FINISHED', 1);
  assert.equal(only(agent.take(), 'ConfineDevices').length, 1);
});

test('a custom executor is told the GPUs of its first tasks, and each task has its own as labels', () => {
  const agent = Harness.registered(FOUR);
  agent.run(task('a', { executor: executorInfo('e1', { resources: gpus(1) }), resources: gpus(1) }));
  assert.equal(only(agent.take(), 'LaunchExecutor')[0]?.environment[VARIABLE], '0,1');
  agent.subscribe();
  agent.run(task('b', { resources: gpus(1) }));
  const labels = sent(agent.take(), 'LAUNCH').map((launch) => deviceVariablesIn(launch.task.labels));
  assert.deepEqual(
    labels.map((variables) => variables[VARIABLE]),
    ['1', '2'],
  );
});

test('a task waits for the GPU of a removed framework until its process has exited', () => {
  const agent = Harness.registered(machine('T4'));
  agent.run(command('old', 1));
  agent.subscribe('old');
  agent.fromMaster({ type: 'SHUTDOWN_FRAMEWORK', frameworkId: FRAMEWORK });
  agent.take();
  agent.run(command('new', 1), { frameworkInfo: frameworkInfo('F2') });
  agent.advance(61_000);
  const waiting = agent.take();
  assert.deepEqual([started(waiting), ends(waiting)], [{}, []]);
  agent.exit('old');
  assert.deepEqual(started(agent.take()), { new: '0' });
});

test('a task gets the model that it names; later tasks do not take what it waits for', () => {
  const agent = Harness.registered(machine('NVIDIA A100', 'NVIDIA A100', 'Tesla T4', 'Tesla T4', 'Tesla T4'));
  const wanted = [command('any', 1), command('a', 1, 'a100'), command('two', 2, 'a100'), command('late', 1, 'a100')];
  for (const info of [...wanted, command('never', 1, 'h100'), command('invalid', 1, '|')]) agent.run(info);
  const effects = agent.take();
  assert.deepEqual(started(effects), { any: '2', a: '0' });
  assert.match(ends(effects)[0]!, /^never TASK_FAILED .* needs 1 gpus of the model h100, but the agent has 0/);
  assert.match(ends(effects)[1]!, /^invalid TASK_FAILED/);
  agent.exit('a');
  assert.deepEqual(started(agent.take()), { two: '0,1' });
  agent.fromMaster({ type: 'KILL_TASK', frameworkId: FRAMEWORK, taskId: taskId('late') });
  assert.match(ends(agent.take()).join(), /^late TASK_KILLED/);
  assert.equal(agent.executor('late').state, 'TERMINATED');
});

test('a lost GPU is neither offered nor assigned until it works again', () => {
  const agent = Harness.registered(machine('T4', 'T4'));
  const check = (...lostIds: string[]): number | undefined => {
    const devices = agent.state.devices.all.map((device) => ({ ...device, isLost: lostIds.includes(device.id) }));
    agent.event({ type: 'DevicesChecked', at: agent.nowMs, devices });
    return sent(agent.take(), 'UPDATE_AGENT')
      .at(-1)
      ?.totalResources?.find(({ name }) => name === 'gpus')?.scalar;
  };
  assert.equal(check('GPU-0'), 1);
  agent.run(command('a', 1));
  agent.run(command('b', 2));
  const effects = agent.take();
  // The numbers of CUDA shift when a GPU is gone.
  assert.deepEqual(started(effects), { a: 'GPU-1' });
  assert.match(ends(effects).join(), /^b TASK_LOST/);
  assert.equal(check('GPU-0'), undefined);
  assert.equal(check(), 2);
});

test('an agent registers without its lost GPUs', () => {
  const agent = new Harness({ ...FOUR, devices: FOUR.devices!.map((device, at) => ({ ...device, isLost: at === 0 })) });
  agent.event({ type: 'MasterDetected', at: agent.nowMs, master: 'm:1' });
  agent.advance(2_000, 'register');
  agent.openMaster();
  const [call] = sent(agent.take(), 'REGISTER_AGENT');
  assert.equal(call?.workingResources?.find(({ name }) => name === 'gpus')?.scalar, 3);
});

test('a lost GPU counts while a task has it, so that the master still offers the other one', () => {
  const agent = Harness.registered(machine('T4', 'T4'));
  const total = (): number | undefined =>
    sent(agent.take(), 'UPDATE_AGENT')
      .at(-1)
      ?.totalResources?.find(({ name }) => name === 'gpus')?.scalar;
  agent.run(command('a', 1));
  const executor = agent.subscribe('a');
  const devices = agent.state.devices.all.map((device) => ({ ...device, isLost: device.id === 'GPU-0' }));
  agent.event({ type: 'DevicesChecked', at: agent.nowMs, devices });
  assert.equal(total(), 2);
  agent.update(executor, 'a', 'TASK_FAILED', 1);
  assert.equal(total(), 1);
});

test('[C88] assignments survive a restart of the agent', () => {
  const before = Checkpointed.start(FOUR);
  const checkpointing = { frameworkInfo: { ...frameworkInfo(), checkpoint: true } };
  for (const id of ['a', 'b']) before.run(command(id, 1), checkpointing);
  before.update(before.subscribe('b'), 'b', 'TASK_RUNNING', 1);
  before.update(before.subscribe('a'), 'a', 'TASK_FINISHED', 2);
  const agent = before.restart(FOUR);
  agent.exit('a');
  agent.subscribe('b');
  agent.reregister();
  const holders = sent(agent.take(), 'UPDATE_AGENT')
    .at(-1)
    ?.devices?.map((device) => device.taskId);
  assert.deepEqual(holders, [undefined, 'b', undefined, undefined]);
  agent.run(command('c', 3), checkpointing);
  assert.deepEqual(started(agent.take()), { c: '0,2,3' });
});

test('a task keeps, and is listed with, a GPU that its agent no longer offers after a restart', () => {
  const before = Checkpointed.start(FOUR);
  before.run(command('a', 1), { frameworkInfo: { ...frameworkInfo(), checkpoint: true } });
  before.update(before.subscribe('a'), 'a', 'TASK_RUNNING', 1);
  const agent = before.restart({ ...FOUR, devices: FOUR.devices!.map((one, n) => ({ ...one, isWithheld: n < 2 })) });
  const listed = (): string[] | undefined =>
    sent(agent.take(), 'UPDATE_AGENT')
      .at(-1)
      ?.devices?.map((device) => `${device.id} ${device.taskId ?? 'free'}`);
  agent.subscribe('a');
  agent.reregister();
  assert.deepEqual(listed(), ['GPU-0 a', 'GPU-2 free', 'GPU-3 free']);
  agent.exit('a');
  assert.deepEqual(listed(), ['GPU-2 free', 'GPU-3 free']);
});

test('tasks of a former release keep the devices of their containers, and the others get the rest', () => {
  const before = Checkpointed.start();
  for (const [n, id] of ['plain', 'image'].entries()) {
    before.run(command(id, 1), { frameworkInfo: { ...frameworkInfo(), checkpoint: true } });
    before.update(before.subscribe(id), id, 'TASK_RUNNING', n);
  }
  const agent = before.restart(FOUR);
  adoptDevices(agent.state, (id) => (id === agent.executor('image').containerId ? ['x/gpu=0'] : []));
  const held = [...agent.state.frameworks.get(FRAMEWORK)!.tasks.values()].map(({ id, deviceIds }) => [id, deviceIds]);
  assert.deepEqual(held, [
    ['plain', ['GPU-1']],
    ['image', ['GPU-0']],
  ]);
});

test('random launches, kills and ends: no GPU is in two processes, and every launch starts or ends', async () => {
  const MODELS = ['a', 'a', 'a', 'b', 'b'];
  const step = fc.tuple(fc.constantFrom('run', 'run', 'kill', 'exit'), fc.nat(7), fc.constantFrom('a', 'b', undefined));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60 }), (steps) => {
      const agent = Harness.registered(machine(...MODELS));
      const wanted = new Map<string, { count: number; model: string | undefined }>();
      const running = new Map<string, number[]>();
      const observe = (): void => {
        const effects = agent.take();
        for (const line of ends(effects)) wanted.delete(line.split(' ')[0]!);
        for (const [id, value = ''] of Object.entries(started(effects))) {
          const own = value === '' ? [] : value.split(',').map(Number);
          const { count, model } = wanted.get(id)!;
          assert.equal(own.filter((n) => MODELS[n] === (model ?? MODELS[n])).length, count);
          assert.ok(![...running.values()].flat().some((n) => own.includes(n)));
          running.set(id, own);
          wanted.delete(id);
          agent.subscribe(id);
        }
      };
      const exit = (id: string | undefined): void => {
        if (id !== undefined && running.delete(id)) agent.exit(id);
      };
      for (const [i, [what, n, model]] of steps.entries()) {
        const waiting = [...wanted.keys()].map(taskId)[n];
        if (what === 'run') {
          wanted.set(`t${i}`, { count: n % 4, model });
          agent.run(command(`t${i}`, n % 4, model));
        } else if (what === 'exit') exit([...running.keys()][n % running.size]);
        else if (waiting !== undefined)
          agent.fromMaster({ type: 'KILL_TASK', frameworkId: FRAMEWORK, taskId: waiting });
        observe();
      }
      for (const id of running.keys()) {
        exit(id);
        observe();
      }
      assert.deepEqual([wanted.size, agent.state.devices.holders.size, agent.state.devices.waiting.size], [0, 0, 0]);
    }),
  );
});
