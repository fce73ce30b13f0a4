/**
 * When the event queue is long, calls of frameworks are buffered per connection and processed round-robin, their HTTP
 * responses are delayed, and connections with many unanswered requests are not read
 * (src/platform/transport/pipelines.ts). Most messages of agents result from new tasks, so they become fewer when calls
 * are held back. They are throttled only at a much longer queue, and are served before frameworks then.
 */
import type { WithColumns } from '../../protocol/codec/columns.js';
import type { AgentCall, SchedulerCall } from '../../protocol/messages/messages.js';
import type { CoreLinks, Pressure } from '../../platform/runner/core-links.js';
import type { Runner } from '../../platform/runner/runner.js';
import type { MasterEvent } from '../core/events.js';
import { tasksOf } from '../core/offers/accept.js';
import type { MasterState } from '../core/state.js';

export type MasterLinks = CoreLinks<SchedulerCall | AgentCall>;
export type MasterRunner = Runner<MasterState, MasterEvent>;

/** Loads of the queue at which frameworks, then also agents, are throttled; the first is about 10 ms of work. */
export const BACKPRESSURE_EVENTS = 4096;
const FULL_BACKPRESSURE_EVENTS = 32_768;

/** A message for many tasks is as much load as a quarter of as many messages. */
export function weightOf(event: MasterEvent): number {
  if (event.type !== 'MessageReceived') return 1;
  const message: WithColumns<SchedulerCall | AgentCall> = event.message;
  let tasks = 1 + (message.more?.taskIds.length ?? 0);
  if (message.type === 'ACCEPT') for (const operation of message.operations ?? []) tasks += tasksOf(operation).length;
  return Math.ceil(tasks / 4);
}

/**
 * Processes the next slow frames when the latest ones are done: when the runner has handled `until` events. Returns the
 * number of events after which the next ones are done.
 */
export function takeSlowFrames(links: MasterLinks, runner: MasterRunner, until: number): number {
  if (runner.counters.events < until) return until;
  links.takeSlow();
  return runner.counters.events + runner.waiting;
}

export function backpressureOf({ isOverloaded, load }: MasterRunner): Pressure {
  if (!isOverloaded) return 'none';
  return load < FULL_BACKPRESSURE_EVENTS ? 'some' : 'all';
}

/** Callbacks that wait for the end of backpressure. */
export function backpressureQueue(isOverloaded: () => boolean): { enter(callback: () => void): void; open(): void } {
  let waiting: (() => void)[] = [];
  return {
    enter: (callback) => (isOverloaded() ? void waiting.push(callback) : callback()),
    open() {
      const callbacks = waiting;
      waiting = [];
      for (const callback of callbacks) callback();
    },
  };
}
