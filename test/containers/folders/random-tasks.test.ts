/** Whatever tasks do, each starts with the sent files, and its sandbox goes on showing what it has left. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import { nativeFiles } from '../../../src/containers/folders/native-files.js';
import { canSwitchUser, findUser } from '../../../src/containers/launch/users.js';
import { temporaryFolder } from '../../jobs/shell/store/stores.js';
import fc from '../../property.js';
import { AgentFolders, describeTree, onDisk } from './agent-folders.js';

const name = fc.constantFrom('a', 'd', 'd/b', 'd/e', 'd/e/c', 'd/empty', 'd/caf*', 'to', 'new', 'd/e/new');
const action = fc.constantFrom(
  'echo more >> X',
  'rm -rf X',
  'mv X Y',
  'mv X aside; mv aside X',
  'mv X aside; mkdir X; echo other > X/c',
  'rm -rf X; mkdir X',
  'rm -rf X; ln -s "$PWD"/Y X',
  'ln -s Y X',
  'ln X Y',
  'ln X hard && echo through > hard; rm -f hard',
  'touch -r X time; echo SENT > X; touch -r time X; rm time',
  'chmod 711 X',
  'touch X',
  'mkfifo d/pipe',
);
const step = fc.tuple(action, name, name).map(([text, x, y]) => text.replaceAll('X', x).replaceAll('Y', y));
const scripts = fc.array(step, { maxLength: 3 }).map((steps) => steps.join('\n'));

async function play(agent: AgentFolders, tasks: number): Promise<void> {
  const sent = await onDisk(await agent.run());
  const left = new Map<string, string[]>();
  let former = '';
  for (const script of await fc.sample(scripts, { numRuns: tasks })) {
    const sandbox = await agent.start();
    assert.deepEqual(await onDisk(sandbox), sent, `after: ${former}`);
    left.set(sandbox, [script, ...(await onDisk(await agent.finish(sandbox, script)))]);
    former = script;
  }
  assert.equal(agent.unpacked, 2);

  await agent.restart();
  for (const [sandbox, lines] of left)
    assert.deepEqual([lines[0], ...(await describeTree(agent.filesOf(sandbox)))], lines);
}

test('with the calls of this machine', (t) => play(new AgentFolders(t), 150));
test('without fanotify', (t) => play(new AgentFolders(t, { calls: { ...nativeFiles(), openWatch: () => -1 } }), 40));
test('with lost events', (t) => play(new AgentFolders(t, { calls: { ...nativeFiles(), readWatch: () => -1 } }), 10));
test('without the addon', (t) => play(new AgentFolders(t, { calls: {} }), 40));

test('as a task user', { skip: !canSwitchUser() && 'it needs root' }, async (t) => {
  const agent = new AgentFolders(t);
  agent.user = findUser('nobody');
  await play(agent, 20);
});

/** An agent on the file system that a script mounts at `m`; null if that fails. */
function agentOn(t: TestContext, script: string, calls = nativeFiles()): AgentFolders | null {
  let cwd = '';
  t.after(() => void spawnSync('umount', ['-l', `${cwd}/m`]));
  cwd = temporaryFolder(t);
  const isMounted = spawnSync('sh', ['-ec', `mkdir m; ${script}`], { cwd }).status === 0;
  return isMounted ? new AgentFolders(t, { workDir: `${cwd}/m`, calls }) : null;
}

test('with a work directory on an overlay', async (t) => {
  const agent = agentOn(t, 'mkdir l u w; mount -t overlay overlay -o lowerdir=l,upperdir=u,workdir=w m');
  if (agent === null) return t.skip('it needs the right to mount an overlay');
  await play(agent, 20);
});

const MAPPED_WRITE = `python3 -c "import mmap; f = open('d/b', 'r+b'); m = mmap.mmap(f.fileno(), 0); m[0] += 1"`;

for (const [how, calls] of Object.entries({
  'with the calls of this machine': nativeFiles(),
  'with lost events': { ...nativeFiles(), readWatch: () => -1 },
  'without the addon': {},
})) {
  test(`on tmpfs, a write through mmap stays with its task, ${how}`, async (t) => {
    const agent = agentOn(t, 'command -v python3; mount -t tmpfs tmpfs m', calls);
    if (agent === null) return t.skip('it needs python3, and the right to mount');

    const sandboxes: string[] = [];
    for (let i = 0; i < 5; i++) sandboxes.push(await agent.run(MAPPED_WRITE));
    for (const sandbox of sandboxes)
      assert.equal(String((await agent.filesOf(sandbox).read('/x/d/b', 0)).data), 'tent\n');
  });
}

test('with reflinks, which also give concurrent tasks their copies', async (t) => {
  const agent = agentOn(t, 'truncate -s 320M disk; mkfs.xfs -q -m reflink=1 disk; mount -o loop disk m');
  if (agent === null) return t.skip('it needs mkfs.xfs, and the right to mount');
  await play(agent, 20);

  const sent = await onDisk(await agent.start());
  for (let i = 0; i < 3; i++) assert.deepEqual(await onDisk(await agent.start()), sent);
  assert.equal(agent.unpacked, 4);
});
