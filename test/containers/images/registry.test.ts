/** Pulling from registries: authentication, redirects, interruptions, wrong data. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { createServer, request, type ServerResponse } from 'node:http';
import { type AddressInfo, connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import type { ImageRequest } from '../../../src/containers/images/images.js';
import { tarOf } from '../archive/make-tar.js';
import { makeImage, NEEDS_ROOT, sha256, temporaryFolder } from './fixtures.js';
import { listen, startRegistry } from './mock-registry.js';
import { openStore, prepare, rejects } from './open-store.js';

const SKIP = { skip: NEEDS_ROOT };

const LARGE = randomBytes(3 << 20);
const IMAGE = makeImage([tarOf([{ name: 'a', content: 'a' }]), tarOf([{ name: 'large', content: LARGE }])], {
  Entrypoint: ['/a'],
  Cmd: null,
  Env: ['A=1'],
  WorkingDir: 'srv',
  ExposedPorts: { '80/tcp': {} },
  Volumes: { '/data': {} },
  Shell: ['/bin/bash', '-c'],
  Healthcheck: { Test: ['CMD-SHELL', 'true'], Interval: 5e9, StartPeriod: 25e8, Retries: 2 },
});
const LARGE_BLOB = [...IMAGE.blobs].find(([, { length }]) => length > LARGE.length)![0];

const loginFor = (...hosts: readonly string[]): string =>
  JSON.stringify({ auths: Object.fromEntries(hosts.map((host) => [host, { auth: btoa('user:pass:word') }])) });

test('[C89] [C91] pulls an image once, with its configuration', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'team/app:1': IMAGE });
  const store = await openStore(t);
  const name = `${registry.host}/team/app:1`;
  const progress: number[] = [];
  const onProgress: ImageRequest['onProgress'] = ({ doneBytes, totalBytes }) => progress.push(doneBytes / totalBytes);
  const images = await Promise.all([1, 2, 3].map(() => prepare(store, name, { onProgress })));
  const { digest, layers, config } = images[0]!;
  assert.equal(digest, IMAGE.digest);
  assert.deepEqual(
    layers.map((layer) => readdirSync(layer)),
    [['data'], ['large'], ['a']],
    'volumes, newest, oldest',
  );
  assert.ok(readFileSync(join(layers[1]!, 'large')).equals(LARGE));
  assert.deepEqual(config, {
    entrypoint: ['/a'],
    cmd: [],
    env: ['A=1'],
    workingDir: '/srv',
    user: '',
    stopSignal: '',
    exposedPorts: ['80/tcp'],
    volumes: ['/data'],
    shell: ['/bin/bash', '-c'],
    healthcheck: {
      test: ['CMD-SHELL', 'true'],
      retries: 2,
      intervalSeconds: 5,
      timeoutSeconds: 0,
      startPeriodSeconds: 2.5,
      startIntervalSeconds: 0,
    },
  });
  assert.equal(progress.at(-1), 1);
  assert.equal(registry.requests.filter(({ line }) => line.endsWith(LARGE_BLOB)).length, 1, 'requests share the work');
  const before = registry.requests.length;
  assert.deepEqual(await prepare(store, name), images[0]);
  assert.deepEqual(await prepare(store, name, { pull: 'never' }), images[0]);
  assert.equal(registry.requests.length, before, 'the registry is not asked again');
  await prepare(store, name, { pull: 'always' });
  assert.deepEqual(
    registry.requests.slice(before).map(({ line }) => line),
    ['HEAD /v2/team/app/manifests/1'],
  );
  await rejects(prepare(store, `${name}0`, { pull: 'never' }), 'NOT_FOUND', /the pull policy is never/);
});

test('[C89] authenticates with a password', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  registry.intercept = ({ headers }, response) => {
    if (headers.authorization === `Basic ${btoa('user:pass:word')}`) return false;
    response.writeHead(401, { 'www-authenticate': 'Basic realm="registry"' }).end();
    return true;
  };
  const name = `${registry.host}/app:1`;
  await rejects(prepare(await openStore(t), name), 'NOT_AUTHENTICATED', /requires credentials; .*--docker-config/);
  await prepare(await openStore(t, { dockerConfig: loginFor(registry.host) }), name);
  const wrong = JSON.stringify({ auths: { [registry.host]: { username: 'user', password: 'secret' } } });
  const store = await openStore(t, { dockerConfig: loginFor(registry.host) });
  await assert.rejects(prepare(store, name, { credentials: wrong }), (error: Error) => {
    return /credentials are invalid/.test(error.message) && !error.message.includes('secret');
  });
  await prepare(store, name, { credentials: loginFor('other.example') });
});

test('[C89] gets a token from the server that the registry names, and a new one when it expires', SKIP, async (t) => {
  let issued = 0;
  const asked: string[] = [];
  const auth = await listen(t, ({ url = '', headers }, response) => {
    asked.push(`${headers.authorization} ${url}`);
    response.end(JSON.stringify({ token: `token-${++issued}` }));
  });
  const registry = await startRegistry(t, { 'team/app:1': IMAGE });
  registry.intercept = ({ url, headers }, response) => {
    const isExpired = url?.endsWith(LARGE_BLOB) === true && headers.authorization === 'Bearer token-1';
    if (/^Bearer token-\d$/.test(headers.authorization ?? '') && !isExpired) return false;
    const challenge = `Bearer realm="http://${auth}/token",service="test",scope="repository:team/app:pull"`;
    response.writeHead(401, { 'www-authenticate': challenge }).end();
    return true;
  };
  const store = await openStore(t, { dockerConfig: loginFor(registry.host) });
  await prepare(store, `${registry.host}/team/app:1`);
  assert.equal(issued, 2);
  assert.equal(asked[0], `Basic ${btoa('user:pass:word')} /token?service=test&scope=repository%3Ateam%2Fapp%3Apull`);
});

test('[C89] retries when the token server is overloaded', SKIP, async (t) => {
  const statuses = [503, 429, 200];
  const auth = await listen(t, (_, response) => {
    response.writeHead(statuses.shift() ?? 500).end(JSON.stringify({ token: 'x' }));
  });
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  registry.intercept = ({ headers }, response) => {
    if (headers.authorization !== undefined) return false;
    response.writeHead(401, { 'www-authenticate': `Bearer realm="http://${auth}/token"` }).end();
    return true;
  };
  await prepare(await openStore(t), `${registry.host}/app:1`);
  assert.deepEqual(statuses, []);
  await rejects(prepare(await openStore(t), `${registry.host}/app:1`), 'UNAVAILABLE', /responded with status 500/);
});

test('[C89] waits as long as the registry demands, but not for hours', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const demands = ['1', new Date(Date.now() + 2000).toUTCString()];
  registry.intercept = (_, response) => {
    const demand = demands.shift();
    if (demand === undefined) return false;
    response.writeHead(429, { 'retry-after': demand }).end();
    return true;
  };
  await prepare(await openStore(t), `${registry.host}/app:1`);
  assert.equal(demands.length, 0);
  demands.push('86400');
  await rejects(prepare(await openStore(t), `${registry.host}/app:1`), 'UNAVAILABLE', /many requests; .* wait 86400 s/);
});

test('[C89] a new image of the same name is pulled, also from registries without HEAD', SKIP, async (t) => {
  const images = { 'app:1': IMAGE };
  const registry = await startRegistry(t, images);
  const store = await openStore(t);
  const pull = async (): Promise<string> => (await prepare(store, `${registry.host}/app:1`, { pull: 'always' })).digest;
  assert.equal(await pull(), IMAGE.digest);
  images['app:1'] = makeImage([tarOf([{ name: 'new' }])]);
  assert.equal(await pull(), images['app:1'].digest);
  registry.intercept = ({ method }, response) => {
    if (method === 'HEAD') response.writeHead(405).end();
    return method === 'HEAD';
  };
  images['app:1'] = IMAGE;
  assert.equal(await pull(), IMAGE.digest);
});

test('[C89] pulls through the proxy of the environment', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const seen: string[] = [];
  // The proxy knows the name; this machine does not.
  const proxy = createServer(({ url = '', method, headers }, response) => {
    seen.push(`${method} ${url}`);
    const { pathname } = new URL(url);
    request({ host: '127.0.0.1', port: registry.host.split(':')[1], path: pathname, method, headers }, (answer) => {
      response.writeHead(answer.statusCode!, answer.headers);
      answer.pipe(response);
    }).end();
  });
  proxy.on('connect', ({ url, headers }, socket: Socket) => {
    seen.push(`CONNECT ${url} ${headers['proxy-authorization']}`);
    if (url === 'plain.test:5000') return void socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    const [, port] = registry.host.split(':');
    const there = connect(Number(port), '127.0.0.1', () => {
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      there.pipe(socket).pipe(there);
    });
  });
  await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  process.env['all_proxy'] = `http://user:pass@127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  t.after(() => {
    delete process.env['all_proxy'];
    proxy.closeAllConnections();
    proxy.close();
  });
  const store = await openStore(t, { insecureRegistries: ['registry.test:5000', 'plain.test:5000'] });
  assert.equal((await prepare(store, 'registry.test:5000/app:1')).digest, IMAGE.digest);
  assert.equal(seen[0], `CONNECT registry.test:5000 Basic ${btoa('user:pass')}`);
  assert.equal(seen[1], 'GET http://registry.test:5000/v2/app/manifests/1');
  // Many proxies open tunnels only to port 443.
  assert.equal((await prepare(store, 'plain.test:5000/app:1')).digest, IMAGE.digest);
});

test('[C89] does not send credentials to where a blob is redirected', SKIP, async (t) => {
  const storage = await startRegistry(t, { 'app:1': IMAGE });
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  registry.intercept = ({ url = '', headers }, response) => {
    if (headers.authorization === undefined) {
      response.writeHead(401, { 'www-authenticate': 'Basic realm="registry"' }).end();
      return true;
    }
    if (url.includes('/blobs/')) response.writeHead(307, { location: `http://${storage.host}${url}` }).end();
    return url.includes('/blobs/');
  };
  const store = await openStore(t, { dockerConfig: loginFor(registry.host, storage.host) });
  await prepare(store, `${registry.host}/app:1`);
  assert.equal(storage.requests.length, 3);
  assert.deepEqual(new Set(storage.requests.map(({ authorization }) => authorization)), new Set([undefined]));
});

test('[C89] another server cannot ask for the credentials of a registry that redirects to it', SKIP, async (t) => {
  const storage = await startRegistry(t, { 'app:1': IMAGE });
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  for (const challenge of ['Basic realm="storage"', `Bearer realm="http://${storage.host}/token"`]) {
    storage.intercept = (_, response) => {
      response.writeHead(401, { 'www-authenticate': challenge }).end();
      return true;
    };
    registry.intercept = ({ url = '' }, response) => {
      response.writeHead(307, { location: `http://${storage.host}${url}` }).end();
      return true;
    };
    const store = await openStore(t, { dockerConfig: loginFor(registry.host) });
    const pulled = prepare(store, `${registry.host}/app:1`);
    await rejects(pulled, 'NOT_AUTHENTICATED', /redirects to http:.*, which requires credentials of its own/);
  }
  assert.deepEqual(
    storage.requests.map(({ authorization }) => authorization),
    [undefined, undefined],
  );
});

test('[C89] a registry that stops halfway fails the pull, which the next one continues', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const bytes = IMAGE.blobs.get(LARGE_BLOB)!;
  const sendHalf = (end: (response: ServerResponse) => void): void => {
    registry.intercept = ({ url, headers }, response) => {
      if (url?.endsWith(LARGE_BLOB) !== true) return false;
      if (headers.range === undefined) response.writeHead(200, { 'content-length': bytes.length });
      if (headers.range === undefined) response.write(bytes.subarray(0, 1 << 20), () => end(response));
      else end(response);
      return true;
    };
  };
  const root = temporaryFolder(t);
  const store = await openStore(t, { root, stallMs: 100 });
  const name = `${registry.host}/app:1`;
  // It is killed; it hangs.
  for (const end of [(response: ServerResponse) => void response.destroy(), () => undefined]) {
    sendHalf(end);
    await assert.rejects(prepare(store, name), /closed the connection after \d+ of \d+ bytes|UNREACHABLE|no data for/);
    assert.deepEqual(readdirSync(join(root, 'images')), []);
  }
  registry.intercept = () => false;
  await prepare(store, name);
  assert.match(registry.requests.at(-1)!.range ?? '', /^bytes=[1-9]\d+-$/);
});

test('[C89] a slow registry does not keep images of others waiting, even with the same layers', SKIP, async (t) => {
  const slow = await startRegistry(t, { 'app:1': IMAGE });
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const isAsked = new Promise<void>((resolve) => {
    slow.intercept = ({ url }) => {
      if (url?.endsWith(LARGE_BLOB) === true) resolve();
      return url?.endsWith(LARGE_BLOB) === true;
    };
  });
  const store = await openStore(t);
  const cancel = new AbortController();
  const waiting = store.prepare({ name: `${slow.host}/app:1`, pull: 'missing' }, cancel.signal);
  await isAsked;
  await prepare(store, `${registry.host}/app:1`);
  cancel.abort(new Error('enough'));
  await assert.rejects(waiting, /enough/);
});

test('[C89] continues a download that broke off, also after a restart', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const bytes = IMAGE.blobs.get(LARGE_BLOB)!;
  let breaks = 2;
  registry.intercept = ({ url, headers }, response) => {
    if (url?.endsWith(LARGE_BLOB) !== true || breaks-- <= 0) return false;
    const from = Number(/\d+/.exec(headers.range ?? '0')![0]);
    response.writeHead(from === 0 ? 200 : 206, { 'content-length': bytes.length - from });
    response.write(bytes.subarray(from, from + (1 << 20)), () => response.destroy());
    return true;
  };
  const root = temporaryFolder(t);
  const name = `${registry.host}/app:1`;
  const ranges = (): (string | undefined)[] =>
    registry.requests.filter(({ line }) => line.endsWith(LARGE_BLOB)).map(({ range }) => range);
  await prepare(await openStore(t, { root }), name);
  const [first, ...others] = ranges();
  assert.deepEqual([first, others.length], [undefined, 2]);
  assert.ok(
    others.every((range) => /^bytes=[1-9]\d+-$/.test(range ?? '')),
    String(others),
  );

  const other = temporaryFolder(t);
  breaks = 1;
  const breakOff = registry.intercept;
  const store = await openStore(t, { root: other });
  const cancel = new AbortController();
  registry.intercept = (incoming, response) => {
    // The second request for the blob comes after the first part of it.
    if (incoming.headers.range !== undefined) cancel.abort(new Error('enough'));
    return cancel.signal.aborted || breakOff(incoming, response);
  };
  await assert.rejects(store.prepare({ name, pull: 'missing' }, cancel.signal), /enough/);
  await store.close();
  assert.equal(readdirSync(join(other, 'downloads')).length, 1);
  registry.intercept = () => false;
  await prepare(await openStore(t, { root: other }), name);
  assert.match(ranges().at(-1) ?? '', /^bytes=[1-9]\d+-$/);
  assert.deepEqual(readdirSync(join(other, 'downloads')), []);
  assert.deepEqual(readdirSync(join(other, 'temporary')), []);
});

test('[C89] rejects wrong data, and leaves nothing of it', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE });
  const root = temporaryFolder(t);
  const store = await openStore(t, { root });
  const name = `${registry.host}/app`;
  const sending = (suffix: string, change: (bytes: Buffer) => Buffer): void => {
    registry.intercept = ({ url }, response) => {
      if (url?.endsWith(suffix) === true) response.end(change(Buffer.from(IMAGE.blobs.get(suffix) ?? IMAGE.manifest)));
      return url?.endsWith(suffix) === true;
    };
  };
  sending(LARGE_BLOB, (bytes) => bytes.fill(7, 1000, 2000));
  await rejects(prepare(store, `${name}:1`), 'WRONG_DIGEST', /the registry sent sha256/);
  sending(LARGE_BLOB, (bytes) => Buffer.concat([bytes, bytes]));
  await rejects(prepare(store, `${name}:1`), 'LIMIT_EXCEEDED', /larger than the \d+ bytes in/);
  sending(IMAGE.digest, () => Buffer.from('{}'));
  await rejects(prepare(store, `${name}@${IMAGE.digest}`), 'WRONG_DIGEST', /its manifest is sha256/);
  registry.intercept = () => false;
  await rejects(prepare(store, `${name}:2`), 'NOT_FOUND', /the registry does not have 2; check name and tag/);
  const index = {
    schemaVersion: 2,
    manifests: [{ digest: sha256(''), size: 1, platform: { os: 'linux', architecture: 'mips' } }],
  };
  registry.intercept = (_, response) => response.end(JSON.stringify(index)) === response;
  await rejects(prepare(store, `${name}:1`), 'INVALID_ARGUMENT', /not built for linux\/\w+, only for linux\/mips/);
  assert.deepEqual(readdirSync(join(root, 'images')), []);
  registry.intercept = () => false;
  await prepare(store, `${name}:1`);
});

test('[C89] uses plain HTTP only for this machine and named registries', SKIP, async (t) => {
  const store = await openStore(t);
  const [registry, other] = [await startRegistry(t, { 'app:1': IMAGE }), await startRegistry(t, {})];
  // A name of this machine that is not known as one.
  const host = other.host.replace('127.0.0.1', '[::ffff:7f00:1]');
  registry.intercept = (_, response) => {
    response.writeHead(302, { location: `http://${host}/blob` }).end();
    return true;
  };
  const refused = /plain HTTP; use HTTPS, or add \[::ffff:7f00:1\]:\d+ to --insecure-registries/;
  await rejects(prepare(store, `${registry.host}/app:1`), 'FORBIDDEN', refused);
  assert.deepEqual(other.requests, []);
});

test(
  '[C89] latest is checked before each use, and the stored image stands in for a failed registry',
  SKIP,
  async (t) => {
    const next = makeImage([tarOf([{ name: 'new' }])]);
    const images = { 'app:latest': IMAGE, 'app:1': IMAGE };
    const registry = await startRegistry(t, images);
    const store = await openStore(t);
    const use = async (name: string): Promise<(string | undefined)[]> => {
      const image = await prepare(store, `${registry.host}/${name}`, { pull: 'latest' });
      return [image.digest, image.latestDigest, image.registryFailure];
    };
    assert.deepEqual(await use('app'), [IMAGE.digest, IMAGE.digest, undefined]);
    assert.deepEqual(await use('app:1'), [IMAGE.digest, undefined, undefined]);

    Object.assign(images, { 'app:latest': next, 'app:1': next });
    assert.equal(
      (await prepare(store, `${registry.host}/app`)).digest,
      IMAGE.digest,
      'the policy missing does not ask',
    );
    assert.deepEqual(await use('app:latest'), [next.digest, next.digest, undefined]);
    assert.deepEqual(await use('app:1'), [IMAGE.digest, undefined, undefined]);

    registry.intercept = (_request, response) => Boolean(response.writeHead(503).end());
    const before = registry.requests.length;
    assert.deepEqual(await use('app'), [next.digest, next.digest, 'the registry responded with status 503']);
    assert.deepEqual(await use(`app@${next.digest}`), [next.digest, undefined, undefined]);
    assert.equal(registry.requests.length, before + 1, 'a start waits for no retries');

    for (const status of [401, 403, 404]) {
      registry.intercept = (_request, response) => Boolean(response.writeHead(status).end());
      const [digest, , failure] = await use('app');
      assert.deepEqual([digest, typeof failure], [next.digest, 'string']);
    }
    await rejects(use('other'), 'NOT_FOUND', /does not have latest/);

    images['app:latest'] = IMAGE;
    registry.intercept = ({ method }, response) => method === 'HEAD' && Boolean(response.writeHead(404).end());
    assert.deepEqual(await use('app'), [IMAGE.digest, IMAGE.digest, undefined], 'only the check is refused');
  },
);

test('[C89] a stored image serves only the logins that its registry has accepted', SKIP, async (t) => {
  const registry = await startRegistry(t, { 'app:1': IMAGE, 'app:latest': IMAGE });
  let accepted: string[] | null = ['alice', 'bob', 'agent'].map((user) => `Basic ${btoa(`${user}:secret`)}`);
  registry.intercept = ({ headers: { authorization = '' } }, response) => {
    if (accepted?.includes(authorization) !== false) return false;
    return Boolean(response.writeHead(401, { 'www-authenticate': 'Basic realm="registry"' }).end());
  };
  const loginOf = (username: string): string =>
    JSON.stringify({ auths: { [registry.host]: { username, password: 'secret' } } });
  let store = await openStore(t);
  const use = (user?: string, name = 'app:1'): Promise<unknown> =>
    prepare(store, `${registry.host}/${name}`, { pull: 'latest', credentials: user && loginOf(user) });

  for (const name of ['app:1', 'app']) await use('alice', name);
  for (const name of ['app:1', 'app', `app:1@${IMAGE.digest}`]) {
    for (const user of [undefined, 'eve']) await rejects(use(user, name), 'NOT_AUTHENTICATED', /credentials/);
  }
  await use('bob');
  assert.equal(registry.requests.filter(({ line }) => line.endsWith(LARGE_BLOB)).length, 1);

  const { intercept } = registry;
  registry.intercept = (_request, response) => Boolean(response.writeHead(503).end());
  await Promise.all([use('alice'), use('bob'), use('alice', 'app')]);
  for (const name of ['app:1', 'app']) await rejects(use('eve', name), 'UNAVAILABLE', /503/);

  registry.intercept = intercept;
  accepted = null;
  await use();
  accepted = [`Basic ${btoa('agent:secret')}`];
  await use('eve');

  // The login of the agent serves all of its tasks.
  store = await openStore(t, { dockerConfig: loginOf('agent') });
  await use();
  await use('eve');
});
