/** CRC-32 (IEEE 802.3), the checksum of zip files. It detects corrupted data. */
import * as zlib from 'node:zlib';

const TABLE = new Int32Array(256);
for (let n = 0; n < 256; n++) {
  let c = n;
  for (let bit = 0; bit < 8; bit++) c = c & 1 ? (c >>> 1) ^ 0xedb88320 : c >>> 1;
  TABLE[n] = c;
}

/** Built into Node since 20.15, and much faster. */
const builtIn = (zlib as Partial<typeof zlib>).crc32;

/** The checksum of `bytes` from offset `from`, as an unsigned 32-bit integer. */
export function crc32(bytes: Uint8Array, from = 0): number {
  if (builtIn !== undefined) return builtIn(bytes.subarray(from));
  return crc32ByTable(bytes, from);
}

/** The same in JavaScript, for older versions of Node. */
export function crc32ByTable(bytes: Uint8Array, from = 0): number {
  let c = -1;
  for (let i = from; i < bytes.length; i++) c = TABLE[(c ^ bytes[i]!) & 0xff]! ^ (c >>> 8);
  return (c ^ -1) >>> 0;
}
