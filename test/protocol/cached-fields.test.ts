/** Cached fields: in each format, a receiver gets the same offers with a cache as without. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { decodeFrame, encodeFrame, encodeFrames } from '../../src/protocol/codec/codec.js';
import { withoutRepeats } from '../../src/protocol/codec/repeats.js';
import { offer } from '../../src/protocol/messages/offer.js';
import { eventToProtobuf } from '../../src/protocol/protobuf/calls.js';
import { strictSchedulerEvent } from '../../src/protocol/protobuf/strict.js';
import { CACHE, idPrefixOf, SERIAL } from '../../src/protocol/schema/cached-fields.js';
import { nodeOf } from '../../src/protocol/schema/shape.js';
import { printEventV1 } from '../../src/protocol/v1/calls.js';
import { PROTOCOL_VERSION } from '../../src/protocol/versions.js';
import { offerMessage } from '../builders.js';
import { anyMessage, valuesOf } from './arbitraries.js';

const node = nodeOf(offer);
const SHARED = node.kind === 'object' ? node.fields.filter(({ caching }) => caching === 'shared') : [];

/** An offer with the agent's fields of `agent`, and the other fields of `rest`. */
function offerOf(agent, rest, cache, serial: number) {
  const plain = { ...rest, id: `${cache[0].text}${serial}` };
  for (const { name } of SHARED) {
    if (name in agent) plain[name] = agent[name];
    else delete plain[name];
  }
  return { plain, cached: { ...plain, [CACHE]: cache, [SERIAL]: serial } };
}

const anyOffers = fc.array(valuesOf(node), { minLength: 1, maxLength: 3 });
const anyPrefix = fc.constantFrom('M-O', '0b8f6c1e-52f7-4a3e-9d41-7c2f5e8a9b10-O', 'ü"\\-O', `${'x'.repeat(300)}-O`);
const anySerial = fc.oneof(fc.constantFrom(0, 9, 10, 99, 100, 2 ** 31, 10 ** 15), fc.maxSafeNat());
const anyPicks = fc.array(fc.tuple(fc.nat(), fc.nat(), anySerial, fc.nat(5)), { maxLength: 8 });

/** OFFERS events of a few agents, each twice: without caches, and with a cache in most offers. */
const anyEvents = fc
  .tuple(anyOffers, anyOffers, anyPrefix, fc.array(anyPicks, { minLength: 1, maxLength: 4 }))
  .map(([agents, rests, prefix, events]) => {
    const idPrefix = idPrefixOf(prefix);
    const caches = agents.map(() => [idPrefix]);

    return events.map((picks) => {
      const offers = picks.map(([agent, rest, serial, die]) => {
        const at = agent % agents.length;
        const { plain, cached } = offerOf(agents[at], rests[rest % rests.length], caches[at], serial);
        return { plain, cached: die === 0 ? plain : cached };
      });
      return {
        plain: { type: 'OFFERS', offers: offers.map(({ plain }) => plain) } as const,
        cached: { type: 'OFFERS', offers: offers.map(({ cached }) => cached) } as const,
      };
    });
  });

function received(messages, protocolVersion = PROTOCOL_VERSION) {
  return encodeFrames(messages, { protocolVersion }).flatMap((frame) => decodeFrame(frame));
}

test('the schema of offers shares the fields of the agent', () => {
  assert.deepEqual(
    SHARED.map(({ name }) => name),
    ['agentId', 'hostname', 'url', 'domain', 'attributes'],
  );
});

test('JSON and protobuf have the same bytes with caches as without', async () => {
  await fc.assert(
    fc.property(anyEvents, (events) => {
      for (const { plain, cached } of [...events, ...events]) {
        assert.equal(printEventV1(cached), printEventV1(plain));
        assert.deepEqual(eventToProtobuf('scheduler', cached), eventToProtobuf('scheduler', plain));
      }
    }),
  );
});

test('strict frameworks can share the caches of others, because no shared field has an extension', async () => {
  await fc.assert(
    fc.property(anyOffers, (offers) => {
      const strict = strictSchedulerEvent({ type: 'OFFERS', offers }).offers;
      for (const { name } of SHARED) offers.forEach((one, at) => assert.equal(strict[at][name], one[name]));
    }),
  );
});

test('peers of all versions decode the same messages, whatever else the frame has', async () => {
  const anyFrames = fc.array(
    fc.tuple(fc.array(anyMessage, { maxLength: 2 }), fc.integer({ min: 1, max: PROTOCOL_VERSION })),
    {
      minLength: 2,
      maxLength: 3,
    },
  );

  await fc.assert(
    fc.property(anyEvents, anyFrames, (events, frames) => {
      for (const [others, version] of frames) {
        const plain = events.flatMap((event) => [...others, event.plain]);
        const cached = events.flatMap((event) => [...others, event.cached]);
        assert.deepEqual(received(cached, version), received(plain, version));
        assert.deepEqual(received(cached), plain);

        const general = withoutRepeats(encodeFrame(cached, PROTOCOL_VERSION, true));
        assert.deepEqual(decodeFrame(general), plain);
      }
    }),
  );
});

test('a copied record is not mistaken for the one that a later record repeats', () => {
  const cache = [idPrefixOf('M-O')];
  const agent = offerMessage('a', { attributes: [{ name: 'r', type: 'RANGES', ranges: [{ begin: 1, end: 2 }] }] });
  const offers = [0, 1, 2].map((serial) => {
    const resources = [{ name: 'ports', type: 'RANGES', ranges: [{ begin: 5, end: 6 }] } as const];
    return offerOf(agent, offerMessage('b', { resources }), cache, serial);
  });
  const first = offerOf(offerMessage('c'), offers[0].plain, cache, 3).plain;

  const sent = [offers[0].cached, first, offers[1].cached, offers[2].cached];
  const expected = [offers[0].plain, first, offers[1].plain, offers[2].plain];
  assert.deepEqual(received([{ type: 'OFFERS', offers: sent }]), [{ type: 'OFFERS', offers: expected }]);
});

test('thousands of agents, and fields that are longer than a slab', () => {
  const idPrefix = idPrefixOf('M-O');
  const offers = Array.from({ length: 3000 }, (_, serial) => {
    const text = 'x'.repeat(serial % 1000 === 7 ? 150_000 : serial % 90);
    const agent = offerMessage('a', { hostname: `h${serial}`, attributes: [{ name: 'a', type: 'TEXT', text }] });
    return offerOf(agent, agent, [idPrefix], serial);
  });
  const plain = { type: 'OFFERS', offers: offers.map((one) => one.plain) } as const;
  const cached = { type: 'OFFERS', offers: offers.map((one) => one.cached) } as const;

  for (const use of ['fills the caches', 'reads them']) {
    assert.deepEqual(received([cached]), [plain], use);
    assert.equal(printEventV1(cached), printEventV1(plain), use);
    assert.deepEqual(eventToProtobuf('scheduler', cached), eventToProtobuf('scheduler', plain), use);
  }
});

test('offers with a cache are written as maps once a frame has no record ids left', () => {
  const cache = [idPrefixOf('M-O')];
  const agent = offerMessage('a', { url: { scheme: 'http', address: { ip: '10.0.0.1', port: 1 } } });
  const optional = {
    executorIds: [],
    gang: 'g',
    request: 'r',
    allocationInfo: { role: 'a' },
    unavailability: { startMs: 1 },
  };
  const agents = [agent, { ...agent, attributes: [] }, offerMessage('a')];

  const offers = agents.flatMap((one) => {
    const own = [...cache];
    return Array.from({ length: 32 }, (_, mask) => {
      const fields = Object.entries(optional).filter((_field, bit) => (mask & (1 << bit)) !== 0);
      return offerOf(one, offerMessage('b', Object.fromEntries(fields)), own, mask);
    });
  });

  const expected = [{ type: 'OFFERS', offers: offers.map(({ plain }) => plain) }];
  assert.deepEqual(received([{ type: 'OFFERS', offers: offers.map(({ cached }) => cached) }]), expected);
});
