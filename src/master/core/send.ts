/** Helpers that append effects: messages to frameworks and agents, log lines, timers. */
import type { AuditDetails } from '../../base/audit.js';
import type { LinkId, LogFields } from '../../base/core.js';
import type { AgentEvent, SchedulerCall, SchedulerEvent } from '../../protocol/messages/messages.js';
import type { MasterEffect } from './events.js';
import type { Agent, Framework, LinkRecord, MasterState } from './state.js';

/** Sends an event to a framework, if it is connected. Otherwise its successor gets the statuses of its tasks. */
export function toFramework(framework: Framework, message: SchedulerEvent, effects: MasterEffect[]): void {
  if (framework.link === null) {
    if (framework.successor !== null && message.type === 'UPDATE') toFramework(framework.successor, message, effects);
    return;
  }

  framework.counters.events[message.type]++;
  effects.push({ type: 'Send', link: framework.link, message });
}

/** Sends a message to an agent, if it is connected. */
export function toAgent(agent: Agent, message: AgentEvent, effects: MasterEffect[]): void {
  if (agent.link !== null) effects.push({ type: 'Send', link: agent.link, message });
}

export function toLink(link: LinkId, message: SchedulerEvent | AgentEvent, effects: MasterEffect[]): void {
  effects.push({ type: 'Send', link, message });
}

export function info(effects: MasterEffect[], text: string, fields?: LogFields): void {
  effects.push({ type: 'Log', level: 'info', text, ...(fields === undefined ? {} : { fields }) });
}

export function warn(effects: MasterEffect[], text: string, fields?: LogFields): void {
  effects.push({ type: 'Log', level: 'warn', text, ...(fields === undefined ? {} : { fields }) });
}

/** Records in the audit log that a call on this connection was denied. */
export function auditDenial(link: LinkRecord, action: string, details: AuditDetails, effects: MasterEffect[]): void {
  const { principal, remote } = link;
  effects.push({ type: 'Audit', entry: { action, principal, remote, result: 'denied', details } });
}

/**
 * Records in the audit log that a framework's call was denied. The entry names the principal from the FrameworkInfo,
 * even if that principal was never authenticated.
 */
export function auditFrameworkDenial(
  { links }: MasterState,
  { id, link, info: { principal } }: Framework,
  action: string,
  details: AuditDetails,
  effects: MasterEffect[],
): void {
  const record = link === null ? undefined : links.get(link);
  if (record === undefined) return;
  auditDenial({ ...record, principal: principal ?? null }, action, { frameworkId: id, ...details }, effects);
}

/** Logs a call that is dropped without a response, as in Mesos. */
export function drop(
  framework: Framework,
  call: SchedulerCall['type'] | 'operation',
  reason: string,
  effects: MasterEffect[],
): void {
  warn(effects, `dropping ${call}`, { framework: framework.id, reason });
}

/** Sets the timer for the next allocation run, whether that run is periodic or triggered by a change. */
export function armAllocation(state: MasterState, effects: MasterEffect[]): void {
  const dueMs = Math.min(state.batches.nextDeadlineMs(), state.reofferAtMs, state.flow.dueMs);
  if (dueMs === state.allocateAtMs) return;
  state.allocateAtMs = dueMs;
  if (dueMs === Infinity) effects.push({ type: 'ClearTimer', timer: 'allocate' });
  else effects.push({ type: 'SetTimer', timer: 'allocate', atMs: Math.max(dueMs, state.nowMs) });
}
