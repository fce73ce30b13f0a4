/** The flags of `mete run` and `mete execute` that describe jobs, and the files that travel with a command. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { mete } from './run-mete.js';

const posted: JobSpec[] = [];
/** A master that accepts every job, and knows two detached ones. */
const server = createServer((request, response) => {
  void text(request).then((body) => {
    const { method, url = '' } = request;
    const jobs = [
      { name: 'load_0000000a', created: 1 },
      { name: 'load_0000000b', created: 2 },
    ];
    const listed =
      url.split('?')[0] === '/jobs' ? { jobs: jobs.map((job) => ({ ...job, state: 'SUCCEEDED' })) } : undefined;
    if (method === 'POST') posted.push(JSON.parse(body) as JobSpec);
    const store = url === '/store' ? { unavailable: { reason: 'no store', hint: 'none' }, quota_bytes: 0 } : undefined;
    const found = method === 'POST' ? posted.at(-1) : (listed ?? store ?? jobs.find(({ name }) => url.includes(name)));
    response.writeHead(found === undefined ? 404 : 200).end(JSON.stringify(found));
  });
});
let master = '';

before(async () => {
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  master = `127.0.0.1:${(server.address() as AddressInfo).port}`;
});
after(() => void server.close());

async function jobOf(command: string, ...args: string[]): Promise<JobSpec> {
  const { code, out, err } = await mete(command, '--master', master, '--detach', '--user', 'ann', ...args);
  assert.equal(code, 0, err);
  assert.equal(out, posted.at(-1)!.name);
  return posted.at(-1)!;
}

async function errorOf(...args: string[]): Promise<string> {
  const { code, err } = await mete('run', '--master', master, ...args, '--', 'true');
  assert.equal(code, 64, err);
  return err;
}

test('flags are the fields of the job', async () => {
  const flags =
    '--name web --count 3 --restart always --port http,admin --health-path /up --health-failures 5 ' +
    '--update-max-surge 2 --kill-timeout 10s --notify http://localhost/hook --notify-on failure --gpus 1 ' +
    '--constraint rack=r1 --env A=b=c --secret T=token --priority 4 --timeout 2h --duration 3h --no-preemptible';
  const expected = {
    name: 'web',
    count: 3,
    restart: 'always',
    ports: ['http', 'admin'],
    user: 'ann',
    health: { type: 'http', path: '/up', failures: 5 },
    update: { maxSurge: 2 },
    killTimeout: '10s',
    notify: { url: 'http://localhost/hook', on: 'failure' },
    resources: { cpus: 1, gpus: 1 },
    constraints: { rack: 'r1' },
    env: { A: 'b=c' },
    secrets: { T: 'token' },
    priority: 4,
    timeout: '2hrs',
    duration: '3hrs',
    preemptible: false,
  };
  assert.deepEqual(await jobOf('run', ...flags.split(' '), '--', 'a', 'b c'), { ...expected, args: ['a', 'b c'] });
  assert.deepEqual(await jobOf('execute', ...flags.split(' '), '--command', 'a'), { ...expected, command: 'a' });
});

test('networks, published ports and reserved resources are fields of the job', async () => {
  const flags = '--image web --publish 31080:80/udp --no-healthcheck --resources cpus(ads):2;mem:64'.split(' ');
  const { resources, specificResources, networks, imageHealthCheck } = await jobOf('execute', ...flags);

  assert.deepEqual([resources, imageHealthCheck], [{ cpus: 0, mem: 64 }, false]);
  assert.equal(specificResources, 'cpus(ads):2; ports:[31080-31080]');
  const portMappings = [{ hostPort: 31080, containerPort: 80, protocol: 'udp' }];
  assert.deepEqual(networks, [{ name: 'bridge', portMappings }]);
});

test('errors name the flag', async () => {
  assert.match(await errorOf('--count', 'many'), /--count "many": it is not a number/);
  assert.match(await errorOf('--kill-timeout', 'soon'), /--kill-timeout "soon": it is not a duration/);
  assert.match(await errorOf('--timezone', 'UTC'), /--timezone "UTC": the job has no schedule; give a --schedule/);
  assert.match(await errorOf('--health', 'tcp'), /--health-port: .*such as --port http/);
  assert.match(await errorOf('--constraint', 'r1'), /write --constraint rack=r1/);
  assert.match(await errorOf('--file', 'absent'), /--file "absent": ENOENT/);
});

test('detached commands may share a name; --after means the newest', async () => {
  assert.match((await jobOf('run', '--name', 'my load', '--', 'true')).name, /^my-load_[0-9a-f]{8}$/);
  const { after: predecessors } = await jobOf('run', '--after', 'load', '--after', 'other=ended', '--', 'true');
  assert.deepEqual(predecessors, { load_0000000b: 'succeeded', other: 'ended' });
});

test('a detached module passes what its tasks need on to its driver', async () => {
  const flags = ['--count', '1', '--duration', '1m', '--no-preemptible'];
  const { module, args, preemptible } = await jobOf('run', ...flags, 'pi', '--points', '9');
  assert.deepEqual([module, preemptible], ['pi', false]);
  assert.deepEqual(args, ['--duration=1mins', '--', '--preemptible=false', '--user=ann', '--points', '9']);
  const placed = await jobOf('run', '--count', '1', '--constraint', 'rack=r1', '--gpus', '2', '--timeout', '1m', 'pi');
  assert.deepEqual(placed.args, ['--gpus=2', '--constraint=rack=r1', '--timeout=1mins', '--', '--user=ann']);
  const { err } = await mete('run', '--master', master, ...flags, 'pi', '--retries', '2');
  assert.match(err, /--retries .*unknown option of this module[^]*go\s+before\s+the\s+module/);
});

test('flags that only commands have are rejected for a module, with a hint', async () => {
  for (const [flag, hint] of [
    ['--stdin=a', /--input/],
    ['--env=A=b', /options/],
  ] as const) {
    const { code, err } = await mete('run', '--master', master, flag, 'pi');
    assert.equal(code, 64, err);
    assert.match(err, /it applies to commands, not to modules/);
    assert.match(err, hint);
  }
});

test('the script, files and input travel with the command', async (t) => {
  const former = process.cwd();
  const directory = mkdtempSync(join(tmpdir(), 'mete-flags-'));
  process.chdir(directory);
  t.after(() => {
    process.chdir(former);
    rmSync(directory, { recursive: true });
  });
  const long = 'a line\n'.repeat(100_000);
  mkdirSync('data');
  writeFileSync('data/long.txt', long);
  writeFileSync('data/binary', Uint8Array.of(255));
  writeFileSync('run.sh', 'sort', { mode: 0o755 });
  const { files = [], stdin } = await jobOf('run', '--file', 'data', '--stdin', 'data/binary', '--', './run.sh');
  const [compressed] = files.splice(1, 1);
  assert.deepEqual([compressed?.name, compressed?.extract], ['data/long.txt.gz', true]);
  assert.equal(String(gunzipSync(Buffer.from(compressed!.base64!, 'base64'))), long);
  assert.deepEqual(files, [
    { name: 'data/binary', base64: '/w==' },
    { name: 'run.sh', text: 'sort', executable: true },
    { name: stdin, base64: '/w==' },
  ]);
  assert.equal((await jobOf('run', '--', 'sh', 'run.sh')).files?.length, 1);
  assert.equal((await jobOf('run', '--', 'cat', 'run.sh')).files, undefined, 'other arguments stay here');
  writeFileSync('large.sh', long, { mode: 0o755 });
  assert.match(await errorOf('--count', '2', '--file', 'large.sh'), /"large\.sh": .*at most 256 KiB/);
});

test('a repeated condition adds to the earlier ones, or is refused', async () => {
  const flags = '--any-of zone=a --any-of zone=b,c --none-of rack=a --none-of rack=b --env A=1 --env A=2';
  const { anyOf, noneOf, env } = await jobOf('run', ...flags.split(' '), '--', 'true');
  assert.deepEqual([anyOf, noneOf, env], [{ zone: 'a,b,c' }, { rack: 'a,b' }, { A: '2' }]);

  assert.match(await errorOf('--constraint', 'rack=a', '--constraint', 'rack=b'), /write --any-of rack=a,b/);
  assert.match(await errorOf('--after', 'load=failed', '--after', 'load'), /load=failed is given, too/);
});
