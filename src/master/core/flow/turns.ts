/** The turns of all clients in one cycle. A cycle visits agents several times, and a client's offers are one event. */
import type { AgentSet } from '../../../allocator/engine/agent-set.js';
import type { Client } from '../../../allocator/model.js';
import type { SteeredCycle } from '../../../allocator/offers/steered-cycle.js';
import type { MasterState } from '../state.js';
import { isStocked } from './held-offers.js';
import type { Recipient } from './records.js';
import { stopSkipping } from './rounds.js';

export interface Turn {
  readonly recipient: Recipient;
  /** The size of its event that its window allows. */
  allowed: number;
  /** The size that it may have because it holds offers (reserve.ts); Infinity for the others. */
  cap: number;
  /** Whether it may exceed its cap with the agents beyond the reserve. */
  getsSpare: boolean;
  /** Whether it stands back for now: it would keep the agents that others only skip. */
  standsBack: boolean;
  offered: number;
  /** Those of its offers for which the budget of whole events has paid. */
  swept: number;
}

/** The size that a client's event may have after a visit. */
export type Limit = (turn: Turn) => number;

export const usualLimit: Limit = ({ allowed, cap }) => Math.min(allowed, cap);

export class Turns {
  readonly all: Turn[] = [];
  private readonly byClient = new Map<Client, Turn>();

  constructor(
    private readonly state: MasterState,
    readonly cycle: SteeredCycle,
    allowedFor: (recipient: Recipient) => number,
  ) {
    for (const recipient of state.flow.recipients.values()) {
      const turn = {
        recipient,
        allowed: allowedFor(recipient),
        cap: Infinity,
        getsSpare: true,
        standsBack: false,
        offered: 0,
        swept: 0,
      };
      this.all.push(turn);
      this.byClient.set(recipient.client, turn);
    }
  }

  /** Offers these agents (null: all) in the order of the sorters, with at most `most` offers in all. */
  visit(agents: AgentSet | null, limit = usualLimit, most = Infinity): void {
    const { cycle, byClient } = this;
    for (const turn of this.all) {
      cycle.setRoom(turn.recipient.client, turn.standsBack ? 0 : Math.max(0, limit(turn) - turn.offered));
    }

    const firstRow = cycle.offers.count;
    cycle.visit(agents, most);

    const { clients, count } = cycle.offers;
    for (let row = firstRow; row < count; row++) {
      const turn = byClient.get(clients[row]!);
      if (turn !== undefined) turn.offered++;
    }
  }

  /** Lets the stocked clients stand back, or take part again. Returns whether that changes anything. */
  holdBackStocked(isOn: boolean): boolean {
    let isChanged = false;
    for (const turn of this.all) {
      const standsBack = isOn && isStocked(this.state, turn.recipient);
      isChanged ||= standsBack !== turn.standsBack;
      turn.standsBack = standsBack;
    }
    return isChanged;
  }

  /** Returns whether the client may now get agents that it has skipped. */
  stopSkipping({ recipient }: Turn): boolean {
    return recipient.skipped.size > 0 && stopSkipping(this.state, recipient, this.cycle.offeredAgents());
  }
}
