/**
 * A new time limit for a running command, as the data of a framework message. It replaces `max_completion_time`, and
 * counts from the same start. Executors of 0.1 ignore it.
 */

/** `limit 60000`, or `limit none` for null. */
export function limitText(limitMs: number | null): string {
  return `limit ${limitMs === null ? 'none' : Math.ceil(limitMs)}`;
}

/** The milliseconds in such a text; Infinity for none. Null for other texts. */
export function limitIn(text: string): number | null {
  const [, value] = /^limit (none|\d{1,15})$/.exec(text) ?? [];
  return value === undefined ? null : value === 'none' ? Infinity : Number(value);
}
