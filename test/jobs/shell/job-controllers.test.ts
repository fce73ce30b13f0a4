/** Calls for jobs are always answered, also by a master that stops or fails. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AGENT_POLL_MS } from '../../../src/jobs/core/agent-watch.js';
import { createJobControllers, type JobControllers } from '../../../src/jobs/shell/job-controllers.js';
import type { MasterRegistrar } from '../../../src/master/shell/drive-master.js';
import { JobPolicy } from '../../../src/jobs/shell/policy.js';
import { createWebhooks } from '../../../src/jobs/shell/webhooks.js';
import { emptyRegistry } from '../../../src/protocol/stored/registry.js';
import { createMemoryRegistrar } from '../../../src/platform/storage/memory-registrar.js';
import { World } from '../../master/harness.js';
import { createHandClock, type HandClock } from '../../platform/runner/fixtures.js';

interface Served {
  readonly jobs: JobControllers;
  readonly clock: HandClock;
  readonly defects: unknown[];
  /** Adds the job `web`; returns the statuses of the responses so far. */
  readonly submit: (principal: string | null) => readonly number[];
}

function serve(registrar: MasterRegistrar, { state } = new World()): Served {
  const clock = createHandClock();
  const defects: unknown[] = [];
  const driver = { open: () => 1, receive: () => 'accepted' as const, gone: () => undefined, operate: () => undefined };
  const onDefect = (error: unknown): void => void defects.push(error);
  const own = { state, policy: new JobPolicy(state, {}), address: 'master:5050', webhooks: createWebhooks([]) };
  const jobs = createJobControllers({ driver, clock, log: () => undefined, onDefect, mayAct: () => true, ...own });
  jobs.recover(registrar);
  return {
    jobs,
    clock,
    defects,
    submit(principal) {
      const statuses: number[] = [];
      const spec = { name: 'web', command: 'x' };
      jobs.call({ principal }, { type: 'CREATE', spec }, (status) => statuses.push(status));
      return statuses;
    },
  };
}

test('a master that stops answers the calls whose changes are not stored, and later ones', () => {
  const { jobs, clock, submit } = serve({ registry: emptyRegistry(), store: () => undefined });
  const statuses = submit(null);
  clock.settle();
  assert.deepEqual(statuses, [], 'a call is not answered before its change is stored');
  const queued = submit(null);
  jobs.stop();
  assert.deepEqual([statuses, queued, submit(null)], [[503], [503], [503]]);
});

test('a defect of a job controller leaves no call without a response', () => {
  const failure = new Error('a bug');
  const { clock, defects, submit } = serve({
    registry: emptyRegistry(),
    store: () => {
      throw failure;
    },
  });
  const statuses = submit(null);
  clock.settle();
  assert.deepEqual([statuses, defects], [[503], [failure]]);
});

test('of two principals that add a job of the same name at once, one gets it', async () => {
  const { jobs, clock, submit } = serve(createMemoryRegistrar());
  const [first, second] = [submit('ann'), submit('bob')];
  clock.settle();
  await new Promise(setImmediate); // the registry has stored it
  clock.settle();
  assert.deepEqual([first, second], [[200], [409]]);
  assert.deepEqual(
    jobs.list().map(({ job }) => job.stored.principal),
    ['ann'],
  );
});

test('controllers get no list of agents before the master has loaded its registry', () => {
  const world = new World();
  world.state.isRecovered = false;
  const { jobs, clock, submit } = serve(createMemoryRegistrar(), world);
  submit(null);
  clock.settle();
  const { state } = jobs.find('web')!;
  assert.equal(state.agents?.size, undefined, 'an empty list would stop all instances of services on every agent');
  world.state.isRecovered = true;
  clock.advance(AGENT_POLL_MS);
  clock.settle();
  assert.equal(state.agents?.size, 0);
});

test('a job with an invalid role is refused, since the master would reject the framework of all jobs', () => {
  const policy = new JobPolicy(new World().state, {});
  const refusal = (role: string): string | null =>
    policy.refusal({ principal: null }, { name: 'a', command: 'x', role })?.message ?? null;
  for (const role of ['my team', '', '-a', 'a//b', 'a/*', '..']) assert.match(refusal(role) ?? '', /^Role /, role);
  for (const role of ['*', 'eng/ads']) assert.equal(refusal(role), null);
});
