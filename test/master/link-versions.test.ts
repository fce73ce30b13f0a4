/** What a master concludes from the protocol version of a connection. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { linkAcceptors } from '../../src/master/shell/master-links.js';
import { encodeFrame } from '../../src/protocol/codec/codec.js';

/** A fact about the peers of versions 1 to 5. */
function byVersion(fact: 'isOlder' | 'keepsFrameworkInfo'): boolean[] {
  return [1, 2, 3, 4, 5].map((protocolVersion) => {
    const events: { type: string; isOlder?: boolean; keepsFrameworkInfo?: boolean }[] = [];
    const links = { reserve: () => ({ id: 1, handlers: { frame: () => undefined } }), opened: () => undefined };
    const runner = { now: () => 0, push: (event: { type: string }) => events.push(event) };
    const link = { protocolVersion, remote: '127.0.0.1:1', certificate: { name: 'm1' } };
    const acceptors = linkAcceptors({ log: () => undefined } as never, links as never, runner as never);
    acceptors.accept(link as never).frame(link as never, encodeFrame([{ type: 'HEARTBEAT' }]));
    return events.find(({ type }) => type === 'LinkAuthenticated')![fact] ?? false;
  });
}

test('only peers of versions 1 and 2 count as older, whatever the current version is', () => {
  assert.deepEqual(byVersion('isOlder'), [true, true, false, false, false]);
});

test('agents up to version 4 need each update of a framework', () => {
  assert.deepEqual(byVersion('keepsFrameworkInfo'), [true, true, true, true, false]);
});
