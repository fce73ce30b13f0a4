/** Converts bodies to UTF-8. Files sent by operators may have another encoding. */
import { isUtf8 } from 'node:buffer';
import { decodeText } from '../../base/text-decoder.js';

/** Returns UTF-8 unchanged and converts other encodings. Throws MeteError INVALID_ARGUMENT for binary data. */
export function utf8Body(body: Uint8Array): Buffer {
  const bytes = Buffer.isBuffer(body) ? body : Buffer.from(body.buffer, body.byteOffset, body.byteLength);
  const first = bytes[0] ?? 1;
  const second = bytes[1] ?? 1;
  const isMarked = first >= 0xef || first === 0 || second === 0;
  if (!isMarked && isUtf8(bytes)) return bytes;
  return Buffer.from(decodeText(bytes, { field: 'body', value: `${bytes.length} bytes` }));
}
