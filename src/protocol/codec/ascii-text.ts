/**
 * Decodes short ASCII texts with a function for each length, which passes the bytes as arguments. That takes half the
 * time of spreading a list, and a fraction of that of a TextDecoder.
 */
import { makeFunctions } from '../schema/make-functions.js';

type Decode = (bytes: Uint8Array, start: number) => string | null;

const decoders: (Decode | undefined)[] = [];

function compile(length: number): Decode {
  const codes = Array.from({ length }, (_, i) => `c${i}`);
  const loads = codes.map((code, i) => `const ${code} = bytes[start + ${i}];`).join(' ');
  const text = `(${['0', ...codes].join(' | ')}) < 0x80 ? String.fromCharCode(${codes.join(', ')}) : null`;
  return makeFunctions<Decode>(`return [(bytes, start) => { ${loads} return ${text}; }];`, {})[0]!;
}

/** Null if the bytes are not ASCII. REQUIRES: callers limit `length`, since each length is compiled. */
export function asciiText(bytes: Uint8Array, start: number, length: number): string | null {
  return (decoders[length] ??= compile(length))(bytes, start);
}
