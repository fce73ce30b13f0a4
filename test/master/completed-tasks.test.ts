/** A new master collects the completed tasks of its agents. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Framework } from '../../src/master/core/state.js';
import type { ReportedTask } from '../../src/protocol/messages/agent.js';
import { launched, reregisterAgent, running } from './agent-fixtures.js';
import { nextMaster } from './failover-fixtures.js';
import { type AgentPeer, asFramework, START_MS, World } from './harness.js';

const OLD = { id: asFramework('old'), user: 'nobody', name: 'old' };

/** A new master, and the agents of the one before. */
function failover(count: number, config: ConstructorParameters<typeof World>[0] = {}): [World, AgentPeer[]] {
  const before = new World();
  const agents = Array.from({ length: count }, () => before.agent());
  return [nextMaster(before, { maxReportedTasks: 100, ...config }), agents];
}

function ended(agent: AgentPeer, id: string, agoMs: number, framework = OLD): ReportedTask {
  const endedMs = START_MS - agoMs;
  return { ...running(framework, agent, id, { state: 'TASK_FINISHED' }), launchedMs: endedMs - 1000, endedMs };
}

function report(agent: AgentPeer, tasks: ReportedTask[], frameworks = [OLD]): void {
  agent.send({ type: 'COMPLETED_TASKS', frameworks, tasks });
}

const idsOf = (framework?: Framework): string[] => framework?.completedTasks.toArray().map(({ id }) => id) ?? [];

test('[B57] requests completed tasks when the reregistrations pause, an equal share from each agent', () => {
  const [world, before] = failover(4);
  const first = reregisterAgent(world, before[0]!);
  world.advance(900);
  const second = reregisterAgent(world, before[1]!);
  world.advance(900);
  assert.deepEqual(first.take('LIST_COMPLETED_TASKS'), []);
  world.advance(100);
  assert.deepEqual(
    [first, second].map((agent) => agent.takeOne('LIST_COMPLETED_TASKS').limit),
    [25, 25],
  );
});

test('requests a limited number of tasks at a time, and none without the setting', () => {
  const [world, before] = failover(4, { maxReportedTasks: 4000 });
  const agents = before.map((agent) => reregisterAgent(world, agent));
  const requests = (): number[] => agents.map((agent) => agent.take('LIST_COMPLETED_TASKS').length);
  world.settle();
  assert.deepEqual(requests(), [1, 1, 0, 0]);
  world.advance(1000);
  assert.deepEqual(requests(), [0, 0, 1, 1]);
  const [plain, [only]] = failover(1, { maxReportedTasks: 0 });
  const agent = reregisterAgent(plain, only!);
  plain.advance(5000);
  assert.deepEqual(agent.take('LIST_COMPLETED_TASKS'), []);
});

test('[B57] lists the latest reported tasks and frameworks, whichever agent responds first', () => {
  const [world, before] = failover(2, { maxCompletedTasksPerFramework: 3, maxCompletedFrameworks: 1 });
  const [a, b] = before.map((agent) => reregisterAgent(world, agent)) as [AgentPeer, AgentPeer];
  world.settle();
  report(a, [ended(a, 'a1', 10), ended(a, 'a2', 30)]);
  world.advance(100);
  const older = { ...OLD, id: asFramework('older') };
  report(b, [ended(b, 'b1', 20), ended(b, 'b2', 40), ended(b, 'b3', 50, older)], [OLD, older]);
  world.advance(100);
  assert.deepEqual([...world.state.completedFrameworks.keys()], ['old']);
  const framework = world.state.completedFrameworks.get(OLD.id)!;
  assert.deepEqual(idsOf(framework), ['a2', 'b1', 'a1']);
  assert.deepEqual([framework.registeredMs, framework.unregisteredMs], [START_MS - 1040, START_MS - 10]);
});

for (const afterMs of [0, 100]) {
  test(`a framework that subscribes ${afterMs} ms after the report is admitted and has its tasks`, () => {
    const [world, [before]] = failover(1);
    const agent = reregisterAgent(world, before!);
    world.settle();
    report(agent, [ended(agent, 't', 10)]);
    world.advance(afterMs);
    world.framework(OLD);
    world.advance(100);
    const framework = world.state.frameworks.get(OLD.id)!;
    assert.deepEqual(
      framework.completedTasks.toArray().map((task) => task.framework === framework),
      [true],
    );
    assert.equal(world.state.completedFrameworks.size, 0);
  });
}

test('repeats the request after a reconnect, and ignores unrequested and invalid reports', () => {
  const [world, [before]] = failover(1);
  const first = reregisterAgent(world, before!);
  world.settle();
  first.close();
  const agent = reregisterAgent(world, before!);
  world.settle();
  agent.takeOne('LIST_COMPLETED_TASKS');
  report(agent, [ended(agent, 't', 10)], []);
  assert.equal(world.logs.at(-1)!.fields!['reason'], "Task has an invalid FrameworkID 'old'");
  report(agent, [ended(agent, 't', 10)]);
  world.advance(100);
  assert.equal(world.state.completedFrameworks.size, 0);
});

test('hands each task to the history once, with its origin and plausible times', () => {
  const [world, [before]] = failover(1);
  world.state.endedTasks = [];
  const framework = world.framework(OLD);
  const wrongUnit = running(OLD, before!, 'runs', { statuses: [before!.status('runs', 'TASK_RUNNING')] });
  const tasks = [{ ...wrongUnit, launchedMs: START_MS / 1000 }, ended(before!, 'unacknowledged', 10)];
  const agent = reregisterAgent(world, before!, { frameworks: [OLD], tasks });
  launched(world, framework, agent, 'new');
  report(agent, [ended(agent, 'completed', 20), ended(agent, 'unacknowledged', 10)]);
  world.advance(500);
  for (const id of ['runs', 'unacknowledged', 'new']) agent.update(OLD.id, agent.status(id, 'TASK_FINISHED'));
  world.advance(500);
  for (const status of framework.statuses()) framework.acknowledge(status);
  const recorded = world.state.endedTasks.map(({ task: { id, startedMs, endedMs }, origin }) => [
    id,
    origin,
    startedMs - START_MS,
    endedMs - START_MS,
  ]);
  assert.deepEqual(recorded, [
    ['unacknowledged', 'reportedEnded', -1010, -10],
    ['completed', 'reportedEnded', -1020, -20],
    ['runs', 'reportedRunning', 0, 10_500],
    ['new', 'launched', 10_000, 10_500],
  ]);
});
