/**
 * The random number generator of an agent: numbers and UUIDs depend only on the seed and the number of earlier draws.
 * The first four bytes of a UUID are a bijection of its number, so an agent never creates the same UUID twice.
 */
import { mix32 } from '../../base/mix32.js';

export interface RandomState {
  readonly salts: readonly [number, number, number, number];
  drawn: number;
}

const STEP = 0x9e3779b9;

/** Creates a generator from a seed of up to 53 bits. */
export function createRandom(seed: number): RandomState {
  const base = mix32(seed | 0) ^ mix32(Math.floor(seed / 0x1_0000_0000) | 0);
  const salt = (n: number): number => mix32((base + Math.imul(n, STEP)) | 0);
  return { salts: [salt(1), salt(2), salt(3), salt(4)], drawn: 0 };
}

function word(random: RandomState, which: 0 | 1 | 2 | 3, n: number): number {
  return mix32((random.salts[which] + Math.imul(n, STEP)) | 0);
}

/** A random number in [0, 1). */
export function nextRandom(random: RandomState): number {
  return word(random, 0, random.drawn++) / 0x1_0000_0000;
}

/** A random UUID, version 4. */
export function makeUuid(random: RandomState): Uint8Array {
  const n = random.drawn++;
  const bytes = new Uint8Array(16);
  for (const which of [0, 1, 2, 3] as const) {
    const bits = word(random, which, n);
    for (let i = 0; i < 4; i++) bytes[which * 4 + i] = bits >>> (24 - 8 * i);
  }
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  return bytes;
}

/** Formats a UUID as 8-4-4-4-12 hexadecimal digits. */
export function uuidText(bytes: Uint8Array): string {
  let text = '';
  for (let i = 0; i < bytes.length; i++) {
    if (i === 4 || i === 6 || i === 8 || i === 10) text += '-';
    text += bytes[i]!.toString(16).padStart(2, '0');
  }
  return text;
}
