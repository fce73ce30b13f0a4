/** Base64, compared with that of Node, and for large data. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fromBase64, toBase64 } from '../../src/protocol/v1/base64.js';
import { inSmallHeap } from '../base/small-heap.js';

test('encodes and decodes bytes of every length and value like Node', () => {
  for (let length = 0; length < 300; length++) {
    const bytes = Uint8Array.from({ length }, (_, i) => 7 * i + length);
    const text = toBase64(bytes);
    assert.equal(text, Buffer.from(bytes).toString('base64'));
    assert.deepEqual(fromBase64(text), { bytes });
  }
});

test('skips whitespace, stops at padding, and names invalid characters', () => {
  assert.deepEqual(fromBase64(' Y\tW\r\nJj=!'), { bytes: Uint8Array.from(Buffer.from('abc')) });
  const others = ['-', '_', '\0', 'é', '\u2028', '猫'];
  for (const invalid of others) assert.deepEqual(fromBase64(`YW${invalid}=`), { invalid });
});

test('encoding large data takes little more memory than the text', async () => {
  const lines = 'const text = toBase64(new Uint8Array(8 * 2 ** 20)); console.log(text.length, text.slice(-4));';
  assert.equal(await inSmallHeap(150, { 'protocol/v1/base64.ts': 'toBase64' }, lines), '11184812 AAA=\n');
});
