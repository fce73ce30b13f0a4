/** The progress and completeness of `mete files --download`. */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { MIB } from '../../../../src/base/size.js';
import { download, DownloadReport, type Transfer } from '../../../../src/clients/cli/tasks/download.js';
import { temporaryFolder } from '../../../jobs/shell/store/stores.js';

test('a slow download prints its progress every two seconds, also within one file', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const files: Transfer['files'] = {
    list: () => Promise.resolve([]),
    size: () => Promise.resolve(5 * MIB),
    async read(_path, _part, onData) {
      for (nowMs = 1000; nowMs <= 5000; nowMs += 1000) await onData(Buffer.alloc(MIB));
    },
  };
  const lines: string[] = [];
  const report = new DownloadReport((line) => lines.push(line));

  await download({ files, report }, '/sandbox', 'large', temporaryFolder(t));
  report.finish('');
  assert.deepEqual(lines, [
    'mete: downloading: 2MB so far, 0 files complete',
    'mete: downloading: 4MB so far, 0 files complete',
    'mete: downloaded 1 file',
  ]);
});

test('a file has its name only when it is whole', async (t) => {
  const to = temporaryFolder(t);
  const files: Transfer['files'] = {
    list: () => Promise.resolve([]),
    size: () => Promise.resolve(1),
    async read(_path, _part, onData) {
      assert.equal(existsSync(join(to, 'a')), false);
      await onData(Buffer.alloc(1));
    },
  };

  await download({ files, report: new DownloadReport(() => undefined) }, '/sandbox', 'a', to);
  assert.deepEqual(readdirSync(to), ['a']);
});

test('only a folder that has lost sent files makes a download incomplete', async (t) => {
  const files: Transfer['files'] = {
    list: () => Promise.resolve([]),
    size: (path) => Promise.resolve(path === '/sandbox/src/.mete-removed' ? 0 : null),
    read: () => Promise.resolve(),
  };

  for (const path of ['src', 'out']) {
    const report = new DownloadReport(() => undefined);
    await download({ files, report }, '/sandbox', path, temporaryFolder(t));
    assert.equal(report.isComplete, path === 'out');
  }
});
