/** Frames: round trip of all messages, and MeteError for all invalid data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { Packr } from 'msgpackr';
import { MeteError } from '../../src/base/errors.js';
import { decodeFrame, encodeFrame, FRAME_LIMITS } from '../../src/protocol/codec/codec.js';
import { countFrame } from '../../src/protocol/codec/frame-scan.js';
import { withoutRepeats } from '../../src/protocol/codec/repeats.js';
import { type Message, OPCODES } from '../../src/protocol/messages/messages.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';
import { refuses } from '../resources/refuses.js';
import { seedCount } from '../seeds.js';
import { anyMessage, messagesOf, TYPES } from './arbitraries.js';

const packr = new Packr({ useRecords: true });
const maps = new Packr({ useRecords: false });
const general = new Packr({ useRecords: true, mapsAsObjects: true, copyBuffers: true });

/** Decodes arbitrary bytes: returns the messages, or null after a correct rejection. */
function decodeOrRefuse(bytes: Uint8Array): Message[] | null {
  try {
    return decodeFrame(bytes);
  } catch (error) {
    assert.ok(error instanceof MeteError, String(error));
    assert.ok(['INVALID_MESSAGE', 'UNKNOWN_MESSAGE', 'LIMIT_EXCEEDED'].includes(error.code), error.message);
    return null;
  }
}

for (const type of TYPES) {
  test(`round trip of ${type}`, async () => {
    const frames = fc.array(messagesOf(type), { maxLength: 3 });
    await fc.assert(
      fc.property(frames, (messages) => assert.deepEqual(decodeFrame(encodeFrame(messages)), messages)),
      { numRuns: seedCount(15) },
    );
  });
}

test('a frame with many types of messages, and more kinds of objects than record ids', async () => {
  await fc.assert(
    fc.property(fc.array(anyMessage, { minLength: 30, maxLength: 60 }), (messages) =>
      assert.deepEqual(decodeFrame(encodeFrame(messages)), messages),
    ),
    { numRuns: seedCount(15) },
  );
});

test('frames are independent: they decode in any order', () => {
  const frames = ['a', 'b', 'c'].map((id) => encodeFrame([{ type: 'KILL', taskId: id as TaskId }]).slice());
  const ids = frames.reverse().map((frame) => decodeFrame(frame)[0]);
  assert.deepEqual(
    ids,
    ['c', 'b', 'a'].map((taskId) => ({ type: 'KILL', taskId })),
  );
  assert.deepEqual(decodeFrame(encodeFrame([])), []);
});

test('a frame is a msgpack array of opcodes and bodies, in records or in maps', () => {
  const kill: Message = { type: 'KILL', taskId: 't' as TaskId };
  assert.deepEqual(packr.unpack(encodeFrame([kill])), [OPCODES.KILL, { taskId: 't' }]);
  assert.deepEqual(decodeFrame(maps.pack([OPCODES.KILL, { taskId: 't' }])), [kill]);
});

test('undefined fields are not sent', () => {
  const message = { type: 'KILL', taskId: 't', agentId: undefined, killPolicy: { gracePeriodMs: undefined } };
  const bytes = encodeFrame([message as unknown as Message]);
  assert.deepEqual(packr.unpack(bytes), [OPCODES.KILL, { taskId: 't', killPolicy: {} }]);
});

test('an invalid value is rejected with its field, and the next frame is correct', () => {
  const kill: Message = { type: 'KILL', taskId: 't' as TaskId };
  for (const bad of [{ type: 'KILL' }, { type: 'KILL', taskId: 't', killPolicy: null }, { type: 'DECLINE' }]) {
    refuses('INVALID_MESSAGE', () => encodeFrame([kill, bad as unknown as Message]), /KILL\.|DECLINE\./);
    assert.deepEqual(decodeFrame(encodeFrame([kill])), [kill]);
  }
  refuses('UNKNOWN_MESSAGE', () => encodeFrame([{ type: 'FLY' } as unknown as Message]));
});

test('encoding further frames does not change earlier ones', async () => {
  const sizes = fc.array(fc.constantFrom(1, 100, 3000, 60_000, 200_000), { minLength: 1, maxLength: 20 });
  await fc.assert(
    fc.property(sizes, (lengths) => {
      const bytes = lengths.map((length, i) => new Uint8Array(length).fill(i));
      const messages = bytes.map((data): Message => ({ type: 'EXECUTOR_SEND', data }));
      const frames = messages.map((message) => encodeFrame([message]));
      frames.forEach((frame, i) => assert.deepEqual(decodeFrame(frame), [messages[i]]));
    }),
    { numRuns: seedCount(20) },
  );
});

test('msgpackr decodes our frames', async () => {
  await fc.assert(
    fc.property(anyMessage, (message) => {
      const { type, ...body } = message;
      const reader = new Packr({ useRecords: true, mapsAsObjects: true });
      assert.deepEqual(plain(reader.unpack(encodeFrame([message]))), plain([OPCODES[type], body]));
    }),
    { numRuns: seedCount(100) },
  );
});

/** JSON with bytes as lists; msgpackr renames `__proto__`. */
function plain(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value, (_, inner: unknown) => (inner instanceof Uint8Array ? [...inner] : inner)));
}

test('decoded bytes are copies', () => {
  const frame = encodeFrame([{ type: 'EXECUTOR_SEND', data: new Uint8Array([1, 2, 3]) }]).slice();
  const [message] = decodeFrame(frame);
  frame.fill(0);
  assert.deepEqual(message, { type: 'EXECUTOR_SEND', data: new Uint8Array([1, 2, 3]) });
  assert.equal(message.data.buffer.byteLength, 3);
});

test('rejects a truncated frame', async () => {
  await fc.assert(
    fc.property(fc.array(anyMessage, { minLength: 1, maxLength: 2 }), (messages) => {
      const bytes = encodeFrame(messages);
      for (let length = 0; length < bytes.length; length++) {
        assert.equal(decodeOrRefuse(bytes.slice(0, length)), null, `${length} of ${bytes.length} bytes`);
      }
    }),
    { numRuns: seedCount(10) },
  );
});

test('rejects random bytes', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => void decodeOrRefuse(bytes)),
    { numRuns: seedCount(2000) },
  );
});

test('a frame with changed bytes is rejected or has valid messages', async () => {
  const change = fc.tuple(fc.nat(), fc.integer({ min: 0, max: 255 }));
  await fc.assert(
    fc.property(anyMessage, fc.array(change, { minLength: 1, maxLength: 4 }), (message, changes) => {
      const bytes = encodeFrame([message]).slice();
      for (const [at, value] of changes) bytes[at % bytes.length] = value;
      const messages = decodeOrRefuse(bytes);
      if (messages !== null) assert.deepEqual(decodeFrame(encodeFrame(messages)), messages);
    }),
    { numRuns: seedCount(500) },
  );
});

test('rejects lengths beyond the frame at once', () => {
  const heads = [[0xdd], [0xdf], [0xdb], [0xc6], [0xc9], [0xdc], [0xde], [0xda]];
  for (const head of heads) {
    const bytes = [...head, 0xff, 0xff, 0xff, 0xff, 1, 2, 3];
    refuses('INVALID_MESSAGE', () => decodeFrame(new Uint8Array(bytes)));
    refuses('INVALID_MESSAGE', () => decodeFrame(new Uint8Array([0x92, OPCODES.KILL, ...bytes])));
  }
  // Nested lists, each as long as the frame.
  const nested = Array.from({ length: 500 }, () => [0xdd, 0, 0, 0x9, 0xc4]).flat();
  refuses('INVALID_MESSAGE', () => decodeFrame(new Uint8Array(nested)));
});

test('rejects deep nesting', () => {
  for (const head of [0x91, 0x81]) {
    refuses('INVALID_MESSAGE', () => decodeFrame(new Uint8Array(1_000_000).fill(head)));
  }
  const kill = encodeFrame([{ type: 'KILL', taskId: 't' as TaskId }]);
  assert.equal(decodeFrame(kill).length, 1, 'the next frame is decoded');
});

test('rejects a frame with too many values before decoding it', () => {
  const { values } = FRAME_LIMITS;
  const bytes = new Uint8Array(values + 10).fill(0x80);
  bytes.set([0xdd, 0, 0x0f, 0x42, 0x45]);
  refuses('LIMIT_EXCEEDED', () => decodeFrame(bytes));
  const data = new Uint8Array(2 * values);
  assert.equal(decodeFrame(encodeFrame([{ type: 'EXECUTOR_SEND', data }])).length, 1);
});

test('rejects a frame with too many definitions before decoding it; the same bytes in data are valid', () => {
  const body = (i: number) => packr.pack({ [`k${i}`]: null });
  const bodies = (count: number) => {
    const list = Array.from({ length: count }, (_, i) => [...body(i)]).flat();
    return new Uint8Array([0xdc, count >> 8, count & 255, ...list]);
  };
  refuses('UNKNOWN_MESSAGE', () => decodeFrame(bodies(FRAME_LIMITS.definitions)));
  refuses('LIMIT_EXCEEDED', () => decodeFrame(bodies(FRAME_LIMITS.definitions + 2)), 'definitions');
  const data = new Uint8Array(10_000).map((_, i) => (i % 2 === 0 ? 0xd4 : 0x72));
  assert.deepEqual(decodeFrame(encodeFrame([{ type: 'EXECUTOR_SEND', data }])), [{ type: 'EXECUTOR_SEND', data }]);
});

test('counts values like the decoder', async () => {
  const count = (value: unknown): number => {
    if (Array.isArray(value)) return value.reduce<number>((sum, item) => sum + count(item), 1);
    if (typeof value !== 'object' || value === null) return 1;
    return Object.values(value).reduce<number>((sum, item) => sum + 1 + count(item), 1);
  };
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => assert.equal(countFrame(maps.pack(value)).values, count(value))),
  );
  const extension = [0xd7, 1, ...new Uint8Array(8), 0xc7, 2, 1, 9, 9, 0xca, 0, 0, 0, 0, 0xcb, ...new Uint8Array(8)];
  assert.deepEqual(countFrame(new Uint8Array(extension)), { values: 4, definitions: 0, keys: 0 });
});

test('rejects an unknown opcode', () => {
  for (const opcode of [0, 49, 60_000, -1, 'KILL', null]) {
    const error = refuses('UNKNOWN_MESSAGE', () => decodeFrame(packr.pack([opcode, {}])));
    assert.equal(error.field, 'opcode');
  }
});

test('rejects data that is not a list of opcodes and bodies', () => {
  for (const frame of [null, 1, 'KILL', {}, [OPCODES.PONG], [OPCODES.PONG, {}, OPCODES.PONG]]) {
    refuses('INVALID_MESSAGE', () => decodeFrame(packr.pack(frame)));
  }
  for (const body of [null, 1, 'x', [], new Date(0), new Set(), /x/, new Error('x'), new Uint8Array(1)]) {
    refuses('INVALID_MESSAGE', () => decodeFrame(packr.pack([OPCODES.PONG, body])));
  }
});

test('rejects non-plain objects and values of other types at any depth', () => {
  const more = new Packr({ useRecords: true, moreTypes: true });
  const strange = [new Set([1]), new Date(0), /x/, new Error('x'), 10n ** 20n, null];
  for (const value of [...strange, new Float64Array(1)]) {
    for (const body of [{ taskId: value }, { taskId: 't', killPolicy: value }]) {
      refuses('INVALID_MESSAGE', () => decodeFrame(more.pack([OPCODES.KILL, body])));
    }
  }
});

test('a body cannot change its type or a prototype', () => {
  const twice = packr.pack([OPCODES.PONG, { type: 'KILL', taskId: 't' }]);
  refuses('INVALID_MESSAGE', () => decodeFrame(twice), "must not have a field 'type'");
  for (const name of ['__proto__', 'constructor', 'toString', '__proto_']) {
    const body = JSON.parse(`{"taskId":"t","${name}":{"polluted":true}}`) as object;
    for (const form of [maps, packr]) {
      const [message] = decodeFrame(form.pack([OPCODES.KILL, body]));
      assert.deepEqual(message, { type: 'KILL', taskId: 't' });
      assert.deepEqual(Object.getOwnPropertyNames(message), ['type', 'taskId']);
    }
  }
  const roles = JSON.parse('{"user":"u","name":"n","offerFilters":{"__proto__":{}}}') as object;
  const frame = maps.pack([OPCODES.SUBSCRIBE, { frameworkInfo: roles }]);
  refuses('INVALID_MESSAGE', () => decodeFrame(frame), 'offerFilters name');
  assert.equal(({} as { polluted?: boolean }).polluted, undefined);
});

test('accepts other encodings: names in another order, maps', async () => {
  await fc.assert(
    fc.property(anyMessage, fc.boolean(), (message, asMap) => {
      const { type, ...body } = message;
      const turned = Object.fromEntries(Object.entries(body).reverse());
      const frame = (asMap ? maps : packr).pack([OPCODES[type], turned]);
      assert.deepEqual(decodeFrame(frame), decodeFrame(encodeFrame([message])));
    }),
    { numRuns: seedCount(300) },
  );
});

/** The decoded value has nothing that was not sent; unknown fields are ignored. */
function assertPartOf(read: unknown, whole: unknown): void {
  if (typeof read !== 'object' || read === null || read instanceof Uint8Array) return assert.deepEqual(read, whole);
  assert.equal(Array.isArray(read), Array.isArray(whole));
  if (Array.isArray(read)) assert.equal(read.length, (whole as unknown[]).length);
  for (const [key, value] of Object.entries(read)) assertPartOf(value, (whole as Record<string, unknown>)[key]);
}

test('a frame that ends within the length of a list is rejected', () => {
  const frame = encodeFrame([{ type: 'REQUEST', requests: [] }]);
  for (const header of [[0xdc], [0xdc, 0], [0xdd], [0xdd, 0, 0, 0]]) {
    const cut = Uint8Array.from([...frame.subarray(0, -1), ...header]);
    refuses('INVALID_MESSAGE', () => decodeFrame(cut), 'not valid msgpack');
  }
});

test('a frame with one changed byte decodes like in msgpackr, or is rejected', async () => {
  const place = fc.double({ min: 0, max: 1, noNaN: true, maxExcluded: true });
  await fc.assert(
    fc.property(fc.array(anyMessage, { minLength: 1, maxLength: 3 }), place, fc.nat(255), (messages, where, byte) => {
      const bytes = encodeFrame(messages).slice();
      bytes[Math.floor(where * bytes.length)] = byte;
      const read = decodeOrRefuse(bytes);
      if (read === null) return;
      const expected = general.unpack(withoutRepeats(bytes)) as unknown[];
      assertPartOf(
        read.flatMap(({ type, ...body }) => [OPCODES[type], body]),
        expected,
      );
    }),
    { numRuns: seedCount(2000) },
  );
});

test('lists of offer ids arrive unchanged, whatever their lengths and characters', async () => {
  const usual = fc.nat().map((serial) => `0b8f6c1e-52f7-4a3e-9d41-7c2f5e8a9b10-O${serial}`);
  const other = fc.oneof(
    fc.string({ minLength: 30, maxLength: 70, unit: 'binary-ascii' }),
    fc.tuple(usual, fc.constantFrom('ü', '💾', '\ufeff')).map((parts) => parts.join('')),
    fc.nat(300).map((length) => 'x'.repeat(length + 1)),
  );
  const lists = fc.tuple(fc.constantFrom(0, 3, 4, 20, 2000), usual, fc.array(other, { maxLength: 2 }));

  await fc.assert(
    fc.property(lists, ([length, id, others]) => {
      const offerIds = [...Array.from({ length }, (_, n) => `${id}${n}`), ...others] as never[];
      const messages = [{ type: 'DECLINE', offerIds, filters: { refuseSeconds: 1 } } as const];
      const frame = encodeFrame(messages);
      assert.deepEqual(decodeFrame(frame), messages);
      assert.throws(() => decodeFrame(frame.subarray(0, frame.length >> 1)), MeteError);
    }),
  );
});
