/** A fake agent for executors: records received calls and sends given events. */
import type { Link } from '../../../src/base/link.js';
import { decodeFrame, encodeFrame } from '../../../src/protocol/codec/codec.js';
import type { ExecutorEvent, Message, MessageOf } from '../../../src/protocol/messages/messages.js';
import type { ExecutorId } from '../../../src/protocol/schema/schema.js';
import type { ExecutorInfo, TaskStatus } from '../../../src/protocol/messages/task.js';
import type { Listener } from '../../../src/platform/transport/transport.js';
import { wsTransport } from '../../../src/platform/transport/ws-transport.js';

export interface FakeAgent {
  readonly port: number;
  readonly received: Message[];
  /** Acknowledges updates at once. */
  acknowledges: boolean;
  send(...events: ExecutorEvent[]): void;
  /** Waits for the first call that satisfies the condition. */
  receive<T extends Message>(is: (message: Message) => message is T): Promise<T>;
  subscribed(times: number): Promise<MessageOf<'EXECUTOR_SUBSCRIBE'>>;
  status(taskId: string, state: TaskStatus['state']): Promise<TaskStatus>;
  /** Disconnects the executor, which may reconnect. */
  hangUp(): void;
  close(): Promise<void>;
}

/** `capabilities` of the framework; `type` of the executor. */
export async function startFakeAgent(
  port = 0,
  capabilities = ['TASK_KILLING_STATE'],
  type: ExecutorInfo['type'] = 'CUSTOM',
): Promise<FakeAgent> {
  const able = capabilities.map((capability) => ({ type: capability }));
  const frameworkInfo = { user: 'root', name: 'f', capabilities: able };
  const subscribed: MessageOf<'EXECUTOR_SUBSCRIBED'> = {
    type: 'EXECUTOR_SUBSCRIBED',
    agentInfo: { hostname: 'h' },
    frameworkInfo,
    executorInfo: { executorId: 'e' as ExecutorId, type },
  };
  const received: Message[] = [];
  let link: Link | null = null;
  let waits: (() => boolean)[] = [];
  const receive = (agent: FakeAgent, message: Message): void => {
    received.push(message);
    if (message.type === 'EXECUTOR_SUBSCRIBE') agent.send(subscribed);
    if (message.type !== 'EXECUTOR_UPDATE' || !agent.acknowledges) return;
    const { taskId, uuid } = message.status;
    agent.send({ type: 'ACKNOWLEDGED', taskId, uuid: uuid! });
  };
  const listener: Listener = await wsTransport.listen({
    host: '127.0.0.1',
    port,
    onLink: (opened) => {
      link = opened;
      return {
        frame: (_link, bytes) => {
          for (const message of decodeFrame(bytes)) receive(agent, message);
          waits = waits.filter((wait) => !wait());
        },
        closed: () => undefined,
      };
    },
  });
  const until = <T>(find: () => T | undefined): Promise<T> =>
    new Promise((resolve) => {
      const attempt = (): boolean => {
        const found = find();
        if (found !== undefined) resolve(found);
        return found !== undefined;
      };
      if (!attempt()) waits.push(attempt);
    });
  const subscriptions = (): MessageOf<'EXECUTOR_SUBSCRIBE'>[] =>
    received.filter((message) => message.type === 'EXECUTOR_SUBSCRIBE');
  const agent: FakeAgent = {
    port: listener.port,
    received,
    acknowledges: true,
    send: (...events) => void link?.send(encodeFrame(events)),
    receive: (is) => until(() => received.find(is)),
    subscribed: (times) => until(() => subscriptions()[times - 1]),
    status: (taskId, state) =>
      until(() => {
        const updates = received.filter((message) => message.type === 'EXECUTOR_UPDATE');
        return updates.map(({ status }) => status).find((status) => status.taskId === taskId && status.state === state);
      }),
    hangUp: () => link?.close('hung up'),
    close: () => listener.close(),
  };
  return agent;
}
