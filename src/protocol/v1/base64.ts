/** Standard base64 with padding, as in the JSON of Mesos. */

export function toBase64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}

/** Whitespace is skipped, and padding ends the data. Node would also skip other characters, so this returns the first. */
export function fromBase64(text: string): { readonly bytes: Uint8Array } | { readonly invalid: string } {
  const end = text.search(/[^A-Za-z\d+/ \t-\r]|$/);
  const other = text[end] ?? '=';
  return other === '=' ? { bytes: new Uint8Array(Buffer.from(text.slice(0, end), 'base64')) } : { invalid: other };
}
