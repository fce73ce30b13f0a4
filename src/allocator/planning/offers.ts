/** Turns starts that are due into offers. The resources are held at once, as after a grant of the engine. */
import { type Lot, minusLot, scalarLot } from '../../resources/lot.js';
import { Resources } from '../../resources/resources.js';
import { amountOf } from '../../resources/task-resources.js';
import type { AgentRecord } from '../agent-record.js';
import { isPlanned, sendDemand } from '../demand.js';
import { refreshGang } from '../gangs.js';
import { addHeld, countHeld, setAvailable } from '../holdings.js';
import type { Offer } from '../model.js';
import type { PlannedStart } from '../plan/plan-model.js';
import type { AllocatorState } from '../state.js';
import { addEnd, plannedAmounts } from './ends.js';
import type { Board, Entry } from './table.js';
import { isForPlans, lastOf } from './withheld.js';

/** An offer of this run, with its number of tasks. */
interface Made {
  readonly offer: Offer;
  tasks: number;
}

export class PlannedOffers {
  /** By request and agent. */
  private readonly made = new Map<Entry, Map<number, Made>>();

  constructor(
    private readonly state: AllocatorState,
    private readonly board: Board,
    private readonly offers: Offer[],
  ) {}

  /**
   * Offers the tasks of a start, and returns their number. Some may be left: an earlier offer has all ports of its
   * agent until the framework responds.
   */
  offer({ request, slots }: PlannedStart<Entry>): number {
    const { state, board } = this;
    const { client, record, work } = request;
    const made = this.made.get(request) ?? new Map<number, Made>();
    this.made.set(request, made);
    const parts = slots.map(({ agent, count }) => this.resourcesFor(request, agent, count, made.get(agent)));
    if (work.isGang && parts.includes(null)) return 0;
    const gang = work.isGang ? { gang: ++state.gangs.offered } : {};
    const endMs = state.clockMs + work.lengthMs;
    let tasks = 0;
    slots.forEach(({ agent: place, count }, i) => {
      const resources = parts[i]!;
      if (resources === null) return;
      const agent = board.agents[place]!;
      addHeld(agent, client, resources);
      countHeld(state, client, agent, resources, 1, 1);
      setAvailable(state, agent, agent.available.minus(resources));
      addEnd(state.plan, agent, { client, endMs, isEstimate: false, amounts: plannedAmounts(resources) });
      if (!made.has(place)) {
        const offer = { ...this.emptyOffer(request, agent, endMs), ...gang };
        made.set(place, { offer, tasks: 0 });
        this.offers.push(offer);
      }
      const earlier = made.get(place)!;
      earlier.offer.resources = earlier.offer.resources.plus(resources);
      earlier.tasks += count;
      tasks += count;
    });
    record.wanted -= tasks;
    return tasks;
  }

  /** After the last offer: the engine learns what the clients still want. */
  finish(): void {
    const { state } = this;
    for (const client of new Set([...this.made.keys()].map((request) => request.client))) {
      refreshGang(state, client);
      sendDemand(state, client);
      if (client.demand!.some((request) => request.wanted > 0 && !isPlanned(request))) state.gangs.isMoreOpen = true;
    }
  }

  /** A lent gap ends with the first promised start on the agent after its tasks. */
  private emptyOffer({ id, client, record, work }: Entry, agent: AgentRecord, endMs: number): Offer {
    const starts = this.board.promised.get(this.board.places[agent.index]!)?.map(({ slot }) => slot.startMs) ?? [];
    const untilMs = Math.min(...starts.filter((startMs) => startMs >= endMs));
    const maintenance = agent.maintenance?.unavailability ?? null;
    return {
      frameworkId: client.framework.id,
      role: client.role.name,
      agentId: agent.id,
      resources: Resources.EMPTY,
      unavailability: untilMs < (maintenance?.startMs ?? Infinity) ? { startMs: untilMs } : maintenance,
      planned: {
        serial: id,
        ...(record.id === undefined ? {} : { request: record.id }),
        durationMs: work.lengthMs,
        endMs,
        ...(untilMs === Infinity ? {} : { untilMs }),
      },
    };
  }

  /** The resources for more tasks on an agent; null if they are not free. */
  private resourcesFor(request: Entry, place: number, count: number, earlier: Made | undefined): Resources | null {
    const { available } = this.board.agents[place]!;
    const lots: Lot[] = [];
    for (const [name, amount] of request.record.resources) {
      const isNamed = (lot: Lot): boolean => lot.descriptor.name === name && isForPlans(lot);
      const offered = earlier?.offer.resources.lots.find(isNamed);
      const missing = amount * (count + (earlier?.tasks ?? 0)) - (offered === undefined ? 0 : amountOf(offered));
      if (missing <= 0) continue;
      const lot = available.lots.find(isNamed);
      if (lot === undefined || amountOf(lot) < missing) return null;
      const isScalar = lot.descriptor.type === 'SCALAR';
      lots.push(isScalar ? scalarLot(lot.descriptor, missing) : this.items(lot, place, missing));
    }
    return this.state.arithmetic.share(Resources.of(lots));
  }

  /** Tasks may need certain ports, so an offer has all, except as many as promised starts on the agent need. */
  private items(lot: Lot, place: number, needed: number): Lot {
    const { names, promised } = this.board;
    const { name } = lot.descriptor;
    const k = names.indexOf(name);
    const later = (promised.get(place) ?? []).reduce((sum, { work, slot }) => sum + slot.count * work.need[k]!, 0);
    const spare = Math.min(later, amountOf(lot) - 1000 * Math.ceil(needed / 1000));
    const [kept] = lastOf(Resources.ofNormal([lot]), [name], [spare]).lots;
    return kept === undefined ? lot : minusLot(lot, kept)!;
  }
}
