/** The default runtime directory of an agent, and its validation. */
import assert from 'node:assert/strict';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { defaultRuntimeDir, prepareRuntimeDir } from '../../../src/agent/shell/runtime-dir.js';
import { MeteError } from '../../../src/base/errors.js';

function directoryFor(t: TestContext): string {
  const directory = mkdtempSync(join(tmpdir(), 'mete-runtime-test-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  return directory;
}

test('[C5] it is below /var/run if that is writable, else below the temporary directory', (t) => {
  const directory = directoryFor(t);
  assert.equal(defaultRuntimeDir(directory), join(directory, 'mete'));
  assert.equal(dirname(defaultRuntimeDir(join(directory, 'missing'))), tmpdir());
});

test('[C5] each agent has its own subdirectory, writable only by its user', (t) => {
  const directory = join(directoryFor(t), 'run', 'mete');
  const [a, b] = ['/var/lib/a', '/var/lib/b'].map((workDir) => prepareRuntimeDir(directory, workDir));
  assert.notEqual(a, b);
  assert.deepEqual(
    [a, b].map((path) => dirname(path!)),
    [directory, directory],
  );
  assert.equal(prepareRuntimeDir(directory, '/var/lib/a'), a);
  assert.equal(statSync(directory).mode & 0o022, 0);
});

test('[C5] a directory writable by others, or a path that is none, is an error with a hint', (t) => {
  const directory = directoryFor(t);
  const open = join(directory, 'open');
  mkdirSync(open);
  chmodSync(open, 0o1777);
  const file = join(directory, 'file');
  writeFileSync(file, '');
  const cases: [string, RegExp][] = [
    [open, /it is writable by other users/],
    [file, /it cannot be used: .*EEXIST/],
    [join(file, 'below'), /it cannot be used: .*ENOTDIR/],
  ];
  if (process.getuid?.() === 0) {
    const foreign = join(directory, 'foreign');
    mkdirSync(foreign);
    chownSync(foreign, 1234, 1234);
    cases.push([foreign, /it is owned by another user \(1234\)/]);
  }
  for (const [path, reason] of cases) {
    assert.throws(
      () => prepareRuntimeDir(path, '/work'),
      (error: Error) => {
        assert.ok(error instanceof MeteError && error.field === 'runtime directory');
        assert.match(error.message, reason);
        return error.message.includes(path) && error.message.includes('--runtime-dir=/var/run/mete');
      },
    );
  }
});
