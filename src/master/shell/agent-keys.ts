/**
 * The keys with which the master signs its clients' tokens for agents (agent-routes.ts). Keys are kept
 * beside the core, so they are in no journal, snapshot or response.
 */
import type { LinkId } from '../../base/core.js';
import type { MasterEvent } from '../core/events.js';

export class AgentKeys {
  private readonly keys = new Map<LinkId, Uint8Array>();

  /** Takes the key out of a registration, before the core gets it. */
  take(event: MasterEvent): void {
    if (event.type === 'LinkClosed') this.keys.delete(event.link);
    if (event.type !== 'MessageReceived') return;
    const { link, message } = event;
    if (message.type !== 'REGISTER_AGENT' && message.type !== 'REREGISTER_AGENT') return;
    if (message.agentKey !== undefined) this.keys.set(link, message.agentKey);
    delete message.agentKey;
  }

  /** The key of an agent that the core has admitted on this connection. */
  of(link: LinkId | null | undefined): Uint8Array | undefined {
    return link === null || link === undefined ? undefined : this.keys.get(link);
  }
}
