/** The master confirms to an operator only what the agent has stored. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { World } from './harness.js';

function probed() {
  const world = new World();
  const agent = world.agent();
  world.operator({ type: 'PROBE_AGENT', agentId: agent.id });
  const { operation: info, operationUuid } = agent.takeOne('APPLY_OPERATION');
  const report = (state: 'OPERATION_FINISHED' | 'OPERATION_DROPPED'): void => {
    const operation = { operationUuid: operationUuid!, info, latestStatus: { state, uuid: new Uint8Array(16) } };
    agent.send({ type: 'OPERATION_STATUS_UPDATE', agentId: agent.id, operation });
    agent.takeOne('OPERATION_STATUS_ACKNOWLEDGEMENT');
  };
  const answers = () => {
    world.advance(10_000);
    return world.answers.map(({ status, body }) => `${status} ${body}`);
  };
  return { agent, report, answers };
}

test('a finished operation confirms a probe', () => {
  const { report, answers } = probed();
  report('OPERATION_FINISHED');
  assert.deepEqual(answers(), ['200 {"confirmed":true}']);
});

test('neither a pong nor a dropped operation confirms a probe', () => {
  const { agent, report, answers } = probed();
  agent.send({ type: 'PONG' });
  report('OPERATION_DROPPED');
  assert.deepEqual(answers(), ['202 {"confirmed":false}']);
});
