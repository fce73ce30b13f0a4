/** File calls that do not return. A named pipe without a peer blocks them as a silent file server does. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { closeSync, constants, existsSync, mkdtempSync, openSync, readSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { orElse } from '../../../src/base/or-else.js';
import { DiskTimeout, FileThread, isAnyDiskHung } from '../../../src/platform/system/file-thread.js';
import { LineFile } from '../../../src/platform/telemetry/line-file.js';
import { until } from '../../wait.js';

const directory = mkdtempSync(join(tmpdir(), 'mete-file-thread-'));
after(() => rmSync(directory, { recursive: true }));

function makePipe(name) {
  const path = join(directory, name);
  execFileSync('mkfifo', [path]);
  return path;
}

test('calls behind a hung one fail and never run; the thread works again when it returns', async () => {
  const pipe = makePipe('hung');
  const disk = new FileThread(100);
  const paths = ['queued', 'later'].map((name) => join(directory, name));

  const calls = [disk.call('read', pipe), disk.call('makeDirectory', paths[0])];
  await Promise.all(calls.map((call) => assert.rejects(call, DiskTimeout)));
  assert.throws(() => disk.callBlocking('makeDirectory', paths[1]), DiskTimeout);
  assert.equal(isAnyDiskHung(), true);

  await writeFile(pipe, 'late');
  await until(() => !isAnyDiskHung());
  assert.deepEqual(paths.filter(existsSync), []);
  assert.equal(disk.callBlocking('stat', directory).isDirectory, true);
  await assert.rejects(disk.call('stat', paths[0]), { code: 'ENOENT', syscall: 'stat' });
});

test('lines of a log wait while its file takes none, and then arrive once and in order', async () => {
  const pipe = makePipe('log');
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const file = new LineFile(openSync(pipe, 'a'));
  const lines = Array.from({ length: 200 }, (_, i) => `${String(i).padEnd(1000)}\n`);
  for (const line of lines) file.write(line);
  file.close();

  let text = '';
  const buffer = Buffer.alloc(1 << 20);
  await until(() => {
    const count = orElse(() => readSync(reader, buffer), null);
    text += buffer.toString('utf8', 0, count ?? 0);
    return count === 0;
  });
  closeSync(reader);
  assert.equal(text, lines.join(''));
});
