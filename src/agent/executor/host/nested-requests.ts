/** Asks the agent to prepare the containers of a group's tasks. */
import type { MessageFromHost, MessageToHost, NestedContainer } from '../protocol/messages.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';

type Answer = Extract<MessageToHost, { type: 'PREPARED' }>;

interface Waiting {
  readonly request: Extract<MessageFromHost, { type: 'PREPARE' }>;
  readonly take: (answer: Answer) => void;
}

export class NestedRequests {
  private readonly waiting = new Map<string, Waiting>();

  constructor(private readonly post: (message: MessageFromHost) => void) {}

  /** Rejects with the reason if the container cannot be created. */
  prepare(containerId: string, nestedId: string, task: TaskInfo, directory: string): Promise<NestedContainer> {
    return new Promise((resolve, reject) => {
      const request = { type: 'PREPARE', containerId, nestedId, task, directory } as const;
      const take = (answer: Answer): void => {
        if (answer.error === undefined) resolve(answer);
        else reject(new Error(answer.error));
      };
      this.waiting.set(nestedId, { request, take });
      this.post(request);
    });
  }

  /** Asks a restarted agent for what the former one has not answered. */
  resend(containerId: string): void {
    for (const { request } of this.waiting.values()) if (request.containerId === containerId) this.post(request);
  }

  release(containerId: string, nestedId: string): void {
    this.post({ type: 'RELEASE', containerId, nestedId });
  }

  answered(answer: Answer): void {
    this.waiting.get(answer.nestedId)?.take(answer);
    this.waiting.delete(answer.nestedId);
  }
}
