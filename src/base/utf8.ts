/**
 * Compares and measures strings by their UTF-8 bytes, without encoding them.
 *
 * The order of UTF-8 bytes is the order of code points. JavaScript's `<` compares UTF-16 code units, which differs for
 * characters outside the BMP: their surrogates (d800 to dfff) sort before e000 to ffff, although the characters sort
 * after them. A lone surrogate counts as its own code point, so the order is total over all JavaScript strings.
 */

/** Negative, zero or positive as `a` comes before, equals or comes after `b` in the byte order of UTF-8. */
export function compareUtf8(a: string, b: string): number {
  if (a === b) return 0;
  const length = a.length < b.length ? a.length : b.length;
  for (let i = 0; i < length; i++) {
    const x = a.charCodeAt(i);
    const y = b.charCodeAt(i);
    if (x === y) continue;
    if (x < 0xd800 && y < 0xd800) return x - y;
    // The unit before is equal, but may begin a pair in only one of the strings.
    return (i > 0 ? compareAt(a, b, i - 1) : 0) || compareAt(a, b, i);
  }
  return a.length - b.length;
}

function compareAt(a: string, b: string, index: number): number {
  return (a.codePointAt(index) ?? 0) - (b.codePointAt(index) ?? 0);
}

/** The length of a text in UTF-8. A lone surrogate counts as two bytes. */
export function utf8Length(text: string): number {
  let bytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const unit = text.charCodeAt(i);
    if (unit >= 0x80) bytes += unit < 0x800 || (unit >= 0xd800 && unit <= 0xdfff) ? 1 : 2;
  }
  return bytes;
}
