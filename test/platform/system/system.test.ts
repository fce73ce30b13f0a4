/** What differs between platforms. `npm run test:portable` also runs this without /proc. */
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, test } from 'node:test';
import { isAlive, parsePs, PS_ARGUMENTS, readProcess } from '../../../src/platform/system/processes.js';
import { socketPath, systemOutput } from '../../../src/platform/system/system.js';
import { loadUwsLibrary } from '../../../src/platform/transport/load-uws.js';

const ground = mkdtempSync(join(tmpdir(), 'mete-system-'));
after(() => rmSync(ground, { recursive: true }));

test('a socket works in a directory whose path is too long for it', async () => {
  const directory = join(ground, 'd'.repeat(150));
  mkdirSync(directory);
  const [own, other] = [socketPath(directory, 'socket'), socketPath(directory, 'socket')];
  const server = createServer((socket) => socket.end()).listen(own.path);
  await once(server, 'listening');
  own.release();
  await once(connect(other.path).resume(), 'end');
  other.release();
  other.release();
  assert.deepEqual([existsSync(join(directory, 'socket')), existsSync(dirname(other.path))], [true, false]);
  server.close();
});

test('a process is alive until it has exited', async () => {
  const child = spawn('sleep', ['100']);
  const { startTicks } = readProcess(child.pid!)!;
  assert.equal(isAlive(child.pid!, startTicks), true);
  child.kill();
  await once(child, 'exit');
  assert.equal(isAlive(child.pid!, startTicks), false);
});

test('the output of ps is read in the form of macOS', () => {
  const [entry, zombie] = parsePs(
    '  501     1   501 Ss+  10240 125:03.50 Sat Jan  3 00:00:01 1970    \n' +
      '99998   501   501 Z        0   0:00.00 Tue Dec 22 10:00:00 2026\n',
  );
  const ids = { pid: 501, parent: 1, group: 501, session: 501, state: 'S' };
  assert.deepEqual(entry, { ...ids, startTicks: 17_280_100, userSeconds: 7503.5, systemSeconds: 0, rssPages: 2560 });
  assert.equal(zombie?.state, 'Z');
});

const listed = systemOutput('/bin/ps', ...PS_ARGUMENTS);

test('the ps of this machine shows this process', { skip: listed === '' && 'ps does not work here' }, () => {
  const own = parsePs(listed).find(({ pid }) => pid === process.pid);
  assert.deepEqual([own?.parent, own?.group], [process.ppid, readProcess(process.pid)?.group]);
  assert.ok(own!.startTicks > 0);
});

test('on Windows the allocator works, and agents refuse in one line that names WSL', () => {
  const script = join(ground, 'windows.cjs');
  writeFileSync(script, "Object.defineProperty(process, 'platform', { value: 'win32' }); delete process.getuid;");
  const mete = (...args: string[]): [number | null, string] => {
    const words = ['--require', script, 'dist/bin/mete.js', ...args];
    const { status, stderr } = spawnSync(process.execPath, words, { encoding: 'utf8' });
    return [status, stderr];
  };
  for (const command of ['agent', 'up']) {
    const [status, stderr] = mete(command, '--work-dir', join(ground, 'work'), '--port', '0');
    assert.notEqual(status, 0);
    assert.match(stderr, /^mete: .*Windows.*WSL.*\n$/);
  }
  assert.equal(mete('demo', '--agents', '10', '--frameworks', '2')[0], 0);
});

test('an installed uWebSockets.js is preferred, and is not replaced if it does not load', () => {
  const load = (name: string, code: string): string => {
    const folder = join(ground, name, 'node_modules', 'uWebSockets.js');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'package.json'), '{"version":"20.52.0","main":"uws.js"}');
    writeFileSync(join(folder, 'uws.js'), code);
    const found = loadUwsLibrary(join(dirname(folder), 'mete'));
    return 'origin' in found ? found.origin : found.reasons.join();
  };
  assert.match(load('good', 'exports.App = () => 0;'), /^uWebSockets\.js 20\.52\.0 in .*good/);
  assert.match(
    load('bad', "throw new Error('no binary\\nmore');"),
    /bad.* does not load: no binary,to install the original for Node/,
  );
});
