/**
 * The connections of a scheduler core. It performs `ConnectMaster`, `Send` and `CloseLink` over a transport and reports
 * received messages as events.
 */
import type { LinkId } from '../../../base/core.js';
import { MeteError } from '../../../base/errors.js';
import type { SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';
import { repairMessage } from '../../../protocol/schema/repair.js';
import { SCHEDULER_EVENTS } from '../../../protocol/messages/scheduler.js';
import { CoreLinks, type LinkEvent } from '../../../platform/runner/core-links.js';
import type { LinkBatch, PushResult } from '../../../platform/runner/runner.js';
import { type Connector, linkUrl } from '../../../platform/transport/transport.js';
import type { SchedulerInput } from '../core/events.js';
import { parseMaster } from './addresses.js';

const ACCEPTED = new Set(Object.keys(SCHEDULER_EVENTS) as (keyof typeof SCHEDULER_EVENTS)[]);

export interface SchedulerLinkOptions {
  readonly transport: Connector;
  readonly now: () => number;
  readonly push: (event: SchedulerInput) => PushResult;
  /** Called before the core; returns true if it consumed the message. */
  readonly intercept?: (message: SchedulerEvent) => boolean;
}

export interface SchedulerLink {
  connect(address: string): void;
  send(batches: readonly LinkBatch<SchedulerCall>[]): void;
  close(link: LinkId, reason: string): void;
  closeAll(reason: string): void;
  /** Protocol version of the last connected master; undefined: the version of this source. */
  readonly protocolVersion: number | undefined;
}

export function createSchedulerLink(options: SchedulerLinkOptions): SchedulerLink {
  const { transport, now, push, intercept } = options;
  const links = new CoreLinks<SchedulerEvent>({
    accepts: ACCEPTED,
    now,
    push: (event: LinkEvent<SchedulerEvent>) => {
      if (event.type === 'MessageReceived' && intercept?.(event.message) === true) return 'accepted';
      return push(event);
    },
    // Calls to a slow master are buffered in the memory of the framework, without a limit.
    sendBufferBytes: () => Infinity,
    // A master of another version may send unknown enum values. A status must be delivered nevertheless.
    onInvalid: (link, invalid) => {
      const message = invalid.messageType === 'UPDATE' ? repairMessage(invalid) : null;
      if (message === null) return false;
      return push({ type: 'MessageReceived', at: now(), link, message: message as SchedulerEvent }) !== 'refused';
    },
  });
  let attempt = 0;
  let protocolVersion: number | undefined;
  return {
    connect: (address) => {
      const thisAttempt = ++attempt;
      const { host, port } = parseMaster(address);
      const { id, handlers } = links.reserve();
      transport.connect({ url: linkUrl(host, port), handlers }).then(
        (link) => {
          links.opened(id, link);
          ({ protocolVersion } = link);
          const opened = { type: 'MasterLinkOpened', at: now(), link: id, master: address } as const;
          if (thisAttempt !== attempt) links.close(id, 'replaced by a newer attempt');
          else if (push(opened) === 'stopped') links.close(id, 'the scheduler has ended');
        },
        (error: Error) => {
          const facts = error instanceof MeteError ? error.facts : {};
          if (thisAttempt === attempt) push({ type: 'MasterUnreachable', at: now(), reason: error.message, facts });
        },
      );
    },
    send: (batches) => {
      for (const { link, messages } of batches) links.send(link, messages);
    },
    close: (link, reason) => links.close(link, reason),
    closeAll: (reason) => links.closeAll(reason),
    get protocolVersion() {
      return protocolVersion;
    },
  };
}
