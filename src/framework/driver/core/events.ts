/**
 * Events and effects of a scheduler, in addition to those of every driver.
 *
 * Contract of the driver: `ConnectMaster` opens a connection and reports `MasterLinkOpened`, or `MasterUnreachable` if
 * it fails. A repeated `ConnectMaster` replaces an attempt in progress. `Stopped` is the last effect.
 */
import type { DriverEffect, DriverEvent, LinkId } from '../../../base/core.js';
import type { ErrorFacts } from '../../../base/error-facts.js';
import type { SchedulerCall, SchedulerEvent } from '../../../protocol/messages/messages.js';

export type SchedulerInput =
  | DriverEvent<SchedulerEvent>
  | { readonly type: 'Started'; readonly at: number }
  | { readonly type: 'MasterLinkOpened'; readonly at: number; readonly link: LinkId; readonly master?: string }
  | { readonly type: 'MasterUnreachable'; readonly at: number; readonly reason: string; readonly facts?: ErrorFacts }
  /** The address of the leading master, null without one. Only used if no masters are configured. */
  | { readonly type: 'MasterDetected'; readonly at: number; readonly master: string | null }
  /** The framework calls the master. */
  | { readonly type: 'CallMade'; readonly at: number; readonly call: SchedulerCall }
  /**
   * Stops the scheduler. Without `failover` the framework is torn down; with it the master keeps the tasks until the
   * failover timeout.
   */
  | { readonly type: 'StopRequested'; readonly at: number; readonly failover: boolean };

/** What a scheduler is notified of: events from the master, and the loss of the connection. */
export type Notice = SchedulerEvent | { readonly type: 'DISCONNECTED'; readonly reason: string };

export type SchedulerEffect =
  | DriverEffect<SchedulerCall>
  | { readonly type: 'ConnectMaster'; readonly address: string }
  | { readonly type: 'Notify'; readonly notice: Notice }
  /** `error` is the reason of the master if it ended the subscription. */
  | { readonly type: 'Stopped'; readonly error: string | null };

/** The list of effects. Cores that contain a scheduler accept more kinds. */
export interface Effects {
  push(effect: SchedulerEffect): unknown;
}
