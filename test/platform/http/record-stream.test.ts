/** Chunks of record streams. */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { openRecordStream, type RecordStream } from '../../../src/platform/http/record-stream.js';
import { leaveAll, RawConnection, request } from '../../master/shell/v1/raw-http.js';
import { serving } from './fixtures.js';

/** A client of a response that `write` produces. */
async function reading(t: TestContext, write: (stream: RecordStream) => Promise<void>): Promise<RawConnection> {
  t.after(() => leaveAll(t));
  const url = await serving(t, [
    {
      method: 'GET',
      path: '/',
      handle: (exchange) =>
        write(openRecordStream(exchange, { headers: {}, maxBufferedBytes: 2 ** 20, onEnd: () => undefined })),
    },
  ]);
  const connection = await RawConnection.open(t, Number(new URL(url).port));
  connection.write(request('GET', '/', []));
  assert.equal((await connection.head()).headers['transfer-encoding'], 'chunked');
  return connection;
}

test('[D6] sends each record with its length as one chunk, also if it is written in parts', async (t) => {
  const parts = Array.from({ length: 200 }, (_, i) => Buffer.alloc(64 * 1024, 97 + (i % 26)));
  const connection = await reading(t, async (stream) => {
    stream.write('{"first":1}');
    await stream.writeParts(parts);
    await stream.writeParts([Buffer.from('{}')]);
    stream.write('{"last":1}');
    stream.close();
  });
  assert.equal(String(await connection.chunk()), '11\n{"first":1}');
  const whole = Buffer.concat(parts);
  const chunk = (await connection.chunk())!;
  assert.ok(chunk.equals(Buffer.concat([Buffer.from(`${whole.length}\n`), whole])), `a chunk of ${chunk.length} bytes`);
  assert.equal(String(await connection.chunk()), '2\n{}');
  assert.equal(String(await connection.chunk()), '10\n{"last":1}');
  assert.equal(await connection.chunk(), null);
});

test('closes the connection if a stream ends within a record', async (t) => {
  const connection = await reading(t, async (stream) => {
    // The second part is never written.
    void stream.writeParts([Buffer.alloc(2 ** 24), Buffer.from('end')]);
    stream.close();
    await Promise.resolve();
  });
  await assert.rejects(connection.chunk(), /connection ended/);
});
