/**
 * `mete agent` in a cgroup v2 that is its own to manage: that of a container, or of a systemd unit. These tests change
 * the root cgroup, so they run only in the virtual machine of `npm run test:cgroup2`.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import { startCluster } from '../../agent/shell/cluster.js';

const skip = process.env['METE_TEST_GUEST'] === undefined && 'only in the virtual machine of npm run test:cgroup2';
const ROOT = '/sys/fs/cgroup';

/** The cgroup of a task. The agent is started in the cgroup `name`, by a shell `script` that gets its command line. */
async function cgroupOfTask(name: string, script: string, ...flags: string[]): Promise<string> {
  writeFileSync(join(ROOT, 'cgroup.subtree_control'), '+cpu +memory');
  mkdirSync(join(ROOT, name));
  const cluster = await startCluster();
  chmodSync(cluster.root, 0o777);
  const places = ['--work-dir', join(cluster.root, 'work'), '--runtime-dir', join(cluster.root, 'run')];
  const where = ['--master', cluster.master.address, '--ip', '127.0.0.1', '--port', '0', '--insecure', ...places];
  const settings = ['--isolation', 'cgroups', '--end-tasks', '--executor-registration-timeout', '10mins', ...flags];
  const command = [process.execPath, 'dist/bin/mete.js', 'agent', ...where, ...settings];
  const agent = spawn('sh', ['-c', `echo $$ > ${ROOT}/${name}/cgroup.procs; ${script}`, 'sh', ...command]);
  let output = '';
  agent.stderr.on('data', (data: Buffer) => (output += data.toString()));
  const exited = once(agent, 'exit');
  const run = async (): Promise<string> => {
    const scheduler = await cluster.addFramework({ user: 'nobody' });
    const file = join(cluster.root, 'cgroup');
    await scheduler.launch([{ taskId: 't' as TaskId, command: { value: `cat /proc/self/cgroup > ${file}` } }]);
    const { state, message } = await scheduler.ended('t');
    assert.equal(state, 'TASK_FINISHED', message);
    return readFileSync(file, 'utf8').trim();
  };
  try {
    return await Promise.race([run(), exited.then(() => assert.fail(output))]);
  } finally {
    agent.kill();
    await exited;
    await cluster.close();
  }
}

test('an agent in the root of a cgroup namespace isolates its tasks', { skip }, async () => {
  const inside = `umount ${ROOT} && mount -t cgroup2 none ${ROOT} && exec "$@"`;
  const script = `exec unshare --cgroup --mount sh -c '${inside}' sh "$@"`;
  assert.match(await cgroupOfTask('container', script), /^0::\/mete\/[^/]+\/[^/]+$/);
});

test('an agent isolates its tasks in its own unit if --cgroups-root is there', { skip }, async () => {
  const found = await cgroupOfTask('root.service', 'exec "$@"', '--cgroups-root', 'root.service/mete');
  assert.match(found, /^0::\/root\.service\/mete\/[^/]+\/[^/]+$/);
});

test('an agent that is not root isolates its tasks in the unit that is delegated to it', { skip }, async () => {
  const delegate = `(cd ${ROOT}/user.service && chown nobody . cgroup.procs cgroup.subtree_control cgroup.threads)`;
  const script = `${delegate}; exec setpriv --reuid=nobody --regid=nogroup --clear-groups "$@"`;
  assert.match(await cgroupOfTask('user.service', script), /^0::\/user\.service\/mete\/[^/]+\/[^/]+$/);
});
