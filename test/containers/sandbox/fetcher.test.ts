/** The fetcher: local and remote files, archives, executables, cache, errors. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { inspect } from 'node:util';
import { createFetchCache } from '../../../src/containers/sandbox/fetch-cache.js';
import { createFetcher, type FetcherLimits, type FetchUri } from '../../../src/containers/sandbox/fetcher.js';
import { canSwitchUser, findUser, type User } from '../../../src/containers/launch/users.js';

const root = mkdtempSync(join(tmpdir(), 'mete-fetcher-'));
// Other users must be able to traverse the directory.
chmodSync(root, 0o755);
const source = join(root, 'source');
const asked: string[] = [];
/** The Authorization header of each request below /secret. */
const credentials: (string | undefined)[] = [];
/** The same server with another host name. */
let other: string;
let server: Server;
let url: string;

function run(program: string, ...args: string[]): void {
  execFileSync(program, args, { cwd: source });
}

before(async () => {
  mkdirSync(source);
  mkdirSync(join(source, 'dir'));
  writeFileSync(join(source, 'a.txt'), 'a');
  writeFileSync(join(source, 'dir/b.txt'), 'b');
  writeFileSync(join(source, 'run.sh'), '#!/bin/sh\necho ran\n');
  run('tar', '-czf', 'pack.tgz', 'a.txt', 'dir');
  run('tar', '-cf', 'pack.tar', 'dir');
  run('gzip', '-k', 'a.txt');
  writeFileSync(join(source, 'bad.tar.gz'), 'no archive');
  server = createServer((request, response) => {
    asked.push(request.url ?? '');
    const path = (request.url ?? '').split('?')[0]!;
    if (path.startsWith('/secret/')) {
      credentials.push(request.headers.authorization);
      if (request.headers.authorization === undefined) return void response.writeHead(401).end();
      return void response.end('secret');
    }
    if (path === '/secret-moved') return void response.writeHead(302, { location: other }).end();
    if (path === '/moved') return void response.writeHead(302, { location: '/a.txt' }).end();
    if (path === '/silent') return void response.writeHead(200).write('some');
    if (!existsSync(join(source, path))) return void response.writeHead(404).end();
    // As servers send compressed files by their name.
    if (path.endsWith('gz')) response.setHeader('content-encoding', 'gzip');
    response.end(readFileSync(join(source, path)));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  other = `${url.replace('127.0.0.1', 'localhost')}/secret/a`;
});

after(() => {
  server.closeAllConnections();
  server.close();
  rmSync(root, { recursive: true, force: true });
});

interface More {
  readonly limits?: Partial<FetcherLimits>;
  readonly user?: User | null;
  readonly signal?: AbortSignal;
  /** Parent of the sandbox and the fetcher's directory. */
  readonly below?: string;
}

/** Fetches into a new sandbox and returns it. */
async function fetched(uris: readonly FetchUri[], more: More = {}): Promise<string> {
  const { user = null, signal = new AbortController().signal, limits = {}, below = root } = more;
  const directory = mkdtempSync(join(below, 'sandbox-'));
  if (user !== null) execFileSync('chown', [String(user.uid), directory]);
  const fetcher = createFetcher(join(below, 'fetch'), limits);
  await fetcher.fetch({ uris, directory, user, signal });
  return directory;
}

function read(directory: string, name: string): string {
  return readFileSync(join(directory, name), 'utf8');
}

test('[C101] files are copied or downloaded, with their own names or output_file', async () => {
  const sandbox = await fetched([
    { value: join(source, 'a.txt') },
    { value: `file://${join(source, 'a.txt')}`, outputFile: 'deep/er/named' },
    { value: `${url}/dir/b.txt?version=2` },
    { value: `${url}/moved`, outputFile: 'followed' },
    { value: `${url}/run.sh`, executable: true },
  ]);
  const contents = ['a.txt', 'deep/er/named', 'b.txt', 'followed'].map((name) => read(sandbox, name));
  assert.deepEqual(contents, ['a', 'a', 'b', 'a']);
  assert.equal(execFileSync(join(sandbox, 'run.sh'), { encoding: 'utf8' }), 'ran\n');
  assert.equal(statSync(join(sandbox, 'a.txt')).mode & 0o111, 0);
});

test('[C101] archives are extracted, unless extract is false or they are executable', async () => {
  const gzipped = { value: join(source, 'a.txt.gz'), outputFile: 'z.gz' };
  const sandbox = await fetched([{ value: `${url}/pack.tgz` }, gzipped]);
  assert.deepEqual(
    ['a.txt', 'dir/b.txt', 'z'].map((name) => read(sandbox, name)),
    ['a', 'b', 'a'],
  );
  assert.equal(read(sandbox, 'pack.tgz'), read(source, 'pack.tgz'), 'downloaded as it is, not decompressed');
  const packed = join(source, 'pack.tar');
  const executable = { value: packed, outputFile: 'x.tar', executable: true };
  const kept = await fetched([{ value: packed, extract: false }, executable]);
  assert.ok(existsSync(join(kept, 'pack.tar')) && existsSync(join(kept, 'x.tar')) && !existsSync(join(kept, 'dir')));
});

test('an archive with the entry ./ changes neither the mode nor the owner of the sandbox', async () => {
  chmodSync(join(source, 'dir'), 0o755);
  run('tar', '-cf', 'open.tar', '--owner=4242', '--group=4242', '-C', 'dir', '.');
  const sandbox = await fetched([{ value: join(source, 'open.tar') }]);

  const { mode, uid } = statSync(sandbox);
  assert.deepEqual([read(sandbox, 'b.txt'), mode & 0o777, uid], ['b', 0o700, process.getuid!()]);
});

test('[C101] credentials in a URI are sent by Basic authentication and never logged', async () => {
  const withCredentials = (userinfo: string, path: string): string => url.replace('://', `://${userinfo}@`) + path;
  const basic = (text: string): string => `Basic ${Buffer.from(text).toString('base64')}`;
  const values = [
    withCredentials('user:p%40ss%2Fw%C3%B6rd', '/secret/a'),
    withCredentials('user:100%', '/secret/b'),
    withCredentials('token', '/secret/c'),
  ];
  for (const cache of [false, true]) {
    const directory = await fetched(values.map((value) => ({ value, cache })));
    for (const name of ['a', 'b', 'c']) assert.equal(readFileSync(join(directory, name), 'utf8'), 'secret');
    const sent = ['user:p@ss/wörd', 'user:100%', 'token:'].map(basic);
    assert.deepEqual(credentials.splice(0), sent);
  }
  const failing: [string, RegExp][] = [
    [withCredentials('user:hunter2', '/nothing'), /127\.0\.0\.1:\d+\/nothing.*404/],
    [withCredentials('user:hunter2', '/'), /user:\*\*\*@/],
    ['ftp://user:hunter2@host/file', /ftp:\/\/user:\*\*\*@host/],
    [`${url}/secret/a`, /401 Unauthorized.*http:\/\/user:password@host/],
  ];
  for (const [value, message] of failing) {
    await assert.rejects(fetched([{ value }]), (error: Error) => {
      assert.match(error.message, message);
      assert.doesNotMatch(inspect(error), /hunter2/);
      return true;
    });
  }
  credentials.length = 0;
  await assert.rejects(fetched([{ value: withCredentials('user:hunter2', '/secret-moved') }]), /401/);
  assert.deepEqual(credentials, [undefined], 'credentials are not sent to another server');
});

test('[C102] a cached file is downloaded once per user; the least recently used are evicted', async () => {
  const uris = [{ value: `${url}/pack.tgz`, cache: true }];
  const before_ = asked.length;
  const fetcher = createFetcher(join(root, 'fetch'));
  const signal = new AbortController().signal;
  const sandboxes = [1, 2, 3].map(() => mkdtempSync(join(root, 'cached-')));
  await Promise.all(sandboxes.map((directory) => fetcher.fetch({ uris, directory, user: null, signal })));
  assert.equal(asked.length - before_, 1);
  for (const sandbox of sandboxes) {
    assert.equal(read(sandbox, 'dir/b.txt'), 'b');
    assert.equal(existsSync(join(sandbox, 'pack.tgz')), false, 'the archive is in the cache');
  }
  const loaded: string[] = [];
  const cache = createFetchCache(root, 10);
  const use = (key: string, bytes: number): Promise<void> =>
    cache.use(
      key,
      (path) => {
        loaded.push(key);
        writeFileSync(path, key);
        return Promise.resolve(bytes);
      },
      () => Promise.resolve(),
    );
  for (const key of ['a', 'b', 'a', 'c', 'a', 'b']) await use(key, 4);
  assert.deepEqual(loaded, ['a', 'b', 'c', 'b'], 'c evicted b, the least recently used');
  const failing = (path: string): Promise<number> => Promise.reject(new Error(path));
  await assert.rejects(cache.use('d', failing, () => Promise.resolve()));
  await use('d', 1);
  assert.equal(loaded.at(-1), 'd', 'a failure is not cached');
});

test('[C101] a failed fetch is an error with the URI and the reason', async () => {
  const cases: [Partial<FetchUri>, RegExp, More?][] = [
    [{ value: `${url}/nothing` }, /the server responded with 404/],
    [{ value: 'http://127.0.0.1:2/x' }, /ECONNREFUSED/],
    [{ value: `${url}/silent` }, /no data from the server for 50 ms/, { limits: { stallTimeoutMs: 50 } }],
    [{ value: `${url}/silent` }, /timed out after 50 ms/, { limits: { totalTimeoutMs: 50 } }],
    [{ value: `${url}/silent` }, /the container is terminating/, { signal: AbortSignal.timeout(50) }],
    [{ value: `${url}/pack.tgz` }, /larger than the limit of 10 bytes/, { limits: { maxBytes: 10 } }],
    [{ value: join(source, 'pack.tgz') }, /exceed the limit of 10/, { limits: { maxBytes: 10 } }],
    [{ value: join(source, 'none') }, /ENOENT/],
    [{ value: source, outputFile: 'x' }, /not a regular file/],
    [{ value: join(source, 'bad.tar.gz') }, /program tar: it failed with status 2: .*not in gzip format/],
    [{ value: 'hdfs://h/x' }, /unsupported URI; use an absolute path/],
    [{ value: 'relative/path' }, /unsupported URI/],
    [{ value: `${url}/` }, /invalid name in the sandbox: ''; set output_file/],
    ...['/abs', '../out', 'a/../../out', '.', 'a/', '..'].map((outputFile): [Partial<FetchUri>, RegExp] => [
      { value: join(source, 'a.txt'), outputFile },
      /inside the sandbox/,
    ]),
  ];
  for (const [uri, text, more] of cases) {
    await assert.rejects(fetched([uri as FetchUri], more), (error: Error) => {
      assert.ok(error.message.includes(JSON.stringify(uri.value).slice(0, 60)), error.message);
      assert.match(error.message, text);
      return true;
    });
  }
});

test('files are fetched as the user of the container, who needs read access', async (t) => {
  if (!canSwitchUser()) return t.diagnostic('needs root');
  const user = findUser('nobody');
  const secret = join(root, 'secret');
  writeFileSync(secret, 's', { mode: 0o600 });
  await assert.rejects(fetched([{ value: secret }], { user }), /program cp: .*Permission denied/);
  const sandbox = await fetched([{ value: `${url}/pack.tgz` }, { value: join(source, 'run.sh') }], { user });
  for (const name of ['pack.tgz', 'dir/b.txt', 'run.sh']) {
    assert.equal(statSync(join(sandbox, name)).uid, user.uid, name);
  }
});

test('downloads are accessible to the user despite a strict umask and a private work directory', async (t) => {
  if (!canSwitchUser()) return t.diagnostic('needs root');
  const below = mkdtempSync(join(root, 'locked-'));
  const umask = process.umask(0o077);
  try {
    const uris = [{ value: `${url}/a.txt` }, { value: `${url}/pack.tgz`, cache: true }];
    const sandbox = await fetched(uris, { user: findUser('nobody'), below });
    assert.deepEqual([read(sandbox, 'a.txt'), read(sandbox, 'dir/b.txt')], ['a', 'b']);
  } finally {
    process.umask(umask);
  }
});
