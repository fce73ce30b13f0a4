/** The JSON Schema of job files gives the verdict of `mete apply`, for YAML and for JSON. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Compile } from 'typebox/compile';
import { MeteError } from '../../../src/base/errors.js';
import { jobsIn } from '../../../src/jobs/files/job-file.js';
import { jobFileSchema } from '../../../src/jobs/files/job-schema.js';
import { parseJobText } from '../../../src/jobs/files/job-syntax.js';
import { jobSpec } from '../../../src/protocol/messages/job.js';
import { nodeOf } from '../../../src/protocol/schema/shape.js';
import fc from '../../property.js';
import { seedCount } from '../../seeds.js';

const schema = Compile(JSON.parse(JSON.stringify(jobFileSchema())) as object);

const DIGEST = `sha256:${'1'.repeat(64)}`;
const FLAGS = [true, false];
const DURATIONS = ['10s', '1h 30Mins', '0secs', '10', 10, '1M', 'soon'];
const NUMBERS = [-1, 0, 1, 300, 501, 100_001, 1.5, '2'];
const TEXTS = ['a', '', 4, true];

/** Valid and invalid values of every field. */
const VALUES: Record<string, readonly unknown[]> = {
  name: ['web-1', 7, true, 1.5, '-a', 'a b', 'x'.repeat(64)],
  command: ['true', true, ' ', null],
  args: [['sleep', 10], [], [''], 'sleep'],
  script: ['echo', ' '],
  image: ['alpine'],
  module: ['pi', '', '-x'],
  resources: [{ cpus: 0.5 }, { gpus: 1 }, { gpus: 0.5 }, { cpus: -1 }, { ports: 1 }, { mem: '1G' }],
  gpuModel: ['a100'],
  tasks: [
    { count: 4, minAgents: 2, maxAgents: 3, resources: { mem: 10 } },
    { count: 0 },
    { count: 4, maxAgents: 300 },
    { count: 4, resources: { cpus: 0 } },
    { count: 4, resources: { gpus: 0.5 } },
    {},
  ],
  ports: [['http'], [], ['http', 'http'], ['a b'], ['http', 80]],
  hostPorts: [{}, { http: 80 }, { http: 0 }],
  containerPorts: [{}, { http: 80 }, { http: 70_000 }],
  networks: [[{ name: 'bridge', portMappings: [{ hostPort: 31_080, containerPort: 80 }] }], [{}]],
  specificResources: ['cpus(db):1', 'cpus'],
  env: [{ WORKERS: 4, DEBUG: true }, { 'A=B': 'x' }, { A: null }, { A: [] }],
  secrets: [{ A: 'db/password' }, { A: '../x' }],
  envPatterns: [{ A: '%j' }, { 'a.b': '%j' }],
  labels: [{ a: 1 }, []],
  constraints: [{ rack: 1 }],
  anyOf: [{ rack: 'r1,r2' }, { rack: 'r1,' }],
  noneOf: [{ rack: 3 }, { rack: '' }],
  files: [
    [],
    [{ name: 'in', text: 1 }],
    [{ name: 'in', base64: 'YQ==' }],
    [{ name: 'in', url: 'https://example.org/a' }],
    [{ name: 'in', url: 'https://example.org/a', digest: DIGEST }],
    [{ name: '.', digest: DIGEST }],
    [{ name: '.', digest: DIGEST, bytes: 2 ** 34 }],
    [{ name: '.', digest: DIGEST, bytes: 0.5 }],
    [{ name: '.', text: '' }],
    [{ name: 'in', text: '', digest: DIGEST }],
    [{ name: 'in', digest: 'sha256:1' }],
    [{ name: 'in' }],
    [{ name: 'in', text: '', url: '/a' }],
    [{ name: 'in', base64: 'YQ' }],
    [{ name: 'in', url: 'ftp://a' }],
    ...['../a', 'a//b', 'stdout', '/a'].map((name) => [{ name, text: '' }]),
  ],
  stdin: ['in', '/in'],
  chdir: ['/tmp', 'tmp', 1],
  stdout: ['out-%j', ''],
  stderr: ['err', ''],
  umask: ['027', 777, '999', true],
  health: [
    { type: 'http', path: '/up', interval: '1s' },
    { type: 'http', path: 'up' },
    { type: 'tcp' },
    { type: 'tcp', path: '/' },
    { type: 'command', command: true },
    { type: 'command' },
    { type: 'command', command: 'x', failures: 0 },
    {},
  ],
  role: ['db', '*'],
  user: ['ann'],
  priority: [-5, 2e9],
  nice: [-5, 2e9, 3e9],
  displayName: [...TEXTS, 'a\nb'],
  near: TEXTS,
  indices: ['1,3,10-20:2', 7, 'a', true],
  restart: ['never', 'on-failure', 'always', 'yes'],
  unreachable: ['replace', 'wait'],
  after: [{}, { other: 'ended' }, { other: 'done' }],
  schedule: ['0 2 * * *', '@daily', 'daily', '* * *'],
  timezone: ['Europe/Berlin'],
  concurrencyPolicy: ['forbid'],
  notBefore: ['2030-01-31T22:00:00Z', 'tomorrow'],
  update: [{}, { maxSurge: 1 }, { maxUnavailable: 0 }, { maxSurge: 0, maxUnavailable: 0 }, { progressDeadline: 5 }],
  volume: [{ path: 'data', size: '1GB' }, { path: '/data', size: 10 }, { path: 'a/b', size: '1GB' }, { path: 'a' }],
  notify: [{ url: 'https://example.org' }, { url: 'example.org' }],
  warning: [
    { signal: 'USR1', before: '1m' },
    { signal: 'USR1', before: 60 },
  ],
  ...Object.fromEntries(['count', 'parallelism', 'maxPerAgent', 'retries'].map((name) => [name, NUMBERS])),
  ...Object.fromEntries(
    ['timeout', 'duration', 'minRuntime', 'killTimeout', 'shutdownDelay', 'startingDeadline'].map((name) => [
      name,
      DURATIONS,
    ]),
  ),
  stopIfUnmet: FLAGS,
  afterInstances: [[{ job: 'a' }], [{ job: 'a', index: 1, state: 'ended' }]],
  ...Object.fromEntries(
    'preemptible gang everyAgent suspend append exclusive allMemory hold requeue afterOnce firstOnly imageHealthCheck'
      .split(' ')
      .map((name) => [name, FLAGS]),
  ),
};

const SETTINGS = Object.entries(VALUES).flatMap(([name, values]) => values.map((value) => ({ [name]: value })));
const BASES = [
  { command: 'x' },
  { args: ['x'], restart: 'always', ports: ['http'] },
  { image: 'a', gang: true },
  { command: 'x', gang: true, firstOnly: true },
  {},
];

function refusalOf(job: object, file: string): string | null {
  try {
    // A job without a role gets that of METE_ROLE.
    jobsIn(parseJobText(file, JSON.stringify(job), nodeOf(jobSpec)).value, 0, { role: 'db' });
    return null;
  } catch (error) {
    if (!(error instanceof MeteError)) throw error;
    return error.message;
  }
}

function compare(job: object, file = 'a.json'): void {
  const refusal = refusalOf(job, file);
  assert.equal(schema.Check(job), refusal === null, `${JSON.stringify(job)}: ${refusal ?? 'apply accepts it'}`);
}

test('the values cover all fields of a job', () => {
  assert.deepEqual(Object.keys(VALUES).sort(), Object.keys(jobSpec.properties).sort());
});

test('the schema and apply agree on each value, in YAML and in JSON', () => {
  for (const base of BASES) {
    for (const setting of SETTINGS)
      for (const file of ['a.yaml', 'a.json']) compare({ name: 'a', ...base, ...setting }, file);
  }
});

test('the schema and apply agree on combinations of fields', async () => {
  const isValid = (setting: object) =>
    BASES.some((base) => refusalOf({ name: 'a', ...base, ...setting }, 'a.json') === null);
  const setting = fc.oneof(
    { arbitrary: fc.constantFrom(...SETTINGS.filter(isValid)), weight: 3 },
    fc.constantFrom(...SETTINGS),
  );
  await fc.assert(
    fc.property(fc.constantFrom(...BASES), fc.array(setting, { minLength: 2, maxLength: 4 }), (base, settings) => {
      compare(Object.assign({ name: 'a' }, base, ...settings));
    }),
    { numRuns: Number(process.env['METE_RUNS'] ?? seedCount(5000)) },
  );
});

test('the amounts of a job are checked beside its specific resources', () => {
  const job = { name: 'a', command: 'x', specificResources: 'cpus(db):1' };
  const refusalWith = (resources: object): string => refusalOf({ ...job, resources }, 'a.json') ?? '';

  assert.match(refusalWith({ ports: 1 }), /resources\.ports.*ports have names/s);
  assert.match(refusalWith({ mem: -1 }), /resources\.mem/);
  assert.match(refusalWith({ mem: 0.0001 }), /resources\.mem.*rounded to 0/s);
  assert.equal(refusalWith({ cpus: 0, mem: 0 }), '');
});

test('the schema accepts the files of Marathon and Chronos', () => {
  compare({ id: '/web', cmd: 'x' });
  compare([{ name: 'a', command: 'x', schedule: 'R/2030-01-01T02:00:00Z/P1D' }]);
});
