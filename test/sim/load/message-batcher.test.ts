/** Batching of messages to a master. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createMessageBatcher } from '../../../src/sim/load/message-batcher.js';
import { createMeasures } from '../../../src/sim/load/measures.js';
import { decodeFrame } from '../../../src/protocol/codec/codec.js';
import { reconcileCalls } from '../../../src/protocol/messages/reconcile-calls.js';
import { type AgentId, type FrameworkId, OLDEST_VERSION, type TaskId } from '../../../src/protocol/schema/schema.js';
import { PROTOCOL_VERSION } from '../../../src/protocol/versions.js';
import type { SendResult } from '../../../src/base/link.js';
import { statusMessage, type StatusRow } from '../../../src/sim/workloads/model/simulated-agent.js';
import { openLink } from '../../builders.js';

test('a framework can reconcile 300,000 tasks at once, in frames that every released master accepts', async () => {
  const frames: Uint8Array[] = [];
  const measures = createMeasures();
  const box = createMessageBatcher(measures).open();
  const send = (frame: Uint8Array): SendResult => {
    frames.push(frame);
    return 'sent';
  };
  box.link = openLink({ send });
  const agentId = '8ed698fd-563a-49ca-9741-7ffb0b86f54f-S12345' as AgentId;
  const tasks = Array.from({ length: 300_000 }, (_, i) => ({ taskId: `batch-1.${i}` as TaskId, agentId }));
  reconcileCalls(tasks).forEach(box.send);
  await new Promise(setImmediate);
  assert.ok(frames.length > 1, 'one frame would have too many values');
  const asked = frames.flatMap(decodeFrame).flatMap((call) => (call.type === 'RECONCILE' ? call.tasks! : []));
  assert.equal(asked.length, tasks.length);
  assert.deepEqual(asked.at(-1), tasks.at(-1));
});

test('statuses that are written as columns arrive as their messages, in order, in every version', async () => {
  const rows = Array.from({ length: 200 }, (_, i): StatusRow => ({
    frameworkId: (i < 150 ? 'F0' : 'F1') as FrameworkId,
    agentId: 'S0' as AgentId,
    taskId: `t${i}` as TaskId,
    state: i < 180 ? 'TASK_RUNNING' : 'TASK_FINISHED',
    latestState: i < 170 ? 'TASK_RUNNING' : 'TASK_FINISHED',
    atMs: i,
    ordinal: 70_000,
    serial: 1000 * i,
  }));
  for (const protocolVersion of [OLDEST_VERSION, PROTOCOL_VERSION]) {
    const frames: Uint8Array[] = [];
    const box = createMessageBatcher(createMeasures()).open();
    box.link = openLink({ send: (frame) => (frames.push(frame), 'sent'), protocolVersion });
    rows.slice(0, 100).forEach(box.sendStatus);
    box.send({ type: 'PONG' });
    rows.slice(100).forEach(box.sendStatus);
    await new Promise(setImmediate);
    const messages = rows.map(statusMessage);
    const expected = [...messages.slice(0, 100), { type: 'PONG' }, ...messages.slice(100)];
    assert.deepEqual(frames.flatMap(decodeFrame), expected);
  }
});
