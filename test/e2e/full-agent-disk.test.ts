/** A real agent on a disk without a free byte: first with its reserve, then without. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cannotMount } from '../containers/images/fixtures.js';
import { openGround, waitFor } from './ground.js';

/** The records of so many ends do not fit into the last block of the log. */
const COUNT = 16;

test(
  'an agent with a full disk keeps its tasks and its connection, restarts, and recovers',
  { skip: cannotMount() },
  async (t) => {
    const ground = await openGround();
    const disk = join(ground.directory, 'agent');
    mkdirSync(disk);
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=40m,mode=755', 'none', disk]);
    t.after(() => {
      execFileSync('umount', ['-l', disk]);
      return ground.close();
    });

    const start = async (...args: string[]) => {
      const daemon = ground.start([...args, '--ip', '127.0.0.1']);
      const port = await waitFor(
        args[0],
        () => /http:.*:(\d+)/.exec(daemon.output.stdout)?.[1],
        () => daemon.output.stderr,
      );
      const logs = (text: string) =>
        waitFor(
          text,
          () => daemon.output.stderr.includes(text),
          () => daemon.output.stderr,
        );
      return { ...daemon, port, logs };
    };
    const master = `127.0.0.1:${(await start('master', '--port', '0')).port}`;
    const flags = ['agent', '--master', master, '--work-dir', disk, '--resources', 'cpus:4;mem:2048;disk:20'];
    let agent = await start(...flags, '--port', '0');

    const post = async (path: string, body: object) => {
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`http://${master}${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
      assert.ok(response.ok, await response.text());
    };
    const job = async (name: string) => JSON.parse(await (await fetch(`http://${master}/jobs/${name}`)).text());
    const reach = (name: string, field: string, count: number) =>
      waitFor(
        `${name} ${field}`,
        async () => (await job(name))[field] === count,
        () => agent.output.stderr,
      );
    const fill = () => spawnSync('sh', ['-c', 'cat /dev/zero >> filler'], { cwd: disk });
    const file = (name: string) => join(ground.directory, name);

    const resources = { cpus: 0.05, mem: 16 };
    for (const name of ['first', 'second']) {
      await post(`/jobs/${name}`, { resources, count: COUNT, command: `until [ -e ${file(name)} ]; do sleep 1; done` });
      await reach(name, 'running', COUNT);
    }
    const command = `trap 'touch ${file('killed')}' TERM; sleep 600 & wait`;
    await post('/jobs/web', { resources, restart: 'always', command });
    await reach('web', 'running', 1);

    fill();
    writeFileSync(file('first'), '');
    await reach('first', 'succeeded', COUNT);

    rmSync(join(disk, 'meta/disk-reserve'));
    fill();
    writeFileSync(file('second'), '');
    await agent.logs('the disk is full: status updates wait');

    agent.child.kill('SIGKILL');
    await agent.ended;
    rmSync(join(disk, 'meta/agent.lock'));
    fill();
    agent = await start(...flags, '--port', agent.port);
    await agent.logs('re-registered');
    assert.ok(!existsSync(file('killed')));

    await post('/jobs/new', { resources, command: 'true' });
    await post('/jobs/web/stop', {});
    await waitFor('the kill', () => existsSync(file('killed')));
    assert.ok((await job('second')).succeeded < COUNT, 'results that are not stored are not reported');

    rmSync(join(disk, 'filler'));
    await reach('second', 'succeeded', COUNT);
    await reach('new', 'succeeded', 1);
    assert.equal(agent.child.exitCode, null);
  },
);
