/** Send buffers for slow receivers: frames arrive in order; the connection closes only when the buffer is full. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CoreLinks } from '../../../src/platform/runner/core-links.js';
import { decodeFrame } from '../../../src/protocol/codec/codec.js';
import type { Message } from '../../../src/protocol/messages/messages.js';
import { until } from '../../wait.js';
import { HOST, REAL, Recorder } from '../transport/fixtures.js';

const MIB = 2 ** 20;

function messages(count: number): Message[] {
  const ids = { frameworkId: 'f', executorId: 'e' };
  const many = Array.from({ length: count }, (_, i) => new Uint8Array(3 * MIB).fill(i));
  return many.map((data) => ({ type: 'FRAMEWORK_TO_EXECUTOR', ...ids, data }) as Message);
}

for (const transport of REAL) {
  for (const sendBufferBytes of [100 * MIB, 10 * MIB]) {
    const outcome = sendBufferBytes > 60 * MIB ? 'all arrive' : 'the connection closes';
    test(`transport ${transport.name}: 60 MiB at once, buffer ${sendBufferBytes / MIB} MiB: ${outcome}`, async (t) => {
      const links = new CoreLinks<Message>({
        accepts: new Set(),
        now: () => 1,
        push: () => 'accepted',
        sendBufferBytes: () => sendBufferBytes,
      });
      const opened: number[] = [];
      const listener = await transport.listen({
        host: HOST,
        port: 0,
        onLink(link) {
          const { id, handlers } = links.reserve();
          links.opened(id, link);
          opened.push(id);
          return handlers;
        },
      });
      t.after(() => listener.close());
      const reader = new Recorder();
      await transport.connect({ url: `ws://${HOST}:${listener.port}/link`, handlers: reader });
      await until(() => opened.length === 1);
      links.send(opened[0]!, messages(20));
      if (outcome === 'the connection closes') {
        assert.match(await reader.end(), /too slow/);
        return;
      }
      await reader.until(({ frames }) => frames.length === 20);
      const firsts = reader.frames.flatMap(decodeFrame).map((message) => 'data' in message && message.data?.[0]);
      assert.deepEqual(
        firsts,
        Array.from({ length: 20 }, (_, i) => i),
      );
      await until(() => links.waitingBytesOf(opened[0]!) === 0);
    });
  }
}
