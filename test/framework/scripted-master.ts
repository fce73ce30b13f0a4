/** A master that answers calls as a test says. */
import { decodeFrame, encodeFrame } from '../../src/protocol/codec/codec.js';
import type { Message, SchedulerCall } from '../../src/protocol/messages/messages.js';
import { wsTransport } from '../../src/platform/transport/ws-transport.js';

export async function scripted(answer: (call: SchedulerCall) => Message[]): Promise<{
  address: string;
  calls: SchedulerCall[];
  close: () => Promise<void>;
}> {
  const calls: SchedulerCall[] = [];
  const listener = await wsTransport.listen({
    host: '127.0.0.1',
    port: 0,
    onLink: (link) => ({
      frame: (_from, bytes) => {
        for (const message of decodeFrame(bytes)) {
          calls.push(message as SchedulerCall);
          const said = answer(message as SchedulerCall);
          if (said.length > 0) link.send(encodeFrame(said));
        }
      },
      closed: () => undefined,
    }),
  });
  return { address: `127.0.0.1:${listener.port}`, calls, close: () => listener.close() };
}
