/** The examples that use Express, BullMQ and Piscina, with the real packages and a real Redis. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { type EventEmitter, once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { Server } from 'node:http';
import { createRequire } from 'node:module';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type * as BullMq from 'bullmq';
import { createExampleProject, startRedis } from '../../scripts/lib/example-project.mjs';
import { ROOT } from '../../scripts/lib/process.mjs';
import { hasProgram, missing } from '../platform/ha/server-process.js';

const PAGES = {
  'gate-bullmq.mjs': 'node/fair-gate.md',
  'with-bullmq.mjs': 'node/from-bullmq.md',
  'with-mete.mjs': 'node/from-bullmq.md',
};

let directory = '';
let skip: string | false = false;
try {
  directory = createExampleProject();
} catch (error) {
  skip = missing((error as Error).message);
}
const noRedis = hasProgram('redis-server') ? skip : missing('there is no redis-server');
const redis = noRedis === false ? await startRedis(directory) : null;
process.env['REDIS_PORT'] = String(redis?.port);
after(async () => {
  await redis?.stop();
  if (skip === false) rmSync(directory, { recursive: true });
});

/** The output of an example, which must end by itself. */
async function outputOf(...args: string[]): Promise<string> {
  return (await promisify(execFile)(process.execPath, args, { cwd: directory })).stdout;
}

/** An example without its first comment. */
function codeOf(name: string): string {
  const source = readFileSync(join(ROOT, 'docs/examples', name), 'utf8');
  return source.slice(source.indexOf('*/\n') + 3).trim();
}

/** Stands for resize.mjs: a photo that is named `after-FILE` is done when this file exists. */
const HELD_RESIZE = `import { existsSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export async function resize(photo) {
  while (photo.startsWith('after-') && !existsSync(new URL(photo.slice(6), import.meta.url))) await setTimeout(5);
  return 'small ' + photo;
}
export default resize;`;

/** Loads an example with that function; `release` creates such a file. */
async function load<T>(name: string): Promise<T & { readonly release: Release }> {
  const folder = mkdtempSync(join(directory, 'held-'));
  cpSync(join(directory, name), join(folder, name));
  writeFileSync(join(folder, 'resize.mjs'), HELD_RESIZE);
  const module = (await import(pathToFileURL(join(folder, name)).href)) as T;
  return { ...module, release: (file) => writeFileSync(join(folder, file), '') };
}

type Release = (file: string) => void;

/**
 * The only job of a tenant overtakes those of another one, which end only after it. `arrived` counts the jobs that
 * have reached the gate.
 */
async function assertFair(
  run: (tenant: string, photo: string) => Promise<string>,
  arrived: () => number,
  release: Release,
): Promise<void> {
  const all: Promise<string>[] = [];
  const add = async (tenant: string, photo: string, count: number): Promise<void> => {
    for (let i = 0; i < count; i++) all.push(run(tenant, photo));
    do await delay(5);
    while (arrived() < all.length);
  };
  await add('greedy', 'after-first', 2);
  await add('greedy', 'after-quiet', 6);
  await add('quiet', 'cat', 1);
  release('first');
  assert.equal(await all.at(-1), 'small cat');
  release('quiet');
  await Promise.all(all);
}

for (const [name, page] of Object.entries(PAGES)) {
  test(`docs/${page} shows the current ${name}`, () => {
    assert.ok(readFileSync(join(ROOT, 'docs', page), 'utf8').includes(`\n${codeOf(name)}\n`));
  });
}

test('a gate before Piscina', { skip }, async (t) => {
  const { pool, resizeInThread, release } = await load<{
    pool: { destroy(): Promise<void> };
    resizeInThread: (tenant: string, photo: string) => Promise<string>;
  }>('gate-piscina.mjs');
  t.after(() => pool.destroy());
  await assertFair(resizeInThread, () => Infinity, release);
});

test('a gate in an Express handler', { skip }, async (t) => {
  const { app, release } = await load<{ app: { listen(port: number, host: string): Server } }>('gate-express.mjs');
  let arrived = 0;
  const server = app.listen(0, '127.0.0.1').on('request', () => arrived++);
  t.after(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const get = (tenant: string, photo: string): Promise<Response> => {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/photos/${photo}`;
    return fetch(url, { headers: { 'x-api-key': tenant } });
  };
  await assertFair(
    async (tenant, photo) => (await get(tenant, photo)).text(),
    () => arrived,
    release,
  );
  // 2 run and 100 wait.
  const answers = Array.from({ length: 103 }, () => get('crowd', 'after-crowd'));
  assert.equal((await Promise.race(answers)).status, 429);
  release('crowd');
  assert.equal((await Promise.all(answers)).filter(({ status }) => status === 200).length, 102);
});

test('a gate in a BullMQ worker', { skip: noRedis }, async (t) => {
  const { worker, release } = await load<{ worker: BullMq.Worker & EventEmitter }>('gate-bullmq.mjs');
  const { Queue, QueueEvents } = createRequire(join(directory, 'package.json'))('bullmq') as typeof BullMq;
  const connection = { host: '127.0.0.1', port: redis?.port };
  const queue = new Queue('photos', { connection });
  const events = new QueueEvents('photos', { connection, lastEventId: '0' });
  t.after(() => Promise.all([worker.close(), queue.close(), events.close()]));
  let arrived = 0;
  worker.on('active', () => arrived++);
  const run = async (tenant: string, photo: string): Promise<string> => {
    return (await queue.add('resize', { tenant, photo })).waitUntilFinished(events);
  };
  await assertFair(run, () => arrived, release);
});

test('the ten lines with BullMQ and those with mete print the same', { skip: noRedis }, async () => {
  for (const name of ['with-bullmq.mjs', 'with-mete.mjs']) {
    assert.equal(codeOf(name).split(/\n+/).length, 10);
    assert.equal(await outputOf(name), 'small cat.jpg\nsmall dog.jpg\n');
  }
});

test('the photo service makes the right thumbnails with each backend', { skip: noRedis }, async () => {
  const printed = await outputOf('photo-service/compare.mjs', '--seconds', '0.5', '--backlog', '10', '--json');
  const rows = printed
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as { name: string; requests: number });
  const page = readFileSync(join(ROOT, 'docs/comparisons.md'), 'utf8');
  assert.deepEqual(
    rows.map(({ requests }) => requests),
    [5, 5, 5, 5, 5],
  );
  for (const { name } of rows) assert.ok(page.includes(`| ${name} |`), name);
});
