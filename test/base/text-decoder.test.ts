/** Decoding of text files in all encodings, whole and in pieces; ambiguous or binary data is rejected with a hint. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from '../property.js';
import { createTextReader, decodeText } from '../../src/base/text-decoder.js';
import { SAVED_FORMS, WINDOWS_1252 } from './saved-forms.js';

const SOURCE = { field: '--flag', value: 'a/file' };
const decode = (bytes: Uint8Array): string => decodeText(bytes, SOURCE);

function decodeInPieces(bytes: Uint8Array, pieceBytes: number): string {
  const reader = createTextReader(SOURCE);
  let text = '';
  for (let at = 0; at < bytes.length; at += pieceBytes) text += reader.write(bytes.subarray(at, at + pieceBytes));
  return text + reader.end();
}

test('all encodings give the same text, whole and in pieces', () => {
  const text = 'principal Jörg\n李 and 王: 5 € 😀\n\nlast line, without an end';
  for (const [name, save] of Object.entries(SAVED_FORMS)) {
    const bytes = save(text);
    assert.equal(decode(bytes).trimEnd(), text, name);
    for (let piece = 4; piece < bytes.length; piece++) {
      assert.equal(decodeInPieces(bytes, piece).trimEnd(), text, `${name}, ${piece} bytes at a time`);
    }
  }
  assert.equal(decode(Buffer.alloc(0)), '');
  assert.equal(decode(Buffer.from('a')), 'a');
});

test('decodes Windows-1252 where no other code page gives another text', () => {
  for (const text of ['Jörg', 'größe;Müller\nCafé', 'a'.repeat(99) + 'Österreich\n']) {
    assert.equal(decode(WINDOWS_1252(text)), text);
    assert.equal(decodeInPieces(WINDOWS_1252(text), 5), text);
  }
});

const REFUSED: readonly (readonly [bytes: Buffer, message: RegExp])[] = [
  // It may be ñ or ń, € or another sign, á or ß; or Cyrillic (Привет), Chinese (李) or Japanese.
  [WINDOWS_1252('first\nPeña'), /^INVALID_ARGUMENT: --flag "a\/file": line 2 is not UTF-8; .*Windows-1252.*iconv -f/],
  [Buffer.from([0x35, 0x20, 0x80]), /line 1 is not UTF-8/],
  [WINDOWS_1252('Weiá'), /line 1 is not UTF-8/],
  [Buffer.from([0xcf, 0xf0, 0xe8, 0xe2, 0xe5, 0xf2]), /not UTF-8/],
  [Buffer.from([0xc0, 0xee, 0x0a]), /not UTF-8/],
  [Buffer.from([0x93, 0xfa, 0x96, 0x7b]), /not UTF-8/],
  [Buffer.concat([Buffer.from('李\n'), WINDOWS_1252('Jörg')]), /line 2 is not UTF-8/],
  [Buffer.concat([WINDOWS_1252('Jörg\n\n'), Buffer.from('Jörg')]), /line 3 is not/],
  [Buffer.from('\ufeffab', 'utf16le').subarray(0, 5), /starts as UTF-16/],
  [Buffer.from([0xff, 0xfe, 0, 0, 0x61, 0, 0, 0]), /UTF-32; save it as UTF-8/],
  [Buffer.from('PK\u0003\u0004'), /workbook .*export it as CSV/],
  [Buffer.from([0x1f, 0x8b, 8, 0]), /gzip; decompress/],
  [Buffer.from('BZh91AY&SY'), /bzip2; decompress it with bunzip2/],
  [Buffer.from([0xfd, 0x37, 0x7a, 0x58, 0x5a, 0, 0, 4]), /xz; decompress it with unxz/],
  [Buffer.from([0x28, 0xb5, 0x2f, 0xfd, 4]), /zstd; decompress it with unzstd/],
  [Buffer.from([0x37, 0x7a, 0xbc, 0xaf, 0x27, 0x1c, 0]), /7z archive/],
  [Buffer.from([0xd0, 0xcf, 0x11, 0xe0, 0xa1]), /workbook or document/],
  [Buffer.from('%PDF-1.7'), /PDF file/],
  [Buffer.from('text with a \0 in it'), /NUL bytes/],
];

test('rejects ambiguous or binary data, with file, line and hint', () => {
  for (const [bytes, message] of REFUSED) assert.throws(() => decode(bytes), { message }, bytes.toString('latin1'));
});

const letterOf = (code: number): string => String.fromCodePoint(code);
const joinAll = (letters: readonly string[]): string => letters.join('');

test('round trip of any text in UTF-8 and UTF-16; any bytes are decoded or rejected', () => {
  const letters = fc.oneof(fc.constantFrom(...'\n ,;:"aZ09'), fc.integer({ min: 0x20, max: 0xd7ff }).map(letterOf));
  const text = fc.array(fc.oneof(letters, fc.integer({ min: 0x1_0000, max: 0x10_ffff }).map(letterOf))).map(joinAll);
  fc.assert(
    fc.property(text, fc.integer({ min: 1, max: 9 }), (any, piece) => {
      assert.equal(decodeInPieces(Buffer.from(any), piece), any);
      assert.equal(decodeInPieces(Buffer.from(`\ufeff${any}`, 'utf16le'), piece), any);
    }),
    { seed: 13 },
  );
  fc.assert(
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
