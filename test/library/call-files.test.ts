/** When the files of calls are packed again, and the folder of this machine for which their sandbox stands. */
import assert from 'node:assert/strict';
import { execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { nativeFiles } from '../../src/containers/folders/native-files.js';
import { ChangeWatch } from '../../src/framework/task/shell/change-watch.js';
import { partsOf } from '../../src/framework/task/shell/content-parts.js';
import { originOf, pathsFile } from '../../src/framework/modules/shell/sent-files.js';
import { CallFiles, sentFiles } from '../../src/library/calls/call-files.js';
import { temporaryFolder } from '../jobs/shell/store/stores.js';
import fc from '../property.js';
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
    return Promise.resolve({ uris: [{ value: String(packed) }], release: () => released++ });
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
  const calls = steps.map(([script]) => {
    execSync(script, { cwd });
    return files.share([join(cwd, 'in')], 'function');
  });

  let version = 0;
  for (const [i, [script, isPacked]] of steps.entries()) {
    const shared = await calls[i];
    if (isPacked) version++;
    assert.deepEqual(shared.uris, [{ value: String(version) }], script);
    shared.release();
  }
  await until(() => released === packed - 1);
  assert.equal(warnings.mock.callCount(), 1);
});

test('the versions of a sweep are packed one at a time, also after one has failed', async (t) => {
  const path = join(temporaryFolder(t), 'config');
  const events: string[] = [];
  const files = new CallFiles(async (entries) => {
    const { bytes } = entries[0];
    events.push(`start ${bytes}`);
    await new Promise(setImmediate);

    events.push(`end ${bytes}`);
    if (bytes === 2) throw new Error('no room');
    return { uris: [], release: () => undefined };
  });

  const calls = ['a', 'ab', 'abc'].map((text) => {
    writeFileSync(path, text);
    return files.share([path], 'command');
  });

  const statuses = (await Promise.allSettled(calls)).map(({ status }) => status);
  assert.deepEqual(statuses, ['fulfilled', 'rejected', 'fulfilled']);
  assert.deepEqual(events, ['start 1', 'end 1', 'start 2', 'end 2', 'start 3', 'end 3']);
});

/** Packs in a later turn. The URI of a call is its archive. */
function packingLater(): CallFiles {
  return new CallFiles(async (entries) => {
    await Promise.resolve();
    return { uris: [{ value: Buffer.concat([...partsOf(entries)]).toString('latin1') }], release: () => undefined };
  });
}

const EDITS = [
  'echo N > top/in/deep/a',
  'echo N >> hard',
  'echo N > new; mv new top/in/deep/a',
  'echo N > new; mv new far',
  'touch top/in/deep/N',
  'rm -f top/in/deep/a',
  'chmod 700 top/in/deep',
  'echo a > top/in/deep/.meteignore',
  'echo b > .meteignore',
  'mv top N; cp -a N top; echo N > top/in/deep/b',
];

async function playEdits(t: TestContext) {
  // Files that have just changed are not watched.
  const { now } = Date;
  t.mock.method(Date, 'now', () => now() + 60_000);
  const steps = fc.array(fc.tuple(fc.constantFrom(...EDITS), fc.constantFrom(1, 2, 4, 4)), { minLength: 8 });

  for (const play of await fc.sample(steps, { numRuns: 5 })) {
    const cwd = temporaryFolder(t);
    execSync('mkdir -p top/in/deep; touch far hard; cd top/in/deep; ln ../../../hard b; ln -s ../../../far c', { cwd });
    const paths = [join(cwd, 'top/in')];
    const files = packingLater();
    t.after(() => files.close());

    const calls = play.flatMap(([edit, count], i) => {
      execSync(`sleep 0.02; ${edit.replaceAll('N', String(i))}`, { cwd });
      const expected = Buffer.concat([...partsOf([...sentFiles(paths), ...pathsFile(paths)])]).toString('latin1');
      return Array.from({ length: count }, () => ({ edit, expected, shared: files.share(paths, 'function') }));
    });
    for (const { edit, expected, shared } of calls) assert.ok((await shared).uris[0]!.value === expected, edit);
  }
}

test('in any sequence of edits and calls, a call has the files that a fresh listing had at its time', playEdits);

const skip = nativeFiles().openWatch === undefined && 'it needs the addon on Linux';

test('without fanotify, as in a container, inotify reports the edits', { skip }, async (t) => {
  const calls = nativeFiles() as Required<ReturnType<typeof nativeFiles>>;
  t.mock.method(calls, 'openWatch', () => -1);
  const opened = t.mock.method(calls, 'openInotify');

  await playEdits(t);
  assert.ok(opened.mock.calls.some(({ result }) => result! >= 0));
});

test('the watches of inotify stay within a tenth of the quota of the user', { skip }, (t) => {
  const calls = nativeFiles() as Required<ReturnType<typeof nativeFiles>>;
  t.mock.method(calls, 'openWatch', () => -1);
  const quota = Number(readFileSync('/proc/sys/fs/inotify/max_user_watches', 'utf8'));
  const paths = Array<string>(Math.ceil(quota * 0.06)).fill(temporaryFolder(t));

  const first = ChangeWatch.open(paths);
  assert.deepEqual([first !== null, ChangeWatch.open(paths)], [true, null]);

  first!.close();
  ChangeWatch.open(paths)!.close();
});

test('a call is rejected if a large file changes before it is packed', async (t) => {
  const path = join(temporaryFolder(t), 'model');
  execSync(`truncate -s 65M ${path}`);
  const { now } = Date;
  t.mock.method(Date, 'now', () => now() + 60_000);

  const shared = packingLater().share([path], 'function');
  writeFileSync(path, 'other');
  await assert.rejects(shared, { value: path, reason: /changed after the call/ });
});

test('each call of a sweep has its own value, in a small tree and in a large one', async (t) => {
  for (const size of ['1K', '9M']) {
    const cwd = temporaryFolder(t);
    execSync(`truncate -s ${size} model`, { cwd });
    const files = packingLater();
    t.after(() => files.close());

    const calls = ['1', '2', '3'].map(async (value) => {
      writeFileSync(join(cwd, 'settings'), `value=${value}`.padEnd(1000));
      const { uris } = await files.share([cwd], 'function');
      return /value=(\d)/.exec(uris[0]!.value)?.[1];
    });
    assert.deepEqual(await Promise.all(calls), ['1', '2', '3']);
  }
});
