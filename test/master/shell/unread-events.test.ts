/** Which statuses the master repeats on an event stream, and what a planned stop waits for. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_UNREAD_MS, UnreadEvents } from '../../../src/master/shell/unread-events.js';

const uuid = (n) => new Uint8Array(16).fill(n);
const KINDS = [
  ['UPDATE', 'ACKNOWLEDGE'],
  ['UPDATE_OPERATION_STATUS', 'ACKNOWLEDGE_OPERATION_STATUS'],
];

for (const [type, acknowledge] of KINDS) {
  const status = (n) => ({ type, status: { uuid: uuid(n) } });

  test(`an unread ${type} is repeated only after a minute`, () => {
    const unread = new UnreadEvents();
    const times = [0, 10_000, MAX_UNREAD_MS - 1, MAX_UNREAD_MS, MAX_UNREAD_MS + 10_000];
    assert.deepEqual(
      times.map((atMs) => unread.admit(status(1), atMs)),
      [true, false, false, true, false],
    );
  });

  test(`an ${acknowledge} proves that the statuses up to its own were read`, () => {
    const unread = new UnreadEvents();
    for (const n of [1, 2, 3]) unread.admit(status(n), n);
    unread.noteCall({ type: acknowledge, uuid: uuid(9) });
    unread.noteCall({ type: acknowledge, uuid: uuid(2) });
    assert.deepEqual(
      [1, 2, 3].map((n) => unread.admit(status(n), 10_000)),
      [true, true, false],
    );
  });
}

test('a status without a uuid is always sent, and is not waited for', () => {
  const unread = new UnreadEvents();
  const event = { type: 'UPDATE', status: { state: 'TASK_LOST' } };
  assert.deepEqual([unread.admit(event, 1), unread.admit(event, 2), unread.latestMs], [true, true, -Infinity]);
});

test("an executor's message is unread until a later status is acknowledged", () => {
  const unread = new UnreadEvents();
  unread.admit({ type: 'UPDATE', status: { uuid: uuid(1) } }, 1);
  unread.admit({ type: 'EXECUTOR_MESSAGE' }, 2);
  unread.noteCall({ type: 'ACKNOWLEDGE', uuid: uuid(1) });
  assert.equal(unread.latestMs, 2);

  unread.admit({ type: 'UPDATE', status: { uuid: uuid(2) } }, 3);
  unread.noteCall({ type: 'ACKNOWLEDGE', uuid: uuid(2) });
  assert.equal(unread.latestMs, -Infinity);
});

for (const type of ['ACCEPT', 'DECLINE']) {
  test(`${type} proves that the statuses before its offer were read, and no later ones`, () => {
    const unread = new UnreadEvents();
    const status = (n) => ({ type: 'UPDATE', status: { uuid: uuid(n) } });
    const offers = (id) => ({ type: 'OFFERS', offers: [{ id }] });
    const repeated = () => [1, 2].map((n) => unread.admit(status(n), 10_000));
    for (const event of [offers('early'), status(1), offers('late'), status(2)]) unread.admit(event, 0);

    unread.noteCall({ type, offerIds: ['early'] });
    unread.noteCall({ type: 'REVIVE' });
    assert.deepEqual(repeated(), [false, false]);

    unread.noteCall({ type, offerIds: ['late'] });
    assert.deepEqual(repeated(), [true, false]);
  });
}
