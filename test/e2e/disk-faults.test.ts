/** A real cluster with a shared folder that hangs, and with an agent whose disk fills up. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { openGround, waitFor } from './ground.js';

const canMount = fs.existsSync('/dev/fuse') && spawnSync('unshare', ['-m', 'true']).status === 0;

/** Starts a master or an agent with mounts of its own, after the shell command `prepare`. */
async function startDaemon(ground, args, prepare = 'true') {
  const through = ['unshare', '-m', 'sh', '-c', `${prepare} && exec "$@"`, 'sh'];
  const { child, output } = ground.start([...args, '--ip', '127.0.0.1', '--port', '0'], { through });
  const address = await waitFor(
    args[0],
    () => /http:\/\/([\d.:]+)/.exec(output.stdout)?.[1],
    () => output.stderr,
  );

  const request = (path, options) => fetch(`http://${address}${path}`, options);
  const text = async (path) => (await request(path)).text();
  const metric = (line) => waitFor(line, async () => (await text('/metrics')).includes(`\n${line}\n`));
  const enter = (command, stdin = 'ignore') =>
    execFileSync('nsenter', ['-m', '-t', String(child.pid), ...command], { stdio: [stdin, 'ignore', 'pipe'] });
  return { child, output, address, request, text, metric, enter };
}

/** Covers a folder with a FUSE mount that nothing serves, until the result is called. */
function hang(daemon, folder) {
  const device = fs.openSync('/dev/fuse', 'r+');
  daemon.enter(['mount', '-ic', '-t', 'fuse', '-o', 'fd=0,rootmode=40000,user_id=0,group_id=0', 'x', folder], device);
  return () => {
    daemon.enter(['umount', '-icl', folder]);
    fs.closeSync(device);
  };
}

describe('disks', { skip: !canMount && 'it needs FUSE and a mount namespace', concurrency: true }, () => {
  test('master and agent keep working while a shared folder hangs, and lose no record', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const mete = (line) => ground.succeed(line.split(' '));
    const shared = join(ground.directory, 'shared');
    fs.mkdirSync(shared);
    fs.writeFileSync(join(shared, 'whitelist'), '*');
    fs.writeFileSync(join(shared, 'config'), '{}');

    const names = ['history-dir', 'store', 'whitelist', 'config', 'audit-log', 'log-file'];
    const flags = names.flatMap((name) => [`--${name}`, join(shared, name)]);
    const master = await startDaemon(ground, ['master', '--work-dir', join(ground.directory, 'master'), ...flags]);
    ground.clientEnvironment['METE_MASTER'] = master.address;
    const place = ['--master', master.address, '--work-dir', join(ground.directory, 'agent')];
    const agent = await startDaemon(ground, ['agent', ...place, '--secret-dir', shared]);
    hang(agent, shared);
    await mete('run -d --name before -- true');
    await mete('wait before');

    // A query needs the disk only for records whose write has ended. The next write begins after that.
    const isWritten = (text, name) =>
      spawnSync('grep', ['-rq', `--include=${name}`, '--exclude-dir=notes', text, shared]).status === 0;
    for (const job of ['archived', 'follower']) {
      await mete(`run -d --name ${job} -- true`);
      await mete(`wait ${job}`);
      await mete(`delete ${job}`);
      await waitFor(`the records of ${job}`, () => isWritten(job, '*.jobs') && isWritten(job, '*.tasks'));
    }

    const release = hang(master, shared);
    const body = JSON.stringify({ parts: [[`sha256:${'0'.repeat(64)}`, 1]] });
    const paths = ['/history/jobs', '/history/tasks', '/files/read?path=/master/log&offset=0'];
    const requests = Array.from({ length: 5 }).flatMap(() => [
      master.request('/store/missing', { method: 'POST', body }),
      ...paths.map((path) => master.request(path)),
    ]);
    master.child.kill('SIGHUP');
    await mete('delete before');
    const withSecret = await ground.run('run --secret KEY=key -- true'.split(' '));
    assert.match(withSecret.stderr, /does not respond/);
    await mete('run -d --name during -- true');
    await mete('wait during');

    for (const { status, url } of await Promise.all(requests)) assert.equal(status, 503, url);
    await master.metric('mete_file_system_hung 1');

    release();
    await master.metric('mete_file_system_hung 0');
    await waitFor('the record of the job', () => isWritten('before', '*.jobs'));
    await waitFor('the record of the task', () => isWritten('during', '*.tasks'));
    await waitFor('the audit entry', () => isWritten('before.*REMOVE_JOB', 'audit-log'));

    agent.child.kill('SIGTERM');
    await waitFor('the exit despite a hung call', () => agent.child.signalCode === 'SIGKILL');
  });

  test('a master on a full disk refuses new jobs, stores other changes, and takes jobs again with space', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const mete = (line) => ground.run(line.split(' '));
    const disk = join(ground.directory, 'master');
    fs.mkdirSync(disk);

    const mount = `mount -t tmpfs -o size=20m,mode=755 none '${disk}'`;
    const master = await startDaemon(ground, ['master', '--work-dir', disk], mount);
    ground.clientEnvironment['METE_MASTER'] = master.address;
    const fill = () => master.enter(['sh', '-c', `cat /dev/zero >> '${disk}/filler'; true`]);
    assert.equal((await mete('run --restart always --name old -- true')).code, 0);

    fill();
    await master.metric('mete_registry_full 1');
    assert.match((await mete('run --restart always --name new -- true')).stderr, /disk of the master's .* is full/);
    assert.equal((await mete('stop old')).code, 0);

    // Without its reserve, the master lets a change wait.
    master.enter(['rm', join(disk, 'registry/disk-reserve')]);
    fill();
    const weight = mete('weight set ads 2');
    const queued = async () => JSON.parse(await master.text('/metrics/snapshot'))['registrar/queued_operations'];
    await waitFor('the change to wait', async () => (await queued()) > 0);
    assert.match((await mete('jobs')).stdout, /old/);

    master.enter(['rm', join(disk, 'filler')]);
    assert.equal((await weight).code, 0);
    await master.metric('mete_registry_full 0');
    assert.equal((await mete('run --restart always --name new -- true')).code, 0);
  });

  test('an agent with a nearly full disk keeps its tasks, says so, and gets new ones when it has space', async (t) => {
    const ground = await openGround();
    t.after(() => ground.close());
    const mete = (line) => ground.succeed(line.split(' '));
    const disk = join(ground.directory, 'agent');
    fs.mkdirSync(disk);

    const master = await startDaemon(ground, ['master']);
    ground.clientEnvironment['METE_MASTER'] = master.address;
    const flags = ['--master', master.address, '--work-dir', disk, '--resources', 'cpus:4;mem:2048'];
    const mount = `mount -t tmpfs -o size=40m,mode=755 none '${disk}'`;
    const agent = await startDaemon(ground, ['agent', ...flags, '--min-free-disk', '20MB'], mount);
    const states = async () => JSON.parse(await master.text('/tasks')).tasks.map(({ state }) => state);
    await mete('run -d --name old -- sleep 600');
    await waitFor('the first task', async () => (await states())[0] === 'TASK_RUNNING');

    agent.enter(['fallocate', '-l', '30M', join(disk, 'filler')]);
    await agent.metric('mete_agent_disk_pressure 1');
    await waitFor('the state', async () => (await mete('agents')).includes('disk-full'));
    await mete('run -d --name new -- true');
    assert.match(await mete('why new'), /nearly full disk/);
    assert.deepEqual(await states(), ['TASK_RUNNING']);

    agent.enter(['rm', join(disk, 'filler')]);
    await mete('wait new');
    assert.deepEqual((await states()).sort(), ['TASK_FINISHED', 'TASK_RUNNING']);
    await mete('stop old');
  });
});
