/** Files travel through the master's store: apps, folders of arrays, versions, other principals, faults and backups. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';
import { forEachSetup, SECURED } from './setups.js';

const NO_MOUNTS = spawnSync('unshare', ['-m', 'true']).status !== 0 && 'it needs a mount namespace';

function write(folder: string, files: Record<string, string | Uint8Array>, mode = 0o644): void {
  for (const [name, content] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(folder, name)), { recursive: true });
    fs.writeFileSync(join(folder, name), content, { mode });
  }
}

function objectsIn(store: string): string[] {
  const names = fs.readdirSync(store, { recursive: true, encoding: 'utf8' });
  return names.filter((name) => name.includes('/')).map((name) => join(store, name));
}

const SERVER = `
const word = require('word');
require('node:http').createServer((_, response) => response.end(word)).listen(process.env.PORT, '127.0.0.1');
`;

forEachSetup((setup) => {
  let ground: Ground;
  let cluster: Cluster;
  let workDir: string;
  before(async () => {
    ground = await openGround();
    workDir = join(ground.directory, 'master');
    fs.mkdirSync(workDir);
    const resources = 'cpus:4;mem:2048;disk:100;ports:[31060-31064]';
    const masterFlags = ['--work-dir', workDir, '--store-quota', '64MB'];
    cluster = await startCluster(ground, PORTABLE, { setup, agents: 1, resources, masterFlags });
    ground.clientEnvironment['METE_MASTER'] = cluster.master;
  });
  after(() => ground.close());

  const mete = (...args: string[]): Promise<string> => ground.succeed(args);
  const read = (name: string): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}?limit=10`);

  test('an app with its node_modules is deployed, updated with a few parts, and rolled back', async () => {
    const app = join(ground.directory, 'app');
    write(app, { 'server.js': SERVER, 'node_modules/word/index.js': "module.exports = 'one';" });
    for (let i = 0; i < 600; i++) write(app, { [`node_modules/filler/${i}`]: randomBytes(30_000) });
    const deploy = async (): Promise<number> => {
      const flags = '--name web --restart always --port http --health tcp --shutdown-delay 0s --file .'.split(' ');
      const through = ['sh', '-c', 'cd "$0" && exec "$@"', app];
      const { code, stderr } = await ground.run(['run', ...flags, '--', process.execPath, 'server.js'], { through });
      assert.equal(code, 0, stderr);

      const [, amount, unit] = /sent ([\d.]+)(\w+) for 602 files/.exec(stderr) ?? assert.fail(stderr);
      return unit === 'MB' ? Number(amount) : 0;
    };
    const answer = async (): Promise<string> => {
      await mete('wait', 'web');
      const { instances } = await cluster.ask<{ instances: { ports: { http: number } }[] }>('/services/web');
      return (await fetch(`http://127.0.0.1:${instances[0]!.ports.http}`)).text();
    };

    assert.ok((await deploy()) > 17);
    assert.equal(await answer(), 'one');
    write(app, { 'node_modules/word/index.js': "module.exports = 'two';" });
    assert.ok((await deploy()) <= 4);
    assert.equal(await answer(), 'two');

    fs.rmSync(app, { recursive: true });
    await mete('rollback', 'web');
    assert.equal(await answer(), 'one');
    assert.doesNotMatch(JSON.stringify(await cluster.state()), /mete-store:\/\/\w+:\w+@/);
    await mete('stop', 'web');
  });

  test('attached, detached and in an array, each task gets its own copy of the same folder', async () => {
    for (let i = 0; i < 150; i++) write(ground.directory, { [`pages/${i}`]: 'page\n'.repeat(1000) });
    write(ground.directory, { 'pages/key': '' }, 0o600);
    fs.mkdirSync(join(ground.directory, 'pages/empty'));
    fs.symlinkSync('0', join(ground.directory, 'pages/first'));
    const facts = '$(ls pages | wc -l) $(wc -l < pages/first) $(readlink pages/first) $(stat -c %a pages/key)';
    write(ground.directory, { 'convert.sh': `#!/bin/sh\necho ${facts}; echo changed > pages/0` }, 0o755);
    const command = ['--cpus', '4', '--file', 'pages', '--', './convert.sh'];

    assert.equal(await mete('run', ...command), '153 1000 0 600\n');
    assert.equal((await mete('run', '--count', '3', ...command)).match(/153 1000 0 600$/gm)?.length, 3);
    const id = (await mete('run', '--detach', ...command)).trim();
    await mete('wait', id);
    assert.equal(await mete('logs', id), '153 1000 0 600\n');
    assert.equal(await mete('files', id, 'pages/0'), 'changed\n');
  });

  test('files keep the order of their times, which is no new version', async () => {
    const long = 'n'.repeat(120);
    write(ground.directory, { 'src/a': randomBytes(3_000_000), 'src/b': '', [`src/${long}`]: '', 'src/z': 'z' });
    const date = (names: string[]): void => {
      for (const [i, name] of names.entries()) fs.utimesSync(join(ground.directory, 'src', name), 9, 9 + i / 100);
    };

    for (const names of [
      ['z', 'a', long, 'b'],
      [long, 'b', 'z', 'a'],
    ]) {
      date(names);
      assert.equal(await mete('run', '--file', 'src', '--', 'ls', '-tr', 'src'), `${names.join('\n')}\n`);
    }

    const job = { name: 'dated', restart: 'always', command: 'sleep 600', files: ['src'] };
    write(ground.directory, { 'dated.json': JSON.stringify(job) });
    await mete('apply', '--yes', 'dated.json');
    date(['a', 'b', long, 'z']);
    const { stdout, stderr } = await ground.run(['apply', '--yes', 'dated.json']);
    assert.match(stdout + stderr, /unchanged/);
    assert.match(stderr, /sent 0B/);
    await mete('stop', 'dated');
  });

  test('PORT is the first port, unless the user sets it or has named no port', async () => {
    const show = ['--', 'sh', '-c', 'echo ${PORT-unset} ${PORT_WEB-unset}'];
    assert.match(await mete('run', '--port', 'web,admin', ...show), /^(\d+) \1\n$/);
    assert.match(await mete('run', '--count', '1', '--port', 'web', '--env', 'PORT=7', ...show), /^7 \d{5}\n$/);
    assert.equal(await mete('run', '--count', '1', '--gang', ...show), 'unset unset\n');
  });

  test('a download names what it skips', async () => {
    const script = 'mkdir out; cd out; echo x > a; ln -s a near; ln -s gone broken; ln -s . loop; mkfifo pipe';
    await mete('run', '--name', 'links', '--count', '1', '--', 'sh', '-c', script);

    const { code, stderr } = await ground.run(['files', 'links', 'out', '--download', 'copy']);
    assert.equal(code, 0, stderr);
    assert.deepEqual(stderr.trimEnd().split('\n'), [
      'mete: skipped copy/out/broken: it is a link whose target is missing, or outside the sandbox',
      'mete: skipped copy/out/loop: it is a link to a directory around it',
      'mete: skipped copy/out/pipe: it is not a regular file',
      'mete: downloaded 2 files, and skipped 3',
    ]);
  });

  test('each ended index still has the sent files, also behind a link', async () => {
    write(ground.directory, { 'input/data': randomBytes(300_000) });
    const script = 'touch result; mkdir out; ln -s ../input/data out/link';
    await mete('run', '--name', 'many', '--count', '12', '--cpus', '4', '--file', 'input', '--', 'sh', '-c', script);

    await mete('files', 'many', 'out', '--download', 'linked');
    const sent = fs.readFileSync(join(ground.directory, 'input/data'));
    for (let i = 0; i < 12; i++)
      assert.ok(fs.readFileSync(join(ground.directory, `linked/${i}/out/link`)).equals(sent));
    assert.match(await mete('files', 'many.0'), /input\/.*out\/.*result/s);
  });

  test('the output of instances that remove their stdout is reported as missing', async () => {
    const command = ['--', 'sh', '-c', 'echo a; rm -f *; echo b'];
    for (const args of [
      ['run', '--name', 'tidy', '--count', '2', ...command],
      ['run', '--count', '2', '--line-buffer', ...command],
      ['run', '--count', '1', ...command],
      ['logs', 'tidy'],
      ['logs', 'tidy.1'],
      ['logs', '-f', 'tidy'],
      ['logs', '--tail', '1', 'tidy'],
    ]) {
      const { code, stderr } = await ground.run(args);
      assert.equal(code, 74, `${args.join(' ')}: ${stderr}`);
      assert.match(stderr, /output of \S+ is missing/);
    }
  });

  test(
    'a principal that may not change a job is denied before its upload',
    { skip: setup !== SECURED && 'it needs principals' },
    async () => {
      const service = ['run', '--name', 'owned', '--restart', 'always', '--cpus', '0.1'];
      await mete(...service, '--', 'sleep', '600');
      write(ground.directory, { next: randomBytes(100_000) });
      write(ground.directory, { 'owned.json': JSON.stringify({ name: 'owned', command: 'true', files: ['next'] }) });
      const stored = objectsIn(join(workDir, 'store'));

      for (const person of ['bob', 'ops'] as const) {
        for (const args of [
          [...service, '--file', 'next', '--', 'true'],
          ['apply', '--yes', 'owned.json'],
        ]) {
          const { code, stderr } = await ground.run(args, cluster.site.as(person));
          assert.deepEqual([code, /FORBIDDEN.*belongs to another principal/.test(stderr)], [64, true], stderr);
        }
      }
      assert.deepEqual(objectsIn(join(workDir, 'store')), stored);
      await mete('stop', 'owned');
    },
  );

  test('a version keeps the bytes of its URL', async (t) => {
    let script = 'echo good';
    const server = createServer((_request, response) => response.end(script)).listen(0, '127.0.0.1');
    t.after(() => void server.close());
    await once(server, 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/app.sh`;
    const job = { name: 'pinned', command: 'sh app.sh', files: [{ name: 'app.sh', url }] };
    write(ground.directory, { 'pinned.json': JSON.stringify(job) });
    const output = (): Promise<string> => mete('wait', 'pinned').then(() => mete('logs', 'pinned'));

    await mete('apply', '--yes', 'pinned.json');
    assert.equal(await output(), 'good\n');
    script = 'echo next';
    await mete('restart', 'pinned');
    assert.equal(await output(), 'good\n');
    await mete('apply', '--yes', 'pinned.json');
    assert.equal(await output(), 'next\n');

    server.close();
    const { code, stderr } = await ground.run(['apply', '--yes', 'pinned.json']);
    assert.deepEqual([code, /it cannot be downloaded/.test(stderr)], [64, true], stderr);
  });

  test('a job that was submitted with its files inside is unchanged by the same file', async () => {
    write(ground.directory, { 'old.sh': `#${'-'.repeat(5000)}\n` }, 0o755);
    write(ground.directory, { 'old.json': JSON.stringify({ name: 'old', command: './old.sh', files: ['old.sh'] }) });
    write(ground.directory, { 'inside.json': await mete('apply', '--convert', 'old.json') });

    await mete('apply', '--yes', 'inside.json');
    assert.match(await mete('apply', '--yes', 'old.json'), /old: unchanged/);
  });

  test('a digest is useless to another principal, and to a job before its upload', async () => {
    write(ground.directory, { private: randomBytes(10_000) });
    await mete('run', '--name', 'own', '--count', '1', '--file', 'private', '--', 'true');
    const { files } = (await read('own')).spec;
    const submit = async (person: 'alice' | 'bob', role: string, digest?: string): Promise<string> => {
      const job = { name: 'other', command: 'true', role, files: [{ name: 'private', digest }] };
      const response = await cluster.request(person, '/jobs', job);
      return `${response.status} ${(await response.text()).replace(/sha256:\w+/, '')}`;
    };

    const unknown = await submit('alice', setup.role, `sha256:${'1'.repeat(64)}`);
    assert.match(unknown, /^404 .*has not uploaded them/);
    if (setup.name === 'secured') assert.equal(await submit('bob', 'web', files![0]!.digest), unknown);

    const path = `/store/contents/${files![0]!.digest}/${files![0]!.digest}`;
    const response = await cluster.request('alice', path);
    assert.equal(`${response.status} ${await response.text()}`, '403 403 Forbidden.');
  });

  test('files beyond the quota are rejected with its name', async () => {
    write(ground.directory, { huge: '' });
    fs.truncateSync(join(ground.directory, 'huge'), 65 * 2 ** 20);
    const { code, stderr } = await ground.run(['run', '--detach', '--file', 'huge', '--', 'true']);
    assert.deepEqual([code, /--store-quota "64MB".*they have 65MB/.test(stderr)], [64, true], stderr);
  });

  test('a corrupted object fails the task with its reason, and the same command repairs it', async () => {
    const known = objectsIn(join(workDir, 'store'));
    write(ground.directory, { data: randomBytes(100_000) });
    const command = ['--file', 'data', '--', 'wc', '-c', 'data'];
    await mete('run', '--name', 'hurt', '--hold', '--detach', ...command);
    const added = objectsIn(join(workDir, 'store')).filter((path) => !known.includes(path));
    const part = added.find((path) => fs.statSync(path).size > 100_000)!;
    fs.writeFileSync(part, Buffer.alloc(fs.statSync(part).size));

    const check = await ground.run(['registry', 'check', '--work-dir', workDir]);
    assert.match(check.stderr, /missing or corrupted there: hurt;/);
    await mete('release', 'hurt');
    assert.notEqual((await ground.run(['wait', 'hurt'])).code, 0);
    assert.match(await mete('job', 'hurt'), /missing in the store, or was corrupted/);

    assert.equal(await mete('run', ...command), '100000 data\n');
    await mete('restart', 'hurt');
    await mete('wait', 'hurt');
  });

  test('a backup has the files, and a job that is restored from it runs', async () => {
    write(ground.directory, { saved: randomBytes(100_000) });
    await mete('run', '--name', 'saved', '--hold', '--detach', '--file', 'saved', '--', 'wc', '-c', 'saved');
    assert.match(await mete('registry', 'backup', 'backup.json', '--work-dir', workDir), /backup\.json\.store: /);

    const other = join(ground.directory, 'restored');
    await mete('registry', 'restore', 'backup.json', '--work-dir', other);
    assert.match(await mete('registry', 'check', '--work-dir', other), /is valid/);

    const { uid, gid } = fs.statSync(join(workDir, 'store'));
    fs.rmSync(join(workDir, 'store'), { recursive: true });
    fs.renameSync(join(other, 'store'), join(workDir, 'store'));
    spawnSync('chown', ['-R', `${uid}:${gid}`, join(workDir, 'store')]);
    await cluster.restartMaster();
    await mete('release', 'saved');
    await mete('wait', 'saved');
    assert.equal(await mete('logs', 'saved'), '100000 saved\n');
  });
});

test('with mutual TLS, agents read the store and a detached module is a job', { skip: SECURED.missing }, async (t) => {
  const ground = await openGround();
  t.after(() => ground.close());
  const options = { setup: SECURED, agents: 1, resources: 'cpus:2;mem:1024', masterFlags: ['--tls-verify', 'mutual'] };
  ground.clientEnvironment['METE_MASTER'] = (await startCluster(ground, PORTABLE, options)).master;
  write(ground.directory, { text: 'word '.repeat(100_000) });

  assert.equal(
    await ground.succeed(['run', '--count', '1', '--file', 'text', '--', 'wc', '-w', 'text']),
    '100000 text\n',
  );
  const id = (await ground.succeed(['run', '--detach', 'wordcount', '--input', 'text'])).trim();
  await ground.succeed(['wait', id]);
  assert.equal(await ground.succeed(['logs', id]), 'word\t100000\n');
  assert.match(await ground.succeed(['job', id]), /^Principal\W+alice$/m);
});

describe('a store on a small disk', { skip: NO_MOUNTS }, () => {
  let ground: Ground;
  let master: string;
  before(async () => {
    ground = await openGround();
    const disk = join(ground.directory, 'disk');
    fs.mkdirSync(disk);
    const through = ['unshare', '-m', 'sh', '-c', 'mount -t tmpfs -o size=16m none "$0" && exec "$@"', disk];
    const { output } = ground.start(['master', '--ip', '127.0.0.1', '--port', '0', '--work-dir', disk], { through });
    master = await waitFor('the master', () => /on http:\/\/(\S+)/.exec(output.stdout)?.[1]);
    ground.clientEnvironment['METE_MASTER'] = master;
  });
  after(() => ground.close());

  test('a broken upload leaves nothing', async () => {
    const content = randomBytes(1000);
    const digest = `sha256:${createHash('sha256').update(content).digest('hex')}`;
    const socket = connect(Number(master.split(':')[1]), '127.0.0.1').resume();
    socket.write(`POST /store/objects/${digest} HTTP/1.1\r\nHost: ${master}\r\nContent-Length: 1000\r\n\r\n`);
    await once(socket.end(content.subarray(0, 500)), 'close');

    const body = JSON.stringify({ parts: [[digest, 1000]] });
    const response = await fetch(`http://${master}/store/missing`, { method: 'POST', body });
    assert.deepEqual(await response.json(), { missing: [digest] });
  });

  test('a full disk rejects the upload, and the master still stores jobs', async () => {
    write(ground.directory, { large: randomBytes(20 * 2 ** 20) });
    const { code, stderr } = await ground.run(['run', '--name', 'large', '--detach', '--file', 'large', '--', 'true']);
    assert.notEqual(code, 0);
    assert.match(stderr, /--store ".*disk\/store": its disk is full/);

    await ground.succeed(['run', '--name', 'small', '--hold', '--detach', '--', 'true']);
    const { jobs } = JSON.parse(await ground.succeed(['jobs', '--json'])) as { jobs: JobView[] };
    assert.deepEqual(
      jobs.map(({ name }) => name),
      ['small'],
    );
  });
});
