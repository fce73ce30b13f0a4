/** `mete tasks` on a terminal: 80 columns, with age and reason, without control characters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandContext } from '../../../../src/clients/cli/context.js';
import type { MasterClient } from '../../../../src/clients/cli/master-client.js';
import { hiddenText, limitOf, listTasks, missingTexts, taskRows } from '../../../../src/clients/cli/views/task-list.js';
import { taskTable } from '../../../../src/clients/cli/tasks/task-table.js';
import type { TaskJson } from '../../../../src/protocol/master-responses.js';
import { commandContext } from '../../../builders.js';

const MASTER = '0f1e2d3c-4b5a-6978-8796-a5b4c3d2e1f0';

function task(id: string, state: TaskJson['state'], ...times: readonly number[]): TaskJson {
  return {
    id,
    name: 'web',
    framework_id: `${MASTER}-0001`,
    framework_name: 'marathon',
    executor_id: '',
    slave_id: `${MASTER}-S12`,
    hostname: 'node12',
    port: 5051,
    role: '*',
    state,
    resources: { cpus: 1, mem: 128 },
    statuses: times.map((timestamp) => ({ state, timestamp })),
  };
}

function onTerminal(columns: number): CommandContext {
  return commandContext({ terminal: { isTerminal: true, columns } });
}

test('rows fit the terminal; ids are short, and control characters removed', () => {
  const message = `no\u001b[2J disk ${'!'.repeat(99)}`;
  const failed = { ...task('web.1', 'TASK_FAILED', Date.now() / 1000 - 200), message };
  const [head, row, ...others] = taskRows([failed], onTerminal(80)).split('\n');
  assert.deepEqual(others, []);
  assert.match(head!, /^ID +NAME +FRAMEWORK +AGENT +STATE +AGE +REASON$/);
  assert.match(row!, /^web.1 +web +0001 +S12 +TASK_FAILED +3m +no \[2J disk !+…$/);
  assert.ok(row!.length <= 80, row);
  assert.match(taskRows([failed], onTerminal(160)), /cpus:1; mem:128/);
});

test('the newest tasks of all lists come first: by start, or by end', async () => {
  const lists: Readonly<Record<string, readonly TaskJson[]>> = {
    active: [task('new', 'TASK_STAGING'), task('b', 'TASK_RUNNING', 20, 90)],
    unreachable: [task('c', 'TASK_UNREACHABLE', 15)],
    completed: [task('a', 'TASK_FINISHED', 1, 30)],
  };
  const paths: string[] = [];
  const request: MasterClient = (path) => {
    paths.push(path);
    const tasks = lists[/^\/tasks\/(\w+)/.exec(path)![1]!]!;
    return Promise.resolve({ total: tasks.length, tasks });
  };
  const { total, tasks } = await listTasks(request, { limit: 3 });
  assert.deepEqual([total, tasks.map(({ id }) => id)], [4, ['new', 'a', 'b']]);
  await listTasks(request, { state: ['finished,TASK_LOST'] });
  assert.equal(paths.at(-1), '/tasks/completed?state=TASK_FINISHED%2CTASK_LOST&limit=1000');
  assert.match(hiddenText(total, tasks.length) ?? '', /^3 of 4 tasks shown; --all/);
  assert.equal(hiddenText(3, 3), null);
  assert.deepEqual(missingTexts({ total: 3 }, 3), []);
  const [missing] = missingTexts({ total: 3, awaited_agents: 2 }, 3);
  assert.match(missing ?? '', /^2 agents have not reregistered since the failover/);
});

test('at 80 columns the exit status stays visible', () => {
  const message = 'Command exited with status 3';
  const reason = 'REASON_COMMAND_EXECUTOR_FAILED';
  const long = 'nightly-import-of-all-customers-and-orders';
  const failed = { ...task(long, 'TASK_FAILED', Date.now() / 1000 - 200), name: long, message, reason, exit_code: 3 };
  assert.match(taskRows([failed], onTerminal(80)).split('\n')[1]!, / exit status 3$/);
  assert.match(taskTable('Failures', { total: 1, tasks: [failed] }, onTerminal(80)), / exit status 3$/);
  assert.match(taskRows([failed], onTerminal(240)), /Command exited with status 3 \(REASON_COMMAND_EXECUTOR_FAILED\)$/);
  const killed = { ...failed, message: 'Command terminated with signal Killed', exit_code: null, signal: 9 };
  assert.match(taskRows([killed], onTerminal(80)), / signal Killed$/);
});

test('--limit also holds with --all', () => {
  assert.equal(limitOf({ all: true, limit: 3 }), 3);
});
