/** The demand that a job states. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { moduleDemand } from '../../src/framework/modules/core/module-demand.js';
import { matchOffers } from '../../src/framework/modules/core/match-offers.js';
import type { OfferMessage } from '../../src/protocol/messages/offer.js';
import { resourcesToMessages } from '../../src/resources/message-form.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { fakeJob } from './fake-setup.js';

test('a module states tasks with and without an executor, with its priority and duration', () => {
  const demand = moduleDemand({
    config: {
      scheduler: { frameworkInfo: { user: 'u', name: 'n', roles: ['r'] } },
      task: { resources: { cpus: 1, mem: 64 }, priority: 7, duration: '500ms' },
      executor: { resources: [{ name: 'mem', type: 'SCALAR', scalar: 32 }] },
    },
    splitter: { unassignedUnits: 10, shape: { stepUnits: 5 } },
    waiting: [1],
    speculationWanted: 0,
  });
  assert.deepEqual(demand, {
    r: [
      { resources: { cpus: 1, mem: 96 }, count: 3, atMost: true, priority: 7, durationMs: 500 },
      { resources: { cpus: 1, mem: 64 }, count: 3, atMost: true, priority: 7, durationMs: 500 },
    ],
  });
});

test('a module with a task for each step states their number once', () => {
  const state = fakeJob(
    { task: { resources: { cpus: 1 } }, work: { units: 7, unit: 'items', stepUnits: 1, exact: true } },
    1,
  );
  const stated = moduleDemand(state)['*']!.map(({ count, atMost = false }) => `${count} ${atMost}`);
  assert.deepEqual(stated, ['7 false', '7 true']);
});

test('a module states its GPUs and constraints, and launches only on offers that have them', () => {
  const task = { resources: { cpus: 1, mem: 64, gpus: 1 }, constraints: { rack: 'r1' } };
  const state = fakeJob({ task, work: { units: 100, unit: 'bytes', stepUnits: 1 } }, 1);
  const attributeConstraints = [{ selector: { attributeName: 'rack' }, predicate: { textEquals: { value: 'r1' } } }];
  assert.deepEqual(moduleDemand(state)['*']![1], {
    resources: { cpus: 1, mem: 64, gpus: 1 },
    count: 100,
    atMost: true,
    constraints: { groups: [{ attributeConstraints }] },
  });

  const offerOf = (id: string, rack: string, gpus: number): OfferMessage =>
    ({
      id,
      agentId: id,
      hostname: id,
      attributes: [{ name: 'rack', type: 'TEXT', text: rack }],
      resources: resourcesToMessages(parseResources(`cpus:8;mem:4096;gpus:${gpus}`)),
    }) as OfferMessage;
  const offers = [offerOf('a', 'r2', 2), offerOf('b', 'r1', 0), offerOf('c', 'r1', 2)];
  Object.assign(state.driver, { phase: 'SUBSCRIBED', link: 1, frameworkId: 'f' });
  matchOffers(state, offers, []);
  assert.deepEqual(
    [...state.attempts.values()].map(({ agentId }) => agentId),
    ['c', 'c'],
  );
});
