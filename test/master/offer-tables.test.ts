/** The tables of exclusive offers against plain arrays, and the caches that a master keeps for its offers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { FrameworkOffers } from '../../src/master/core/offers/framework-offers.js';
import { NumberedOffers } from '../../src/master/core/offers/numbered-offers.js';
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import { parseResources } from '../../src/resources/parse-text.js';
import { reregisterAgent, TOTAL } from './agent-fixtures.js';
import { asOffer, resources, World } from './harness.js';

const VALUES = [
  { resources: parseResources('cpus:1;ports:[1-2]'), cpus: 1000, reservedCpus: 0 },
  { resources: parseResources('cpus:2;cpus(a):0.5'), cpus: 2500, reservedCpus: 500 },
];

const anySteps = fc.array(fc.tuple(fc.constantFrom('add', 'skip', 'delete', 'read'), fc.nat(70), fc.nat()), {
  maxLength: 40,
  size: 'max',
});

test('both tables list their offers oldest first, find them, and sum them', async () => {
  await fc.assert(
    fc.property(anySteps, (steps) => {
      const numbered = new NumberedOffers('M');
      const own = new FrameworkOffers();
      const made = [];
      const open = [];

      function add(choice: number): void {
        const serial = numbered.nextSerial();
        const offer = { ...VALUES[choice % 2], serial, id: numbered.idOf(serial), role: 'ab'[choice % 3] ?? 'a' };
        const positioned = { ...offer, position: -1 };
        for (const table of [numbered, own]) table.add(positioned);
        for (const list of [made, open]) list.push(positioned);
      }

      function checkSums(): void {
        const { all, outsideQuota } = own.amounts();
        for (const role of 'ab') {
          const sum = (field: string) => open.reduce((total, one) => total + (one.role === role ? one[field] : 0), 0);
          assert.equal(all.get(role)?.get('cpus') ?? 0, sum('cpus'));
          assert.equal(outsideQuota.get(role)?.get('cpus') ?? 0, sum('reservedCpus'));
        }
      }

      for (const [step, count, choice] of steps) {
        if (step === 'read') checkSums();
        for (let n = 0; n < count; n++) {
          if (step === 'add') add(choice + n);
          if (step === 'skip') numbered.nextSerial();
          if (step !== 'delete' || open.length === 0) continue;

          const [offer] = open.splice((choice * n) % open.length, 1);
          for (const table of [numbered, own]) table.delete(offer);
        }

        const ids = open.map(({ id }) => id);
        for (const table of [numbered, own]) {
          assert.equal(table.size, open.length);
          assert.equal(Array.from(table, ({ id }) => id).join(), ids.join());
        }
        assert.equal(own.oldest, open[0]);
        assert.equal(made.filter((offer) => own.has(offer)).length, open.length);
        assert.equal(made.filter((offer) => numbered.get(offer.id) === offer).length, open.length);
      }
      checkSums();
    }),
  );
});

test('only the exact id finds an offer', () => {
  const table = new NumberedOffers('M');
  for (let serial = 0; serial <= 20; serial++) table.add({ serial: table.nextSerial(), id: table.idOf(serial) });

  assert.equal(table.get(asOffer('M-O0'))?.serial, 0);
  assert.equal(table.get(asOffer('M-O10'))?.serial, 10);

  const ends = ['', '00', '01', '-1', '+1', '1.0', '1e1', '1 ', ' 1', ':', '0x1', '١', '21', '9'.repeat(400)];
  for (const id of ['', '1', 'N-O1', 'M-S1', 'MM-O1', ...ends.map((end) => `M-O${end}`)]) {
    assert.equal(table.get(asOffer(id)), undefined, id);
  }
});

test('encoded offers have the new attributes and address of an agent that has reregistered', () => {
  const world = new World();
  world.state.sendsFastForms = true;
  const agent = world.agent();
  const framework = world.framework();

  function received() {
    world.advance(6000);
    const offers = framework.offers();
    const [message] = decodeFrame(encodeFrame([{ type: 'OFFERS', offers: [...offers, ...offers] }]));
    return message.offers.map(({ attributes, url }) => [attributes, url.address.ip]);
  }

  const before = [undefined, '10.0.0.5'];
  assert.deepEqual(received(), [before, before]);

  const attributes = [{ name: 'rack', type: 'TEXT', text: 'b' } as const];
  const agentInfo = {
    id: agent.id,
    hostname: `host${agent.link}`,
    port: 5051,
    resources: resources(TOTAL),
    attributes,
  };
  agent.close();
  reregisterAgent(world, agent, { agentInfo, advertisedIp: '10.0.0.6' });

  const after = [attributes, '10.0.0.6'];
  assert.deepEqual(received(), [after, after]);
});

test('an agent that gets the number of a removed one is offered as itself', () => {
  const world = new World();
  const first = world.agent();
  const framework = world.framework();
  world.settle();
  assert.equal(framework.offers()[0].agentId, first.id);

  first.send({ type: 'UNREGISTER_AGENT', agentId: first.id });
  world.settle();
  const second = world.agent();
  world.advance(1000);

  assert.deepEqual(
    framework.offers().map(({ agentId }) => agentId),
    [second.id],
  );
});
