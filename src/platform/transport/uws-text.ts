/** Prints the binary addresses of uWebSockets.js. */

const MAPPED = '00000000000000000000ffff';

/** Prints an IPv4 or IPv6 address of 4 or 16 bytes; IPv4-mapped IPv6 addresses become IPv4. */
export function addressText(address: ArrayBuffer): string {
  const bytes = Buffer.from(address);
  if (bytes.length === 4) return bytes.join('.');
  if (bytes.length !== 16) return 'unknown';
  const hex = bytes.toString('hex');
  if (hex.startsWith(MAPPED)) return bytes.subarray(12).join('.');
  return new URL(`ws://[${hex.match(/.{4}/g)!.join(':')}]`).hostname.slice(1, -1);
}
