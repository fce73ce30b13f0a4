/** The channel between srun and a supervisor, over connections that break at any byte. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StepChannel } from '../../../src/clients/slurm/step-channel.js';
import fc from '../../property.js';

interface Message {
  readonly number: number;
  readonly data?: Uint8Array;
}

class Side {
  readonly sent: Message[] = [];
  readonly received: Message[] = [];
  readonly channel = new StepChannel<Message, Message>(({ data, ...rest }) =>
    this.received.push(data === undefined ? rest : { ...rest, data: new Uint8Array(data) }),
  );
  /** What it has written to its connection, and the peer has not read. */
  inFlight: number[] = [];
  read: (bytes: Uint8Array) => void = () => undefined;

  connect(): void {
    const inFlight: number[] = (this.inFlight = []);
    this.read = this.channel.connect((bytes) => inFlight.push(...bytes));
  }
}

test('each message arrives once and in order, wherever connections break', async () => {
  const side = fc.nat(1);
  const step = fc.oneof(
    fc.record({ type: fc.constant('send'), side, data: fc.option(fc.uint8Array(), { nil: undefined }) }),
    fc.record({ type: fc.constant('deliver'), side, bytes: fc.nat(150) }),
    fc.record({ type: fc.constant('reconnect'), side }),
  );

  await fc.assert(
    fc.property(fc.array(step, { maxLength: 60, size: 'max' }), (steps) => {
      const sides = [new Side(), new Side()];
      const deliver = (from: number, bytes: number): void =>
        sides[1 - from]!.read(new Uint8Array(sides[from]!.inFlight.splice(0, bytes)));
      for (const one of sides) one.connect();

      for (const [number, now] of steps.entries()) {
        if (now.type === 'deliver') deliver(now.side, now.bytes);
        else if (now.type === 'reconnect') for (const one of sides) one.connect();
        else {
          const message = now.data === undefined ? { number } : { number, data: now.data };
          sides[now.side]!.sent.push(message);
          sides[now.side]!.channel.send(message);
        }
      }

      while (sides.some(({ inFlight }) => inFlight.length > 0)) for (const from of [0, 1]) deliver(from, Infinity);
      assert.deepEqual([sides[0]!.received, sides[1]!.received], [sides[1]!.sent, sides[0]!.sent]);
    }),
  );
});

test('a peer that has lost its state is an error', () => {
  const [old, peer, fresh] = [new Side(), new Side(), new Side()];
  for (const one of [old, peer]) one.connect();
  old.read(new Uint8Array(peer.inFlight));
  old.channel.send({ number: 1 });
  peer.read(new Uint8Array(old.inFlight));

  for (const one of [fresh, peer]) one.connect();
  assert.throws(() => fresh.read(new Uint8Array(peer.inFlight)), /lost its state/);
});
