/** Two teams in the secured setup of the docs: what each may see and do with the jobs of the other. */
import assert from 'node:assert/strict';
import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { connect } from '../../src/library/calls/connect.js';
import type { HistoryTasksJson } from '../../src/protocol/history-responses.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Cluster, PORTABLE, startCluster } from './cluster.js';
import { type Ended, type Ground, openGround, waitFor } from './ground.js';
import { type Person, SECURED } from './setups.js';

const SMALL = { resources: { cpus: 0.1, mem: 32 } };
const SERVICE = { ...SMALL, command: 'echo up; exec sleep 600', restart: 'always', ports: ['http'] };

describe('two teams', { skip: SECURED.missing }, () => {
  let ground: Ground;
  let cluster: Cluster;
  before(async () => {
    ground = await openGround();
    const secrets = join(ground.directory, 'secrets');
    mkdirSync(join(secrets, 'ads'), { recursive: true, mode: 0o700 });
    writeFileSync(join(secrets, 'ads', 'db'), 'of ads');
    cluster = await startCluster(ground, PORTABLE, {
      setup: SECURED,
      agents: 1,
      resources: 'cpus:4;mem:2048;disk:100;ports:[31000-31009]',
      masterFlags: ['--work-dir', join(ground.directory, 'master'), '--audit-log', join(ground.directory, 'audit')],
      agentFlags: ['--secret-dir', secrets],
    });
  });
  after(() => ground.close());

  const mete = (person: Person, command: string, ...args: string[]): Promise<Ended> =>
    ground.run([command, '--master', cluster.master, ...args], cluster.site.as(person));
  const post = async (person: Person, path: string, body: object = {}): Promise<string> => {
    const response = await cluster.request(person, path, body);
    const text = await response.text();
    return response.ok ? 'ok' : `${response.status} ${text}`;
  };
  const read = async (person: Person, path: string): Promise<string> => (await cluster.request(person, path)).text();
  const jobWhen = (name: string, holds: (job: JobView) => boolean): Promise<JobView> => {
    const look = (): Promise<JobView> => cluster.ask<JobView>(`/jobs/${name}`);
    return waitFor(`job ${name}`, () => look().then((job) => holds(job) && job), look);
  };

  test('a job runs under the uid of its principal, as the same command does in the foreground', async () => {
    const script = `id -u; cat ${ground.directory}/etc/tls.key 2>/dev/null; true`;
    const uidOf = async (person: Person, ...flags: string[]): Promise<string> =>
      (await mete(person, 'run', '--cpus', '0.1', ...flags, '--', 'sh', '-c', script)).stdout;
    const attached = await uidOf('alice');
    assert.match(attached, /^605\d\d\n$/);
    assert.equal(await uidOf('alice', '--name', 'uid', '--count', '1'), attached);
    const detached = (await uidOf('alice', '--detach', '--user', 'root')).trim();
    assert.equal((await mete('alice', 'logs', '-f', detached)).stdout, attached);
    const other = await uidOf('bob', '--name', 'other', '--count', '1');
    assert.ok(/^605\d\d\n$/.test(other) && other !== attached, other);
  });

  test('mete apply takes the user of jobs from METE_USER', async () => {
    const file = join(ground.directory, 'user.json');
    writeFileSync(file, JSON.stringify({ name: 'applied', role: 'ads', command: 'id' }));
    const args = ['apply', '--master', cluster.master, '--dry-run', file];
    const alice = cluster.site.as('alice');
    const applyAs = (user: string): Promise<Ended> =>
      ground.run(args, { ...alice, env: { ...alice.env, METE_USER: user } });
    assert.match((await applyAs('daemon')).stderr, /not authorized to run tasks as user daemon/);
    assert.match((await applyAs('root')).stdout, /applied: would be applied/);
  });

  test('mete apply gives METE_ROLE to new jobs, and leaves the role of existing ones', async () => {
    const file = join(ground.directory, 'chronos.json');
    writeFileSync(file, JSON.stringify({ name: 'yearly', command: 'true', schedule: 'R/2024-01-01T00:00:00Z/P1Y' }));
    const alice = cluster.site.as('alice');
    const applyIn = (role: string): Promise<Ended> => {
      const env = { ...alice.env, METE_ROLE: role };
      return ground.run(['apply', '--master', cluster.master, '--yes', file], { ...alice, env });
    };
    assert.match((await applyIn('ads')).stdout, /role: ads\n[^]*applied as version 1/);
    assert.equal((await applyIn('ads/other')).stdout, 'yearly: unchanged\n');
    await mete('alice', 'delete', 'yearly');
  });

  test('a deletion whose volumes the ACLs protect stops nothing', async () => {
    const fields = { name: 'db', role: 'ads', volume: { path: 'data', size: '1MB' }, shutdownDelay: '0s' };
    assert.equal(await post('alice', '/jobs', { ...SERVICE, ...fields }), 'ok');
    await jobWhen('db', ({ running }) => running === 1);
    assert.match((await mete('ops', 'delete', '--volumes', 'db')).stderr, /you may not delete its volumes/);
    assert.equal((await cluster.ask<JobView>('/jobs/db')).state, 'RUNNING');
    assert.match((await mete('alice', 'delete', '--volumes', 'db')).stdout, /deleted job db/);
  });

  test('a chain is stopped and deleted from its end, so that no follower starts', async () => {
    const links = { first: {}, second: { first: 'ended' }, third: { second: 'ended' } };
    for (const [name, followed] of Object.entries(links)) {
      assert.equal(await post('alice', '/jobs', { name, role: 'ads', command: 'sleep 600', after: followed }), 'ok');
    }
    const stopped = await mete('alice', 'stop', 'first', 'third', 'second');
    assert.deepEqual(stopped.stdout.match(/^\w+/gm), ['third', 'second', 'first']);
    const { stdout } = await mete('alice', 'delete', 'second', 'first', 'third');
    assert.equal(stdout, 'deleted job third\ndeleted job second\ndeleted job first\n');
  });

  test('a principal sees its job, with output, history and why; another team sees none of them', async () => {
    assert.equal(await post('alice', '/jobs', { ...SERVICE, name: 'shop', role: 'ads' }), 'ok');
    const huge = { name: 'huge', role: 'ads', command: 'x', resources: { cpus: 9 } };
    assert.equal(await post('alice', '/jobs', huge), 'ok');
    const { framework_id: frameworkId, instances } = await jobWhen('shop', ({ healthy }) => healthy === 1);
    await waitFor('the output', async () => (await mete('alice', 'logs', 'shop')).stdout === 'up\n');
    for (const path of ['/jobs', '/jobs/shop', '/services', '/services/shop', '/tasks', '/history/tasks', '/state']) {
      const seen = await Promise.all((['alice', 'ops', 'bob'] as const).map((person) => read(person, path)));
      assert.deepEqual(
        seen.map((text) => /"name":"shop/.test(text)),
        [true, true, false],
        path,
      );
    }
    const whys = [await mete('alice', 'why', 'huge'), await mete('bob', 'why', frameworkId!)];
    assert.deepEqual(
      whys.map(({ code }) => code === 0),
      [true, false],
      whys.map(({ stderr }) => stderr).join(),
    );
    const [agent] = cluster.agents;
    const sandbox = `/frameworks/${frameworkId}/executors/${instances[0]!.task_id}/runs/latest/stdout`;
    const path = `/files/read?offset=0&path=${encodeURIComponent(sandbox)}`;
    assert.match(await (await cluster.request('alice', path, undefined, agent)).text(), /"data":"up/);
    assert.equal(
      await (await cluster.request('bob', path, undefined, agent)).text(),
      '403 Forbidden. You are not authorized to read this path (ACL access_sandboxes or read_jobs)',
    );
    const outputsFor = async (person: Person): Promise<unknown> =>
      (await cluster.request(person, '/files/outputs', { directories: [dirname(sandbox)] }, agent)).json();
    assert.deepEqual(await outputsFor('alice'), { outputs: [{ stdout: btoa('up\n'), stderr: '' }] });
    assert.deepEqual(await outputsFor('bob'), { outputs: [null] });
  });

  test('a submission is refused with the reason if the ACLs forbid its role, user, secret or priority', async () => {
    const submit = (fields: object): Promise<string> =>
      post('bob', '/jobs', { name: 'refused', role: 'web', command: 'true', ...fields });
    assert.match(await submit({ role: 'ads' }), /^403 bob is not authorized to use the role ads/);
    assert.match(await submit({ user: 'root' }), /^403 .*run tasks as user root/);
    assert.match(await submit({ secrets: { DB: 'ads/db' } }), /^403 .*use the secret ads\/db/);
    for (const flags of [[], ['--detach'], ['--count', '2']]) {
      const { code, stderr } = await mete('bob', 'run', '--priority', '11', ...flags, '--', 'true');
      assert.notEqual(code, 0);
      assert.match(stderr, /bob is not authorized to set the priority 11 \(ACL set_priorities\)/);
    }
  });

  test('forbidden frameworks and tasks exit with 64, and are in the audit log', async () => {
    const refused = [
      ['--role', 'ads', '--', 'id'],
      ['--role', 'ads', 'pi'],
      ['--user', 'daemon', '--', 'id'],
    ];
    for (const args of refused) assert.equal((await mete('bob', 'run', ...args)).code, 64, args.join(' '));
    const detached = await mete('bob', 'run', '-d', '--user', 'daemon', '--', 'id');
    assert.deepEqual([detached.code, detached.stderr.includes('as user daemon (ACL run_tasks)')], [64, true]);
    assert.equal((await mete('ops', 'exec', 'shop', '--', 'true')).code, 0);
    const denied = (action: string): RegExp => new RegExp(`"action":"${action}","principal":"bob".*"result":"denied"`);
    const audit = (): string => readFileSync(join(ground.directory, 'audit'), 'utf8');
    await waitFor('the entries', () => denied('SUBSCRIBE').test(audit()) && denied('LAUNCH_TASK').test(audit()), audit);
    assert.match(await post('bob', '/jobs', { name: 'x', role: 'web', command: 'id', user: 'mete-task' }), /^403/);
  });

  test("Slurm's commands use METE_ROLE and METE_USER, and tell the principals of root's jobs apart", async () => {
    const slurm = (person: Person, args: string[], more = {}): Promise<Ended> =>
      ground.run(['slurm', ...args], { env: { ...cluster.site.as(person).env, METE_MASTER: cluster.master, ...more } });
    const sbatch = ['sbatch', '--parsable', '--hold', '--wrap', 'true'];
    assert.match((await slurm('bob', sbatch, { METE_USER: 'daemon' })).stderr, /run tasks as user daemon/);
    const id = (await slurm('bob', sbatch)).stdout.trim();
    const squeue = async (person: Person, ...filter: string[]): Promise<string> =>
      (await slurm(person, ['squeue', '-h', '-o', '%i %u %a', ...filter])).stdout;
    assert.equal((await slurm('ops', ['scancel', '--me'])).code, 0);
    assert.deepEqual([await squeue('ops', '-u', 'bob'), await squeue('bob', '--me')], Array(2).fill(`${id} bob web\n`));
    await slurm('bob', ['scancel', '--me']);
    assert.equal(await squeue('bob'), '');
  });

  test('reservations and volumes are made in the name of the certificate', async () => {
    const steps = [
      ['reserve', 'add', 'S0', 'ads', 'disk:10'],
      ['volume', 'create', 'S0', 'ads', 'db', '10'],
      ['volume', 'destroy', 'S0', 'db'],
      ['reserve', 'remove', 'S0', 'ads'],
    ];
    for (const step of steps) await ground.succeed([...step, '--master', cluster.master]);
  });

  test('a principal with a password reads its output, although agents know no passwords', async () => {
    const certs = join(ground.directory, 'mete-certs');
    const env = { METE_TLS_CERT: '', METE_TLS_KEY: '', METE_CREDENTIAL: join(ground.directory, 'admin.json') };
    const known = JSON.parse(readFileSync(join(certs, 'credentials.json'), 'utf8')) as { credentials: object[] };
    writeFileSync(env.METE_CREDENTIAL, JSON.stringify(known.credentials[0]), { mode: 0o600 });
    const admin = async (command: string, ...args: string[]): Promise<string> => {
      const { stdout, stderr } = await ground.run([command, '--master', cluster.master, ...args], { env });
      return stdout || stderr;
    };
    assert.equal(await admin('run', '--cpus', '0.1', '--', 'echo', 'mine'), 'mine\n');
    assert.equal(await admin('logs', 'shop'), 'up\n');
  });

  test('another team cannot change a job, or take its name', async () => {
    for (const verb of ['stop', 'restart', 'retry', 'rollback', 'scale']) {
      assert.match(await post('bob', `/jobs/shop/${verb}`, { count: 0 }), /^404/, verb);
    }
    assert.match(await post('bob', '/jobs/typo/stop'), /^404/);
    const audit = (): string => readFileSync(join(ground.directory, 'audit'), 'utf8');
    await waitFor('the entries', () => /"typo".*"STOP_JOB","principal":"bob".*"failed"/.test(audit()), audit);
    assert.match(audit(), /"shop".*"STOP_JOB","principal":"bob".*"denied"/);
    assert.match(await post('bob', '/jobs/shop', { ...SERVICE, name: 'shop', role: 'web' }), /^403 .*belongs to/);
    assert.match(await post('bob', '/jobs', { name: 'uid', role: 'web', command: 'true' }), /^403 .*another principal/);
    assert.match(await post('bob', '/jobs', { ...SERVICE, name: 'Shop', role: 'web' }), /^409 load balancers cannot/);
  });

  test('the calls of the web UI kill the tasks of a job only for those who may stop it', async () => {
    const {
      framework_id: frameworkId,
      instances: [first],
    } = await jobWhen('shop', ({ running }) => running === 1);
    const form = new URLSearchParams({ frameworkId: frameworkId!, taskId: first!.task_id! });
    for (const path of ['/teardown', '/tasks/kill']) assert.match(await post('bob', path, form), /^403/);
    assert.equal(await post('ops', '/tasks/kill', form), 'ok');
    await jobWhen('shop', ({ running, instances }) => running === 1 && instances[0]!.task_id !== first!.task_id);
  });

  test('an operator stops the job of another principal, but what it submits runs as itself', async () => {
    const replacement = { ...SMALL, name: 'huge', role: 'ads', command: 'true' };
    assert.match(await post('ops', '/jobs/huge', replacement), /^409 .*belongs to another principal/);
    assert.equal(await post('ops', '/jobs/huge/stop'), 'ok');
    await jobWhen('huge', ({ state }) => state === 'STOPPED');
    assert.equal(await post('ops', '/jobs/huge', replacement), 'ok');
    await jobWhen('huge', ({ state }) => state === 'SUCCEEDED');
    const { tasks } = await cluster.ask<HistoryTasksJson>('/history/tasks?job=huge&user=ops');
    assert.equal(tasks.length, 1);
    assert.match(await read('alice', '/jobs'), /"name":"huge"/, 'her team manages the jobs of this role');
    assert.doesNotMatch(await read('bob', '/jobs'), /"name":"huge"/);
  });

  test('a job that has lost a permission starts nothing, says why, and can be stopped; others go on', async () => {
    assert.equal(await post('alice', '/jobs', { ...SERVICE, name: 'feed', role: 'ads/feed' }), 'ok');
    await jobWhen('feed', ({ running }) => running === 1);
    const acls = join(ground.directory, 'etc', 'acls.json');
    writeFileSync(acls, readFileSync(acls, 'utf8').replace(', "ads/%"]', ']'));
    await cluster.restartMaster();
    await jobWhen('feed', ({ message }) => /cannot start instances: alice .* the role ads\/feed/.test(message));
    assert.equal((await jobWhen('huge', () => true)).principal, 'ops', 'the takeover was stored');
    const { instances } = await jobWhen('feed', ({ running }) => running === 1);
    assert.match(await read('ops', `/drains/${instances[0]!.agent_id}`), /"job":"feed","fate":"LOST"/);
    assert.match(await read('ops', '/metrics'), /^mete_jobs_refused{role="ads\/feed"} 1$/m);
    assert.match(await post('alice', '/jobs/feed/scale', { count: 2 }), /^403/);
    assert.equal(await post('ops', '/jobs/feed/scale', { count: 2 }), 'ok');
    assert.equal(await post('alice', '/jobs/shop/scale', { count: 2 }), 'ok');
    await jobWhen('shop', ({ running }) => running === 2);
    assert.equal((await jobWhen('feed', ({ running }) => running === 1)).waiting, 1);
    assert.equal(await post('alice', '/jobs/feed/stop'), 'ok');
    await jobWhen('feed', ({ state }) => state === 'STOPPED');
  });

  test('the jobs of a revoked certificate start nothing until they are applied with a new one', async () => {
    const gate = join(ground.directory, 'gate');
    const command = `[ $METE_INDEX = 0 ] || until [ -e ${gate} ]; do sleep 0.1; done`;
    const rows = { ...SMALL, name: 'rows', role: 'ads', command, count: 3, parallelism: 1 };
    assert.equal(await post('alice', '/jobs', rows), 'ok');
    const firstTask = ({ instances }: JobView): unknown => instances.find(({ index }) => index === 0)!.task_id;
    const first = firstTask(await jobWhen('rows', ({ succeeded, running }) => succeeded === 1 && running === 1));
    await ground.succeed(['certs', 'revoke', 'alice']);
    copyFileSync(join(ground.directory, 'mete-certs', 'ca.crt'), join(ground.directory, 'etc', 'ca.crt'));
    await jobWhen('shop', ({ message }) => message.includes('is revoked'));
    assert.equal(await post('ops', '/jobs/shop/scale', { count: 3 }), 'ok');
    assert.equal(await post('bob', '/jobs', { ...SMALL, name: 'later', role: 'web', command: 'true' }), 'ok');
    await jobWhen('later', ({ state }) => state === 'SUCCEEDED');
    assert.equal((await jobWhen('shop', () => true)).instances[2]!.state, 'WAITING');
    writeFileSync(gate, '');
    await jobWhen('rows', ({ succeeded, message }) => succeeded === 2 && message.includes('is revoked'));
    const connecting = connect(cluster.master, { role: 'ads', tls: cluster.site.filesOf('alice')!, onLog: () => {} });
    await assert.rejects(connecting, { code: 'NOT_AUTHENTICATED', reason: /is revoked \(CN=alice\)/ });
    await ground.succeed(['certs', 'issue', 'alice', '--renew']);
    const planned = await cluster.request('alice', '/apply', { jobs: [rows], dry_run: true });
    assert.match(await planned.text(), /"action":"change".*"fields":\[\].*"unblocks":true/);
    assert.equal(await post('alice', '/jobs/rows/restart'), 'ok');
    const ended = await jobWhen('rows', ({ state }) => state === 'SUCCEEDED');
    assert.equal(firstTask(ended), first, 'what has succeeded does not run again');
    const broken = { ...SERVICE, role: 'ads', count: 3, command: 'false', update: { progressDeadline: '1secs' } };
    assert.equal(await post('alice', '/jobs/shop', broken), 'ok');
    const restored = await jobWhen('shop', ({ spec }) => spec.command === SERVICE.command);
    assert.match(restored.message, /is revoked/, 'a rollback does not start what the old certificate has submitted');
    assert.equal(await post('alice', '/jobs/shop/scale', { count: 2 }), 'ok');
    assert.match((await jobWhen('shop', () => true)).message, /is revoked/, 'scaling down resumes nothing');
    assert.equal(await post('alice', '/jobs/shop', { ...SERVICE, name: 'shop', role: 'ads', count: 3 }), 'ok');
    await jobWhen('shop', ({ running }) => running === 3);
  });

  test('mete why names the permission if a principal has lost its only role', async () => {
    const wide = { name: 'wide', role: 'web', command: 'true', resources: { cpus: 999 } };
    assert.equal(await post('bob', '/jobs', wide), 'ok');
    const acls = join(ground.directory, 'etc', 'acls.json');
    writeFileSync(acls, readFileSync(acls, 'utf8').replace('["web", "web/%"]', '["other"]'));
    await cluster.restartMaster();
    await jobWhen('wide', ({ message }) => message.includes('cannot start instances'));
    const { stdout } = await mete('bob', 'why', 'wide');
    assert.match(stdout, /register_frameworks/);
    assert.doesNotMatch(stdout, /not subscribed to any role/);
  });
});
