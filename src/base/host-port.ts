/** Network addresses as text. */

/** Prints `host:port`, with brackets around IPv6 addresses. */
export function hostPort(host: string, port: number): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Whether an address is a loopback address. */
export function isLoopback(ip: string): boolean {
  return /^127\./.test(ip) || ip === '::1' || ip === 'localhost' || /^::ffff:127\./i.test(ip);
}

/** An address without the zone of IPv6, and without the prefix that sockets of IPv6 put before one of IPv4. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)|%.*$/i, '');
}

/** The 4 or 16 bytes of a valid IP address. */
export function addressBytes(address: string): Uint8Array {
  const bytesOf = (part: string): number[] =>
    part.split(':').flatMap((group) => {
      if (group === '' || group.includes('.')) return group === '' ? [] : group.split('.').map(Number);
      const word = parseInt(group, 16);
      return [word >> 8, word & 0xff];
    });
  const [first = [], last] = address.split('::').map(bytesOf);
  if (last === undefined) return Uint8Array.from(first);
  return Uint8Array.from([...first, ...Array<number>(16 - first.length - last.length).fill(0), ...last]);
}
