/** Texts of users must stay text in terminals, logs and tables. */

/** Replaces control characters: cursor movement, colors, line ends. */
export function printableCell(text: string): string {
  return text.replace(/[\p{Cc}\p{Cf}\u2028\u2029]/gu, ' ');
}

/** Escapes control characters as `\x1b`, except tabs and line feeds. */
export function escapeControls(text: string): string {
  return text.replace(/[\x00-\x08\x0b-\x1f\x7f-\x9f]/g, (c) => `\\x${c.charCodeAt(0).toString(16).padStart(2, '0')}`);
}
