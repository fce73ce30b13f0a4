/**
 * Encodes and decodes frames. A frame has many messages in one msgpack array `[opcode, body, opcode, body, …]`; a body
 * is the message without its type. Objects are self-describing records: within a frame, objects with the same fields
 * share one definition. Frames share nothing, so each can be decoded alone.
 *
 * Decoding trusts no input: every message is validated, and consists only of plain objects, lists, texts, numbers,
 * flags and copied bytes. A list cannot declare more items than the frame has bytes, and expensive values are limited
 * (frame-scan.ts). Frames in the canonical form of `encodeFrame` are decoded and validated in one pass
 * (frame-reader.ts); all others by msgpackr and validate.ts, which also report errors.
 */
import { Unpackr } from 'msgpackr';
import { MeteError } from '../../base/errors.js';
import type { Fields } from '../../base/fields.js';
import { MAX_KEYS, tooManyKeys } from '../../base/parse-limits.js';
import { LIMITS } from '../schema/schema.js';
import {
  addColumns,
  appendRows,
  canFollow,
  type Columns,
  COLUMNS_OPCODE,
  columnsSchema,
  intoColumns,
  intoRows,
  type WithColumns,
} from './columns.js';
import { NOT_CANONICAL, type Read } from './frame-reader.js';
import { countFrame, mayExceed } from './frame-scan.js';
import type { FrameWriter } from './frame-writer.js';
import { type Message, MESSAGES, type MessageType, OPCODES } from '../messages/messages.js';
import { areReadableBy, messageNodesAt, readableBy } from './older-peers.js';
import { pack } from './pack.js';
import { compileReads } from './read-compiler.js';
import { MAX_REPEATED_FRAME_BYTES, withoutRepeats } from './repeats.js';
import { findFault } from '../schema/refusal.js';
import { type Node, nodeOf } from '../schema/shape.js';
import { withoutUnknownFields } from './unknown-fields.js';
import { checkMessage } from '../schema/validate.js';
import { commonVersion, PROTOCOL_VERSION } from '../versions.js';
import { compileWrites, type Write } from './write-compiler.js';

/** Maximum number of values (texts, numbers, lists, objects …) and record definitions in a frame. */
export const FRAME_LIMITS = { values: 1_000_000, definitions: 256 } as const;

const TYPE_OF: ReadonlyMap<unknown, MessageType> = new Map(
  Object.entries(OPCODES).map(([type, opcode]) => [opcode, type as MessageType]),
);

const unpackr = new Unpackr({ useRecords: true, mapsAsObjects: true, copyBuffers: true, structuredClone: false });

const TYPES = Object.keys(MESSAGES) as MessageType[];
const COLUMNS = nodeOf(columnsSchema);
const { reader, reads } = compileReads([
  ...TYPES.map((type) => ({ type, node: bodyOf(nodeOf(MESSAGES[type])) })),
  { type: null, node: COLUMNS },
]);
const readColumns = reads.at(-1)!;
const READS: ReadonlyMap<number, Read> = new Map(TYPES.map((type, i) => [OPCODES[type], reads[i]!]));

/** The encoder of a protocol version. */
interface Form {
  readonly writer: FrameWriter;
  readonly writes: ReadonlyMap<MessageType, Write>;
  readonly writeColumns: Write;
}

const OWN_FORM = compileForm(new Map(TYPES.map((type) => [type, nodeOf(MESSAGES[type])])));
const olderForms = new Map<number, Form>();

function compileForm(nodes: ReadonlyMap<MessageType, Node>): Form {
  const { writer, writes } = compileWrites([...[...nodes.values()].map(bodyOf), COLUMNS]);
  const byType = new Map([...nodes.keys()].map((type, i) => [type, writes[i]!]));
  return { writer, writes: byType, writeColumns: writes.at(-1)! };
}

/** Removes the type of a message. */
function bodyOf(node: Node): Node {
  return node.kind === 'object' ? { ...node, fields: node.fields.filter(({ name }) => name !== 'type') } : node;
}

function formAt(version: number): Form {
  if (version >= PROTOCOL_VERSION) return OWN_FORM;
  const form = olderForms.get(version) ?? compileForm(messageNodesAt(version));
  olderForms.set(version, form);
  return form;
}

/**
 * Encodes messages, which must match their schemas. Undefined and unknown fields are omitted. Messages for a peer of an
 * older version must be `readableBy` it. `repeats`: equal values are repeated (repeats.ts). Throws MeteError like
 * `checkMessage` for an invalid value.
 */
export function encodeFrame(messages: readonly Message[], version = PROTOCOL_VERSION, repeats = false): Uint8Array {
  const { writer, writes } = formAt(version);
  writer.begin(repeats);
  writer.list(2 * messages.length);
  try {
    for (let i = 0; i < messages.length; i++) {
      const message = messages[i]!;
      writer.number(OPCODES[message.type]);
      writes.get(message.type)!(writer, message);
    }
  } catch (error) {
    messages.forEach(checkMessage);
    throw error;
  }
  return writer.end();
}

/** A frame with columns (columns.ts); null if there are none, if it would exceed a limit, or must be converted. */
function encodeColumns(messages: readonly WithColumns<Message>[], version: number): Uint8Array | null {
  const joined = intoColumns(messages);
  if (joined === null || !areReadableBy(version, joined)) return null;
  const { writer, writes, writeColumns } = formAt(version);
  writer.begin(true);
  writer.list(joined.reduce((items, { more }) => items + (more === undefined ? 2 : 4), 0));
  try {
    for (const message of joined) {
      const before = writer.size;
      writer.number(OPCODES[message.type]);
      writes.get(message.type)!(writer, message);
      if (message.more === undefined) continue;
      if (!writer.countRepeated((writer.size - before) * message.more.taskIds.length)) return null;
      writer.number(COLUMNS_OPCODE);
      writeColumns(writer, message.more);
    }
  } catch (error) {
    intoRows(messages).forEach(checkMessage);
    throw error;
  }
  const frame = writer.end();
  return frame.length <= FRAME_VALUES_BYTES ? frame : null;
}

/** A longer frame with several messages is split, so that it stays within the limits of transports. */
const FRAME_BYTES = 4 * 2 ** 20;

/** Each value takes at least a byte, so a shorter frame cannot have too many values. */
const FRAME_VALUES_BYTES = FRAME_LIMITS.values;

/** A message that exceeds the limits of the receiver. */
export interface FrameFault {
  readonly message: Message;
  /** Size of the frame; 0 if that is not the reason. */
  readonly bytes: number;
  /** The reason, for messages. */
  readonly reason: string;
}

/** The receiver of messages. */
export interface Peer {
  /** Its announced protocol version; absent: the current one. */
  readonly protocolVersion?: number | undefined;
  /**
   * Returns a replacement for a message that exceeds its limits; null: nothing is sent. Absent: the message is sent
   * unchanged.
   */
  readonly onLong?: (fault: FrameFault) => Message | null;
  /** Called for a message that is not sent because the older version of the peer lacks it. */
  readonly onUnreadable?: (message: Message, error: MeteError) => void;
}

/** Encodes messages as frames, in order; a single long message gets its own frame. Throws like `encodeFrame`. */
export function encodeFrames(given: readonly WithColumns<Message>[], peer: Peer = {}): Uint8Array[] {
  const version = commonVersion(peer.protocolVersion);
  const frame = encodeColumns(given, version);
  if (frame !== null) return [frame];
  const { onLong = ({ message }) => message, onUnreadable = () => undefined } = peer;
  const messages = intoRows(given);
  if (areReadableBy(version, messages)) return framesOf(messages, version, onLong);
  const others: Message[] = [];
  const readable = readableBy(version, messages, (message, error) => {
    const instead = onLong({ message, bytes: 0, reason: error.message });
    if (instead === message) onUnreadable(message, error);
    else if (instead !== null) others.push(instead);
  });
  const all = [...readable, ...readableBy(version, others, onUnreadable)];
  return all.length === 0 ? [] : framesOf(all, version, onLong);
}

function framesOf(messages: readonly Message[], version: number, onLong: NonNullable<Peer['onLong']>): Uint8Array[] {
  const frame = encodeFrame(messages, version, true);
  const bytes = frame.length;
  if (bytes <= FRAME_VALUES_BYTES) return [frame];
  const reason = messages.length > 1 && bytes > FRAME_BYTES ? '' : frameFault(frame);
  if (reason === null) return [frame];
  if (messages.length === 1) {
    const instead = onLong({ message: messages[0]!, bytes, reason });
    return instead === null ? [] : [encodeFrame([instead], version)];
  }
  const middle = messages.length >> 1;
  return [messages.slice(0, middle), messages.slice(middle)].flatMap((part) => framesOf(part, version, onLong));
}

/** Why the receiver would reject a frame; null if it is valid. */
function frameFault(frame: Uint8Array): string | null {
  const mostBytes = LIMITS.frameBytes;
  if (frame.length > mostBytes) return `it has ${frame.length} bytes, and the receiver accepts at most ${mostBytes}`;
  const { values } = countFrame(frame);
  if (values <= FRAME_LIMITS.values) return null;
  return `it has ${values} values, and the limit of a frame is ${FRAME_LIMITS.values}`;
}

/**
 * Decodes a frame. Throws MeteError: INVALID_MESSAGE for invalid bytes or a message that does not match its schema,
 * UNKNOWN_MESSAGE for an unknown opcode, LIMIT_EXCEEDED for too many values or definitions.
 */
export function decodeFrame(bytes: Uint8Array): Message[] {
  return readCanonical(bytes, false) ?? readGeneral(bytes, reject);
}

/** As `decodeFrame`, but messages may have columns in place of the messages that follow them. */
export function decodeColumns(bytes: Uint8Array): WithColumns<Message>[] {
  return readCanonical(bytes, true) ?? readGeneral(bytes, reject);
}

function reject({ error }: InvalidMessage): never {
  throw error;
}

/** A message that does not match its schema; the other messages of its frame are still valid. */
export interface InvalidMessage {
  readonly type: 'INVALID';
  readonly messageType: MessageType;
  /** The received value, with its type. */
  readonly value: Readonly<Record<string, unknown>>;
  /** Names the first invalid field. */
  readonly error: MeteError;
}

/**
 * As `decodeFrame`, but returns an `InvalidMessage` in place of a message that does not match its schema.
 * `keepsColumns`: as `decodeColumns`.
 */
export function decodeEach(bytes: Uint8Array, keepsColumns = false): (WithColumns<Message> | InvalidMessage)[] {
  return readCanonical(bytes, keepsColumns) ?? readGeneral(bytes, (invalid) => invalid);
}

/** Decodes a frame in canonical form; returns null for any other. */
function readCanonical(bytes: Uint8Array, keepsColumns: boolean): WithColumns<Message>[] | null {
  if (bytes.length > FRAME_LIMITS.values) checkCounts(bytes);
  try {
    reader.begin(bytes);
    const length = reader.list(FRAME_LIMITS.values);
    if (length % 2 !== 0) return null;
    const messages: WithColumns<Message>[] = [];
    /** Size of the item before, if that is a message. */
    let size = 0;
    for (let i = 0; i < length; i += 2) {
      const before = reader.size;
      const opcode = reader.integer();
      const read = READS.get(opcode);
      if (read !== undefined) {
        messages.push(read(reader) as Message);
        size = reader.size - before;
        continue;
      }
      if (opcode !== COLUMNS_OPCODE || size === 0) return null;
      const first = messages[messages.length - 1]!;
      const more = readColumns(reader) as Columns;
      if (!canFollow(first, more)) return null;
      reader.countRepeated(size * more.taskIds.length);
      size = 0;
      if (keepsColumns) addColumns(first, more);
      else appendRows(messages, first, more);
    }
    reader.end();
    return messages;
  } catch (error) {
    if (error === NOT_CANONICAL) return null;
    throw error;
  }
}

/** More than senders may repeat, since a message that is measured alone includes its field names. */
const MAX_ROW_BYTES = 4 * MAX_REPEATED_FRAME_BYTES;

function readGeneral<Invalid>(
  bytes: Uint8Array,
  onInvalid: (invalid: InvalidMessage) => Invalid,
): (Message | Invalid)[] {
  if (mayExceed(bytes, FRAME_LIMITS)) checkCounts(bytes);
  const frame = unpack(withoutRepeats(bytes));
  if (!Array.isArray(frame) || frame.length % 2 !== 0) {
    throw invalidFrame(bytes, 'it is not a list of opcodes and bodies');
  }
  const messages: (Message | Invalid)[] = [];
  const add = (value: Fields): void => {
    try {
      messages.push(checkMessage(value));
    } catch (error) {
      if (!(error instanceof MeteError)) throw error;
      messages.push(onInvalid({ type: 'INVALID', messageType: value['type'] as MessageType, value, error }));
    }
  };
  /** The item before, if that is a message. */
  let before: Fields | null = null;
  let rowBytes = 0;
  for (let i = 0; i < frame.length; i += 2) {
    if (frame[i] === COLUMNS_OPCODE) {
      const { rows, size } = uncheckedRows(before, frame[i + 1], bytes);
      rowBytes += size * rows.length;
      if (rowBytes > MAX_ROW_BYTES) throw invalidFrame(bytes, 'its columns repeat too many bytes');
      rows.forEach(add);
      before = null;
      continue;
    }
    const type = TYPE_OF.get(frame[i]);
    if (type === undefined) throw unknownOpcode(frame[i]);
    before = valueOf(type, frame[i + 1], bytes);
    add(before);
  }
  return messages;
}

/** The rows of columns, and the size of one. The message before them may be invalid; then they are, too. */
function uncheckedRows(before: Fields | null, body: unknown, bytes: Uint8Array): { rows: Message[]; size: number } {
  const reason = 'it has columns that do not match the message before them';
  const more = withoutUnknownFields(COLUMNS, body) as Columns;
  const rows: Message[] = [];
  try {
    if (before !== null && findFault(COLUMNS, more, 'columns') === null && canFollow(before as Message, more)) {
      appendRows(rows, before as Message, more);
      return { rows, size: pack(before).length };
    }
  } catch (cause) {
    throw invalidFrame(bytes, reason, cause);
  }
  throw invalidFrame(bytes, reason);
}

/** Returns the opcode of the first message without decoding the frame; null if there is none. */
export function firstOpcode(bytes: Uint8Array): number | null {
  const [list = 0] = bytes;
  const at = list === 0xdd ? 5 : list === 0xdc ? 3 : 1;
  const head = bytes[at];
  if (head === undefined || (at === 1 && (list & 0xf0) !== 0x90)) return null;
  if (head < 0x80) return head;
  if (head === 0xcc) return bytes[at + 1] ?? null;
  const high = bytes[at + 1];
  const low = bytes[at + 2];
  return head === 0xcd && high !== undefined && low !== undefined ? high * 256 + low : null;
}

function valueOf(type: MessageType, body: unknown, bytes: Uint8Array): Fields {
  if (typeof body !== 'object' || body === null || Object.getPrototypeOf(body) !== Object.prototype) {
    throw invalidFrame(bytes, `the body of ${type} is not an object`);
  }
  if (Object.hasOwn(body, 'type')) throw invalidFrame(bytes, `the body of ${type} must not have a field 'type'`);
  return withoutUnknownFields(nodeOf(MESSAGES[type]), { type, ...body }) as Fields;
}

function unpack(bytes: Uint8Array): unknown {
  // msgpackr would return byte arrays of the same subclass (such as Buffer).
  const plain = bytes.constructor === Uint8Array;
  try {
    return unpackr.unpack(plain ? bytes : new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length));
  } catch (cause) {
    throw invalidFrame(bytes, 'it is not valid msgpack', cause);
  }
}

function invalidFrame(bytes: Uint8Array, reason: string, cause?: unknown): MeteError {
  const hint = 'see docs/reference/protocol.md for the format of frames';
  return new MeteError('INVALID_MESSAGE', { field: 'frame', value: `${bytes.length} bytes`, reason, hint, cause });
}

function checkCounts(bytes: Uint8Array): void {
  const { values, definitions, keys } = countFrame(bytes);
  if (keys > MAX_KEYS) throw tooManyKeys({ field: 'frame', value: `${bytes.length} bytes` });
  if (values <= FRAME_LIMITS.values && definitions <= FRAME_LIMITS.definitions) return;
  const [limit, what] =
    values > FRAME_LIMITS.values
      ? [FRAME_LIMITS.values, 'values']
      : [FRAME_LIMITS.definitions, 'definitions of records'];
  const hint = 'send fewer messages in a frame, or encode objects as maps';
  const detail = { field: 'frame', value: `${bytes.length} bytes`, reason: `it has more than ${limit} ${what}`, hint };
  throw new MeteError('LIMIT_EXCEEDED', detail);
}

function unknownOpcode(opcode: unknown): MeteError {
  const hint = 'use an opcode listed in docs/reference/protocol.md; the sender may run a newer version';
  const reason = 'unknown opcode';
  return new MeteError('UNKNOWN_MESSAGE', { field: 'opcode', value: opcode, reason, hint });
}
