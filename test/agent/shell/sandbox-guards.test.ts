/** Whatever a task does to the modes of its sandbox or volume, other users stay out. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, realpathSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { guardFormerDirectories } from '../../../src/agent/shell/former-guards.js';
import type { RunningAgent } from '../../../src/agent/shell/start-agent.js';
import { loadAddon } from '../../../src/allocator/native/load-addon.js';
import { canSwitchUser, findUser } from '../../../src/containers/launch/users.js';
import { guardGroup, guardRun } from '../../../src/containers/sandbox/guards.js';
import { openVolumes } from '../../../src/containers/sandbox/persistent-volumes.js';
import { createDirectory } from '../../../src/containers/sandbox/sandbox.js';
import { type Owner, restrictDirectory } from '../../../src/platform/storage/directory-access.js';
import type { Resource } from '../../../src/protocol/messages/common.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { defaultExecutorOf, startCluster, type TestCluster, type TestScheduler } from './cluster.js';

const [ALICE, BOB, CAROL] = [61001, 61002, 61003].map((uid) => ({ uid, gid: uid })) as [Owner, Owner, Owner];
const noAcls = process.platform === 'linux' && 'addon' in loadAddon() ? false : 'needs the addon on Linux';

function canRead({ uid, gid }: Owner, directory: string): boolean {
  return spawnSync('cat', [join(directory, 'secret')], { uid, gid, cwd: '/' }).status === 0;
}

/** A directory as a task leaves it after `chmod 777 .`. */
function opened(directory: string, { uid, gid }: Owner): string {
  mkdirSync(directory, { recursive: true });
  writeFileSync(join(directory, 'secret'), '');
  chmodSync(join(directory, 'secret'), 0o644);
  chownSync(directory, uid, gid);
  chmodSync(directory, 0o777);
  return directory;
}

describe('guards of sandboxes', { skip: canSwitchUser() ? false : 'needs root' }, () => {
  let cluster: TestCluster;
  let agent: RunningAgent;
  let scheduler: TestScheduler;

  before(async () => {
    process.umask(0o022);
    cluster = await startCluster();
    chmodSync(cluster.root, 0o755);
    agent = await cluster.addAgent();
    scheduler = await cluster.addFramework({ user: 'nobody' });
  });
  after(() => cluster.close());

  /** Returns the sandbox of the executor. */
  async function finished(taskId: string, executorId = taskId): Promise<string> {
    const { state, message, agentId } = await scheduler.ended(taskId);
    assert.equal(state, 'TASK_FINISHED', message);
    const executors = `slaves/${agentId}/frameworks/${scheduler.frameworkId}/executors`;
    return realpathSync(join(agent.workDir, executors, executorId, 'runs/latest'));
  }

  const OPEN = 'echo x > "$MESOS_SANDBOX/secret" && chmod 777 . secret && ! chmod 777 "${MESOS_SANDBOX%/runs/*}/runs"';

  test('[C99] an archive with the entry ./ does not open the sandbox', async () => {
    const app = opened(join(cluster.root, 'app'), ALICE);
    const archive = join(cluster.root, 'app.tar');
    assert.equal(spawnSync('tar', ['-cf', archive, '-C', app, '.']).status, 0);

    await scheduler.launch([{ taskId: 'archive' as TaskId, command: { value: 'true', uris: [{ value: archive }] } }]);
    const sandbox = await finished('archive');
    assert.equal(canRead(findUser('nobody'), sandbox), true);
    assert.equal(canRead(BOB, sandbox), false);
  });

  test('[C99] a task cannot open its sandbox, not even to its group', { skip: noAcls }, async () => {
    await scheduler.launch([{ taskId: 'chmod' as TaskId, command: { value: OPEN } }]);
    const sandbox = await finished('chmod');
    assert.equal(canRead(findUser('nobody'), sandbox), true);
    assert.equal(canRead(BOB, sandbox), false);
    assert.equal(canRead({ ...BOB, gid: findUser('nobody').gid }, sandbox), false);
  });

  test('a task of a group cannot open its sandbox', async () => {
    const task = { taskId: 'member' as TaskId, command: { value: `${OPEN} && chmod 777 .. ../..` } };
    await scheduler.launchGroup(defaultExecutorOf('group'), [task]);
    const sandbox = join(await finished('member', 'group'), 'tasks/member');
    assert.equal(canRead(findUser('nobody'), sandbox), true);
    assert.equal(canRead(BOB, sandbox), false);
  });

  test('the next user of an executor id cannot read the runs of the former one', () => {
    const [first, second] = ['1', '2'].map((run) => join(cluster.root, 'reused/runs', run)) as [string, string];
    guardRun(cluster.root, first, ALICE);
    opened(first, ALICE);
    guardRun(cluster.root, second, BOB);
    opened(second, BOB);

    assert.equal(canRead(BOB, second), true);
    assert.equal(canRead(BOB, first), false);
    assert.equal(canRead(ALICE, second), false);
  });

  test('a group with images admits the users of all its tasks, and no others', { skip: noAcls }, () => {
    const sandbox = join(cluster.root, 'pod/runs/1');
    guardRun(cluster.root, sandbox, null);
    const a = opened(join(sandbox, 'tasks/a'), ALICE);
    const b = opened(join(sandbox, 'tasks/b'), BOB);
    guardGroup(sandbox);

    assert.deepEqual([canRead(ALICE, a), canRead(BOB, b), canRead(CAROL, a)], [true, true, false]);
  });

  test('a persistent volume is closed to users without a volume of its role, also to its former owner', () => {
    const disk = { persistence: { id: 'db' }, volume: { containerPath: 'data', mode: 'RW' } };
    const volume = { name: 'disk', type: 'SCALAR', scalar: 1, role: 'ads', disk } as Resource;
    const open = (user: Owner): string => {
      const sandbox = join(cluster.root, `of-${user.uid}`);
      createDirectory(sandbox, { ...user, name: '', groups: [], home: '/' });
      return openVolumes(cluster.root, [volume], sandbox)[0]!.path;
    };

    const path = opened(open(ALICE), ALICE);
    assert.deepEqual([canRead(ALICE, path), canRead(BOB, path)], [true, false]);
    open(BOB);
    assert.deepEqual([canRead(ALICE, path), canRead(BOB, path)], [false, true]);
  });

  test('sandboxes and volumes that a former release has left open are closed', async () => {
    const workDir = join(cluster.root, 'former');
    const runs = join(workDir, 'slaves/a/frameworks/f/executors/e/runs');
    const [older, latest] = [opened(join(runs, '1'), BOB), opened(join(runs, '2'), ALICE)];
    symlinkSync('2', join(runs, 'latest'));
    const volume = opened(join(workDir, 'volumes/roles/ads/db'), ALICE);
    const standalone = opened(join(workDir, 'containers/c'), ALICE);
    const { mtimeMs } = statSync(older);
    assert.equal(canRead(CAROL, latest), true);

    await guardFormerDirectories(workDir, (_level, text) => assert.fail(text));
    for (const path of [latest, volume, standalone]) {
      assert.deepEqual([canRead(ALICE, path), canRead(BOB, path)], [true, false], path);
    }
    assert.equal(canRead(ALICE, older), false);
    assert.equal(statSync(older).mtimeMs, mtimeMs, 'its age stays for the garbage collection');
  });

  test('without ACLs only the group of the user is admitted', () => {
    const guard = join(cluster.root, 'plain');
    const sandbox = opened(join(guard, '1'), ALICE);
    restrictDirectory(guard, [ALICE], () => false);

    assert.deepEqual([canRead(ALICE, sandbox), canRead(BOB, sandbox)], [true, false]);
    assert.equal(statSync(guard).uid, 0);
  });
});
