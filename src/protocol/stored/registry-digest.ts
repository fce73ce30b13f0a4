/**
 * An incremental digest of many entries: the sum of their digests. It detects lost, corrupted or outdated entries. It
 * is not cryptographic.
 */
import { mix32 } from '../../base/mix32.js';

/** Two 32-bit integers. The digests of all entries are added, so one can be subtracted again. */
export type Digest = readonly [number, number];

export function plus(a: Digest, b: Digest): Digest {
  return [(a[0] + b[0]) >>> 0, (a[1] + b[1]) >>> 0];
}

export function minus(a: Digest, b: Digest): Digest {
  return [(a[0] - b[0]) >>> 0, (a[1] - b[1]) >>> 0];
}

export function printDigest([a, b]: Digest): string {
  return [a, b].map((half) => half.toString(16).padStart(8, '0')).join('');
}

/** Two FNV-1a hashes with different seeds and a final mix: it detects corruption, not tampering. */
export function digestOf(key: string, value: Uint8Array): Digest {
  // The signed seed and the constant length below make the loop faster in V8.
  let a = 0x811c9dc5 | 0;
  let b = 0x2f0b4a95;
  for (let i = 0; i < key.length; i++) {
    const unit = key.charCodeAt(i);
    a = Math.imul(a ^ unit, 0x01000193);
    b = (Math.imul(b ^ unit, 0x85ebca6b) + i) | 0;
  }

  const { length } = value;
  for (let i = 0; i < length; i++) {
    const byte = value[i]!;
    a = Math.imul(a ^ byte, 0x01000193);
    b = (Math.imul(b ^ byte, 0x85ebca6b) + i) | 0;
  }
  return [mix32(a ^ length), mix32(b ^ key.length)];
}
