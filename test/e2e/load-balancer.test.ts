/** A real nginx in front of a service: no request fails during a rolling update, a failover and a drain. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { JobView } from '../../src/protocol/job-responses.js';
import { createServerProcess, freePorts, hasProgram, missing } from '../platform/ha/server-process.js';
import { PORTABLE, startCluster } from './cluster.js';
import { openGround, waitFor } from './ground.js';

const NO_NGINX = hasProgram('nginx') ? false : missing('nginx is not installed');
const CLIENTS = 4;

/** It ends at once on SIGTERM, so only the order of the steps protects its requests. */
const SERVER = `require('node:http')
  .createServer((_, response) => setTimeout(() => response.end(process.env.VERSION), 10))
  .listen(process.env.PORT_HTTP, '127.0.0.1');`;

/** Without `proxy_next_upstream off`, nginx would hide requests to instances that have ended. */
function nginxConfiguration(port: number): string {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path temp;`);
  return `daemon off; pid nginx.pid; error_log stderr; events {}
    http {
      access_log off; ${paths.join(' ')}
      include mete.conf;
      server { listen 127.0.0.1:${port}; location / { proxy_pass http://web.http.mete; proxy_next_upstream off; } }
    }`;
}

/** The status and the text of the response, or the error. */
function ask(port: number): Promise<string> {
  return new Promise((resolve) => {
    const sent = request({ host: '127.0.0.1', port, agent: false }, (response) => {
      let text = '';
      response.on('data', (piece) => (text += String(piece))).on('error', ({ message }) => resolve(message));
      response.on('end', () => resolve(`${response.statusCode} ${text}`));
    });
    sent.on('error', ({ message }) => resolve(message)).end();
  });
}

test('nginx serves every request while a service is updated and moved', { skip: NO_NGINX }, async (t) => {
  const ground = await openGround();
  const [port = 0, ...ports] = await freePorts(9);
  const prefix = mkdtempSync(join(ground.directory, 'nginx-'));
  const command = ['nginx', '-p', prefix, '-e', 'stderr', '-c', 'nginx.conf'];
  const nginx = createServerProcess(command, async () => /^\d{3} /.test(await ask(port)));
  let isLoading = true;
  t.after(async () => {
    isLoading = false;
    await nginx.kill('SIGTERM');
    await ground.close();
  });
  const masterFlags = ['--work-dir', mkdtempSync(join(ground.directory, 'master-'))];
  const resourcesOf = (own: number[]): string => `cpus:1;mem:1024;ports:[${own.map((p) => `${p}-${p}`).join(',')}]`;
  const cluster = await startCluster(ground, PORTABLE, { agents: 0, masterFlags });
  for (const own of [ports.slice(0, 4), ports.slice(4)]) {
    await cluster.addAgent(['--hostname', '127.0.0.1', '--resources', resourcesOf(own)]);
  }
  const mete = (...args: string[]): Promise<string> => ground.succeed([...args, '--master', cluster.master]);
  const apply = async (version: string): Promise<void> => {
    const spec = {
      name: 'web',
      args: [process.execPath, '-e', SERVER],
      count: 2,
      restart: 'always',
      ports: ['http'],
      resources: { cpus: 0.1 },
      env: { VERSION: version },
      update: { maxSurge: 2 },
      health: { type: 'tcp', interval: '200ms', timeout: '1mins' },
      // A busy machine may be slow to reload nginx.
      shutdownDelay: '6secs',
    };
    writeFileSync(join(prefix, 'web.json'), JSON.stringify(spec));
    await mete('apply', '--yes', join(prefix, 'web.json'));
    await mete('wait', 'web');
  };
  const out = join(prefix, 'mete.conf');
  await apply('1');
  await mete('services', '--format', 'nginx', '--out', out);
  writeFileSync(join(prefix, 'nginx.conf'), nginxConfiguration(port));
  await nginx.start();
  const reload = `${command.join(' ')} -s reload`;
  const watch = ['--format', 'nginx', '--out', out, '--watch', '--exec', reload];
  ground.start(['services', '--master', cluster.master, ...watch]);

  const responses = new Map<string, number>();
  const load = Promise.all(
    Array.from({ length: CLIENTS }, async () => {
      while (isLoading) {
        const response = await ask(port);
        responses.set(response, (responses.get(response) ?? 0) + 1);
        await sleep(20);
      }
    }),
  );
  await waitFor('a response', () => responses.size > 0);
  await apply('2');
  await cluster.restartMaster();
  await mete('wait', 'web');
  const agentId = (await cluster.ask<JobView>('/jobs/web')).instances[0]!.agent_id!;
  assert.match(await mete('agent', 'drain', agentId), /^web\.0\.\w+\tweb\.0\tMOVES$[^]*^drained agent/m);
  await mete('wait', 'web');
  isLoading = false;
  await load;
  t.diagnostic(JSON.stringify([...responses]));
  assert.deepEqual([...responses.keys()].sort(), ['200 1', '200 2']);

  await mete('stop', 'web');
  await waitFor('an empty upstream', () => readFileSync(out, 'utf8').includes(' down;'));
  await waitFor('nginx to load it', async () => (await ask(port)).startsWith('502 '));
});
