/** The connection of an agent to one of its command hosts. */
import { connect } from 'node:net';
import type { Link, LinkHandlers } from '../../base/link.js';
import {
  HOST_SOCKET,
  type HostedProcess,
  type MessageFromHost,
  type MessageToHost,
} from '../executor/protocol/messages.js';
import { SharedSocket } from '../executor/protocol/shared-socket.js';
import { socketPath } from '../../platform/system/system.js';
import { PROTOCOL_VERSION } from '../../protocol/versions.js';

export interface HostConnection {
  readonly protocolVersion: number;
  /** Running executors by container id, and containers of a crashed host, when the agent connected. */
  readonly containers: ReadonlyMap<string, HostedProcess>;
  readonly orphans: ReadonlySet<string>;
  /** Resolves to the reason when the connection is closed. */
  readonly closed: Promise<string>;
  onMessage(handler: (message: MessageFromHost) => void): void;
  open(channel: number, handlers: LinkHandlers): Link;
  post(message: MessageToHost): void;
  end(): void;
}

/** Connects to the command host of a directory. Rejects if none is listening. */
export function connectHost(directory: string): Promise<HostConnection> {
  return new Promise((resolve, reject) => {
    const { path, release } = socketPath(directory, HOST_SOCKET);
    const socket = connect(path, release);
    let handle: (message: MessageFromHost) => void = () => undefined;
    let close!: (reason: string) => void;
    const closed = new Promise<string>((done) => (close = done));
    const shared: SharedSocket<MessageFromHost, MessageToHost> = new SharedSocket<MessageFromHost, MessageToHost>({
      socket,
      remote: 'command host',
      message: (message) => {
        if (message.type !== 'HELLO') return handle(message);
        shared.protocolVersion = message.protocolVersion;
        resolve({
          protocolVersion: message.protocolVersion,
          containers: new Map(message.containers.map((process) => [process.containerId, process])),
          orphans: new Set(message.orphans),
          closed,
          onMessage: (handler) => (handle = handler),
          open: (channel, handlers) => shared.open(channel, handlers),
          post: (posted) => shared.post(posted),
          end: () => shared.end(),
        });
      },
      closed: (reason) => {
        release();
        reject(new Error(reason));
        close(reason);
      },
    });
    shared.post({ type: 'HELLO', protocolVersion: PROTOCOL_VERSION });
  });
}
