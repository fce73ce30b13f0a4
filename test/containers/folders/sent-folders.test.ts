/** Downloads, volumes, removals and the bound on the disk, while copies of sent files are reused. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { test } from 'node:test';
import { nativeFiles } from '../../../src/containers/folders/native-files.js';
import { STAMP_LENGTH, TreeChanges } from '../../../src/containers/folders/tree-changes.js';
import { TreeLayout } from '../../../src/containers/folders/tree-layout.js';
import { linkVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';
import { AgentFolders, describeTree, onDisk } from './agent-folders.js';

async function namesOf(agent: AgentFolders, sandbox: string): Promise<string> {
  return (await agent.filesOf(sandbox).list('/x')).map(({ path }) => path.slice(3)).join(' ');
}

test('an ended sandbox stores only its changes, and a watched copy is not scanned', async (t) => {
  const native = nativeFiles();
  let stamped = 0;
  let isWatched = false;
  const calls: typeof native = {
    ...native,
    stampFiles: (root, paths, stamps) => {
      stamped += stamps.length / STAMP_LENGTH;
      return native.stampFiles?.(root, paths, stamps) ?? -1;
    },
    readWatch: (watch, keys) => {
      isWatched = true;
      return native.readWatch!(watch, keys);
    },
  };
  const agent = new AgentFolders(t, { calls });
  for (let i = 0; i < 2; i++) await agent.run();
  const sandbox = await agent.run('cat d/b >> a');
  stamped = 0;
  await agent.run();

  assert.deepEqual([fs.readdirSync(sandbox).sort(), agent.unpacked], [['.mete-sent', 'a'], 2]);
  if (isWatched) assert.equal(stamped, 2);
  else t.skip('fanotify is not available here');
});

test('a download keeps its bytes while the copy passes to a task that writes to it', async (t) => {
  const agent = new AgentFolders(t);
  for (let i = 0; i < 5; i++) {
    const sandbox = await agent.run(`echo ${i} > new`);
    const left = await onDisk(sandbox);
    const file = await agent.filesOf(sandbox).open('/x/d/b');
    const reads = Array.from({ length: 4 }, () => describeTree(agent.filesOf(sandbox)));
    await agent.run('echo other > d/b; rm -r a d/e');

    assert.equal(await file.readFile('utf8'), 'sent\n');
    await file.close();
    for (const read of await Promise.all(reads)) assert.deepEqual(read, left);
  }
});

test('a volume in the place of a sent folder keeps its data, and is not readable after the task', async (t) => {
  const agent = new AgentFolders(t, { maxBytes: 0 });
  const path = temporaryFolder(t);
  let sandbox = '';
  for (let i = 0; i < 4; i++) {
    sandbox = await agent.start();
    linkVolumes([{ path, containerPath: 'd', mode: 'RW' }], sandbox);
    await agent.finish(sandbox, `echo ${i} >> d/b`);
  }
  await agent.run(':', 'other');

  assert.deepEqual([fs.readdirSync(path), fs.readFileSync(join(path, 'b'), 'utf8')], [['b'], '0\n1\n2\n3\n']);
  await assert.rejects(agent.filesOf(sandbox).read('/x/d/b', 0), { status: 400 });
});

test('copies count once; beyond the bound the oldest files go, also after a restart, and changes stay', async (t) => {
  const agent = new AgentFolders(t, { maxBytes: 25 * 4096 });
  const running = await agent.start('running');
  const wave = await Promise.all([agent.start(), agent.start(), agent.start()]);
  for (const sandbox of wave) await agent.finish(sandbox, 'echo mine > a');
  await agent.run(':', 'second');
  await agent.restart();
  for (const sandbox of wave) assert.equal(await namesOf(agent, sandbox), 'a d to');

  const single = await agent.run('touch new', null);
  for (const key of ['third', 'fourth']) await agent.run(':', key);
  assert.equal(await namesOf(agent, wave[0]), '.mete-removed a');
  assert.equal(await namesOf(agent, single), '.mete-removed new');
  assert.equal(await namesOf(agent, running), 'a d to');
});

test('after an eviction, sent folders have the mark, and those of the task do not', async (t) => {
  const agent = new AgentFolders(t, { maxBytes: 0 });
  const files = agent.filesOf(await agent.run('mkdir out; touch out/new d/new'));
  await agent.run(':', 'other');

  assert.equal((await files.read('/x/d/.mete-removed', 0)).size, 0);
  await assert.rejects(files.read('/x/out/.mete-removed', 0), { status: 404 });
});

test('a sandbox that is removed gives no copy away, and originals expire with their sandboxes', async (t) => {
  const agent = new AgentFolders(t);
  const forgotten = await agent.run();
  await agent.folders.forget(forgotten);
  fs.rmSync(await agent.run(), { recursive: true });
  assert.deepEqual(await onDisk(await agent.run()), await onDisk(forgotten));

  await agent.folders.expire(Infinity);
  assert.deepEqual(fs.readdirSync(join(agent.options.workDir, 'folders')), ['evicted']);
});

test('a task with very many results keeps them, and the next one gets a new copy', async (t) => {
  const agent = new AgentFolders(t);
  const sandbox = await agent.run('mkdir new; cd new; seq 1100 | xargs touch');
  assert.equal(await namesOf(agent, await agent.run()), 'a d to');
  await agent.restart();

  assert.deepEqual(fs.readdirSync(sandbox).sort(), ['.mete-sent', 'new']);
  assert.equal(fs.readdirSync(join(sandbox, 'new')).length, 1100);
});

test('an invalid record is a file like any other', async (t) => {
  const agent = new AgentFolders(t);
  const sandbox = await agent.start();
  for (const text of [
    '',
    'null',
    '{"format":1',
    '{"format":1,"original":"..","hidden":[]}',
    '{"format":1,"original":"a"}',
  ]) {
    fs.writeFileSync(join(sandbox, '.mete-sent'), text);
    assert.equal(await namesOf(agent, sandbox), '.mete-sent a d to');
  }
});

test('a folder that is later made in the place of a sent link shows nothing of its target', async (t) => {
  const agent = new AgentFolders(t);
  const sandbox = await agent.run();
  await agent.run();
  fs.mkdirSync(join(sandbox, 'to'));

  assert.deepEqual(await agent.filesOf(sandbox).list('/x/to'), []);
  await assert.rejects(agent.filesOf(sandbox).read('/x/to/c', 0), { status: 404 });
});

test('a scan finds a chmod that lowers the mode by as much as it raises the ctime', async (t) => {
  const root = temporaryFolder(t);
  fs.writeFileSync(join(root, 'a'), '');
  const changes = new TreeChanges(await TreeLayout.read(root, []), {});

  const { lstatSync } = fs;
  const mocked = t.mock.method(fs, 'lstatSync', (path: string) => {
    const found = lstatSync(path);
    return Object.assign(found, { ctimeMs: 1e6 - found.mode });
  });
  syncBuiltinESMExports();
  try {
    await changes.reset(root, [''], [], false);
    fs.chmodSync(join(root, 'a'), 0o400);
    assert.deepEqual([...(await changes.find(root))], ['/a']);
  } finally {
    mocked.mock.restore();
    syncBuiltinESMExports();
  }
});

test('a daemon of an ended task cannot write to the next one', { skip: process.platform !== 'linux' }, async (t) => {
  const agent = new AgentFolders(t);
  for (const [start, write] of [
    [':', 'echo late >> d/b'],
    ['cd d', 'echo late > new'],
    ['exec 3>> d/b; cd /', 'echo late >&3'],
  ]) {
    const sandbox = await agent.start();
    const daemon = spawn('sh', ['-c', `${start}; echo; read go; ${write}`], { cwd: sandbox });
    t.after(() => daemon.kill());
    await once(daemon.stdout, 'data');
    await agent.finish(sandbox, 'echo mine > a');

    const next = await agent.start();
    const fresh = await onDisk(next);
    daemon.stdin.end('\n');
    await once(daemon, 'exit');
    assert.deepEqual(await onDisk(next), fresh);
    assert.equal(String((await agent.filesOf(sandbox).read('/x/a', 0)).data), 'mine\n');
    await agent.finish(next);
  }
});
