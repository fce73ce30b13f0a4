/** Turns starts that are due into offers. The resources are held at once, as after a grant of the engine. */
import { Resources } from '../../../resources/resources.js';
import type { AgentRecord } from '../../agents/agent-record.js';
import { isPlanned, sendDemand } from '../../demand/demand.js';
import { refreshGang } from '../../demand/gangs.js';
import { addHeld, countHeld, setAvailable } from '../../offers/holdings.js';
import type { Offer } from '../../model.js';
import type { PlannedStart, Slot } from '../search/plan-model.js';
import { amountIn } from '../search/pools.js';
import { updatePriority } from '../../demand/priorities.js';
import { noteServed } from '../../queue/changes.js';
import { isQueued } from '../../queue/records.js';
import type { AllocatorState } from '../../state.js';
import { rowsOf } from './plan-cache.js';
import { addEnd } from './ends.js';
import { amountAt, keyOf, keyOfLot, plannedAmounts } from './pools.js';
import type { PlanCache, Entry, PromisedSlot } from './table.js';
import { lastOf } from './withheld.js';

/** An offer of this run, and the slots of its tasks. */
interface Made {
  readonly offer: Offer;
  readonly slots: Slot[];
}

export class PlannedOffers {
  /** By request and agent. */
  private readonly made = new Map<Entry, Map<number, Made>>();
  /** The slots that are due, by agent; listed when a request needs ports. */
  private dueSlots: Map<number, PromisedSlot[]> | undefined;

  constructor(
    private readonly state: AllocatorState,
    private readonly cache: PlanCache,
    private readonly offers: Offer[],
    /** In the order in which they are offered. */
    private readonly due: readonly PlannedStart<Entry>[],
  ) {}

  /**
   * Offers the tasks of a start, and returns their number. Some may be left: an earlier offer may have more ports
   * of its agent than it needs, until the framework responds.
   */
  offer({ request, slots }: PlannedStart<Entry>): number {
    const { state, cache } = this;
    const { client, record, work } = request;
    const made = this.made.get(request) ?? new Map<number, Made>();
    this.made.set(request, made);
    const parts = slots.map((slot) => this.resourcesFor(request, slot, made.get(slot.agent)));
    if (work.isGang && parts.includes(null)) return 0;
    const gang = work.isGang ? { gang: ++state.gangs.offered } : {};
    const endMs = state.clockMs + work.lengthMs;
    let tasks = 0;
    slots.forEach((slot, i) => {
      const { agent: place, count } = slot;
      const resources = parts[i]!;
      if (resources === null) return;
      const agent = cache.agents[place]!;
      addHeld(agent, client, resources);
      countHeld(state, client, agent, resources, 1, 1);
      setAvailable(state, agent, agent.available.minus(resources));
      addEnd(state.plan, agent, { client, endMs, isEstimate: false, amounts: plannedAmounts(resources) });
      if (!made.has(place)) {
        const offer = { ...this.emptyOffer(request, agent, endMs), ...gang };
        made.set(place, { offer, slots: [] });
        this.offers.push(offer);
      }
      const earlier = made.get(place)!;
      earlier.offer.resources = earlier.offer.resources.plus(resources);
      earlier.slots.push(slot);
      tasks += count;
      if (isQueued(record)) noteServed(state, record, agent.id, count);
      else record.wanted -= count;
    });
    if (tasks > 0) record.identity!.servedUntilMs = Math.min(endMs, Number.MAX_SAFE_INTEGER);
    return tasks;
  }

  /** After the last offer: the engine learns what the clients still want. */
  finish(): void {
    const { state } = this;
    for (const client of new Set([...this.made.keys()].map((request) => request.client))) {
      if (state.plan.queues.byClient.has(client)) continue;
      if (state.plan.onlyPlanned.has(client)) {
        // The engine has nothing to offer it, before and after.
        updatePriority(state, client);
        state.plan.touchClient(client);
        continue;
      }
      refreshGang(state, client);
      sendDemand(state, client);
      if (client.demand!.some((request) => request.wanted > 0 && !isPlanned(request))) state.gangs.isMoreOpen = true;
    }
  }

  /** A lent gap ends with the first promised start on the agent after its tasks. */
  private emptyOffer({ id, client, record, work }: Entry, agent: AgentRecord, endMs: number): Offer {
    const starts = this.cache.promised.get(this.cache.places[agent.index]!)?.map(({ slot }) => slot.startMs) ?? [];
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
  private resourcesFor({ work }: Entry, slot: Slot, earlier: Made | undefined): Resources | null {
    const { cache } = this;
    const { available } = cache.agents[slot.agent]!;
    const amounts = new Map<string, number>();
    let kept = Resources.EMPTY;
    for (const { pool, row } of rowsOf(cache, slot.agent)) {
      for (const [k, name] of cache.numbering.names.entries()) {
        const key = keyOf(pool, name);
        let missing = amountIn(work, slot, row, k);
        if (earlier !== undefined) missing -= amountAt(earlier.offer.resources, key);
        for (const one of earlier?.slots ?? []) missing += amountIn(work, one, row, k);
        if (missing <= 0) continue;
        const free = amountAt(available, key);
        if (free < missing) return null;
        const isScalar = available.lots.find((lot) => keyOfLot(lot) === key)!.descriptor.type === 'SCALAR';
        amounts.set(key, isScalar ? missing : free);
        if (isScalar) continue;
        // Tasks may need certain ports, so an offer has all, except as many as other starts on the agent need.
        const spare = Math.min(this.neededAfter(slot, row, k), free - 1000 * Math.ceil(missing / 1000));
        kept = kept.plus(lastOf(available.lots, new Map([[key, spare]])));
      }
    }
    return this.state.arithmetic.share(lastOf(available.lots, amounts).minus(kept));
  }

  /** What promised starts need, and those that are due after this one. */
  private neededAfter(own: Slot, row: number, kind: number): number {
    if (this.dueSlots === undefined) {
      this.dueSlots = new Map();
      for (const {
        request: { work },
        slots,
      } of this.due) {
        for (const slot of slots) {
          if (!this.dueSlots.has(slot.agent)) this.dueSlots.set(slot.agent, []);
          this.dueSlots.get(slot.agent)!.push({ work, slot });
        }
      }
    }
    const due = this.dueSlots.get(own.agent)!;
    const after = due.slice(due.findIndex(({ slot }) => slot === own) + 1);
    const slots = [...after, ...(this.cache.promised.get(own.agent) ?? [])];
    return slots.reduce((sum, { work, slot }) => sum + amountIn(work, slot, row, kind), 0);
  }
}
