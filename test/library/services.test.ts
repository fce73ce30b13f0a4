/** Masters and agents inside a program. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { runModule } from '../../src/framework/modules/shell/run-module.js';
import { MeteError } from '../../src/base/errors.js';
import { startAgent, startMaster } from '../../src/library/services/services.js';
import { parseResources } from '../../src/resources/parse-text.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-services-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGUSR1', 'SIGHUP', 'exit'];
const listeners = (): number[] => SIGNALS.map((name) => process.listenerCount(name));

test('two clusters in one process run jobs, and leave nothing behind', async () => {
  const before = listeners();
  const umask = process.umask();
  const clusters = await Promise.all(
    [1, 2].map(async (cpus) => {
      const master = await startMaster({ port: 0 });
      const agent = await startAgent({ master: master.url, resources: parseResources(`cpus:${cpus};mem:1024`) });
      return { master, agent, cpus };
    }),
  );
  for (const { master, agent, cpus } of clusters) {
    const { status } = await runModule({
      module: 'pi',
      masters: [master.address],
      options: { tasks: 2, points: 1000 },
    });
    assert.equal(status, 'finished');
    const { slaves } = (await (await fetch(`${master.url}/slaves`)).json()) as {
      slaves: { resources: { cpus: number } }[];
    };
    assert.deepEqual(
      slaves.map(({ resources }) => resources.cpus),
      [cpus],
    );
    assert.deepEqual(listeners(), before);
    await agent.close();
    await master.close();
    assert.deepEqual(await Promise.all([agent.ended, master.ended]), [null, null]);
    assert.equal(existsSync(agent.workDir), false);
    await assert.rejects(fetch(master.url));
  }
  assert.equal(process.umask(), umask);
});

test('settings have the spellings of configuration files; errors name the setting', async () => {
  const file = join(directory, 'log.json');
  const lines: string[] = [];
  const settings = { port: 0, cluster: 'ours', agent_ping_timeout: '5s', logFile: file, logLevel: 'info' } as const;
  const master = await startMaster({ ...settings, onLog: (_level, text) => void lines.push(text) });
  const { flags } = (await (await fetch(`${master.url}/flags`)).json()) as { flags: Record<string, string> };
  assert.deepEqual([flags['cluster'], flags['agent_ping_timeout']], ['ours', '5secs']);
  await master.close();
  await master.close();
  assert.ok(lines.includes('master listening'));
  const written = readFileSync(file, 'utf8').trimEnd().split('\n');
  assert.deepEqual(
    written.map((line) => (JSON.parse(line) as { text: string }).text),
    lines,
  );
  const fails = (settings_: object, text: RegExp): Promise<void> =>
    assert.rejects(startMaster(settings_), (error) => error instanceof MeteError && text.test(error.message));
  await fails({ port: 70_000 }, /port 70000: it is out of range/);
  await fails({ clutser: 'ours' }, /clutser.*did you mean cluster\?/);
});

test('onLog gets no passwords of URLs', async () => {
  const lines: string[] = [];
  const onLog = (...line: unknown[]): void => void lines.push(JSON.stringify(line));
  const master = await startMaster({ port: 0, onLog });
  const framework = { user: 'ann', name: 'http://ann:hunter2@jobs' };
  const body = JSON.stringify({ type: 'SUBSCRIBE', subscribe: { framework_info: framework } });
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`${master.url}/api/v1/scheduler`, { method: 'POST', headers, body });
  const reader = response.body!.getReader();
  await reader.read();
  await reader.cancel();
  await master.close();
  assert.doesNotMatch(lines.join(), /hunter2/);
  assert.match(lines.join(), /ann:\*\*\*@jobs/);
});

test('a master reports the events of its cluster, also after a client stopped watching them', async () => {
  const events = new EventEmitter();
  const master = await startMaster({ port: 0, onEvent: ({ type, body }) => events.emit(type, body) });
  const client = new AbortController();
  const headers = { 'content-type': 'application/json' };
  const request = { method: 'POST', headers, body: '{"type":"SUBSCRIBE"}', signal: client.signal };
  await fetch(`${master.url}/api/v1`, request);
  client.abort();
  for (const hostname of ['first', 'second']) {
    const added = once(events, 'AGENT_ADDED') as Promise<[{ agent: { agentInfo: { hostname: string } } }]>;
    const agent = await startAgent({ master: master.url, hostname, resources: 'cpus:1;mem:64' });
    assert.equal((await added)[0].agent.agentInfo.hostname, hostname);
    await agent.close();
  }
  await master.close();
});

test('an agent whose work directory is in use does not start, and the other one goes on', async () => {
  const workDir = join(directory, 'agent');
  const master = await startMaster({ port: 0 });
  const agent = await startAgent({ master: master.url, workDir, resources: 'cpus:1;mem:64' });
  await assert.rejects(startAgent({ master: master.url, workDir }), { code: 'ALREADY_EXISTS' });
  assert.equal((await fetch(`${agent.url}/health`)).status, 200);
  await agent.close({ keepTasks: true });
  assert.equal(existsSync(workDir), true);
  await master.close();
});

test('a master that must exit ends, and the program goes on', async () => {
  const workDir = join(directory, 'master');
  const master = await startMaster({ port: 0, workDir });
  await assert.rejects(startMaster({ port: 0, workDir }), { code: 'REGISTRY_IN_USE' });
  await assert.rejects(startMaster({ port: Number(master.address.split(':')[1]) }), { code: 'ADDRESS_IN_USE' });
  await master.close();
  assert.equal(await master.ended, null);
});
