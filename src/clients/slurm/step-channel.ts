/**
 * Delivers messages in order and exactly once, over a series of connections. Each side keeps what it has sent until the
 * peer has acknowledged it. A connection begins with an acknowledgement in each direction, which says where to resume.
 *
 * A RecordIO record has one line of JSON, and then the bytes of the message's field `data`.
 */
import { MAX_VALUES, parseLimitedJson } from '../../base/parse-limits.js';
import { createRecordReader, frameRecord } from '../../platform/http/record-io.js';

const LINE_END = 10;

type Header = { readonly received: number } | { readonly message: object; readonly hasData: boolean };

interface Connection {
  readonly write: (bytes: Uint8Array) => void;
  hasResumed: boolean;
}

function recordOf(header: Header, data: Uint8Array = new Uint8Array()): Uint8Array {
  return frameRecord(Buffer.concat([Buffer.from(`${JSON.stringify(header)}\n`), data]));
}

export class StepChannel<In, Out extends object> {
  private readonly unacknowledged: Uint8Array[] = [];
  private acknowledged = 0;
  private received = 0;
  private connection: Connection | null = null;

  constructor(private readonly onMessage: (message: In) => void) {}

  send(whole: Out): void {
    const { data, ...message } = whole as { data?: Uint8Array };
    const record = recordOf({ message, hasData: data !== undefined }, data);

    this.unacknowledged.push(record);
    if (this.connection?.hasResumed === true) this.connection.write(record);
  }

  /** Also serves as a heartbeat. */
  acknowledge(): void {
    this.connection?.write(recordOf({ received: this.received }));
  }

  /** Replaces the connection. Returns the function for the bytes that it receives, which throws if they are invalid. */
  connect(write: Connection['write']): (bytes: Uint8Array) => void {
    const connection = { write, hasResumed: false };
    const reader = createRecordReader();
    this.connection = connection;
    this.acknowledge();

    return (bytes) => {
      // The peer sends these bytes again on the new connection.
      if (this.connection !== connection) return;

      const before = this.received;
      for (const record of reader.read(bytes)) this.receive(connection, record);
      if (this.received > before) this.acknowledge();
    };
  }

  private receive(connection: Connection, record: Uint8Array): void {
    const end = record.indexOf(LINE_END);
    const header = parseLimitedJson(Buffer.from(record.subarray(0, end)).toString(), MAX_VALUES.item) as Header;
    if ('received' in header) return this.resume(connection, header.received);

    this.received++;
    this.onMessage((header.hasData ? { ...header.message, data: record.subarray(end + 1) } : header.message) as In);
  }

  private resume(connection: Connection, received: number): void {
    const count = received - this.acknowledged;
    if (!(count >= 0 && count <= this.unacknowledged.length)) throw new Error('the peer has lost its state');

    this.unacknowledged.splice(0, count);
    this.acknowledged = received;
    if (connection.hasResumed) return;

    connection.hasResumed = true;
    for (const record of this.unacknowledged) connection.write(record);
  }
}
