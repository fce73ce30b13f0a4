/**
 * Confirms to an operator that an agent has stored all operations that the master has sent it. The master asks for the
 * status of an empty operation, which the agent reports only after its checkpoint is written. A pong would not prove
 * that, because an agent also answers pings while its disk is full, and after it has dropped an operation.
 */
import { equalItems } from '../../../base/equal-items.js';
import type { AgentOperation } from '../../../protocol/messages/agent.js';
import type { MasterEffect } from '../events.js';
import { toAgent } from '../send.js';
import type { Agent, MasterState } from '../state.js';
import { acknowledge, newUuid } from './feedback.js';

/** The master must respond before the command line gives up, which it does after 10 seconds. */
const TIMEOUT_MS = 8000;

function ask(state: MasterState, agent: Agent, request: number, effects: MasterEffect[]): void {
  const operationUuid = newUuid(state);
  const operation = { type: 'DESTROY' as const, destroy: { volumes: [] } };
  agent.confirmations.set(request, operationUuid);
  toAgent(agent, { type: 'APPLY_OPERATION', operation, operationUuid }, effects);
}

/** Answers `request` when the agent confirms, or after a timeout. It returns null, as a handler that responds later does. */
export function awaitConfirmation(state: MasterState, agent: Agent, request: number, effects: MasterEffect[]): null {
  ask(state, agent, request, effects);
  effects.push({ type: 'SetTimer', timer: `confirm/${request}`, atMs: state.nowMs + TIMEOUT_MS });
  return null;
}

/** The confirmation stays pending, so that jobs keep their volumes. The driver ignores its later answer. */
export function confirmationTimedOut(request: number, effects: MasterEffect[]): void {
  effects.push({ type: 'AnswerOperator', request, status: 202, body: '{"confirmed":false}' });
}

/** Asks a reconnected agent again. REQUIRES: it has been sent its checkpointed resources. */
export function repeatConfirmations(state: MasterState, agent: Agent, effects: MasterEffect[]): void {
  for (const request of agent.confirmations.keys()) ask(state, agent, request, effects);
}

/** Handles the status of an operation if it is a confirmation, and returns whether it is one. */
export function takeConfirmation(
  agent: Agent,
  { operationUuid, latestStatus }: AgentOperation,
  effects: MasterEffect[],
): boolean {
  const [request] = [...agent.confirmations].find(([, uuid]) => equalItems(uuid, operationUuid)) ?? [];
  if (request === undefined || latestStatus.state !== 'OPERATION_FINISHED') return false;

  agent.confirmations.delete(request);
  if (latestStatus.uuid !== undefined) acknowledge(agent, operationUuid, latestStatus.uuid, effects);
  effects.push({ type: 'ClearTimer', timer: `confirm/${request}` });
  effects.push({ type: 'AnswerOperator', request, status: 200, body: '{"confirmed":true}' });
  return true;
}
