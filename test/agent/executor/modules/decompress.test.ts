/** Decompression of inputs: complete data for any chunk sizes, and errors instead of truncation. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';
import {
  type Compression,
  decompressed,
  prepareDecompression,
} from '../../../../src/agent/executor/modules/decompress.js';

const TEXT = Buffer.from(Array.from({ length: 60_000 }, (_, i) => `word${(i * 7919) % 1009} `).join(''));
/** `echo hello zstd | zstd --check`, and 60,000 lines of `word`. (Node 20 cannot compress by zstd.) */
const HELLO_ZSTD = Buffer.from('28b52ffd240b59000068656c6c6f207a7374640a6c57f951', 'hex');
const WORDS_ZSTD = Buffer.from(
  '28b52ffd04586c000028776f72640a0100f8ffc88b164c000008' + '720100fcff3910024d0000080a0100dc131d080164928343',
  'hex',
);

function* chunksOf(bytes: Uint8Array, size: number): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

async function read(kind: Compression, bytes: Uint8Array, size = 100_000): Promise<Buffer> {
  await prepareDecompression([kind]);
  const chunks: Buffer[] = [];
  for (const chunk of decompressed(kind, chunksOf(bytes, size))) chunks.push(Buffer.from(chunk));
  return Buffer.concat(chunks);
}

test('gzip and zstd are decompressed for any chunk size, also with several members', async () => {
  for (const size of [1, 17, 100_000]) {
    const members = [gzipSync(TEXT.subarray(0, 9999)), gzipSync(TEXT.subarray(9999))];
    assert.deepEqual(await read('gzip', Buffer.concat(members), size), TEXT);
    const frames = Buffer.concat([HELLO_ZSTD, WORDS_ZSTD, HELLO_ZSTD]);
    const expected = `hello zstd\n${'word\n'.repeat(60_000)}hello zstd\n`;
    assert.equal((await read('zstd', frames, size)).toString(), expected);
  }
  // Zero padding after gzip members is common (tapes). A member may end at a chunk boundary.
  const hello = gzipSync('hello');
  assert.equal((await read('gzip', Buffer.concat([hello, Buffer.alloc(512)]))).toString(), 'hello');
  assert.equal((await read('gzip', Buffer.concat([hello, hello]), hello.length)).toString(), 'hellohello');
});

test('truncated, corrupted or trailing data is an error', async () => {
  for (const [kind, bytes] of [
    ['gzip', gzipSync(TEXT)],
    ['zstd', HELLO_ZSTD],
    ['zstd', WORDS_ZSTD],
  ] as const) {
    for (const length of [bytes.length - 1, bytes.length - 6, 12]) {
      await assert.rejects(read(kind, bytes.subarray(0, length)), /unexpected end of file/, `${kind} ${length}`);
    }
    const second = Buffer.concat([bytes, bytes.subarray(0, 12)]);
    await assert.rejects(read(kind, second, bytes.length), /unexpected end of file/);
    const flipped = Buffer.from(bytes);
    flipped[flipped.length - 6]! ^= 1;
    await assert.rejects(read(kind, flipped));
    await assert.rejects(read(kind, Buffer.concat([bytes, Buffer.from('and more text')])));
  }
});
