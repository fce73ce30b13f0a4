/** Laws 4 and 5 of docs/run/queue.md: beside a busy framework, work gets its share however many frameworks are idle. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { behaviorLabels } from '../../src/sim/cluster/task-behavior.js';
import { accept } from '../../src/sim/faults/framework-state.js';
import { ControlledCluster } from '../jobs/core/controlled-cluster.js';
import { task } from '../master/harness.js';
import { REAL_SETTINGS } from './real-settings.js';

const STEP_MS = 20;
const HOUR_MS = 3_600_000;
const HALF_OF_CPUS = 8;

class SharedCluster extends ControlledCluster {
  private readonly responders: (() => void)[] = [];
  private serial = 0;
  answeredOffers = 0;

  /** It fills its offers with tasks of `cpus`, which end after 4 to 8 s unless they stay. By default none fits. */
  framework(name: string, { cpus = Infinity, gpus = 0, stays = false, refuseSeconds = 5, request = null } = {}): void {
    const info = { user: 'root', name, capabilities: [{ type: 'DEMAND' }, { type: 'GPU_RESOURCES' }] };
    const process = this.cluster.addFramework({ name, info, policy: 'manual', seed: 1 });
    const send = (call) => process.push({ type: 'CallRequested', at: process.now(), call });
    this.advance(STEP_MS);
    if (request !== null) send({ type: 'REVIVE', demand: { '*': [request] } });

    this.responders.push(() => {
      for (const offer of [...process.state.offers.values()]) {
        const amount = (kind) => offer.resources.find((one) => one.name === kind)?.scalar ?? 0;
        const byGpus = gpus === 0 ? Infinity : amount('gpus') / gpus;
        const length = Math.floor(Math.min(amount('cpus') / cpus, amount('mem') / 32, byGpus));
        const tasks = Array.from({ length }, () => {
          const forMs = stays ? HOUR_MS : 4000 + ((this.serial * 1700) % 4000);
          const labels = behaviorLabels({ forMs, end: 'finish', kill: 'obey' });
          return task(`${name}.${this.serial++}`, offer, `cpus:${cpus};mem:32;gpus:${gpus}`, { labels });
        });
        this.answeredOffers++;
        send(accept([offer], tasks, refuseSeconds));
      }
    });
  }

  play(ms: number): void {
    for (let playedMs = 0; playedMs < ms; playedMs += STEP_MS) {
      for (const respond of this.responders) respond();
      this.advance(STEP_MS);
    }
  }

  offerIds(): string[] {
    const { offers, optimistic } = this.cluster.master.state;
    return [...optimistic.offers.keys(), ...[...offers].map(({ id }) => id)];
  }

  cpusOf(prefix: string): number {
    const own = this.infos().filter(({ name }) => name.startsWith(prefix));
    return own.reduce((sum, { resources }) => sum + resources.find(({ name }) => name === 'cpus').scalar, 0);
  }
}

function jobs(count: number, spec) {
  return (on: SharedCluster): void => {
    for (let n = 0; n < count; n++) {
      on.create({ name: `work${n}`, restart: 'never', resources: { cpus: 2, mem: 32 }, ...spec });
    }
  };
}

function stated(cpus: number, more = {}) {
  const request = { resources: { cpus, mem: 32 }, count: 16, ...more };
  return (on: SharedCluster): void => on.framework('work', { cpus, stays: true, request });
}

const WORK = {
  'an array': jobs(1, { count: 8 }),
  'an array with a duration': jobs(1, { count: 8, duration: '2hrs' }),
  'an array of small tasks': jobs(1, { count: 16, resources: { cpus: 1, mem: 32 } }),
  'an array in another role': jobs(1, { count: 8, role: 'lab' }),
  'a series of single jobs': jobs(8, {}),
  'a series of gangs': jobs(4, { count: 2, gang: true }),
  'a service': jobs(1, { count: 4, restart: 'always' }),
  'stated demand': stated(1),
  'stated demand with a duration': stated(2, { durationMs: 2 * HOUR_MS }),
};

const IDLE = {
  'decline for 5 s': {},
  'decline without a filter': { refuseSeconds: 0 },
  'decline for an hour': { refuseSeconds: 3600 },
  'wait for more than an agent has': { request: { resources: { cpus: 9 }, count: 1 } },
};

for (const [work, submit] of Object.entries(WORK)) {
  for (const [manner, options] of Object.entries(IDLE)) {
    test(`${work} shares with a busy framework while ten others ${manner}`, () => {
      const on = new SharedCluster(2, [], REAL_SETTINGS);
      on.framework('busy', { cpus: 1 });
      on.play(3000);
      for (let n = 0; n < 10; n++) on.framework(`idle${n}`, options);
      assert.equal(on.cpusOf('busy'), 2 * HALF_OF_CPUS);

      submit(on);
      on.play(45_000);

      // A start may take the work beyond its half, and the largest is that of a gang.
      const cpus = on.cpusOf('work');
      assert.ok(cpus >= HALF_OF_CPUS && cpus <= HALF_OF_CPUS + 4, `it holds ${cpus} cpus`);
    });
  }
}

for (const [manner, options] of Object.entries(IDLE)) {
  test(`an array shares GPUs with a busy framework while ten others ${manner}`, () => {
    const on = new SharedCluster(0, [], REAL_SETTINGS);
    for (const name of ['a1', 'a2']) on.cluster.addAgent(name, 'cpus:8;mem:4096;gpus:8', '');
    on.framework('busy', { cpus: 0.125, gpus: 1 });
    on.play(3000);
    for (let n = 0; n < 10; n++) on.framework(`idle${n}`, options);

    jobs(1, { count: 16, role: 'lab', resources: { cpus: 0.125, mem: 32, gpus: 1 } })(on);
    on.play(45_000);

    const gpus = on.job('work0').running;
    assert.ok(gpus >= 8 && gpus <= 10, `it holds ${gpus} of 16 GPUs`);
  });
}

for (const hoarders of [1, 3]) {
  test(`jobs get the agents that ${hoarders} frameworks hold without a response, and only if they can use them`, () => {
    const on = new SharedCluster(2, [], REAL_SETTINGS);
    for (let n = 0; n < hoarders; n++) {
      on.cluster.addFramework({
        name: `mute${n}`,
        info: { user: 'root', name: `mute${n}` },
        policy: 'manual',
        seed: 1,
      });
    }
    on.advance(hoarders * 11_000);
    const held = on.offerIds();
    assert.equal(held.length, 2 * hoarders);

    on.create({ name: 'huge', restart: 'never', count: 3, gang: true, resources: { cpus: 8 } });
    on.advance(20_000);
    assert.deepEqual(on.offerIds(), held);

    jobs(1, { count: 8, role: 'lab' })(on);
    on.advance(2000);
    assert.equal(on.cpusOf('work'), 2 * HALF_OF_CPUS);
  });
}

function limitedCluster(cpus: number): SharedCluster {
  const on = new SharedCluster(1, [], REAL_SETTINGS);
  on.cluster.operate({
    type: 'UPDATE_QUOTA',
    force: true,
    configs: [{ role: 'lab', limits: { cpus, mem: 16 * cpus } }],
  });
  return on;
}

test('a job that waits for its quota takes no offer from a framework', () => {
  const on = limitedCluster(2);
  jobs(2, { role: 'lab' })(on);
  on.cluster.addFramework({ name: 'mute', info: { user: 'root', name: 'mute' }, policy: 'manual', seed: 1 });
  on.advance(3000);
  const held = on.offerIds();
  assert.deepEqual([held.length, on.cpusOf('work')], [1, 2]);

  on.advance(30_000);
  assert.deepEqual(on.offerIds(), held);
});

test('frameworks at their quota limit do not lengthen the filter of another', () => {
  const on = limitedCluster(0);
  for (let n = 0; n < 30; n++) {
    const name = `limited${n}`;
    on.cluster.addFramework({ name, info: { user: 'root', name, role: 'lab' }, policy: 'manual', seed: 1 });
  }
  on.framework('idle');

  on.play(60_000);
  assert.ok(on.answeredOffers >= 10, `it has had ${on.answeredOffers} offers`);
});
