/** `mete services`: configuration of load balancers, and the stream that it follows. */
import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { BALANCERS, balancerConfiguration } from '../../../src/clients/cli/jobs/managed/balancer-formats.js';
import type { ListedService } from '../../../src/protocol/job-responses.js';
import { waitFor } from '../../e2e/ground.js';
import { mete } from './run-mete.js';

function service(name: string, ports: readonly number[], hostname = '10.0.0.1'): ListedService {
  const instances = ports.map((http, index) => ({ index, task_id: `${name}.${http}`, hostname, ports: { http } }));
  return { name, ports: ['http'], instances };
}

const ADDRESSES = new Map([
  ['10.0.0.1', '10.0.0.1'],
  ['six', 'fd00::1'],
]);

function linesFor(balancer: (typeof BALANCERS)[number], ...services: ListedService[]): string[] {
  const text = balancerConfiguration(balancer, services, ADDRESSES, () => undefined);
  return text
    .split('\n')
    .slice(1)
    .map((line) => line.trim())
    .filter((line) => line !== '');
}

test('each port of a service is a backend, also without instances', () => {
  const services = [service('web', [31000, 31001]), service('db', [5], 'six'), service('idle', [])];
  assert.deepEqual(linesFor('nginx', ...services), [
    'upstream db.http.mete {',
    'server [fd00::1]:5;',
    '}',
    'upstream idle.http.mete {',
    'server 127.0.0.1:1 down;',
    '}',
    'upstream web.http.mete {',
    'server 10.0.0.1:31000;',
    'server 10.0.0.1:31001;',
    '}',
  ]);
  assert.deepEqual(linesFor('haproxy', ...services.slice(1)), [
    'backend db.http.mete',
    'server db.0 [fd00::1]:5',
    'backend idle.http.mete',
  ]);
  assert.deepEqual(linesFor('traefik', ...services.slice(1)), [
    'http:',
    'services:',
    'db.http.mete:',
    'loadBalancer:',
    'servers:',
    '- url: "http://[fd00::1]:5"',
    'idle.http.mete:',
    'loadBalancer:',
    'servers: []',
  ]);
  assert.deepEqual(linesFor('traefik'), []);
});

test('names and addresses cannot add directives', () => {
  const text = 'x;\n} include /etc/passwd; #';
  const services = [service(text, [1]), { ...service('a', []), ports: [text] }, service('b', [1], 'odd')];
  for (const balancer of BALANCERS) {
    for (const address of [text, 'fe80::1%include']) {
      const written = balancerConfiguration(balancer, services, new Map([['odd', address]]), () => undefined);
      assert.doesNotMatch(written, /include/);
    }
  }
});

test('of two names that nginx cannot tell apart, the older one stays', () => {
  const warnings: string[] = [];
  const services = [service('web', [1]), service('Web', [2])];
  const text = balancerConfiguration('nginx', services, ADDRESSES, (warning) => warnings.push(warning));
  assert.deepEqual(text.match(/upstream \S+|:\d+/g), ['upstream web.http.mete', ':1']);
  assert.deepEqual(warnings, ['Web.http.mete is left out: nginx cannot tell it from web.http.mete']);
});

/** A master that responds with these services; `streams` are its open responses. */
async function masterWith(t: TestContext, first: ListedService): Promise<[address: string, streams: ServerResponse[]]> {
  const streams: ServerResponse[] = [];
  const server = createServer(({ url = '' }, response) => {
    if (/[?&]watch$/.test(url)) streams.push(response);
    else response.end(JSON.stringify({ services: [first] }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close().closeAllConnections());
  return [`127.0.0.1:${(server.address() as AddressInfo).port}`, streams];
}

function directoryOf(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-services-'));
  t.after(() => rmSync(directory, { recursive: true }));
  return directory;
}

test('mete services lists addresses, and fails with its command', async (t) => {
  const [master] = await masterWith(t, service('web', [31000]));
  const out = join(directoryOf(t), 'mete.cfg');
  assert.equal((await mete('services', '--master', master)).out.split('\n')[1], 'web\thttp\t0\t10.0.0.1:31000');
  const failed = await mete('services', '--master', master, '--format', 'haproxy', '--out', out, '--exec', 'exit 3');
  assert.deepEqual([failed.code, failed.err], [1, 'mete: --exec has failed: it has exited with status 3']);
  assert.match(readFileSync(out, 'utf8'), /server web\.0 10\.0\.0\.1:31000\n$/);
  const nowhere = await mete('services', '--master', master, '--format', 'haproxy', '--exec', 'true');
  assert.match(nowhere.err, /--exec needs a file .*add --out FILE/);
});

test('a watch reconnects, joins the pieces of lines, and retries its command', async (t) => {
  const [master, streams] = await masterWith(t, service('web', []));
  const directory = directoryOf(t);
  const [out, loaded, broken] = [join(directory, 'out'), join(directory, 'loaded'), join(directory, 'broken')];
  const exec = `if test -e ${broken}; then rm ${broken}; exit 1; fi; cp ${out} ${loaded}`;
  const flags = ['--master', master, '--format', 'nginx', '--out', out, '--watch', '--exec', exec];
  const watching = mete('services', 'web', ...flags);
  const isLoaded = (port: number) => (): boolean =>
    existsSync(loaded) && readFileSync(loaded, 'utf8').includes(`:${port};`);
  const first = await waitFor('a stream', () => streams[0]);
  const line = `${JSON.stringify(service('web', [31000]))}\n`;
  first.write(line.slice(0, 20), () => first.write(`${line.slice(20)}\n`));
  await waitFor('the first list', isLoaded(31000));
  first.destroy();
  writeFileSync(broken, '');
  (await waitFor('another stream', () => streams[1])).write(`${JSON.stringify(service('web', [31001]))}\n`);
  await waitFor('the second list', isLoaded(31001));
  process.emit('SIGTERM');
  const { code, err } = await watching;
  assert.equal(code, 0);
  // Lists are written independently of the stream, so these lines may stand anywhere.
  const notes = err.replace(/^mete: wrote .*\n?/gm, '');
  assert.match(notes, /no response from a master.*retrying\n.*connected to the master\n.*status 1; retrying in 1 s/);
});

test('a watched service that is deleted has no addresses', async (t) => {
  const [master, streams] = await masterWith(t, service('web', []));
  const out = join(directoryOf(t), 'out');
  const watching = mete('services', 'web', '--master', master, '--format', 'nginx', '--out', out, '--watch');
  const isListed = (): boolean => existsSync(out) && readFileSync(out, 'utf8').includes(':31000;');
  try {
    (await waitFor('a stream', () => streams[0])).end(`${JSON.stringify(service('web', [31000]))}\n`);
    await waitFor('the list', isListed);
    (await waitFor('another stream', () => streams[1])).writeHead(404).end('There is no such job');
    await waitFor('the empty list', () => !isListed());
    assert.match(readFileSync(out, 'utf8'), /upstream web\.http\.mete/);
  } finally {
    process.emit('SIGTERM');
    await watching;
  }
});
