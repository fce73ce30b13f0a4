/** Last acknowledgements of a busy master wait for the agent's next message: in order, and not for long. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Framework } from '../../src/master/core/state.js';
import {
  BUSY_ACKNOWLEDGEMENTS, LateAcknowledgements, PERIOD_MS,
} from '../../src/master/shell/late-acknowledgements.js';
import type { AgentEvent } from '../../src/protocol/messages/messages.js';
import type { FrameworkId, TaskId } from '../../src/protocol/schema/schema.js';

const frameworkId = 'f' as FrameworkId;
const PING: AgentEvent = { type: 'PING', connected: true };

function acknowledgement(task: string): AgentEvent {
  return { type: 'STATUS_UPDATE_ACKNOWLEDGEMENT', frameworkId, taskId: task as TaskId, uuid: new Uint8Array(16) };
}

/** A master on which only the task `running` still exists. `taken` returns the writes since its last call. */
function master(isBusy: boolean): { late: LateAcknowledgements; endPeriod(): boolean; taken(): string[] } {
  const writes: string[] = [];
  let wake: (() => void) | null = null;
  const wakeAt = (atMs: number, callback: () => void) => {
    assert.equal(atMs, PERIOD_MS);
    wake = callback;
    return () => void (wake = null);
  };
  const frameworks = new Map([[frameworkId, { tasks: new Map([['running', {}]]) } as unknown as Framework]]);
  const late = new LateAcknowledgements({ frameworks }, { nowMs: () => 0, wakeAt }, (link, messages) => {
    writes.push(`${link}: ${messages.map((message) => ('taskId' in message ? message.taskId : message.type)).join()}`);
  });
  const endPeriod = (): boolean => {
    const due = wake;
    wake = null;
    due?.();
    return due !== null;
  };
  for (let i = isBusy ? 0 : 1; i < BUSY_ACKNOWLEDGEMENTS; i++) late.send(9, [acknowledgement('earlier')]);
  endPeriod();
  writes.length = 0;
  return { late, endPeriod, taken: () => writes.splice(0) };
}

test('a master with few tasks acknowledges at once', () => {
  const m = master(false);
  m.late.send(1, [acknowledgement('a')]);
  assert.deepEqual(m.taken(), ['1: a']);
});

test('a busy master sends the last acknowledgement before the next message, in one write', () => {
  const m = master(true);
  m.late.send(1, [acknowledgement('a')]);
  m.late.send(2, [acknowledgement('b')]);
  m.late.send(3, [acknowledgement('running')]);
  m.late.send(4, [acknowledgement('c'), PING]);
  assert.deepEqual(m.taken(), ['3: running', '4: c,PING']);
  m.late.send(1, [PING]);
  m.endPeriod();
  m.late.send(2, [acknowledgement('running')]);
  assert.deepEqual(m.taken(), ['1: a,PING', '2: b,running']);
});

test('an acknowledgement waits at most two periods, and then no timer is left', () => {
  const m = master(true);
  m.late.send(1, [acknowledgement('a')]);
  m.endPeriod();
  m.endPeriod();
  assert.deepEqual(m.taken(), ['1: a']);
  assert.equal(m.endPeriod(), false);
});

test('what waits is sent before a connection closes and when the master stops', () => {
  const m = master(true);
  m.late.send(1, [acknowledgement('a')]);
  m.late.send(2, [acknowledgement('b')]);
  m.late.flush(2);
  m.late.stop();
  assert.deepEqual(m.taken(), ['2: b', '1: a']);
  assert.equal(m.endPeriod(), false);
});
