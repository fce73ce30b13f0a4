/** The random jobs and calls of the plays of jobs. */
import type { Random } from '../../src/base/random.js';
import { checkJob } from '../../src/jobs/core/check-job.js';
import type { JobCall } from '../../src/jobs/core/events.js';
import type { JobSpec } from '../../src/protocol/messages/job.js';
import { HEALTHS, behaviorLabels } from '../../src/sim/cluster/task-behavior.js';

export const NAMES = ['web', 'sweep', 'db', 'report', 'cron', 'app', 'store', 'node'] as const;
export type Name = (typeof NAMES)[number];

/** That of the job `cron`. */
export const PARALLELISM = 4;

const LONG = { duration: '1hrs', priority: 1 } as const;

function serviceFields(random: Random): Partial<JobSpec> {
  const update = random.pick([{}, {}, { maxSurge: 0 }, { maxSurge: 3, maxUnavailable: 1 }]);
  return {
    restart: 'always',
    ports: ['http'],
    ...(random.chance(0.2) ? { maxPerAgent: 6 } : {}),
    update: { ...update, progressDeadline: random.pick(['30s', '3m']) },
    ...(random.chance(0.6) ? { health: { type: 'tcp', gracePeriod: '10s' } } : {}),
  };
}

function fieldsOf(name: Name, random: Random): Partial<JobSpec> {
  const restart = random.pick([{}, { restart: 'on-failure' }] as const);
  const condition = random.pick(['succeeded', 'failed', 'ended'] as const);
  switch (name) {
    case 'web':
      return serviceFields(random);
    case 'db':
      return { ...serviceFields(random), unreachable: 'wait' };
    case 'store':
      return { restart: 'always', role: 'db', volume: { path: 'data', size: '10MB' } };
    case 'node':
      return { restart: 'always', everyAgent: true, ports: ['http'], hostPorts: { http: 31099 } };
    case 'app':
      return { ...serviceFields(random), after: { sweep: 'succeeded' } };
    case 'sweep':
      return { ...random.pick([restart, { retries: 1 }]), unreachable: 'replace', ...random.pick([{}, LONG]) };
    case 'report': {
      const names = random.pick([['sweep'], ['cron'], ['sweep', 'cron']]);
      return { ...restart, after: Object.fromEntries(names.map((other) => [other, condition])) };
    }
    case 'cron': {
      const concurrencyPolicy = random.pick(['forbid', 'replace'] as const);
      const deadline = random.chance(0.5) ? { startingDeadline: '5s' } : {};
      return { schedule: '* * * * *', concurrencyPolicy, parallelism: PARALLELISM, ...deadline };
    }
  }
}

export function randomSpec(random: Random, name: Name): JobSpec {
  const fields = fieldsOf(name, random);
  const ofService = random.pick(['stay', 'stay', 'stay', 'stay', 'fail', 'finish', 'crash'] as const);
  const ofOther = fields.restart === undefined ? random.pick(['finish', 'fail'] as const) : 'finish';
  const plan = {
    forMs: random.whole(100, name === 'cron' ? 90_000 : 30_000),
    end: fields.restart === 'always' ? ofService : ofOther,
    kill: random.pick(['obey', 'slow'] as const),
  } as const;
  const labels = Object.fromEntries(behaviorLabels(plan).map(({ key, value = '' }) => [key, value]));
  const health = fields.health === undefined ? 'good' : random.pick(['good', 'good', ...HEALTHS]);
  return checkJob({
    name,
    command: 'x',
    ...(name === 'node' ? {} : { count: random.whole(1, 6) }),
    resources: { cpus: 0.25, mem: 16 },
    labels: { ...labels, health },
    notify: { url: 'http://hooks.invalid/' },
    ...fields,
  });
}

const CALLS = [
  'CREATE',
  'APPLY',
  'APPLY',
  'SCALE',
  'STOP',
  'RESTART',
  'RESTART',
  'RETRY',
  'ROLLBACK',
  'CANCEL',
  'REMOVE',
] as const;

export function randomCall(random: Random, name: Name): JobCall {
  const type = random.pick(CALLS);
  if (type === 'CREATE' || type === 'APPLY') return { type, spec: randomSpec(random, name) };
  if (type === 'CANCEL') return { type, name, indices: [0, 1, 2].slice(random.whole(0, 1), random.whole(2, 3)) };
  return type === 'SCALE' ? { type, name, count: random.whole(0, 7) } : { type, name };
}

/** Some of these jobs, mostly with their predecessors, which come last. */
export function randomFile(random: Random, names: readonly Name[]): JobCall {
  const specs = [...new Set(names)].filter(() => random.chance(0.7)).map((name) => randomSpec(random, name));
  for (const name of new Set(specs.flatMap(({ after = {} }) => Object.keys(after) as Name[]))) {
    if (!specs.some((spec) => spec.name === name) && random.chance(0.8)) specs.push(randomSpec(random, name));
  }
  return { type: 'APPLY_ALL', specs };
}
