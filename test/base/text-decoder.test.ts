/** Decoding of text files, whole and in pieces; other encodings and binary data are rejected with a hint. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { createTextReader, decodeText } from '../../src/base/text-decoder.js';
import { REJECTED_FORMS, SAVED_FORMS } from './saved-forms.js';

const SOURCE = { field: '--flag', value: 'a/file' };
const decode = (bytes: Uint8Array): string => decodeText(bytes, SOURCE);

function decodeInPieces(bytes: Uint8Array, pieceBytes: number): string {
  const reader = createTextReader(SOURCE);
  let text = '';
  for (let at = 0; at < bytes.length; at += pieceBytes) text += reader.write(bytes.subarray(at, at + pieceBytes));
  return text + reader.end();
}

test('all saved forms give the same text, whole and in pieces', () => {
  const text = 'principal Jörg\n李 and 王: 5 € 😀\n\nlast line, without an end';
  for (const [name, save] of Object.entries(SAVED_FORMS)) {
    const bytes = save(text);
    assert.equal(decode(bytes).trimEnd(), text, name);
    for (let piece = 1; piece < bytes.length; piece++) {
      assert.equal(decodeInPieces(bytes, piece).trimEnd(), text, `${name}, ${piece} bytes at a time`);
    }
  }
  assert.equal(decode(Buffer.alloc(0)), '');
  assert.equal(decode(Buffer.from('a')), 'a');
});

test('rejects other encodings and binary data, with the file and the fix', () => {
  const message = /^INVALID_ARGUMENT: --flag "a\/file": it is not UTF-8 text; save it as UTF-8.*iconv/;
  for (const bytes of [
    ...Object.values(REJECTED_FORMS).map((save) => save('Jörg')),
    Buffer.from('without a byte order mark', 'utf16le'),
    Buffer.from('cut: 李').subarray(0, -1),
    Buffer.from([0x1f, 0x8b, 8, 0]),
  ]) {
    assert.throws(() => decode(bytes), { message }, bytes.toString('latin1'));
  }
});

const letterOf = (code: number): string => String.fromCodePoint(code);
const joinAll = (letters: readonly string[]): string => letters.join('');

test('round trip of any text; any bytes are decoded or rejected', async () => {
  const letters = fc.oneof(fc.constantFrom(...'\n ,;:"aZ09'), fc.integer({ min: 0x20, max: 0xd7ff }).map(letterOf));
  const text = fc.array(fc.oneof(letters, fc.integer({ min: 0x1_0000, max: 0x10_ffff }).map(letterOf))).map(joinAll);
  await fc.assert(
    fc.property(text, fc.integer({ min: 1, max: 9 }), (any, piece) => {
      assert.equal(decodeInPieces(Buffer.from(any), piece), any);
    }),
    { seed: 13 },
  );
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
      try {
        assert.equal(typeof decode(bytes), 'string');
      } catch (error) {
        assert.match(String(error), /INVALID_ARGUMENT: --flag "a\/file"/);
      }
    }),
    { seed: 13 },
  );
});
