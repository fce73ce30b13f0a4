/** The fields of jobs with the real program: files, standard input, secrets, health checks and webhooks. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import type { JobNotification, JobView, ServiceView } from '../../src/protocol/job-responses.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { endOf, type Ground, openGround, waitFor } from './ground.js';
import { forEachSetup } from './setups.js';

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;
  let notify: { url: string };
  const notified: JobNotification[] = [];
  const webhook = createServer((request, response) => {
    void text(request).then((body) => {
      notified.push(JSON.parse(body) as JobNotification);
      response.writeHead(notified.length === 1 ? 503 : 200).end();
    });
  });

  before(async () => {
    ground = await openGround();
    const secrets = mkdtempSync(join(ground.directory, 'secrets-'));
    mkdirSync(join(secrets, 'ads'));
    writeFileSync(join(secrets, 'ads', 'token'), 'from the agent');
    const resources = 'cpus:8;mem:2048;disk:100;ports:[31020-31029]';
    const agentFlags = ['--secret-dir', secrets];
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, resources, agentFlags });
    await once(webhook.listen(0, '127.0.0.1'), 'listening');
    notify = { url: `http://127.0.0.1:${(webhook.address() as AddressInfo).port}/` };
  });
  after(async () => {
    webhook.close();
    await ground.close();
  });

  async function apply(spec: JobSpec): Promise<void> {
    const response = await cluster.request('alice', `/jobs/${spec.name}`, { ...spec, role: setup.role });
    assert.equal(response.status, 200, await response.text());
  }

  function until(name: string, what: string, holds: (job: JobView) => boolean): Promise<unknown> {
    const job = (): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);
    return waitFor(what, async () => holds(await job()), job);
  }

  test('files, standard input and secrets reach an instance, and its end reaches the webhook', async () => {
    const input = "it's $(here) é";
    const files = [
      { name: 'bin/run.sh', text: '#!/bin/sh\ncat; cat packed; echo "$1 $TOKEN"\n', executable: true },
      { name: input, text: '100% confidential, #1 ✓\n' },
      { name: 'packed.gz', base64: gzipSync('unpacked\n').toString('base64'), extract: true },
    ];
    const secrets = { TOKEN: 'ads/token' };
    await apply({ name: 'show', args: ['bin/run.sh', 'a b'], files, stdin: input, secrets, notify });
    await until('show', 'the notification to be repeated', () => notified.length === 2);
    assert.deepEqual([notified[0]!.text, notified[1]!.id], ['job show: succeeded', notified[0]!.id]);
    const { stdout } = await endOf(ground.start(['logs', '--master', cluster.master, 'show.0']), 'mete logs');
    assert.equal(stdout, '100% confidential, #1 ✓\nunpacked\na b from the agent\n');
    assert.doesNotMatch(JSON.stringify(await cluster.ask('/state')), /confidential/);
  });

  test('a version that fails its health check is never listed, and is rolled back with the reason', async () => {
    const serving = (check: string): JobSpec => ({
      name: 'web',
      command: 'exec sleep 600',
      restart: 'always',
      ports: ['http'],
      shutdownDelay: '0s',
      health: { type: 'command', command: check, interval: '100ms', timeout: '1mins', gracePeriod: '0s' },
    });
    await apply(serving('test "$PORT_HTTP" -ge 31020'));
    await until('web', 'a healthy instance', ({ healthy }) => healthy === 1);
    const listed = await cluster.ask<ServiceView>('/services/web');
    assert.deepEqual(
      listed.instances.map(({ ports }) => ports),
      [{ http: 31020 }],
    );
    await apply(serving('exit 7'));
    await until('web', 'the rollback', ({ state, version }) => state === 'RUNNING' && version === 3);
    const { message } = await cluster.ask<JobView>('/jobs/web');
    assert.match(message, /^revision 2 was rolled back: instance 1 did not become healthy: .* exited with status 7$/);
    assert.deepEqual(await cluster.ask<ServiceView>('/services/web'), listed);
    assert.equal((await endOf(ground.start(['stop', '--master', cluster.master, 'web']), 'mete stop')).code, 0);
  });
});
