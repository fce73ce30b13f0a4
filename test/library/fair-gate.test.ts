/** FairGate: jobs of tenants in one process. */
import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import fc from '../property.js';
import { FairGate, type FairGateOptions, type GateResources } from '../../src/library/gate/fair-gate.js';

/** A gate whose jobs run until the test ends them. */
class Ground {
  readonly started: string[] = [];
  private readonly ends: { tenant: string; end: () => void }[] = [];
  readonly gate: FairGate;

  constructor(resources: GateResources, options?: FairGateOptions) {
    this.gate = new FairGate(resources, options);
  }

  add(tenant: string, needs: GateResources, signal?: AbortSignal): Promise<void> {
    return this.gate.run(
      tenant,
      needs,
      () => {
        this.started.push(tenant);
        return new Promise<void>((end) => this.ends.push({ tenant, end }));
      },
      { signal },
    );
  }

  /** Ends the oldest running job, of a tenant if one is named, and returns what has started by then. */
  async end(tenant?: string): Promise<string[]> {
    const at = this.ends.findIndex((job) => tenant === undefined || job.tenant === tenant);
    const before = this.started.length;
    this.ends.splice(at, 1)[0]!.end();
    await new Promise((done) => setImmediate(done));
    return this.started.slice(before);
  }

  get running(): number {
    return this.ends.length;
  }
}

test('a tenant with few jobs does not wait behind one with many', async () => {
  const ground = new Ground({ cpus: 4 });
  for (let i = 0; i < 100; i++) void ground.add('greedy', { cpus: 1 });
  void ground.add('quiet', { cpus: 1 });
  void ground.add('quiet', { cpus: 1 });
  assert.deepEqual(ground.started, ['greedy', 'greedy', 'greedy', 'greedy']);
  assert.deepEqual(await ground.end(), ['quiet']);
  assert.deepEqual(await ground.end('greedy'), ['quiet']);
  assert.deepEqual(ground.gate.use().get('greedy'), { running: 2, waiting: 96, used: { cpus: 2 } });
});

test('shares are those of the dominant resource, and weights change them', async () => {
  const ground = new Ground({ cpus: 9, memMb: 18 }, { tenants: { b: { weight: 1 } } });
  // The example of the DRF paper: a gets 3 tasks, b gets 2.
  for (let i = 0; i < 10; i++) void ground.add('filler', { cpus: 9, memMb: 18 });
  for (let i = 0; i < 10; i++) void ground.add('a', { cpus: 1, memMb: 4 }).catch(() => undefined);
  for (let i = 0; i < 10; i++) void ground.add('b', { cpus: 3, memMb: 1 }).catch(() => undefined);
  const started = await ground.end('filler');
  assert.deepEqual([...started].sort(), ['a', 'a', 'a', 'b', 'b']);

  const weighted = new Ground({ cpus: 6 }, { tenants: { heavy: { weight: 2 } } });
  void weighted.add('filler', { cpus: 6 });
  for (let i = 0; i < 10; i++) for (const tenant of ['heavy', 'light']) void weighted.add(tenant, { cpus: 1 });
  const shared = await weighted.end();
  assert.equal(shared.filter((tenant) => tenant === 'heavy').length, 4);
  assert.equal(shared.length, 6);
});

test('a limit holds a tenant back, a guarantee keeps resources free for one', async () => {
  const tenants = { capped: { limit: { cpus: 1 } }, vip: { guarantee: { cpus: 2 } } };
  const ground = new Ground({ cpus: 4 }, { tenants });
  for (const tenant of ['capped', 'capped', 'other', 'other', 'other']) void ground.add(tenant, { cpus: 1 });
  assert.deepEqual(ground.started, ['capped', 'other']);
  void ground.add('vip', { cpus: 2 });
  assert.deepEqual(ground.started, ['capped', 'other', 'vip']);
  assert.deepEqual(await ground.end('capped'), ['capped']);
  ground.gate.configure('vip', {});
  assert.deepEqual(await ground.end('vip'), ['other', 'other']);
});

test('a large job is overtaken by small ones, but not for ever', async () => {
  const ground = new Ground({ cpus: 2 });
  void ground.add('small', { cpus: 1 });
  void ground.add('small', { cpus: 1 });
  void ground.add('large', { cpus: 2 });
  let ended = 0;
  while (!ground.started.includes('large')) {
    void ground.add('small', { cpus: 1 });
    await ground.end('small');
    ended++;
    assert.ok(ended < 200);
  }
  assert.ok(ended > 50);
});

test('jobs that can never start are rejected at once, with the reason', async () => {
  const { gate } = new Ground(
    { cpus: 4, memMb: 1000 },
    { tenants: { vip: { guarantee: { cpus: 2 } }, capped: { limit: { memMb: 10 }, maxWaiting: 0 } } },
  );
  const fails = (tenant: string, needs: object, message: RegExp): Promise<void> =>
    assert.rejects(
      gate.run(tenant, needs as GateResources, () => assert.fail('it ran')),
      message,
    );
  await fails('a', { cpus: 3 }, /needs\.cpus 3: the job can never start: for a the gate has 2/);
  await fails('capped', { memMb: 11 }, /OVERLOADED|the limit of capped is 10/);
  await fails('a', { gpus: 1 }, /gpus.*no such resource; use cpus, memMb/);
  await fails('a', { cpus: -1 }, /negative/);
  await fails('a', {}, /names no amount/);
  await fails('a', null as never, /not an object/);
  assert.throws(() => new FairGate({}), /resources/);
  assert.throws(() => gate.configure('b', { guarantee: { cpus: 3 } }), /all guarantees need 5 cpus/);
  assert.throws(() => gate.configure('b', { weight: 0 }), /weight of b 0/);
  assert.deepEqual([...gate.use().keys()], ['vip', 'capped']);
});

test('results and errors are those of the job; an aborted job does not start', async () => {
  const gate = new FairGate({ cpus: 1 });
  assert.equal(await gate.run('a', { cpus: 1 }, () => 5), 5);
  const error = new Error('of the job');
  await assert.rejects(
    gate.run('a', { cpus: 1 }, () => Promise.reject(error)),
    error,
  );
  await assert.rejects(
    gate.run('a', { cpus: 1 }, () => {
      throw error;
    }),
    error,
  );
  const abort = new AbortController();
  let end = (): void => undefined;
  const first = gate.run('a', { cpus: 1 }, () => new Promise<void>((done) => (end = done)));
  const second = gate.run('a', { cpus: 1 }, () => assert.fail('it ran'), { signal: abort.signal });
  const third = gate.run('b', { cpus: 1 }, () => 'third');
  abort.abort(new Error('not wanted'));
  await assert.rejects(second, /not wanted/);
  await assert.rejects(
    gate.run('a', { cpus: 1 }, () => 1, { signal: abort.signal }),
    /not wanted/,
  );
  end();
  assert.deepEqual([await first, await third], [undefined, 'third']);
  assert.equal(gate.use().size, 0);
});

test('close rejects what waits, and resolves when the running jobs have ended', async () => {
  const ground = new Ground({ cpus: 1 });
  const running = ground.add('a', { cpus: 1 });
  const waiting = assert.rejects(ground.add('a', { cpus: 1 }), { code: 'UNAVAILABLE' });
  const closed = ground.gate.close();
  await waiting;
  await assert.rejects(ground.add('a', { cpus: 1 }), { code: 'UNAVAILABLE' });
  await ground.end();
  await Promise.all([running, closed]);
});

test('random jobs never use more than there is, and all of them run', async () => {
  const names = fc.constantFrom('a', 'b', 'c');
  const job = fc.record({ tenant: names, cpus: fc.integer({ min: 1, max: 4 }), ends: fc.nat(2) });
  const options: FairGateOptions = { tenants: { a: { weight: 3, limit: { cpus: 4 } }, b: { guarantee: { cpus: 1 } } } };
  await fc.assert(
    fc.property(fc.array(job, { maxLength: 60 }), async (jobs) => {
      const ground = new Ground({ cpus: 5 }, options);
      const all: Promise<void>[] = [];
      const check = (): void => {
        const use = ground.gate.use();
        const used = (tenant: string): number => use.get(tenant)?.used['cpus'] ?? 0;
        assert.ok(used('a') <= 4 && used('a') + Math.max(1, used('b')) + used('c') <= 5);
      };
      for (const { tenant, cpus, ends } of jobs) {
        all.push(ground.add(tenant, { cpus }));
        for (let i = 0; i < ends && ground.running > 0; i++) await ground.end();
        check();
      }
      while (ground.running > 0) await ground.end();
      await Promise.all(all);
      assert.equal(ground.started.length, jobs.length);
    }),
    { numRuns: 50, seed: 33 },
  );
});

test('jobs that have waited leave no listener on their signal', async () => {
  const gate = new FairGate({ cpus: 1 });
  const { signal } = new AbortController();
  await Promise.all([1, 2, 3].map((n) => gate.run('ann', { cpus: 1 }, () => Promise.resolve(n), { signal })));
  assert.deepEqual(getEventListeners(signal, 'abort'), []);
});
