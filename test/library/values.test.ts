/** The values and the frames of calls. */
import assert from 'node:assert/strict';
import { Socket } from 'node:net';
import { test } from 'node:test';
import fc from '../property.js';
import { frameReader, writeFrames } from '../../src/framework/modules/worker/frames.js';
import { decodeValue, encodeValue } from '../../src/framework/modules/worker/values.js';
import { anyCharacter } from '../any-character.js';

const sent = <T>(value: T): T => decodeValue(encodeValue(value, 'value')) as T;
const ANYTHING = fc.anything({
  withBigInt: true,
  withBoxedValues: true,
  withMap: true,
  withSet: true,
  withNullPrototype: true,
  withSparseArray: true,
  withTypedArray: true,
  stringUnit: anyCharacter,
  key: fc.oneof(fc.string(), fc.constantFrom('__proto__', 'toJSON', 'constructor', 'then')),
});

test('values arrive as structuredClone copies them, also beside an error and as its fields', async () => {
  await fc.assert(
    fc.property(ANYTHING, fc.date({ noInvalidDate: true }), (value, date) => {
      const expected = structuredClone({ value, date });
      assert.deepEqual(sent({ value, date }), expected);
      const [beside, error] = sent([{ value, date }, Object.assign(new Error('e'), { value, date })] as const);
      assert.deepEqual([beside, { ...error }], [expected, expected]);
      assert.ok(Object.is(beside.value, error.value));
    }),
    { numRuns: 300 },
  );
});

test('cycles and shared buffers are kept; a part of a buffer is sent without the rest', () => {
  const bytes = new Uint8Array(8);
  const value = { bytes, words: new Uint32Array(bytes.buffer), self: {}, text: Buffer.from('hi') };
  value.self = value;
  const copy = sent(value);
  assert.ok(copy.self === copy && copy.bytes.buffer === copy.words.buffer);
  assert.deepEqual([copy.text.toString(), copy.text.buffer.byteLength], ['hi', 2]);
  const part = new Float64Array(1_000_000).fill(3).subarray(5, 7);
  assert.ok(encodeValue(part, 'value').length < 100);
  assert.deepEqual(sent(part), new Float64Array([3, 3]));
});

test('errors keep classes, causes and hidden fields, without sockets and callbacks', () => {
  class Many extends AggregateError {}
  const error = Object.assign(new Many([new TypeError('a')], 'all'), { socket: new Socket(), retry() {}, self: {} });
  error.cause = error.self = error;
  const copy = sent(error);
  assert.ok(copy instanceof AggregateError && copy.errors[0] instanceof TypeError && copy.cause === copy);
  assert.deepEqual([copy.constructor.name, copy.message, copy.stack], ['Many', 'all', error.stack]);
  assert.deepEqual(Object.keys(copy), ['self', 'cause']);
  const { name, code } = sent(new DOMException('late', 'TimeoutError'));
  assert.deepEqual([name, code], ['TimeoutError', 23]);
});

test('what cannot be sent is refused with its path', () => {
  for (const value of [() => 1, Symbol('s'), Promise.resolve(), new WeakMap(), new URL('http://a'), [1].values()]) {
    assert.throws(() => sent({ list: [0, new Map([['key', value]])] }), /INVALID_ARGUMENT: value\.list\[1\]\.key /);
  }
  let deep = {};
  for (let i = 0; i < 100_000; i++) deep = { deep };
  assert.throws(() => sent(deep), { code: 'INVALID_ARGUMENT' });
});

test('frames arrive whole and in order, however the bytes are split', async () => {
  const frame = fc.tuple(fc.nat(12), fc.nat(), fc.oneof(fc.nat(30), fc.integer({ min: 65_530, max: 65_540 })));
  const cuts = fc.array(fc.oneof(fc.integer({ min: 1, max: 20 }), fc.integer({ min: 1, max: 1e5 })), { minLength: 1 });
  await fc.assert(
    fc.property(fc.array(frame), cuts, (given, sizes) => {
      const frames = given.map(([type, number, size]) => [type, number, Buffer.alloc(size, `${number},`)] as const);
      const parts: Uint8Array[] = [];
      writeFrames({ write: (part) => parts.push(part as Uint8Array) > 0 }, frames);
      const [bytes, received] = [Buffer.concat(parts), [] as unknown[]];
      const read = frameReader((...got) => received.push(got));
      for (let at = 0, i = 0; at < bytes.length; i++) read(bytes.subarray(at, (at += sizes[i % sizes.length]!)));
      assert.deepEqual(received, frames);
    }),
    { numRuns: 50 },
  );
});

test('a number, a text or nothing arrives as it is', async () => {
  const odd = [undefined, null, -0, NaN, '', '\ud800', '\ufeffa', 'a'.repeat(256), 'é'.repeat(257)];
  for (const value of [...odd, ...(await fc.sample(fc.oneof(fc.double(), fc.string()), { numRuns: 200 }))])
    assert.equal(sent(value), value);
});
