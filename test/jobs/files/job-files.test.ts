/** `mete apply` with the files of Marathon and Chronos. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { MeteError } from '../../../src/base/errors.js';
import { readLocal } from '../../../src/clients/cli/jobs/files/applied-files.js';
import * as chronos from '../../../src/jobs/files/chronos.js';
import { jobsIn, readJobFile } from '../../../src/jobs/files/job-file.js';
import * as marathon from '../../../src/jobs/files/marathon.js';
import type { JobSpec } from '../../../src/protocol/messages/job.js';
import { mete } from '../../clients/cli/run-mete.js';

const NOW_MS = Date.UTC(2025, 0, 1);

function jobOf(value: unknown): JobSpec {
  return jobsIn(value, NOW_MS).jobs[0]!;
}

function remarksOn(value: unknown): string[] {
  return jobsIn(value, NOW_MS)
    .remarks.map(({ kind, field }) => `${kind} ${field}`)
    .sort();
}

const APP = {
  id: '/prod/web',
  cmd: 'echo $PORT $PORT0 $PORT1 $PORTS',
  instances: 4,
  cpus: 0.5,
  mem: 64,
  disk: 0,
  portDefinitions: [{ port: 0, name: 'http', protocol: 'tcp' }, { port: 0 }],
  healthChecks: [{ protocol: 'MESOS_HTTP', path: '/ping', portIndex: 1, intervalSeconds: 5 }],
  upgradeStrategy: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0.3 },
  constraints: [
    ['rack', 'CLUSTER', 'r1'],
    ['hostname', 'LIKE', 'a\\.example'],
    ['hostname', 'UNIQUE'],
  ],
  env: { MODE: 'fast', TOKEN: { secret: 's' } },
  secrets: { s: { source: '/token' } },
  fetch: [{ uri: 'https://example.com/app.tgz?v=1' }, { uri: 'file:///opt/run', executable: true }],
  taskKillGracePeriodSeconds: 20,
  labels: { team: 'a' },
  backoffFactor: 1.15,
  container: null,
  version: '2020-01-01T00:00:00Z',
};

test("Marathon's app becomes a service", () => {
  const { command, ...job } = jobOf(APP);
  assert.deepEqual(job, {
    name: 'prod-web',
    count: 4,
    restart: 'always',
    health: {
      type: 'http',
      port: '1',
      path: '/ping',
      interval: '5secs',
      timeout: '20secs',
      gracePeriod: '300secs',
      failures: 3,
    },
    update: { maxSurge: 1, maxUnavailable: 2 },
    killTimeout: '20secs',
    resources: { cpus: 0.5, mem: 64 },
    ports: ['http', '1'],
    env: {
      MARATHON_APP_ID: '/prod/web',
      MARATHON_APP_VERSION: '2020-01-01T00:00:00Z',
      MARATHON_APP_RESOURCE_CPUS: '0.5',
      MARATHON_APP_RESOURCE_MEM: '64.0',
      MARATHON_APP_RESOURCE_DISK: '0.0',
      MARATHON_APP_RESOURCE_GPUS: '0',
      MARATHON_APP_LABELS: 'TEAM',
      MARATHON_APP_LABEL_TEAM: 'a',
      MODE: 'fast',
    },
    secrets: { TOKEN: 'token' },
    files: [
      { name: 'app.tgz', url: 'https://example.com/app.tgz?v=1', extract: true },
      { name: 'run', url: '/opt/run', executable: true },
    ],
    constraints: { rack: 'r1', hostname: 'a.example' },
    maxPerAgent: 1,
    labels: { team: 'a' },
  });
  assert.deepEqual(remarksOn(APP), []);
  const printed = execFileSync('/bin/sh', ['-c', command!], { env: { PORT_HTTP: '5', PORT_1: '6', METE_HOST: 'a' } });
  assert.equal(String(printed), '5 5 6 5,6\n');
});

test('arguments keep their words, and get the default port', () => {
  const [program, ...args] = jobOf({ id: 'a', args: ['sh', '-c', 'echo "$0|$PORT0"', 'a $b'] }).args!;
  assert.equal(String(execFileSync(program!, args, { env: { ...process.env, PORT_DEFAULT: '7' } })), 'a $b|7\n');
});

test('groups, lists and responses have several apps', () => {
  const app = (id: string): object => ({ id, cmd: 'x' });
  const names = (value: unknown): string[] => jobsIn(value, NOW_MS).jobs.map(({ name }) => name);
  const group = { id: '/shop', apps: [app('web')], groups: [{ id: 'data', apps: [app('db'), app('/shop/v1.2')] }] };
  assert.deepEqual(names(group), ['shop-web', 'shop-data-db', 'shop-v1-2']);
  assert.deepEqual(names([{ app: app('/a') }, { apps: [app('b')] }, { name: 'c', command: 'x' }]), ['a', 'b', 'c']);
});

test('fields that jobs do not have are named', () => {
  const docker = { image: 'nginx', network: 'USER', portMappings: [{ containerPort: 80 }], privileged: false };
  const container = { type: 'DOCKER', docker, volumes: [{}] };
  assert.deepEqual(remarksOn({ id: 'a', container, constraints: [['rack', 'GROUP_BY']], backoffSeconds: 5, cpu: 1 }), [
    'ignored backoffSeconds',
    'ignored cmd',
    'unsupported constraints[0]',
    'unsupported container.docker.network',
    'unsupported container.docker.portMappings[0].containerPort',
    'unsupported container.volumes',
    'unsupported cpu',
  ]);
  assert.throws(() => jobOf({ apps: [{ id: 'a', cmd: 'x', mem: '1G' }] }), /apps\[0\]\.mem "1G": it is not a number/);
});

test('fixed and mapped ports are carried over', () => {
  const fixed = { id: 'a', cmd: 'x', requirePorts: true, portDefinitions: [{ port: 8080, name: 'http' }, { port: 0 }] };
  assert.deepEqual([jobOf(fixed).hostPorts, remarksOn(fixed)], [{ http: 8080 }, []]);
  const portMappings = [
    { containerPort: 80, hostPort: 0, protocol: 'tcp' },
    { containerPort: 443, hostPort: 8443 },
  ];
  const container = { docker: { image: 'nginx' }, portMappings };
  const bridged = { id: 'a', cmd: 'x', container, networks: [{ mode: 'container/bridge' }] };
  const { hostPorts, containerPorts } = jobOf(bridged);
  assert.deepEqual([hostPorts, containerPorts, remarksOn(bridged)], [{ 1: 8443 }, { 0: 80, 1: 443 }, []]);
});

const NIGHTLY = {
  name: 'night.ly',
  command: './backup.sh',
  schedule: 'R/2024-03-08T02:30:00.000Z/PT24H',
  scheduleTimeZone: 'Europe/Berlin',
  cpus: '0.5',
  owner: 'ann@example.com',
  async: false,
  maxCompletionTime: 600,
  environmentVariables: [{ name: 'A', value: 'b' }],
  constraints: [['rack', 'EQUALS', 'r1']],
};

test("Chronos' jobs become schedules and successors", () => {
  const { command, ...job } = jobOf(NIGHTLY);
  assert.match(command!, /; \.\/backup\.sh$/);
  assert.deepEqual(job, {
    name: 'night-ly',
    schedule: '30 2 * * *',
    timezone: 'Europe/Berlin',
    retries: 2,
    resources: { cpus: 0.5 },
    env: {
      A: 'b',
      CHRONOS_JOB_NAME: 'night.ly',
      CHRONOS_JOB_OWNER: 'ann@example.com',
      CHRONOS_RESOURCE_CPU: '0.5',
      CHRONOS_RESOURCE_MEM: '128.0',
      CHRONOS_RESOURCE_DISK: '0.0',
    },
    constraints: { rack: 'r1' },
    timeout: '600secs',
  });
  assert.deepEqual(remarksOn(NIGHTLY), ['ignored owner']);
  assert.deepEqual(jobOf({ name: 'b', command: 'x', parents: ['night.ly'] }).after, { 'night-ly': 'succeeded' });
  assert.deepEqual(jobsIn({ ...NIGHTLY, disabled: true }, NOW_MS).jobs, []);
});

test('repeating intervals become lines of crontab, or errors', () => {
  const every = (schedule: string): object => ({ name: 'a', command: 'x', schedule });
  const lines = {
    'R//PT1M': '* * * * *',
    'R//PT900S': '*/15 * * * *',
    'R/2024-01-01T00:17:00Z/PT10M': '7-59/10 * * * *',
    'R/2024-01-01T07:05:00Z/PT6H': '5 1-23/6 * * *',
    'R/2024-01-01T00:30:00+02:00/P1W': '30 22 * * 0',
    'R/2024-05-15T03:00:00Z/P3M': '0 3 15 2-12/3 *',
    'R/2024-05-15/P1Y': '0 0 15 5 *',
    'R1//PT24H': undefined,
  };
  for (const [text, line] of Object.entries(lines)) assert.equal(jobOf(every(text)).schedule, line, text);
  for (const text of ['R//PT7M', 'R//PT30S', 'R//PT90M', 'R//P2D', 'R//P', 'R/2024-01-31/P1M', 'R/2024-02-30/P1D']) {
    assert.throws(() => jobOf(every(text)), /schedule "R/, text);
  }
  for (const text of ['R5//P1D', 'R/2030-01-01/P1D', 'R1/2030-01-01/P1D', 'R/2025-01-01T12:00:00Z/PT1H']) {
    assert.deepEqual(remarksOn(every(text)), ['unsupported schedule'], text);
  }
  // An export has the next run as its start.
  for (const text of ['R/2025-01-06T02:00:30Z/P1W', 'R/2025-01-28T00:30:00+01:00/P1M', 'R/2025-12-31/P1Y']) {
    assert.deepEqual(remarksOn(every(text)), [], text);
  }
  assert.deepEqual(jobsIn(every('R0/2024-01-01/P1D'), NOW_MS).jobs, []);
});

test('months count in the offset of the start', () => {
  const timesOf = (schedule: string, scheduleTimeZone = ''): unknown[] => {
    const job = jobOf({ name: 'a', command: 'x', schedule, scheduleTimeZone });
    return [job.schedule, job.timezone];
  };
  assert.deepEqual(timesOf('R/2023-03-01T00:30:00+01:00/P1M'), ['30 0 1 * *', 'Etc/GMT-1']);
  assert.deepEqual(timesOf('R/2023-02-28T23:00:00-0800/P1M'), ['0 23 28 * *', 'Etc/GMT+8']);
  assert.deepEqual(timesOf('R/2023-03-01T12:00:00+05:30/P1M'), ['30 6 1 * *', undefined]);
  assert.deepEqual(timesOf('R/2023-03-01T12:00:00Z/P1D', 'GMT+2'), ['0 12 * * *', 'Etc/GMT-2']);
  assert.throws(() => timesOf('R/2023-03-01T00:30:00+05:30/P1M'), /set scheduleTimeZone/);
});

test('programs get the arguments and variables that the other scheduler gives them', () => {
  const run = ({ command, args = ['/bin/sh', '-c', command!] }: JobSpec): string => {
    const env = { PATH: process.env['PATH'], METE_HOST: 'node7', MESOS_TASK_ID: 't', METE_SCHEDULED: '5' };
    return String(execFileSync(args[0]!, args.slice(1), { env }));
  };
  assert.equal(run(jobOf({ id: 'a', cmd: 'printenv HOST' })), 'node7\n');
  assert.equal(run(jobOf({ id: 'a', args: ['printenv', 'HOST'], ports: [] })), 'node7\n');
  const job = { name: 'a', parents: ['b'], command: 'printenv', arguments: ['mesos_task_id', 'CHRONOS_JOB_RUN_TIME'] };
  assert.equal(run(jobOf(job)), 't\n5000\n');
  assert.equal(run(jobOf({ ...job, shell: false })), '5000\n');
  assert.deepEqual(remarksOn({ ...job, shell: false }), ['ignored arguments[0]']);
  const inDocker = jobOf({ ...job, shell: false, container: { image: 'debian' } });
  assert.deepEqual(inDocker.args, ['printenv', ...job.arguments]);
});

test('a file in both fetch and uris is fetched once, and others are kept', () => {
  const files = { fetch: [{ uri: 'https://a/x', executable: true }], uris: ['https://a/x', 'https://a/y'] };
  for (const job of [{ id: 'a', cmd: 'x' }, NIGHTLY]) {
    assert.deepEqual(
      jobOf({ ...job, ...files }).files?.map(({ name }) => name),
      ['x', 'y'],
    );
  }
});

/** Copies of a value in which one place has another value. */
function* changed(value: unknown, other: unknown): Generator {
  yield other;
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    for (const one of changed(inner, other)) yield Object.assign(structuredClone(value), { [key]: one });
  }
}

test('any value in any place gives jobs or an error for the user', () => {
  for (const other of [null, '', 'x', '__proto__', -1, 0.5, 1e300, true, [], [null], [[{}]], {}, { toString: 1 }]) {
    for (const file of changed([{ groups: [{ id: 'g', apps: [APP] }] }, NIGHTLY], other)) {
      try {
        jobsIn(file, NOW_MS);
      } catch (error) {
        assert.ok(error instanceof MeteError, `${String(error)} for ${JSON.stringify(file)}`);
      }
    }
  }
});

test('unsupported fields stop mete apply before it asks a master', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'mete-apply-'));
  t.after(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'app.json');
  writeFileSync(path, JSON.stringify({ id: 'a', cmd: 'x', instance: 2 }));
  const { code, err } = await mete('apply', '--yes', path);
  assert.equal(code, 64);
  assert.match(err, /^mete: instance is not supported: .*did you mean instances\?\n.*add --ignore-unsupported$/);
  const converted = await mete('apply', '--convert', path);
  assert.equal(jobOf(JSON.parse(converted.out)).restart, 'always');
});

test('the manual lists the fields that are not carried over', () => {
  const page = readFileSync(new URL('../../../docs/run/marathon.md', import.meta.url), 'utf8');
  const [ofMarathon = '', ofChronos = ''] = page.split('## Chronos');
  const { APP_RULES, CONTAINER_RULES, DOCKER_RULES, GROUP_RULES } = marathon;
  const parts = [
    [ofMarathon, { ...APP_RULES, ...CONTAINER_RULES, ...DOCKER_RULES, ...GROUP_RULES }],
    [ofChronos, { ...chronos.JOB_RULES, ...chronos.CONTAINER_RULES }],
  ] as const;
  for (const [text, rules] of parts) {
    for (const [name, rule] of Object.entries(rules)) {
      if (rule !== 'output') assert.match(text, new RegExp(`^\\| ${rule[0]}.*\`${name}\``, 'm'));
    }
  }
});

test('a job with a volume needs no role in the file if it gets one later', () => {
  const job = { name: 'db', command: 'x', volume: { path: 'data', size: '1MB' } };
  assert.deepEqual(jobsIn(job, NOW_MS, { role: 'ads' }).jobs, [job]);
  assert.throws(() => jobsIn(job, NOW_MS), /a volume is reserved for a role/);
});

test('a resource with a unit, or outside of resources, gets a hint with the right form', () => {
  const cases = [
    [{ mem: '1G' }, /write "resources": \{"mem": 1024\}; it is a number of MB/],
    [{ resources: { disk: '1.5GiB' } }, /write "resources": \{"disk": 1536\}; it is a number of MB/],
    [{ cpus: 2 }, /write "resources": \{"cpus": 2\}/],
  ] as const;
  for (const [fields, hint] of cases) assert.throws(() => jobOf({ name: 'a', command: 'true', ...fields }), hint);
});

test('apply names an extract that has nothing to unpack', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'mete-extract-'));
  t.after(() => rmSync(folder, { recursive: true }));
  for (const name of ['data', 'data.tgz']) writeFileSync(join(folder, name), 'x');
  const items = [{ path: 'data' }, { path: 'data.tgz' }, { name: 'latest', url: '/srv/latest' }];
  const job = { name: 'a', command: 'true', files: items.map((item) => ({ ...item, extract: true })) };
  writeFileSync(join(folder, 'job.json'), JSON.stringify(job));

  const { remarks } = await readJobFile(join(folder, 'job.json'), readLocal);
  const named = remarks.map(({ kind, field }) => `${kind} ${field}`);
  assert.deepEqual(named, ['ignored files[0].extract', 'ignored files[2].extract']);
});

test('forcePullImage is unsupported where an agent would keep an old image', () => {
  const remarks = (image: string): string[] =>
    remarksOn({ id: 'a', cmd: 'x', container: { docker: { image, forcePullImage: true } } });
  for (const image of ['app', 'host:5000/app', 'app:latest', `app:1@sha256:${'0'.repeat(64)}`]) {
    assert.deepEqual(remarks(image), [], image);
  }
  assert.deepEqual(remarks('host:5000/app:staging'), ['unsupported container.docker.forcePullImage']);
});
