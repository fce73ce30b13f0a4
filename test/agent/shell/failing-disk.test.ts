/** The files of an agent whose disk fails: no response may look as if a file did not exist, or a folder were complete. */
import assert from 'node:assert/strict';
import fs from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { archiveOf } from '../../../src/agent/shell/folder-archive.js';
import { fileRoutes } from '../../../src/platform/http/file-routes.js';
import { createFiles } from '../../../src/platform/http/virtual-files.js';
import { SKIPPED_ATTRIBUTE } from '../../../src/protocol/agent-responses.js';
import { until } from '../../wait.js';
import { folderFor, serving } from '../../platform/http/fixtures.js';

const IO_ERROR = Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });

/** Serves the files `good` and `bad` in `/x`. */
async function serve(t: TestContext) {
  const folder = await folderFor(t);
  for (const name of ['good', 'bad']) await fs.writeFile(join(folder, name), name);

  const files = createFiles({ find: () => ['/x', folder], all: () => [] });
  const routes = fileRoutes(files, { watch: (exchange) => exchange } as never, () => true, archiveOf);
  const faults: unknown[] = [];
  const url = await serving(t, routes, (error) => faults.push(error));
  return { folder, faults, get: (endpoint: string, path: string) => fetch(`${url}/files/${endpoint}?path=${path}`) };
}

/** Lets these functions fail for the paths that match. Returns the repair. */
function failFor(t: TestContext, names: readonly string[], pattern: RegExp): () => void {
  const mocks = names.map((name) => {
    const original = fs[name];
    const failing = (path, ...more) => (pattern.test(path) ? Promise.reject(IO_ERROR) : original(path, ...more));
    return t.mock.method(fs, name as 'open', failing);
  });
  syncBuiltinESMExports();

  return () => {
    for (const { mock } of mocks) mock.restore();
    syncBuiltinESMExports();
  };
}

test('an I/O error gets 503, and a missing file 404', async (t) => {
  const { get } = await serve(t);
  assert.equal((await get('read', '/x/missing')).status, 404);

  for (const [name, endpoint, path] of [
    ['realpath', 'read', '/x/bad'],
    ['open', 'download', '/x/bad'],
    ['readdir', 'browse', '/x'],
    ['readdir', 'archive', '/x'],
  ] as const) {
    const repair = failFor(t, [name], /./);
    const response = await get(endpoint, path).finally(repair);
    assert.deepEqual([response.status, await response.text()], [503, 'Cannot read the file: EIO: i/o error.\n'], name);
  }
});

test('a file that cannot be examined stays in the list, and its archive reports it', async (t) => {
  const { get } = await serve(t);
  const repair = failFor(t, ['lstat', 'realpath', 'open'], /\/bad$/);

  try {
    const listed = (await (await get('browse', '/x')).json()) as { path: string }[];
    const paths = listed.map(({ path }) => path);
    assert.deepEqual(paths, ['/x/bad', '/x/good']);
    assert.ok((await (await get('archive', '/x')).text()).includes(`${SKIPPED_ATTRIBUTE}=unreadable`));
  } finally {
    repair();
  }
});

test('an error within an archive cuts the response off, and is logged', async (t) => {
  const { folder, faults, get } = await serve(t);
  const file = await fs.open(join(folder, 'bad'));
  await file.close();
  t.mock.method(Object.getPrototypeOf(file), 'read', () => Promise.reject(IO_ERROR));

  await assert.rejects(get('archive', '/x').then((response) => response.arrayBuffer()));
  await until(() => faults.length > 0);
  assert.deepEqual(faults, [IO_ERROR]);
});
