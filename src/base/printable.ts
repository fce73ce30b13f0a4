/** Texts of users must stay text in terminals, logs and tables. */

/** Replaces control characters: cursor movement, colors, line ends. */
export function printableCell(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, ' ');
}
