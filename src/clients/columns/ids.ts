/** Short forms of the ids that masters give. */

/** An id without the prefix of its master: `S12`, `0003`. The look-up accepts these. */
export function shortId(id: string): string {
  return id.replace(/^[0-9a-f]{8}-[0-9a-f-]{27}-/, '');
}

/** A short id after the first digits of its master's id: `3fb3a91d-S0`. The look-up accepts these, too. */
export function qualifiedId(id: string): string {
  return shortId(id) === id ? id : `${id.slice(0, 8)}-${shortId(id)}`;
}

/**
 * Shortens the ids of a list so that they stay different. Two masters may have given the same number: before 0.3.0 each
 * began at 0, and a new leader does not know the frameworks that have yet to reconnect.
 */
export function shortIdsAmong(ids: readonly string[]): (id: string) => string {
  const counts = new Map<string, number>();
  for (const short of [...new Set(ids)].map(shortId)) counts.set(short, (counts.get(short) ?? 0) + 1);
  return (id) => ((counts.get(shortId(id)) ?? 0) > 1 ? qualifiedId(id) : shortId(id));
}
