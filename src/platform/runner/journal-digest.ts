/**
 * SHA-256 digests of the effects of a core, in order, each as msgpack with its length. Runs with the same effects have
 * the same digest on every machine and engine.
 */
import { createHash } from 'node:crypto';
import { packValue } from './journal-format.js';

export interface Digest {
  add(value: unknown): void;
  /** Returns 64 hexadecimal digits; ends the digest. */
  end(): string;
}

export function createDigest(): Digest {
  const hash = createHash('sha256');
  const length = new DataView(new ArrayBuffer(4));
  return {
    add(value) {
      const bytes = packValue(value);
      length.setUint32(0, bytes.length, true);
      hash.update(new Uint8Array(length.buffer)).update(bytes);
    },
    end: () => hash.digest('hex'),
  };
}

export function digestOf(value: unknown): string {
  const digest = createDigest();
  digest.add(value);
  return digest.end();
}
