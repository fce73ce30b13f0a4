/** Keeps the flow's list of clients as frameworks subscribe, revive, suppress, state demand and leave. */
import type { Framework, MasterState } from '../state.js';
import { type Recipient, termsOf } from './records.js';
import { leastFirstEvent } from './whole-events.js';
import { revived, subscribedWindow } from './window.js';

function takesOffers({ active, usesQueue, roles, suppressedRoles, demandRoles }: Framework, role: string): boolean {
  return active && !usesQueue && roles.has(role) && !suppressedRoles.has(role) && !demandRoles.has(role);
}

/** Call it after anything that may change in which roles a framework takes offers. */
export function updateRecipients(state: MasterState, framework: Framework): void {
  if (!state.settings.adaptiveOffers) return;

  const { id, active, usesQueue, demandRoles, roles, conduct } = framework;
  if (active && (usesQueue || demandRoles.size > 0)) state.flow.stating.add(id);
  else state.flow.stating.delete(id);

  for (const [role, recipient] of conduct.recipients) {
    if (!takesOffers(framework, role)) removeRecipient(state, recipient);
  }

  for (const role of roles) {
    if (takesOffers(framework, role) && !conduct.recipients.has(role)) addRecipient(state, framework, role);
  }
}

function addRecipient(state: MasterState, { id, conduct }: Framework, role: string): void {
  const clients = state.flow.recipients.size + 1;
  const recipient: Recipient = {
    frameworkId: id,
    conduct,
    client: state.allocator.steering.clientOf(id, role),
    offerWindow: subscribedWindow(termsOf(state, clients), clients),
    sinceMs: state.nowMs,
    isHungry: false,
    pacedBy: null,
    sweep: null,
    skipped: new Set(),
    claim: null,
  };

  conduct.recipients.set(role, recipient);
  state.flow.recipients.set(recipient.client, recipient);
}

function removeRecipient({ flow, allocator }: MasterState, { conduct, client, skipped }: Recipient): void {
  conduct.recipients.delete(client.role.name);
  flow.recipients.delete(client);
  allocator.steering.release(client, skipped);
}

/** Call it after a SUBSCRIBE, which may be that of another process: it starts with new windows. */
export function noteSubscribe(state: MasterState, framework: Framework): void {
  for (const recipient of framework.conduct.recipients.values()) removeRecipient(state, recipient);
  updateRecipients(state, framework);
}

/** Call it after a REVIVE of these roles. */
export function noteRevive(state: MasterState, framework: Framework, roles: readonly string[]): void {
  const { recipients } = framework.conduct;
  const wereSuppressed = roles.map((role) => !recipients.has(role));
  updateRecipients(state, framework);
  const least = leastFirstEvent(framework.conduct, termsOf(state));
  noteAsking(state, framework);

  roles.forEach((role, at) => {
    const recipient = recipients.get(role);
    if (recipient === undefined) return;

    revived(recipient.offerWindow, termsOf(state), wereSuppressed[at]!);
    recipient.offerWindow.size = Math.max(recipient.offerWindow.size, least);
    recipient.skipped.clear();
    recipient.claim ??= { agents: 1, given: [], givenMs: -Infinity };
    if (recipient.sweep !== null) recipient.sweep.pause = null;

    // Its first event is small, and shows whether it holds offers.
    if (wereSuppressed[at]! && recipient.conduct.heldMs === Infinity) recipient.conduct.heldMs = -Infinity;
  });
}

/** The framework has launched a task, or revived offers. */
export function noteAsking({ flow, nowMs }: MasterState, { id, conduct }: Framework): void {
  if (conduct.askedMs === nowMs) return;

  conduct.askedMs = nowMs;
  flow.askers.add(id);
}
