/**
 * Estimates the size of a regular expression as a program of RE2. Mesos limits the expressions of offer constraints by
 * that size, and by the memory in which RE2 must compile them. RE2 compiles to bytes of UTF-8, re2js to code points:
 * each instruction of re2js counts as the byte instructions that RE2 makes of it. RE2 shares some of those, so the
 * estimate is exact for repetitions of simple parts, and up to a fifth off for alternatives with common beginnings.
 */
import type { RE2JS } from 're2js';

/** An instruction of re2js' compiled program: `out` and, for a branch, `arg` are indices of instructions. */
interface Instruction {
  readonly op: number;
  readonly out: number;
  readonly arg: number;
  readonly runes: ArrayLike<number>;
}

/** Codes of re2js' instructions. */
const ALT = 1;
const ALT_MATCH = 2;
const CAPTURE = 3;
const EMPTY_WIDTH = 4;
const RUNE_FIRST = 8;
const RUNE_LAST = 11;

/** The instructions that every program has: for failure, for a match, and for the search loop. */
const FIXED = 4;
/** The largest code points that UTF-8 encodes in one, two, three and four bytes. */
const LARGEST = [0x7f, 0x7ff, 0xffff, 0x10ffff];

const HEADER_BYTES = 416;
const INSTRUCTION_BYTES = 8;

/** Returns how many instructions RE2 can compile within `maxMemBytes`. A value of 0 or less means no limit. */
export function instructionBudget(maxMemBytes: number): number {
  if (maxMemBytes <= 0) return Infinity;
  return Math.max(0, Math.floor(((maxMemBytes * 2) / 3 - HEADER_BYTES) / INSTRUCTION_BYTES));
}

/** Estimates the number of instructions that RE2 would compile the expression to. */
export function programSize(regex: RE2JS): number {
  const { prog } = regex.re2() as { readonly prog: { readonly inst: readonly Instruction[] } };
  return prog.inst.reduce((size, instruction, index) => size + sizeOf(instruction, index), FIXED);
}

function sizeOf({ op, out, arg, runes }: Instruction, index: number): number {
  if (op >= RUNE_FIRST && op <= RUNE_LAST) return runes.length === 1 ? bytesOf(runes[0]!) : classSize(runes);
  // A branch counts only if it jumps backwards, as in a repetition. Plain alternatives cost nothing.
  if (op === ALT || op === ALT_MATCH) return out <= index || arg <= index ? 1 : 0;
  return op === CAPTURE || op === EMPTY_WIDTH ? 1 : 0;
}

/**
 * Estimates the size of a character class. Each range needs one instruction for each UTF-8 length that it spans. The
 * instructions for continuation bytes are shared by all ranges.
 */
function classSize(ranges: ArrayLike<number>): number {
  let size = 0;
  let longest = 1;
  for (let i = 0; i + 1 < ranges.length; i += 2) {
    const last = bytesOf(ranges[i + 1]!);
    size += last - bytesOf(ranges[i]!) + 1;
    longest = Math.max(longest, last);
  }
  return size + longest - 1;
}

/** The length of a code point in UTF-8. */
function bytesOf(rune: number): number {
  return LARGEST.findIndex((largest) => rune <= largest) + 1;
}
