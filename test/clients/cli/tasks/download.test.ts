/** The progress and completeness of `mete files --download`. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { archiveOf } from '../../../../src/agent/shell/folder-archive.js';
import { MIB } from '../../../../src/base/size.js';
import { download, DownloadReport, type Transfer } from '../../../../src/clients/cli/tasks/download.js';
import { EMPTY_HEADER, formatTarHeader } from '../../../../src/containers/archive/tar-header.js';
import { printMode } from '../../../../src/platform/http/file-routes.js';
import { createFiles } from '../../../../src/platform/http/virtual-files.js';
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
    readArchive: async (_path, onData) => onData(Buffer.alloc(1024)),
  };

  for (const path of ['src', 'out']) {
    const report = new DownloadReport(() => undefined);
    await download({ files, report }, '/sandbox', path, temporaryFolder(t));
    assert.equal(report.isComplete, path === 'out');
  }
});

/** An agent that serves a folder as `/x`. */
function agentWith(folder: string): Transfer['files'] {
  const files = createFiles({ find: () => ['/x', folder], all: () => [] });
  return {
    list: (path) =>
      files.list(path).then(
        (all) => all.map((one) => ({ path: one.path, mode: printMode(one.mode!) })),
        () => null,
      ),
    size: (path) =>
      files.read(path, 0, 0).then(
        ({ size }) => size,
        () => null,
      ),
    read: async (path, _part, onData) => onData((await files.read(path, 0)).data),
    async readArchive(path, onData) {
      for await (const bytes of await archiveOf(files, path)) await onData(bytes);
    },
  };
}

test('repeated names are no loop, but links to outer folders are', async (t) => {
  const [cwd, to] = [temporaryFolder(t), temporaryFolder(t)];
  execSync('mkdir -p 01/01/01/00 a/b; echo > 01/01/01/00/rows; ln -s .. a/b/up; ln -s / out; mkfifo pipe', { cwd });
  const lines: string[] = [];
  const report = new DownloadReport((line) => lines.push(line.replace(`mete: skipped ${to}/`, '')));

  await download({ files: agentWith(cwd), report }, '/x', '', to);
  assert.equal(String(execSync('find . ! -type d', { cwd: to })), './01/01/01/00/rows\n');
  assert.deepEqual(lines, [
    'a/b/up: it is a link to a directory around it',
    'out: it is a link whose target is missing, or outside the sandbox',
    'pipe: it is not a regular file',
  ]);
});

test('an archive that ends early is an error, and none of its names leaves the folder', async (t) => {
  const to = temporaryFolder(t);
  const files: Transfer['files'] = {
    ...agentWith(to),
    readArchive: async (_path, onData) => onData(formatTarHeader({ ...EMPTY_HEADER, name: '../outside' })),
  };

  const report = new DownloadReport(() => undefined);
  await assert.rejects(download({ files, report }, '/x', '', join(to, 'in')), /truncated/);
  assert.deepEqual(readdirSync(to), ['in']);
});

test('files and folders keep their times', async (t) => {
  const [cwd, to] = [temporaryFolder(t), temporaryFolder(t)];
  execSync('mkdir a; touch -d @1700000000.000123 a/b; touch -d @-100 old; touch -d @1600000000.5 a', { cwd });

  await download({ files: agentWith(cwd), report: new DownloadReport(() => undefined) }, '/x', '', to);
  const times = (root: string) =>
    ['a', 'a/b', 'old'].map((name) => statSync(join(root, name), { bigint: true }).mtimeNs / 1000n);
  assert.deepEqual(times(to), times(cwd));
});

for (const [what, setUp, change, left] of [
  ['a folder that vanishes', 'mkdir a; cd a; seq 1100 | xargs touch', 'rm -r a', ['a', 'z']],
  ['a file that is truncated', 'head -c 900000 /dev/zero > a', ': > a', ['z']],
] as const) {
  test(`a download reports ${what}, and goes on`, async (t) => {
    const [cwd, to] = [temporaryFolder(t), temporaryFolder(t)];
    execSync(`echo > z; ${setUp}`, { cwd });
    const agent = agentWith(cwd);
    let pieces = 0;
    const readArchive: typeof agent.readArchive = (path, onData) =>
      agent.readArchive(path, (bytes) => {
        if (++pieces === 2) execSync(change, { cwd });
        return onData(bytes);
      });

    const report = new DownloadReport(() => undefined);
    await download({ files: { ...agent, readArchive }, report }, '/x', '', to);
    assert.deepEqual([readdirSync(to), report.isComplete], [left, false]);
  });
}
