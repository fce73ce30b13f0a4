/** Follows which holders may keep their offers from waiting work. */
import { EXCLUSIVE_MS } from './bounds.js';
import { fairShare } from './entitlements.js';
import type { Client, Ledger } from './ledger.js';

export function isBelowGuarantee({ play }: Ledger, { member, used }: Client): boolean {
  return used.cpus < (play.roles[member.role]?.guarantee ?? 0);
}

/**
 * A holder gathers while it lacks its fair share. Once it has held that for the exclusive time, it needs a launch or
 * REVIVE to gather again. A holder below its guarantee always keeps its offers.
 */
export class Gatherers {
  current: Client[] = [];
  private readonly lackedMs = new Map<Client, number>();
  private readonly endedMs = new Map<Client, number>();

  constructor(private readonly ledger: Ledger) {}

  sample(): void {
    this.current = this.ledger.clients.filter((client) => client.isHolder && this.follow(client));
  }

  private follow(client: Client): boolean {
    const { ledger } = this;
    const { nowMs, clients, size } = ledger;
    const { used, offered, launches, revives } = client;
    const rivals = clients.filter((other) => other === client || ledger.wantsOffers(other));
    const lacks = used.cpus + offered.cpus < fairShare(ledger, client, rivals) * size.cpus;
    const activeMs = Math.max(launches.at(-1) ?? 0, revives.at(-1) ?? 0);

    if (lacks) this.lackedMs.set(client, nowMs);
    const wholeSinceMs = Math.max(activeMs, this.lackedMs.get(client) ?? client.events[0].atMs);
    if (nowMs - wholeSinceMs > EXCLUSIVE_MS) this.endedMs.set(client, nowMs);

    const hasEnded = this.endedMs.get(client) > activeMs;
    return (lacks && !hasEnded) || isBelowGuarantee(ledger, client);
  }
}
