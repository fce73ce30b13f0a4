/** Restarts in the same work directory: the agent keeps its id or refuses to start, and two agents cannot share it. */
import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { openAgentStore } from '../../../src/platform/storage/agent-store.js';
import { detectedResources, readMachine } from '../../../src/agent/shell/resources.js';
import type { AgentOptions } from '../../../src/agent/shell/agent-options.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { lockWorkDir } from '../../../src/agent/shell/work-dir-lock.js';
import { MeteError } from '../../../src/base/errors.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { parseAttributes } from '../../../src/resources/attributes.js';
import { attributesToMessages } from '../../../src/resources/message-form.js';
import { parseResources } from '../../../src/resources/parse-text.js';
import { logs, startCluster, type TestCluster } from './cluster.js';

let cluster: TestCluster;

before(async () => {
  cluster = await startCluster();
});

after(() => cluster.close());

interface AgentView {
  readonly id: string;
  readonly active: boolean;
  readonly resources: { readonly cpus: number; readonly disk: number };
}

async function agents(): Promise<readonly AgentView[]> {
  const answer = await fetch(`http://${cluster.master.address}/slaves`);
  return ((await answer.json()) as { slaves: readonly AgentView[] }).slaves;
}

async function registered(agent: RunningAgent): Promise<string> {
  for (;;) {
    const figures = (await (await fetch(`http://${agent.address}/metrics/snapshot`)).json()) as Record<string, number>;
    if (figures['slave/registered'] === 1) {
      const { id } = (await (await fetch(`http://${agent.address}/state`)).json()) as { id: string };
      return id;
    }
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
}

function options(name: string, resources: string, more: Partial<AgentOptions> = {}): Partial<AgentOptions> {
  return { workDir: join(cluster.root, name), resources: parseResources(resources), ...more };
}

const RESOURCES = 'cpus:4;mem:1024;disk:10;ports:[]';

test('[C15] an unchanged agent keeps its id; its tasks are lost', async () => {
  const first = await cluster.addAgent(options('same', RESOURCES));
  const id = await registered(first);
  const scheduler = await cluster.addFramework();
  await scheduler.launch([{ taskId: 'lost' as TaskId, command: { value: 'sleep 1000' } }]);
  await scheduler.running('lost');
  await first.close();
  const second = await cluster.addAgent(options('same', RESOURCES));
  assert.equal(await registered(second), id);
  assert.ok(['TASK_LOST', 'TASK_FAILED', 'TASK_KILLED'].includes((await scheduler.ended('lost')).state));
  assert.deepEqual(
    (await agents()).map((agent) => [agent.id, agent.active]),
    [[id, true]],
  );
  await second.close('unregister');
  const third = await cluster.addAgent(options('same', RESOURCES));
  assert.notEqual(await registered(third), id);
  await third.close('unregister');
});

test('[C15] [C69] a changed agent refuses to start with the reason; with additive it may gain resources', async () => {
  const first = await cluster.addAgent(options('changed', RESOURCES));
  const id = await registered(first);
  await first.close();
  const more = RESOURCES.replace('cpus:4', 'cpus:6');
  await assert.rejects(cluster.addAgent(options('changed', more)), (error: Error) => {
    assert.match(error.message, /Incompatible agent info detected\. Old agent info: .*cpus:4.*New .* info: .*cpus:6/);
    const path = join(cluster.root, 'changed/meta/agent.mdb');
    assert.ok(error.message.includes(`its checkpoint is ${path}`), error.message);
    assert.match(error.message, /--recover=none/);
    return error instanceof MeteError;
  });
  const policy = 'additive' as const;
  const additive = { core: { version: '1.11.0', registrationBackoffMs: 10, reconfigurationPolicy: policy } };
  const second = await cluster.addAgent(options('changed', more, additive));
  assert.equal(await registered(second), id);
  assert.deepEqual(
    (await agents()).map((agent) => [agent.id, agent.resources.cpus]),
    [[id, 6]],
  );
  await second.close();
  await assert.rejects(
    cluster.addAgent(options('changed', RESOURCES, additive)),
    /Configuration change not permitted under 'additive' policy: Value of scalar resource 'cpus' decreased/,
  );
});

test('[C69] resources that are not named may grow and shrink', async () => {
  const start = (resources: string) => cluster.addAgent(options('grown', resources));
  const first = await start('cpus:1;mem:1;disk:1');
  const id = await registered(first);
  await first.close();

  // An agent stores amounts, not where they come from. So these stand for a machine that had little memory and disk.
  await assert.rejects(start('cpus:2'), /Incompatible agent info/);
  const second = await start('cpus:1');
  assert.equal(await registered(second), id);
  const { disk } = (await agents()).find((agent) => agent.id === id)!.resources;
  assert.equal(disk, Number(detectedResources(readMachine(cluster.root)).disk));
  await second.close('unregister');

  const large = await start(`cpus:1;disk:${disk + 1}`);
  const largeId = await registered(large);
  await large.close();
  assert.equal(await registered(await start('cpus:1')), largeId);
  assert.equal((await agents()).find((agent) => agent.id === largeId)!.resources.disk, disk);
});

test('an attribute with two values is refused, unless the agent is registered with them', async () => {
  const start = (text: string) =>
    cluster.addAgent({ ...options('twice', RESOURCES), attributes: parseAttributes(text) });
  await assert.rejects(start('disk:ssd;rack:1;disk:hdd'), /--attributes "disk": it is given with several values/);
  const first = await start('rack:1;rack:1');
  const id = await registered(first);
  await first.close();

  const attributes = parseAttributes('disk:ssd;disk:hdd');
  const store = await openAgentStore(join(first.workDir, 'meta'));
  const [key, record] = store.entries.find(([, one]) => one.type === 'AGENT')!;
  await store.commit([
    { key, record: { ...record, agentInfo: { ...record.agentInfo, attributes: attributesToMessages(attributes) } } },
  ]);
  await store.close();
  assert.equal(await registered(await start('disk:ssd;disk:hdd')), id);
});

test('[C69] a changed agent with running tasks refuses to start, too, and the tasks keep running', async () => {
  const first = await cluster.addAgent(options('busy', RESOURCES));
  await registered(first);
  const scheduler = await cluster.addFramework({ checkpoint: true, failoverTimeoutSeconds: 60 });
  const stop = join(cluster.root, 'stop');
  const command = { value: `until [ -e ${stop} ]; do sleep 0.05; done` };
  await scheduler.launch([{ taskId: 'kept' as TaskId, command }]);
  await scheduler.running('kept');
  await first.close('leave');
  const fewer = options('busy', 'cpus:1;mem:1024;disk:10;ports:[]');
  await assert.rejects(cluster.addAgent(fewer), /Incompatible agent info/);
  const second = await cluster.addAgent(options('busy', RESOURCES));
  await registered(second);
  writeFileSync(stop, '');
  assert.equal((await scheduler.ended('kept')).state, 'TASK_FINISHED');
  await second.close('unregister');
});

test('[C65] after a reboot an agent keeps its id, also with other resources', async () => {
  const first = await cluster.addAgent(options('boot', RESOURCES));
  const id = await registered(first);
  await first.close();
  const second = await cluster.addAgent(options('boot', RESOURCES, { bootId: 'second' }));
  assert.equal(await registered(second), id);
  await second.close();
  const fewer = 'cpus:1;mem:64;disk:10;ports:[]';
  const third = await cluster.addAgent(options('boot', fewer, { bootId: 'third' }));
  assert.equal(await registered(third), id);
  await third.close('unregister');
});

test('two agents cannot share a work directory; a stale lock is taken over', async () => {
  const first = await cluster.addAgent(options('shared', RESOURCES));
  await assert.rejects(cluster.addAgent(options('shared', RESOURCES)), (error: Error) => {
    assert.match(error.message, new RegExp(`process ${process.pid} uses it; stop that agent`));
    return error instanceof MeteError && error.code === 'ALREADY_EXISTS';
  });
  await first.close('unregister');
  const directory = join(cluster.root, 'shared/meta');
  const lock = join(directory, 'agent.lock');
  assert.equal(existsSync(lock), false);
  for (const stale of ['999999999 5\n', `${process.pid} 1\n`, 'nonsense', '']) {
    writeFileSync(lock, stale);
    (await lockWorkDir('there', directory)).release();
    assert.equal(existsSync(lock), false);
  }
  const held = await lockWorkDir('there', directory);
  await assert.rejects(lockWorkDir('there', directory), /uses it/);
  held.release();
  held.release();
  const again = await cluster.addAgent(options('shared', RESOURCES));
  await again.close('unregister');
  assert.ok(logs.some((line) => line.includes('agent stopped')));
});
