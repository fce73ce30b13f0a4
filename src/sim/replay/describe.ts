/** Readable lines for the events and effects of a master. */
import type { MasterEffect, MasterEvent, OperatorCall } from '../../master/core/events.js';
import { summarize } from '../scenarios/summaries.js';
import type { MasterNames } from './master-names.js';

export type TimeText = (atMs: number) => string;

/** Seconds since the start, with milliseconds. */
export function timesSince(startMs: number): TimeText {
  return (atMs) => `${((atMs - startMs) / 1000).toFixed(3)}s`;
}

/** Maximum length of JSON arguments in lines. */
const MAX_LENGTH = 300;

function shortJson(value: unknown): string {
  const text = JSON.stringify(value, (_, part: unknown) => {
    return part instanceof Uint8Array ? `${part.length} bytes` : part;
  });
  return text.length <= MAX_LENGTH ? text : `${text.slice(0, MAX_LENGTH)}…`;
}

function callText({ type, ...call }: OperatorCall): string {
  return Object.keys(call).length === 0 ? type : `${type} ${shortJson(call)}`;
}

function peerText(link: number, names: MasterNames): string {
  return names.link(link) ?? `connection ${link}`;
}

/** Describes an event; `names` must have followed its step. */
export function eventText(event: MasterEvent, names: MasterNames): string {
  switch (event.type) {
    case 'MessageReceived':
      return `${peerText(event.link, names)} -> master  ${summarize(event.message, names)}`;
    case 'LinkOpened':
      return `connection ${event.link} opened from ${event.remote}`;
    case 'LinkClosed':
      return `${peerText(event.link, names)} || master  ${event.reason}`;
    case 'LinkAuthenticated':
      return `connection ${event.link} authenticated, principal ${event.principal ?? '-'}`;
    case 'LaunchTooLong':
      return `launch of ${event.taskIds.length} tasks exceeds the message limit: ${event.bytes} bytes`;
    case 'CallDelayed':
      return `${peerText(event.link, names)} -> master  a call waits for the rate limit`;
    case 'CallRefused':
      return `${peerText(event.link, names)} -> master  invalid ${event.call}: ${event.reason}`;
    case 'TimerFired':
      return `timer ${event.timer}`;
    case 'RegistryRecovered':
      return `registry recovered: ${event.registry.agents.length} agents`;
    case 'RegistryStored':
      return `registry write ${event.store} ${event.ok ? 'stored' : 'rejected'}`;
    case 'StopRequested':
      return 'stop requested';
    case 'OperatorCalled':
      return `operator call ${event.request}: ${callText(event.call)}`;
  }
}

function bodyText(body: unknown): string {
  return body === undefined ? '' : ` ${shortJson(body)}`;
}

/** Describes an effect; null for timers. */
export function effectText(effect: MasterEffect, names: MasterNames): string | null {
  switch (effect.type) {
    case 'Send':
      return `master -> ${peerText(effect.link, names)}  ${summarize(effect.message, names)}`;
    case 'CloseLink':
      return `master || ${peerText(effect.link, names)}  ${effect.reason}`;
    case 'SetTimer':
    case 'ClearTimer':
    case 'Audit':
      return null;
    case 'Log':
      return `log ${effect.level}: ${effect.text}${effect.fields === undefined ? '' : ` ${shortJson(effect.fields)}`}`;
    case 'StoreRegistry':
      return `registry write ${effect.store}: ${effect.operations.map(({ type }) => type).join(' ')}`;
    case 'Exit':
      return `the master exits: ${effect.reason}`;
    case 'Publish':
      return `publish ${effect.event.type}`;
    case 'AnswerOperator':
      return `response ${effect.request}: ${effect.status}${bodyText(effect.body)}`;
  }
}

/** Describes timers, which are shown only for single events. */
export function timerText(effect: MasterEffect, time: TimeText): string | null {
  if (effect.type === 'SetTimer') return `set timer ${effect.timer} at ${time(effect.atMs)}`;
  return effect.type === 'ClearTimer' ? `clear timer ${effect.timer}` : null;
}
