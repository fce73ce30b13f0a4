/** Services outlive their authors: a colleague ships the next version, with the ACL `manage_jobs`. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ground, openGround, waitFor } from './ground.js';
import { type Person, SECURED } from './setups.js';

const SERVICE = { role: 'ads', restart: 'always', shutdownDelay: '0s', resources: { cpus: 0.1, mem: 32 } };

describe('a team of alice and bob', { skip: SECURED.missing }, () => {
  let ground: Ground;
  let cluster: Cluster;
  const start = async (masterFlags: readonly string[] = []): Promise<void> => {
    ground = await openGround();
    const [acls, workDir, audit] = ['team.json', 'master', 'audit'].map((name) => join(ground.directory, name));
    const example = readFileSync(new URL('../../docs/examples/acls.json', import.meta.url), 'utf8');
    writeFileSync(
      acls!,
      example
        .replaceAll('["alice"]', '["alice", "bob"]')
        .replace(
          /"register_agents".*\n/,
          '"register_agents": [{"principals": {"type": "ANY"}, "agents": {"type": "ANY"}}],',
        ),
    );
    cluster = await startCluster(ground, PORTABLE, {
      setup: SECURED,
      agents: 1,
      resources: 'cpus:4;mem:2048;disk:100;ports:[31000-31009]',
      masterFlags: ['--acls', acls!, '--work-dir', workDir!, '--audit-log', audit!, ...masterFlags],
    });
  };
  before(() => start());
  after(() => ground.close());

  const apply = async (person: Person, jobs: readonly object[], more = {}): Promise<string> => {
    const response = await cluster.request(person, '/apply', { jobs, ...more });
    return `${response.status} ${await response.text()}`;
  };
  const jobWhen = (name: string, holds: (job: JobView) => boolean): Promise<JobView> => {
    const look = (): Promise<JobView | null> => cluster.ask<JobView>(`/jobs/${name}`).catch(() => null);
    return waitFor(`job ${name}`, () => look().then((job) => job !== null && holds(job) && job), look);
  };
  const taskOf = ({ instances }: JobView): string | null | undefined => instances[0]?.task_id;
  const activeTasks = async (): Promise<string[]> =>
    (await cluster.state()).frameworks.flatMap(({ tasks }) => tasks.map(({ id }) => id));

  test('an instance serves on through a takeover and a failover, until its update', async () => {
    const shop = { ...SERVICE, name: 'shop', command: 'exec sleep 600', ports: ['http'] };
    assert.match(await apply('alice', [shop]), /^200/);
    const first = taskOf(await jobWhen('shop', ({ healthy }) => healthy === 1));

    assert.match(await apply('ops', [shop]), /^409 job shop belongs to another principal/);
    assert.match(await apply('bob', [shop], { dry_run: true }), /"action":"change".*"takes_over":true/);
    assert.match(await apply('bob', [shop], { versions: { shop: 99 } }), /^409 job shop has changed/);
    assert.equal((await jobWhen('shop', () => true)).principal, 'alice');

    assert.match(await apply('bob', [shop]), /^200/);
    assert.match(await (await cluster.request('bob', '/services/shop')).text(), new RegExp(first!));
    await cluster.restartMaster();
    const taken = await jobWhen('shop', ({ running }) => running === 1);
    assert.deepEqual([taken.principal, taskOf(taken)], ['bob', first]);

    assert.match(await apply('bob', [{ ...shop, command: 'exec sleep 601' }]), /^200/);
    await waitFor('the former task to end', async () => !(await activeTasks()).includes(first!));
    await jobWhen('shop', (job) => job.state === 'RUNNING' && job.healthy === 1 && taskOf(job) !== first);
    assert.match(readFileSync(join(ground.directory, 'audit'), 'utf8'), /"takesOver":{"shop":"alice"}/);

    const deployers = async () => (await jobWhen('shop', () => true)).versions!.map(({ deployed_by: by }) => by);
    assert.deepEqual(await deployers(), ['bob', 'alice']);
    assert.ok((await cluster.request('ops', '/jobs/shop/rollback', {})).ok);
    assert.deepEqual(await deployers(), ['ops', 'bob']);
  });

  test('a database keeps its volume, and its next version has the uid of who submitted it', async () => {
    const command = 'umask 077; mkdir -p data/a; id -u >> data/a/rows; cat data/a/rows; exec sleep 600';
    const db = { ...SERVICE, name: 'db', command, volume: { path: 'data', size: '1MB' } };
    const rowsOf = async (person: Person): Promise<string[]> =>
      (await ground.run(['logs', '--master', cluster.master, 'db'], cluster.site.as(person))).stdout.match(/\d+/g) ??
      [];
    assert.match(await apply('alice', [db]), /^200/);
    await waitFor('the first row', async () => (await rowsOf('alice')).length === 1);

    assert.match(await apply('bob', [{ ...db, env: { VERSION: '2' } }]), /^200/);
    await waitFor('the rows of two users', async () => new Set(await rowsOf('bob')).size === 2);
  });

  test('read_jobs shows a colleague the output, tasks and history of a role; without it, commands name the ACL', async () => {
    const asBob = (command: string, ...words: string[]) =>
      ground.run([command, '--master', cluster.master, ...words], cluster.site.as('bob'));
    const once = { role: 'ads', command: 'echo the result', resources: { cpus: 0.1, mem: 32 } };
    const jobs = [
      { ...once, name: 'report' },
      { ...once, name: 'secret', role: 'ads/own' },
      { ...once, name: 'secrets', role: 'ads/own', count: 2 },
    ];
    const path = join(ground.directory, 'team.json');
    const acls = JSON.parse(readFileSync(path, 'utf8')) as object;
    const readJobs = [{ principals: { values: ['bob'] }, roles: { values: ['ads'] } }];
    writeFileSync(path, JSON.stringify({ ...acls, read_jobs: readJobs }));
    assert.match(await apply('alice', jobs), /^200/);
    for (const { name } of jobs) await jobWhen(name, ({ state }) => state === 'SUCCEEDED');
    await waitFor('the new ACLs', async () => (await asBob('logs', 'secret')).stdout === '');

    assert.equal((await asBob('logs', 'report')).stdout, 'the result\n');
    assert.match((await asBob('history', 'report')).stdout, /report/);
    const tasks = await (await cluster.request('bob', '/tasks')).text();
    assert.match(tasks, /report\.0/);
    assert.doesNotMatch(tasks, /secret/);

    for (const line of [
      'logs secret',
      'logs -f secret',
      'logs secrets',
      'logs secret.0',
      'files secret',
      'history secret',
    ]) {
      const [command, ...words] = line.split(' ');
      const { stdout, stderr } = await asBob(command!, ...words);
      assert.equal(stdout, '', line);
      assert.match(stderr, /not authorized.*\(ACL .*read_jobs\)/, line);
      assert.doesNotMatch(stderr, /removed|not started|started yet/, line);
    }
  });

  test('all views of commands show a crash loop as FAILING', async () => {
    assert.match(
      await apply('alice', [
        { ...SERVICE, name: 'crash', command: 'exit 1', health: { type: 'command', command: 'false' } },
      ]),
      /^200/,
    );
    await jobWhen('crash', ({ failing }) => failing !== undefined);

    for (const line of ['jobs crash', 'job crash', 'jobs crash --json', 'job crash --json']) {
      const { stdout } = await ground.run([...line.split(' '), '--master', cluster.master], cluster.site.as('alice'));
      assert.match(stdout, /FAILING/, line);
    }
  });

  test('the jobs of a chain are taken over together', async () => {
    const held = { role: 'ads', command: 'true', hold: true };
    const chain = [
      { ...held, name: 'one' },
      { ...held, name: 'two', after: { one: 'ended' } },
    ];
    assert.match(await apply('alice', chain), /^200/);
    assert.match(await apply('bob', chain.slice(0, 1)), /^409 jobs one and two are linked by after/);
    assert.match(await apply('bob', chain), /^200/);
    assert.equal((await jobWhen('two', () => true)).principal, 'bob');
  });

  for (const order of [
    ['takeover', 'silence'],
    ['silence', 'takeover'],
    ['takeover', 'silence', 'failover'],
  ] as const) {
    test(`an instance that returns before its replacement is healthy stays, after ${order.join(', ')}`, async () => {
      await ground.close();
      await start(['--agent-ping-timeout', '1secs', '--max-agent-ping-timeouts', '3']);
      const { child } = cluster.agents[0]!.running;

      // Only the first task becomes healthy.
      const gate = join(ground.directory, 'gate');
      const web = {
        ...SERVICE,
        name: 'web',
        command: `test -e ${gate} || touch ready; exec sleep 600`,
        health: { type: 'command', command: 'test -e ready', interval: '1secs', gracePeriod: '5mins' },
      };
      assert.match(await apply('alice', [web]), /^200/);
      const first = taskOf(await jobWhen('web', ({ healthy }) => healthy === 1));
      writeFileSync(gate, '');
      await cluster.addAgent();
      await waitFor('the second agent', async () => (await cluster.state()).activated_slaves === 2);

      const steps = {
        takeover: async () => assert.match(await apply('bob', [web]), /^200/),
        silence: async () => {
          child.kill('SIGSTOP');
          await jobWhen('web', (job) => job.running === 1 && taskOf(job) !== first);
        },
        failover: () => cluster.restartMaster(undefined, undefined, 'SIGTERM'),
      };
      try {
        for (const step of order) await steps[step]();
      } finally {
        child.kill('SIGCONT');
      }
      await waitFor('the agent to return', async () => (await cluster.state()).activated_slaves === 2);
      await waitFor('one of the two tasks to end', async () => (await activeTasks()).length === 1);
      assert.deepEqual(await activeTasks(), [first]);
      assert.equal(taskOf(await jobWhen('web', ({ healthy }) => healthy === 1)), first);

      assert.match(await apply('bob', [{ ...web, count: 0 }]), /^200/);
      await waitFor('its new owner to end it', async () => (await activeTasks()).length === 0);
    });
  }
});
