/** The connection of a simulated framework to the master, independent of the API. */
import type { SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';

export interface FrameworkConnection {
  readonly call: (message: SchedulerCall) => void;
  close(): void;
}

export interface ConnectionHandlers {
  /** Connected: the first call must be SUBSCRIBE. */
  readonly opened: () => void;
  readonly received: (events: readonly SchedulerEvent[]) => void;
  /** Disconnected; the connection is reopened automatically. */
  readonly lost: () => void;
}
