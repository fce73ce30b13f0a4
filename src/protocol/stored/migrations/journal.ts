/** Migrates the events in a journal of an earlier release. `sim/replay/older` copes with its other rules for offers. */
import type { Message } from '../../messages/messages.js';
import { migrateSnapshot } from './registry.js';
import { withRunsJobs } from './runs-jobs.js';

/** The parts of a master's events that have changed. */
interface RecordedEvent {
  readonly type?: string;
  readonly registry?: unknown;
  readonly message?: Message;
}

export function migrateEvent<Event>(event: Event): Event {
  const { type, registry, message } = event as RecordedEvent;
  if (type === 'RegistryRecovered') return { ...event, registry: migrateSnapshot(registry) };
  if (message?.type !== 'REREGISTER_AGENT' && message?.type !== 'COMPLETED_TASKS') return event;

  const frameworks = message.frameworks?.map((info) => withRunsJobs(info, info.name));
  return frameworks === undefined ? event : { ...event, message: { ...message, frameworks } };
}
