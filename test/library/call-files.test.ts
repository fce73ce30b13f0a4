/** When the files of calls are packed again, and the folder of this machine for which their sandbox stands. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { CallFiles, originOf } from '../../src/library/calls/call-files.js';
import { temporaryFolder } from '../jobs/shell/store/stores.js';
import { until } from '../wait.js';

test('files behind a link stand for the real folder, in which Node finds their modules', (t) => {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'mete-origin-')));
  t.after(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'release'));
  symlinkSync('release', join(folder, 'current'));

  assert.equal(originOf([join(folder, 'current/templates')]), join(folder, 'release'));
  assert.equal(originOf([join(folder, 'missing/templates')]), join(folder, 'missing'));
});

test('each edit before a call is packed, also within one turn; unchanged files are not, and warn once', async (t) => {
  const cwd = temporaryFolder(t);
  execSync(
    "mkdir -p in/deep; echo 1 > in/a; echo 1 > far; ln -s ../far in/b; mkfifo in/pipe; echo '*.log' > .meteignore",
    { cwd },
  );
  const warnings = t.mock.method(process, 'emitWarning', () => undefined);
  let [packed, released] = [0, 0];
  const files = new CallFiles(() => {
    packed++;
    return Promise.resolve({ uris: [], release: () => released++ });
  });

  const steps: [script: string, isPacked: boolean][] = [
    [':', true],
    [':', false],
    ['echo > in/ignored.log', false],
    ['touch -r in/a time; echo 2 > in/a; touch -r time in/a', true],
    ['echo 2 > far', true],
    ['echo > in/deep/new', true],
    ['chmod +x in/a', true],
    ['echo > .meteignore', true],
    ['ln -sf a in/b', true],
    ['rm in/deep/new', true],
    [':', false],
  ];
  const calls = steps.map(([script, isPacked]) => {
    const before = packed;
    execSync(script, { cwd });
    const call = files.share([join(cwd, 'in')], 'function');
    assert.equal(packed > before, isPacked, script);
    return call;
  });

  for (const call of calls) (await call).release();
  await until(() => released === packed - 1);
  assert.equal(warnings.mock.callCount(), 1);
});
