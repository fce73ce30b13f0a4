/** The fast path for received frames reports the same as `ws` alone, however the bytes are cut into chunks. */
import assert from 'node:assert/strict';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { test } from 'node:test';
import { WebSocketServer } from 'ws';
import { takeWholeFrames } from '../../../src/platform/transport/whole-frames.js';
import fc from '../../property.js';
import { rawFrame } from './fixtures.js';

const UPGRADE = {
  method: 'GET',
  headers: { upgrade: 'websocket', 'sec-websocket-version': '13', 'sec-websocket-key': 'A'.repeat(22) + '==' },
} as unknown as IncomingMessage;

interface Accepted {
  readonly socket: Socket;
  /** What the connection has reported, and how many messages of it `ws` has not seen. */
  readonly seen: { readonly events: string[]; taken: number };
  readonly closed: Promise<unknown>;
}

function accept(isFast: boolean): Accepted {
  const socket = new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() }) as Socket;
  const seen = { events: [] as string[], taken: 0 };
  const note = (kind: string, data: Buffer): void => void seen.events.push(`${kind} ${data.toString('hex')}`);
  const closed = new Promise((resolve) => {
    new WebSocketServer({ noServer: true }).handleUpgrade(UPGRADE, socket, Buffer.alloc(0), (ws) => {
      ws.on('message', (data: Buffer, isBinary) => note(isBinary ? 'binary' : 'text', data));
      ws.on('ping', (data) => note('ping', data));
      ws.on('pong', (data) => note('pong', data));
      ws.on('error', ({ message }) => seen.events.push(message));
      ws.on('close', (code) => resolve(seen.events.push(`close ${code}`)));
      if (!isFast) return;
      takeWholeFrames(socket, true, (payload) => {
        seen.taken++;
        note('binary', payload);
      });
    });
  });
  return { socket, seen, closed };
}

async function receive(isFast: boolean, chunks: readonly Buffer[]): Promise<Accepted['seen']> {
  const { socket, seen, closed } = accept(isFast);
  for (const chunk of chunks) socket.push(Buffer.from(chunk));
  socket.push(null);
  await closed;
  return seen;
}

/** Mostly the usual value. */
function rarely<T>(usual: T, ...others: T[]): fc.Arbitrary<T> {
  return fc.oneof({ weight: 6, arbitrary: fc.constant(usual) }, { weight: 1, arbitrary: fc.constantFrom(...others) });
}

const frames = fc
  .record({
    opcode: rarely(2, 0, 1, 8, 9, 10, 0x42),
    length: rarely(5, 0, 125, 126, 300, 65_535, 65_536),
    fin: rarely(true, true, false),
    mask: rarely(true, true, true, false),
    key: rarely(0, 1),
    fill: fc.integer({ min: 32, max: 120 }),
  })
  .map(({ opcode, length, key, fill, ...flags }) => {
    const frame = rawFrame(opcode, Buffer.alloc(length, fill), flags);
    if (flags.mask) frame[frame.length - length - 1] = key;
    return frame;
  });

test('whole frames: any bytes in any chunks give the events of ws alone', async () => {
  const plays = fc.asyncProperty(fc.array(frames), fc.array(fc.nat(400), { maxLength: 5 }), async (sent, offsets) => {
    const bytes = Buffer.concat(sent);
    const cuts = [0, ...offsets.toSorted((a, b) => a - b), bytes.length];
    const chunks = cuts.slice(1).map((end, i) => bytes.subarray(cuts[i], end));
    assert.deepEqual((await receive(true, chunks)).events, (await receive(false, chunks)).events);
  });
  await fc.assert(plays, { numRuns: 500 });
});

test('whole frames: a ping and a frame in two chunks do not end the fast path', async () => {
  const frame = rawFrame(2, Buffer.alloc(200));
  const chunks = [rawFrame(9, Buffer.alloc(0)), frame.subarray(0, 50), Buffer.concat([frame.subarray(50), frame])];
  assert.equal((await receive(true, chunks)).taken, 1);
});

test('whole frames: ws does not get a socket back whose listeners were removed', () => {
  const { socket } = accept(true);
  socket.prependListener('data', () => socket.removeAllListeners('data'));
  socket.emit('data', rawFrame(2, Buffer.alloc(70_000)).subarray(0, 100));
  assert.equal(socket.listenerCount('data'), 0);
});
