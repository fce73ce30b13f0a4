/** What a master concludes from the protocol version of a connection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linkAcceptors } from '../../src/master/shell/master-links.js';
import { encodeFrame } from '../../src/protocol/codec/codec.js';

test('only peers of versions 1 and 2 count as older, whatever the current version is', () => {
  const isOlder = [1, 2, 3, 4].map((protocolVersion) => {
    const events: { type: string; isOlder?: boolean }[] = [];
    const links = { reserve: () => ({ id: 1, handlers: { frame: () => undefined } }), opened: () => undefined };
    const runner = { now: () => 0, push: (event: { type: string }) => events.push(event) };
    const link = { protocolVersion, remote: '127.0.0.1:1', certificate: { name: 'm1' } };
    const acceptors = linkAcceptors({ log: () => undefined } as never, links as never, runner as never);
    acceptors.accept(link as never).frame(link as never, encodeFrame([{ type: 'HEARTBEAT' }]));
    return events.find(({ type }) => type === 'LinkAuthenticated')!.isOlder ?? false;
  });
  assert.deepEqual(isOlder, [true, true, false, false]);
});
