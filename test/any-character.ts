/**
 * Any code point except surrogates, as the unit of `fc.string`. The built-in unit 'binary' generates the same, but each
 * process first fills a map with all 1,112,064 of them.
 */
import * as fc from 'fast-check';

const FIRST_SURROGATE = 0xd800;
const SURROGATES = 0x800;

const characterAt = (index) => String.fromCodePoint(index < FIRST_SURROGATE ? index : index + SURROGATES);

/** With this inverse, fast-check also inserts its dangerous words, such as `__proto__`. */
function indexOf(character) {
  if ([...character].length !== 1) throw new Error('not one character');

  const code = character.codePointAt(0);
  return code < FIRST_SURROGATE ? code : code - SURROGATES;
}

export const anyCharacter = fc.nat(0x10ffff - SURROGATES).map(characterAt, indexOf);
