/** A filter counts from the call that sets it, not from the master's latest allocation run. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { task } from '../harness.js';
import { decline, RespondingWorld } from './responders.js';

const FLOWS = { default: {}, Mesos: { adaptiveOffers: false, reofferIntervalMs: undefined } };

const RESPONSES = {
  DECLINE: (peer, offer) => decline(peer, [offer], 2),
  ACCEPT: (peer, offer) => peer.accept([offer], [{ type: 'LAUNCH', launch: { taskInfos: [task('t', offer)] } }], 2),
};

for (const [flow, config] of Object.entries(FLOWS)) {
  for (const [call, respond] of Object.entries(RESPONSES)) {
    test(`the filter of a late ${call} lasts as long as it asks: ${flow} flow`, () => {
      const world = new RespondingWorld(config);
      world.agent();
      const peer = world.framework();
      world.advance(800);

      respond(peer, peer.offers()[0]);
      world.advance(1999);
      assert.deepEqual(peer.offers(), []);
      world.advance(1001);
      assert.equal(peer.offers().length, 1);
    });
  }
}

test('the filter of a declined inverse offer lasts as long as it asks', () => {
  const world = new RespondingWorld();
  const agent = world.agent();
  const { hostname } = world.state.agents.get(agent.id).info;
  const window = { machineIds: [{ hostname, ip: '10.0.0.5' }], unavailability: { startMs: world.nowMs + 3_600_000 } };
  world.operator({ type: 'UPDATE_MAINTENANCE_SCHEDULE', schedule: { windows: [window] } });
  const peer = world.framework();
  world.advance(800);

  const inverseOfferIds = peer.takeOne('INVERSE_OFFERS').inverseOffers.map(({ id }) => id);
  peer.send({ type: 'DECLINE_INVERSE_OFFERS', inverseOfferIds, filters: { refuseSeconds: 2 } });
  world.advance(1999);
  assert.deepEqual(peer.take('INVERSE_OFFERS'), []);
  world.advance(1001);
  assert.equal(peer.take('INVERSE_OFFERS').length, 1);
});
