/**
 * The two wire formats of the Process Management Interface, as MPICH's src/pmi has them. Text is in latin1, so that
 * values keep their bytes.
 *
 * Version 1: `cmd=put key=K value=V` and a line end. Values are kept as they are sent, with any backslashes.
 * Version 2: the length in six characters, then `cmd=kvs-put;key=K;value=V;`. A semicolon in a value is doubled.
 */

export interface PmiMessage {
  readonly version: 1 | 2;
  readonly command: string;
  readonly fields: ReadonlyMap<string, string>;
}

/** Clients of version 2 have buffers of this size. Those of version 1 have smaller ones. */
export const MAX_MESSAGE_BYTES = 2 ** 16;
const LENGTH_CHARACTERS = 6;

export class PmiError extends Error {}

function messageOf(version: 1 | 2, pairs: readonly (readonly [string, string])[]): PmiMessage {
  const [[key, command] = ['', ''], ...fields] = pairs;
  if (key !== 'cmd' && key !== 'mcmd') throw new PmiError('a message does not begin with cmd=');
  return { version, command, fields: new Map(fields) };
}

function parseLine(line: string): PmiMessage {
  const pairs = [...line.matchAll(/([^ =]+)(?:=((?:\\[^]|[^ ])*))?/g)];
  return messageOf(
    1,
    pairs.map(([, key = '', value = '']) => [key, value]),
  );
}

function parseBody(body: string): PmiMessage {
  const pairs = [...body.matchAll(/([^=;]+)(?:=((?:;;|[^;])*))?;/gy)];
  const length = pairs.reduce((sum, [pair]) => sum + pair.length, 0);
  if (length !== body.length) throw new PmiError('a message is no list of KEY=VALUE;');

  return messageOf(
    2,
    pairs.map(([, key = '', value = '']) => [key, value.replaceAll(';;', ';')]),
  );
}

/** The first message and its length; null if it is incomplete. */
function firstOf(text: string): [message: PmiMessage, length: number] | null {
  if (/^[cm]/.test(text)) {
    const end = text.slice(0, MAX_MESSAGE_BYTES).indexOf('\n');
    if (end < 0 && text.length >= MAX_MESSAGE_BYTES) throw new PmiError('a message is too long');
    return end < 0 ? null : [parseLine(text.slice(0, end)), end + 1];
  }

  if (text.length < LENGTH_CHARACTERS) return null;
  const digits = text.slice(0, LENGTH_CHARACTERS);
  if (!/^ *\d+ *$/.test(digits)) throw new PmiError('a message begins neither with cmd= nor with its length');

  const end = LENGTH_CHARACTERS + Number(digits);
  if (end > MAX_MESSAGE_BYTES) throw new PmiError('a message is too long');
  return text.length < end ? null : [parseBody(text.slice(LENGTH_CHARACTERS, end)), end];
}

/**
 * Returns a parser for pieces with any boundaries, which yields the completed messages. It throws PmiError. Of a
 * request with several lines (`mcmd=spawn`) it yields the first, and throws at the next.
 */
export function createPmiReader(): (bytes: Uint8Array) => Generator<PmiMessage> {
  let text = '';

  return function* (bytes) {
    text += Buffer.from(bytes).toString('latin1');
    for (let first = firstOf(text); first !== null; first = firstOf(text)) {
      text = text.slice(first[1]);
      yield first[0];
    }
  };
}

export function printPmi({ version, command, fields }: PmiMessage): Uint8Array {
  const pairs = [['cmd', command] as const, ...fields];
  if (version === 1) return Buffer.from(`${pairs.map((pair) => pair.join('=')).join(' ')}\n`, 'latin1');

  const body = pairs.map(([key, value]) => `${key}=${value.replaceAll(';', ';;')};`).join('');
  return Buffer.from(String(body.length).padEnd(LENGTH_CHARACTERS) + body, 'latin1');
}
