/**
 * RecordIO, the framing of Mesos' streams: the length of the record in decimal, a line feed, and the record. Each
 * record is written as one HTTP chunk, since some clients expect that.
 */
import { MeteError } from '../../base/errors.js';

/** Maximum record length for reads. */
const MAX_RECORD_BYTES = 64 * 2 ** 20;

/** Maximum digits of the length. */
const MAX_LENGTH_DIGITS = 10;

const LINE_END = 10;
const ZERO = 48;
const NINE = 57;

/** Frames a record of ASCII characters. */
export function frameText(ascii: string): Uint8Array {
  return Buffer.from(`${ascii.length}\n${ascii}`, 'latin1');
}

export function frameRecord(record: Uint8Array): Uint8Array {
  const head = `${record.length}\n`;
  const out = Buffer.allocUnsafe(head.length + record.length);
  out.write(head, 0, 'latin1');
  out.set(record, head.length);
  return out;
}

export interface RecordReader {
  /** Parses a chunk and returns the completed records. Throws MeteError (INVALID_MESSAGE). */
  read(chunk: Uint8Array): Uint8Array[];
  /** Whether the data so far ends with a complete record. */
  readonly isWhole: boolean;
}

/** Creates a parser for chunks with arbitrary boundaries. Records are copies. */
export function createRecordReader(maxRecordBytes = MAX_RECORD_BYTES): RecordReader {
  let digits = '';
  let record: Uint8Array | null = null;
  let filled = 0;
  const readLength = (byte: number): void => {
    if (byte >= ZERO && byte <= NINE && digits.length < MAX_LENGTH_DIGITS) {
      digits += String.fromCharCode(byte);
      return;
    }
    if (byte !== LINE_END || digits === '') throw invalid(digits + String.fromCharCode(byte), 'it is not a length');
    const length = Number(digits);
    if (length > maxRecordBytes) throw invalid(digits, `the limit is ${maxRecordBytes} bytes`);
    digits = '';
    record = new Uint8Array(length);
    filled = 0;
  };
  return {
    get isWhole() {
      return record === null && digits === '';
    },
    read(chunk) {
      const records: Uint8Array[] = [];
      for (let at = 0; at < chunk.length || record?.length === 0;) {
        if (record === null) {
          readLength(chunk[at++]!);
          continue;
        }
        const piece = chunk.subarray(at, at + record.length - filled);
        record.set(piece, filled);
        at += piece.length;
        filled += piece.length;
        if (filled < record.length) continue;
        records.push(record);
        record = null;
      }
      return records;
    },
  };
}

function invalid(value: string, reason: string): MeteError {
  const hint = 'send the length in decimal digits, a line feed and the record';
  return new MeteError('INVALID_MESSAGE', { field: 'record', value, reason, hint });
}
