/** A cluster of `mete certs` without an ACL file: ops is an operator, lb a reader, and ann and bob are users. */
import assert from 'node:assert/strict';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { sendRequest } from '../../src/platform/tls/fetch.js';
import { Tls } from '../../src/platform/tls/tls.js';
import type { JobView } from '../../src/protocol/job-responses.js';
import { type Ended, type Ground, openGround, type Running, waitFor } from './ground.js';
import { SECURED } from './setups.js';

type Member = 'ops' | 'lb' | 'ann' | 'bob';

const SMALL = { resources: { cpus: 0.1, mem: 32 } };
const TASK_UID = /^6[01]\d{3}\n$/;

describe('members', { skip: SECURED.missing }, () => {
  let ground: Ground;
  let master: { running: Running; url: string };
  let agent: string;

  const fileOf = (name: string): string => join(ground.directory, 'mete-certs', name);
  const filesOf = (name: string): { ca: string; cert: string; key: string } => {
    return { ca: fileOf(`${name}/ca.crt`), cert: fileOf(`${name}/tls.crt`), key: fileOf(`${name}/tls.key`) };
  };
  const mete = (member: Member, ...args: string[]): Promise<Ended> => {
    const { ca, cert, key } = filesOf(member);
    return ground.run(args, {
      env: { METE_MASTER: master.url, METE_TLS_CA: ca, METE_TLS_CERT: cert, METE_TLS_KEY: key },
    });
  };
  const request = async (member: Member, path: string, body?: object, url = master.url): Promise<string> => {
    const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
    const response = await sendRequest(new Tls(filesOf(member)), url + path, body === undefined ? {} : post);
    return `${response.ok ? '' : `${response.status} `}${await response.text()}`;
  };
  const jobWhen = (name: string, holds: (job: JobView) => boolean): Promise<JobView> => {
    const look = async (): Promise<JobView> => JSON.parse(await request('ops', `/jobs/${name}`)) as JobView;
    return waitFor(`job ${name}`, () => look().then((job) => holds(job) && job), look);
  };
  const isRunning = ({ instances }: JobView): boolean => instances[0]?.state === 'RUNNING';

  async function start(daemon: string, config: string, ...flags: string[]): Promise<typeof master> {
    const running = ground.start([daemon, '--config', config, '--ip', '127.0.0.1', ...flags]);
    const [url] = await waitFor(
      daemon,
      () => /https:\S+/.exec(running.output.stdout),
      () => running.output,
    );
    return { running, url };
  }

  const startMaster = (port: string, ...flags: string[]): Promise<typeof master> =>
    start('master', fileOf('m1/master.json'), '--port', port, '--work-dir', 'master', ...flags);

  async function startAgent(name: string, ...flags: string[]): Promise<string> {
    const place = [
      '--port',
      '0',
      '--master',
      master.url,
      '--work-dir',
      name,
      '--resources',
      'cpus:4;mem:2048;disk:100',
    ];
    const { running, url } = await start(
      'agent',
      fileOf('m2/agent.json'),
      ...place,
      '--secret-dir',
      'secrets',
      ...flags,
    );
    await waitFor(
      'registration',
      () => running.output.stderr.includes('"registered"'),
      () => running.output,
    );
    return url;
  }

  before(async () => {
    ground = await openGround();
    chmodSync(ground.directory, 0o755);
    await ground.succeed(['certs', 'init']);
    await ground.succeed(['certs', 'issue', 'm1=127.0.0.1', 'm2=127.0.0.1', 'ops', 'ann', 'bob', 'lb']);

    // Agents need no setting to keep users apart.
    const settings = JSON.parse(readFileSync(fileOf('m2/agent.json'), 'utf8')) as Record<string, unknown>;
    const { task_users: _range, default_task_user: _user, ...rest } = settings;
    writeFileSync(fileOf('m2/agent.json'), JSON.stringify(rest));
    mkdirSync(join(ground.directory, 'secrets'), { mode: 0o700 });
    writeFileSync(join(ground.directory, 'secrets', 'db'), 'of the agent');

    master = await startMaster('0', '--readers', 'lb');
    await startAgent('plain', '--no-switch-user');
  });
  after(() => ground.close());

  test("an agent that cannot switch users runs only operators' work, and mete why says that", async () => {
    const service = { ...SMALL, command: 'id -u; exec sleep 600', restart: 'always', env: { KEY: 'k-4711' } };
    assert.match(await request('ann', '/jobs/pay', service), /cannot switch users run only operators' work/);
    assert.match(
      (await mete('ann', 'why', 'pay')).stdout.replace(/\s+/g, ' '),
      /run only operators' work.*as root.*--operators/,
    );
    assert.equal((await mete('ops', 'run', '--cpus', '0.1', '--', 'id', '-u')).stdout, '0\n');
    assert.ok(!isRunning(await jobWhen('pay', () => true)));

    agent = await startAgent('root');
    await jobWhen('pay', isRunning);
  });

  test('each user has one account for jobs, commands and modules', async () => {
    const own = await waitFor(
      'output',
      async () => (await mete('ann', 'logs', 'pay')).stdout,
      () => '',
    );
    assert.match(own, TASK_UID);
    assert.equal((await mete('ann', 'exec', 'pay', '--', 'id', '-u')).stdout, own);
    assert.match(
      (await mete('ann', 'execute', '--command', 'id -u', '--resources', 'cpus:0.1;mem:32')).stdout,
      /FINISHED/,
    );
    assert.match((await mete('ann', 'run', 'pi', '--points', '20000')).stdout, /3\.1/);

    const other = (await mete('bob', 'run', '--cpus', '0.1', '--', 'id', '-u')).stdout;
    assert.ok(TASK_UID.test(other) && other !== own, other);
  });

  test('a user finds the work of another through no route, and nobody finds variables in an overview', async () => {
    const ofMaster = [
      '/state',
      '/frameworks',
      '/tasks',
      '/tasks/active',
      '/overview',
      '/slaves',
      '/roles',
      '/why?role=*',
    ];
    const ofJobs = ['/jobs', '/jobs?queue', '/services', '/history/jobs', '/history/tasks', '/history/usage?by=job'];
    const routes = [
      ...[...ofMaster, ...ofJobs].map((path) => [path, undefined, master.url] as const),
      ...['/state', '/containers', '/monitor/statistics'].map((path) => [path, undefined, agent] as const),
      ...[master.url, agent].map((url) => ['/api/v1', { type: 'GET_STATE' }, url] as const),
    ];
    for (const [path, body, url] of routes) {
      assert.doesNotMatch(await request('bob', path, body, url), /\bpay\b|\bann\b|^4\d\d/, path);
      assert.doesNotMatch(await request('ops', path, body, url), /k-4711/, path);
    }
    for (const member of ['ann', 'lb', 'ops'] as const) {
      for (const url of [master.url, agent]) assert.match(await request(member, '/state', undefined, url), /pay\.0/);
    }
    for (const url of [master.url, agent]) {
      for (const path of ['/metrics', '/flags']) assert.match(await request('bob', path, undefined, url), /^403/);
    }
  });

  test('only its owner and operators read the output of a job, or change it', async () => {
    const [, directory] = /"directory":"([^"]*pay[^"]*)"/.exec(await request('ops', '/state', undefined, agent))!;
    const output = (member: Member): Promise<string> =>
      request(member, `/files/download?path=${directory}/stdout`, undefined, agent);
    for (const member of ['ann', 'ops'] as const) assert.match(await output(member), TASK_UID);
    for (const member of ['bob', 'lb'] as const) assert.match(await output(member), /^403/);
    assert.match(
      (await mete('bob', 'run', '--cpus', '0.1', '--', 'cat', `${directory}/stdout`)).stderr,
      /Permission denied/,
    );

    assert.match(await request('bob', '/jobs/pay/stop', {}), /^404/);
    assert.match(await request('bob', '/jobs/pay', { command: 'true' }), /^403 .*use a different name/);
    assert.match(await request('lb', '/jobs/pay/stop', {}), /^403/);
    assert.doesNotMatch(await request('lb', '/jobs/pay'), /k-4711|^40/);
    for (const member of ['ann', 'ops'] as const)
      assert.doesNotMatch(await request(member, '/jobs/pay/restart', {}), /^4/);
  });

  test('users get no other account, secret or priority, and readers run nothing', async () => {
    for (const more of [
      { user: 'root' },
      { user: 'mete-task/principal/ann' },
      { secrets: { DB: 'db' } },
      { priority: 1 },
    ]) {
      assert.match(await request('bob', '/jobs/more', { command: 'id', ...more }), /^403 .*\(only operators may\)/);
    }
    assert.match(await request('ann', '/jobs/pay/adjust', { priority: 1 }), /^403/);

    assert.match(await request('lb', '/jobs/more', { command: 'id' }), /^403 lb is a reader/);
    assert.match(await request('lb', '/store/missing', { parts: [] }), /^403 lb is a reader/);
    assert.match(await request('lb', '/metrics'), /^# /);
  });

  test("a user's framework of the v1 API runs as their task user, whose tasks get no secret of the agent", async () => {
    const tls = new Tls(filesOf('bob'));
    const leave = new AbortController();
    const call = (body: object, headers = {}): ReturnType<typeof sendRequest> =>
      sendRequest(tls, `${master.url}/api/v1/scheduler`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', accept: 'application/json', ...headers },
        body: JSON.stringify(body),
        signal: leave.signal,
      });
    const stream = await call({ type: 'SUBSCRIBE', subscribe: { framework_info: { user: 'daemon', name: 'v1' } } });
    const reader = stream.body[Symbol.asyncIterator]();
    let events = '';
    const next = async (pattern: RegExp): Promise<string> => {
      while (!pattern.test(events))
        events += Buffer.from((await reader.next()).value ?? assert.fail(events)).toString();
      return pattern.exec(events)![1]!;
    };
    const idOf = async (field: string): Promise<object> => ({
      value: await next(RegExp(`"${field}":{"value":"([^"]+)`)),
    });

    const secret = { name: 'DB', type: 'SECRET', secret: { type: 'REFERENCE', reference: { name: 'db' } } };
    const task = {
      name: 'secret',
      task_id: { value: 'secret' },
      agent_id: await idOf('agent_id'),
      resources: [{ name: 'cpus', type: 'SCALAR', scalar: { value: 0.1 } }],
      command: { value: 'true', environment: { variables: [secret] } },
    };
    const accept = {
      offer_ids: [{ value: await next(/"([^"]+-O\d+)"/) }],
      operations: [{ type: 'LAUNCH', launch: { task_infos: [task] } }],
    };
    const headers = { 'mesos-stream-id': stream.headers['mesos-stream-id'] };
    assert.equal(
      (await call({ type: 'ACCEPT', framework_id: await idOf('framework_id'), accept }, headers)).status,
      202,
    );
    assert.match(await next(/("UPDATE".*"message".*)/), /the principal bob may not use it/);
    assert.match(await request('bob', '/frameworks'), /"name":"v1".*?"user":"mete-task\/principal\/bob"/);
    leave.abort();
  });

  test("a user's job gets a volume in any role, which that user sees, takes again and deletes", async () => {
    const job = { ...SMALL, role: 'ads', command: 'touch data/mine', volume: { path: 'data', size: '10MB' } };
    assert.doesNotMatch(await request('ann', '/jobs/db', job), /^4/);
    await jobWhen('db', ({ state }) => state === 'SUCCEEDED');
    assert.match((await mete('ann', 'volume')).stdout, /db\.0\./);
    assert.doesNotMatch(await request('bob', '/slaves'), /persistence|"ads"/);

    await mete('ann', 'delete', '--keep-volumes', 'db');
    assert.doesNotMatch(await request('ann', '/jobs/db', { ...job, command: 'test -e data/mine' }), /^4/);
    await jobWhen('db', ({ state }) => state === 'SUCCEEDED');

    const { code, stderr } = await mete('ann', 'delete', '--volumes', 'db');
    assert.equal(code, 0, stderr);
    await waitFor(
      'the disk',
      async () => !/persistence|"ads"/.test(await request('ops', '/slaves')),
      () => '',
    );
  });

  test("Slurm's commands show and cancel a user's own jobs", async () => {
    const { stdout, stderr } = await mete(
      'bob',
      'slurm',
      'sbatch',
      '--parsable',
      '--mem=32',
      '-o',
      '/dev/null',
      '--wrap',
      'sleep 600',
    );
    assert.match(stdout, /^\d+\n$/, stderr);
    const queueOf = async (member: Member): Promise<string> =>
      (await mete(member, 'slurm', 'squeue', '--me', '-h', '-o', '%i')).stdout;
    assert.equal(await queueOf('bob'), stdout);
    assert.ok(!(await queueOf('ann')).split('\n').includes(stdout.trim()));

    await mete('bob', 'slurm', 'scancel', '--me');
    await waitFor(
      'the end of the job',
      async () => (await queueOf('bob')) === '',
      () => '',
    );
  });

  test('a stored job keeps its user and secrets when its principal becomes a user', async () => {
    const job = {
      ...SMALL,
      name: 'old',
      command: 'echo "$(id -u) $DB"; exec sleep 600',
      restart: 'always',
      secrets: { DB: 'db' },
    };
    await request('ops', '/jobs/old', job);
    await jobWhen('old', isRunning);

    process.kill(master.running.pid, 'SIGTERM');
    await master.running.ended;
    master = await startMaster(new URL(master.url).port, '--operators', 'bob');
    const former = (await jobWhen('old', isRunning)).instances[0]!.task_id;
    assert.doesNotMatch(await request('ops', '/jobs/old/restart', {}), /^4/);
    await jobWhen('old', (now) => isRunning(now) && now.instances.every(({ task_id: id }) => id !== former));
    await waitFor(
      'output',
      async () => (await mete('ops', 'logs', 'old')).stdout === '0 of the agent\n',
      () => '',
    );

    assert.match(await request('ops', '/jobs/old', { ...job, command: 'id' }), /^403 .*use the secret db/);
  });
});
