/**
 * Close codes and reasons of WebSocket connections (RFC 6455, 5.5 and 7.4). A reason has at most 123 bytes; ours are
 * cut to 120 bytes at a character boundary. If the peer sends no text, the code is translated to one.
 */

/** Close codes that mete sends, by their IANA names. `close(reason)` sends NORMAL. */
export const CLOSE = {
  NORMAL: 1000,
  GOING_AWAY: 1001,
  UNSUPPORTED_DATA: 1003,
  ABNORMAL_CLOSURE: 1006,
  POLICY_VIOLATION: 1008,
  TOO_BIG: 1009,
  INTERNAL_ERROR: 1011,
  TRY_AGAIN_LATER: 1013,
  /** From the range for private use: the peer is not accepted. */
  REFUSED: 4003,
} as const;

/** The reason of a standby master. It is part of the protocol: clients of all versions compare it. */
export const NOT_LEADING = 'not the leading master';

const REASON_BYTES = 120;

const TEXTS: Readonly<Record<number, string>> = {
  1000: 'the peer closed the connection',
  1001: 'the peer is going away',
  1002: 'the peer reported a WebSocket protocol error',
  1003: 'the peer does not support this frame type',
  1005: 'the peer closed the connection without a reason',
  1006: 'the connection was lost',
  1007: 'the peer received text that is not UTF-8',
  1008: 'the peer reported a policy violation',
  1009: 'a frame exceeds the size limit of the peer',
  1011: 'the peer had an internal error',
  1013: 'the peer is overloaded',
};

/** Cuts a reason to 120 bytes of UTF-8, at a character boundary. */
export function cutReason(reason: string): string {
  const bytes = Buffer.from(reason);
  if (bytes.length <= REASON_BYTES) return reason;
  let end = REASON_BYTES;
  while (end > 0 && (bytes[end]! & 0xc0) === 0x80) end--;
  return bytes.toString('utf8', 0, end);
}

/** The reason for a close with this code and text. */
export function reasonOf(code: number, text: string): string {
  if (text !== '') return text;
  return TEXTS[code] ?? `the peer closed the connection with code ${code}`;
}
