/**
 * Forwards the messages of executors to their frameworks: in order, before later statuses, and never twice. The master
 * keeps a message while its framework is disconnected. It acknowledges a message to the agent only when it has
 * forwarded or dropped it, so that the agent still has a copy for the next master (agent/core/messages-to-framework.ts).
 */
import { keptBytesOf, MAX_KEPT_BYTES } from '../../../protocol/messages/kept-messages.js';
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { AgentId } from '../../../protocol/schema/schema.js';
import type { MasterEffect } from '../events.js';
import { toAgent, toFramework, warn } from '../send.js';
import type { Agent, Framework, MasterState } from '../state.js';

type Message = MessageOf<'EXECUTOR_TO_FRAMEWORK'>;

export function messageToFramework(state: MasterState, agent: Agent, call: Message, effects: MasterEffect[]): void {
  const { counters, frameworks, receipts } = state;
  const message = { ...call, agentId: agent.id };
  const { number } = message;
  counters.plain.messages_executor_to_framework++;

  if (number !== undefined) {
    const { last = 0, kept = new Set<number>() } = receipts.get(agent.id) ?? {};
    if (number <= last) return;
    receipts.set(agent.id, { last: number, kept });
  }

  const framework = frameworks.get(message.frameworkId);
  if (framework === undefined) drop(state, message, effects);
  else if (framework.link === null) keep(state, framework, message, effects);
  else forward(state, framework, message, effects);
}

function keep(state: MasterState, framework: Framework, message: Message, effects: MasterEffect[]): void {
  const { keptMessages: kept, id } = framework;
  if (kept.bytes + keptBytesOf(message) > MAX_KEPT_BYTES) {
    const fields = { framework: id, limitBytes: MAX_KEPT_BYTES };
    if (!kept.hasOverflowed) warn(effects, 'dropping messages to a disconnected framework: buffer is full', fields);
    kept.hasOverflowed = true;
    return drop(state, message, effects);
  }

  // The data is copied, because it would pin a whole network buffer.
  kept.messages.push({ ...message, data: new Uint8Array(message.data) });
  kept.bytes += keptBytesOf(message);
  if (message.number !== undefined) state.receipts.get(message.agentId)!.kept.add(message.number);
}

function forward(state: MasterState, framework: Framework, message: Message, effects: MasterEffect[]): void {
  const { agentId, executorId, data } = message;
  toFramework(framework, { type: 'EXECUTOR_MESSAGE', agentId, executorId, data }, effects);
  state.counters.plain.valid_executor_to_framework_messages++;
  acknowledge(state, message, effects);
}

function drop(state: MasterState, message: Message, effects: MasterEffect[]): void {
  state.counters.plain.invalid_executor_to_framework_messages++;
  acknowledge(state, message, effects);
}

function acknowledge(state: MasterState, { agentId, frameworkId, number }: Message, effects: MasterEffect[]): void {
  if (number === undefined) return;

  state.receipts.get(agentId)?.kept.delete(number);
  const agent = state.agents.get(agentId);
  if (agent !== undefined) toAgent(agent, { type: 'MESSAGE_ACKNOWLEDGEMENT', frameworkId, number }, effects);
}

function takeKept(framework: Framework): Message[] {
  const { messages } = framework.keptMessages;
  framework.keptMessages = { messages: [], bytes: 0, hasOverflowed: false };
  return messages;
}

/** REQUIRES: the framework has just got SUBSCRIBED, and no status since. */
export function forwardKeptMessages(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  for (const message of takeKept(framework)) forward(state, framework, message, effects);
}

/** Drops the messages of a framework that is being removed. */
export function dropKeptMessages(state: MasterState, framework: Framework, effects: MasterEffect[]): void {
  for (const message of takeKept(framework)) drop(state, message, effects);
}

/** Tells an agent that registers what has become of its messages. Acknowledgements may be lost with a connection. */
export function receiptFor(
  { receipts }: MasterState,
  id: AgentId,
): NonNullable<MessageOf<'AGENT_REREGISTERED'>['messages']> {
  const { last = 0, kept = [] } = receipts.get(id) ?? {};
  return { last, kept: [...kept] };
}
