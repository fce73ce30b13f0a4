/** Names of files whose bytes are not UTF-8. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { nameOf, pathOf, quoteName, unquoteName } from '../../src/base/file-names.js';
import fc from '../property.js';

test('any bytes become text and the same bytes again', () => {
  assert.equal(nameOf(Buffer.from('café 日本 😀')), 'café 日本 😀');
  assert.equal(pathOf('café 😀'), 'café 😀');
  assert.equal(nameOf(Buffer.from('caf\u00e9 ä', 'latin1')), 'caf\udce9 \udce4');
  const pieces = ['a', 'é', '日', '😀', '\0'].map((text) => Buffer.from(text));
  let seed = 7;
  const random = (below: number): number => (seed = (seed * 48_271) % 2_147_483_647) % below;
  for (let round = 0; round < 2000; round++) {
    const parts = Array.from({ length: random(6) }, () => {
      return random(2) === 0 ? pieces[random(pieces.length)]! : Buffer.of(random(256));
    });
    const bytes = Buffer.concat(parts);
    assert.deepEqual(Buffer.from(pathOf(nameOf(bytes))), bytes, bytes.toString('hex'));
  }
});

test('a quoted name is valid Unicode, and gives the same name back', async () => {
  const piece = fc.constantFrom('\udce9', '\udcc3', '\udca9', '\ufffd', '%E9', '%2F', '%', 'é', '\u{1f480}');
  const isRestored = fc.property(fc.array(piece), (pieces) => {
    const name = nameOf(pathOf(pieces.join('')));
    assert.equal(unquoteName(Buffer.from(quoteName(name)).toString()), name);
  });
  await fc.assert(isRestored, { numRuns: 1000 });
});
