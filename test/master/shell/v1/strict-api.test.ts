/** The extensions that clients of the scheduler and operator APIs get, with and without `--strict-mesos-api`. */
import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { unknownIn } from '../../../protocol/mesos-api/differences.js';
import { INFO, type Json, master } from './fixtures.js';
import { operate, running, Watching } from './operator-fixtures.js';

const READS = ['GET_STATE', 'GET_TASKS', 'GET_FRAMEWORKS', 'GET_AGENTS', 'GET_MASTER', 'GET_ROLES', 'GET_OPERATIONS'];

/** What Mesos lacks in the messages about a task that fails. */
async function extensionsSent(t: TestContext, strictMesosApi: boolean): Promise<Record<string, string[]>> {
  const { port } = await master(t, { core: { strictMesosApi } });
  const watching = await Watching.start(t, port);
  const events: Json[] = [await watching.next()];

  const info = { user_is_login: true, capabilities: [{ type: 'UNACKNOWLEDGED_STARTS' }, { type: 'GPU_RESOURCES' }] };
  const { agent, framework } = await running(t, port, info);
  const update = { framework_info: { ...INFO, ...info, id: { value: framework.frameworkId } } };
  assert.equal((await framework.call({ type: 'UPDATE_FRAMEWORK', update_framework: update })).status, 200);
  agent.update(framework.frameworkId as never, 't1', 'TASK_FAILED', { exitCode: 3 });
  await framework.next('UPDATE');

  while (!JSON.stringify(events.at(-1)).includes('TASK_FAILED')) events.push(await watching.next());
  events.push(await (await Watching.start(t, port)).next());
  assert.match(JSON.stringify(events.at(-1)), /GPU_RESOURCES/);
  const responses = await Promise.all(READS.map(async (type) => (await operate(t, port, type)).body));
  const records = framework.chunks.map((chunk) => chunk.slice(chunk.indexOf('\n')));

  const parse = (text: string): unknown => JSON.parse(text);
  const namesIn = (type: string, all: unknown[]) => [...new Set(all.flatMap((json) => unknownIn(type, json)))].sort();
  return {
    scheduler: namesIn('scheduler.Event', records.map(parse)),
    events: namesIn('master.Event', events),
    responses: namesIn('master.Response', responses.map(parse)),
  };
}

test('a strict master sends only what Mesos has', async (t) => {
  assert.deepEqual(await extensionsSent(t, true), { scheduler: [], events: [], responses: [] });
});

test('by default, clients get the extensions of 0.2.0 and no later ones', async (t) => {
  const starts = 'FrameworkInfo.Capability.Type.UNACKNOWLEDGED_STARTS';
  const quota = 'MasterInfo.Capability.Type.QUOTA_V2';
  const exitCode = 'TaskStatus.exit_code';
  assert.deepEqual(await extensionsSent(t, false), {
    scheduler: [quota, exitCode],
    events: [starts, exitCode],
    responses: [starts, quota, exitCode],
  });
});
