/** Properties of FairGate under random jobs, aborts and changes of options. The model only counts. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import fc from '../property.js';
import { FairGate } from '../../src/library/gate/fair-gate.js';
import { seedCount } from '../seeds.js';

const CPUS = 6;
const ONE = { cpus: 1 };
const NAMES = ['a', 'b', 'c'];
const tenant = fc.constantFrom(...NAMES);
const STEP = fc.oneof(
  { weight: 4, arbitrary: fc.record({ tenant, cpus: fc.integer({ min: 1, max: CPUS }), signal: fc.nat(3) }) },
  { weight: 3, arbitrary: fc.record({ end: fc.nat() }) },
  fc.record({ abort: fc.nat(3) }),
  fc.record({ tenant, weight: fc.integer({ min: 1, max: 3 }), guarantee: fc.nat(2), limit: fc.nat(2 * CPUS) }),
);

interface Job {
  readonly tenant: string;
  readonly cpus: number;
  readonly signal: AbortSignal;
  state: 'waiting' | 'running' | 'over';
  end: () => void;
}

class Model {
  readonly jobs: Job[] = [];
  readonly rules = new Map(NAMES.map((name) => [name, { guarantee: 0, limit: Infinity }]));

  of(state: Job['state'], name?: string): Job[] {
    return this.jobs.filter((job) => job.state === state && job.tenant === (name ?? job.tenant));
  }

  used(name?: string): number {
    return this.of('running', name).reduce((sum, { cpus }) => sum + cpus, 0);
  }

  /** The job stays within the gate and its limit, and within its own guarantee or outside those of others. */
  fits({ tenant: name, cpus }: Job): boolean {
    const { guarantee, limit } = this.rules.get(name)!;
    const own = this.used(name) + cpus;
    let taken = own;
    for (const [other, rule] of this.rules) if (other !== name) taken += Math.max(rule.guarantee, this.used(other));
    return this.used() + cpus <= CPUS && own <= limit && (own <= guarantee || taken <= CPUS);
  }
}

test('a job starts once, in order, if and only if it fits; every job settles and nothing is left', async () => {
  await fc.assert(
    fc.property(fc.array(STEP, { maxLength: 80, size: 'max' }), async (steps) => {
      const [gate, model] = [new FairGate({ cpus: CPUS }), new Model()];
      const stops = Array.from({ length: 4 }, () => new AbortController());
      const wrong: string[] = [];
      const start = (job: Job): Promise<void> => {
        const [first] = model.of('waiting', job.tenant).filter(({ signal }) => !signal.aborted);
        if (!model.fits(job) || job.signal.aborted) wrong.push('it must not start');
        // Jobs before it may have been rejected in this turn.
        if (first !== job) void turn().then(() => first?.state === 'waiting' && wrong.push('out of order'));
        job.state = 'running';
        return new Promise(
          (done) =>
            (job.end = () => {
              job.state = 'over';
              done();
            }),
        );
      };
      for (const step of steps) {
        if ('cpus' in step) {
          const job: Job = { ...step, signal: stops[step.signal]!.signal, state: 'waiting', end: () => undefined };
          model.jobs.push(job);
          gate
            .run(job.tenant, { cpus: job.cpus }, () => start(job), { signal: job.signal })
            .catch(() => {
              job.state = 'over';
            });
        } else if ('end' in step) model.of('running')[step.end % model.of('running').length]?.end();
        else if ('abort' in step) stops.splice(step.abort, 1, new AbortController())[0]!.abort();
        else {
          const { weight, guarantee, limit } = step;
          model.rules.set(step.tenant, step);
          gate.configure(step.tenant, { weight, guarantee: { cpus: guarantee }, limit: { cpus: limit } });
        }
        await turn();
        for (const [first] of NAMES.map((name) => model.of('waiting', name))) assert.ok(!first || !model.fits(first));
      }
      for (; model.used() > 0; await turn()) model.of('running')[0]!.end();
      assert.deepEqual([wrong, model.of('waiting')], [[], []]);
      for (const { running, waiting } of gate.use().values()) assert.equal(running + waiting, 0);
    }),
    { numRuns: seedCount(200) },
  );
});

test('in a gate for one job, starts follow the weights, whatever the tenants did before', async () => {
  const one = fc.record({ weight: fc.integer({ min: 1, max: 5 }), earlier: fc.nat(50) });
  const tenants = fc.array(one, { minLength: 2 });
  await fc.assert(
    fc.property(tenants, async (given) => {
      const gate = new FairGate(ONE);
      for (const [name, { weight, earlier }] of given.entries()) {
        gate.configure(`${name}`, { weight });
        for (let i = 0; i < earlier; i++) await gate.run(`${name}`, ONE, () => undefined);
      }
      const started: number[] = [];
      await Promise.all(
        given.flatMap((_, name) =>
          Array.from({ length: 120 }, () => gate.run(`${name}`, ONE, () => Promise.resolve(started.push(name)))),
        ),
      );
      const rounds = started.slice(0, 20 * given.reduce((sum, { weight }) => sum + weight, 0));
      for (const [name, { weight }] of given.entries()) {
        assert.ok(Math.abs(rounds.filter((other) => other === name).length - 20 * weight) <= weight + 1);
      }
    }),
    { numRuns: seedCount(30) },
  );
});

test('a stream of one-time tenants blocks neither small nor large jobs', async () => {
  for (const cpus of [1, 3]) {
    const gate = new FairGate({ cpus: 3 });
    let visitors = 0;
    let isOver = false;
    const visit = async (): Promise<void> => {
      while (!isOver && visitors < 5000) await gate.run(`visitor ${visitors++}`, ONE, () => turn());
    };
    const visits = Array.from({ length: 8 }, visit);
    await Promise.all([1, 2, 3].map(() => gate.run('regular', { cpus }, () => turn())));
    isOver = true;
    assert.ok(visitors < (cpus === 1 ? 50 : 450), `${visitors}`);
    await Promise.all(visits);
  }
});

test('a job that waits for one resource does not block jobs that need others', async () => {
  const gate = new FairGate({ cpus: 4, gpus: 1 });
  let end!: () => void;
  const first = gate.run('a', { gpus: 1 }, () => new Promise<void>((done) => (end = done)));
  const second = gate.run('b', { cpus: 1, gpus: 1 }, () => undefined);
  for (let i = 0; i < 300; i++) await gate.run('c', ONE, () => undefined);
  end();
  await Promise.all([first, second]);
});

test('a job runs in the async context of its caller', async () => {
  const [gate, user] = [new FairGate(ONE), new AsyncLocalStorage<string>()];
  const job = (): Promise<string | undefined> => turn(user.getStore());
  assert.deepEqual(await Promise.all(NAMES.map((name) => user.run(name, () => gate.run(name, ONE, job)))), NAMES);
});

test('maxWaiting: 0 rejects only jobs that would wait; unknown options are refused', async () => {
  const gate = new FairGate(ONE, { defaults: { maxWaiting: 0 } });
  const first = gate.run('a', ONE, () => turn('ran'));
  await assert.rejects(
    gate.run('a', ONE, () => 0),
    { code: 'OVERLOADED' },
  );
  assert.equal(await first, 'ran');
  assert.throws(() => gate.configure('a', { wieght: 2 } as never), /did you mean weight/);
  assert.throws(() => new FairGate(ONE, { defaults: { weight: 0 } }), /weight of other tenants 0/);
});
