/**
 * The open offers for one stated demand, with the tasks that each counts for (docs/internals/allocator/demand.md). A
 * new demand starts without offers.
 */
import { Resources } from '../../resources/resources.js';
import { type SizedRequest, TaskSizes } from './task-sizes.js';

export interface CountedOffer {
  /** The position among the offers of this demand. */
  readonly serial: number;
  readonly agentId: string;
  /** The serial number of the request, if the scheduler has made the offer. */
  readonly planned: number | undefined;
  /** The part of the offer that has not come back. */
  resources: Resources;
  /** The tasks that it counts for, by request. */
  tasks: number[];
}

/** Whether a launch could be of this request or of another, and whether its tasks were declined since. */
export const DOUBTS = ['none', 'ambiguous', 'declined'] as const;
export type Doubt = (typeof DOUBTS)[number];

/** An agent's offers are searched for used ones whenever their number reaches a multiple of this. */
const PRUNE_STEP = 64;

/** Up to this many offers are searched without an index. */
const FEW_OFFERS = 8;

const NO_OFFERS: readonly CountedOffer[] = [];

function bySerial(a: CountedOffer, b: CountedOffer): number {
  return a.serial - b.serial;
}

export class OfferedTasks<Request extends SizedRequest> {
  private nextSerial = 0;
  /** Null until there have been more than a few offers at once. */
  private byAgent: Map<string, CountedOffer[]> | null = null;
  /** The offers that are not in `byAgent` yet. A run only appends here, which is cheaper. */
  private recent: CountedOffer[] = [];
  private knownSizes: TaskSizes<Request> | null = null;

  /** `isReported`: the caller reports the launches on each offer, so that no used offer stays here. */
  constructor(
    readonly demand: readonly Request[],
    private readonly agents: { get(id: string): { readonly total: Resources } | undefined },
    public isReported: boolean,
  ) {}

  add(agentId: string, resources: Resources, tasks: number[], planned?: number): void {
    const offer = { serial: this.nextSerial++, agentId, planned, resources, tasks };

    // The first `push` would allocate room for 17 offers, and most demands get one.
    if (this.recent.length === 0) this.recent = [offer];
    else this.recent.push(offer);
  }

  /** The offers on an agent, oldest first. */
  on(agentId: string): readonly CountedOffer[] {
    if (this.byAgent !== null || this.recent.length > FEW_OFFERS) return this.index().get(agentId) ?? NO_OFFERS;

    const isOnAgent = (offer: CountedOffer): boolean => offer.agentId === agentId;
    return this.recent.every(isOnAgent) ? this.recent : this.recent.filter(isOnAgent);
  }

  /** All offers, oldest first. */
  all(): CountedOffer[] {
    return [...this.index().values()].flat().sort(bySerial);
  }

  /** REQUIRES: `on` has just returned the offer. */
  remove(offer: CountedOffer): void {
    const offers = this.byAgent?.get(offer.agentId) ?? this.recent;
    if (offers.length === 1 && this.byAgent !== null) this.byAgent.delete(offer.agentId);
    else offers.splice(offers.lastIndexOf(offer), 1);
  }

  get hasSeveralSizes(): boolean {
    return this.demand.length > 1 && this.sizes.alike(0).length < this.demand.length;
  }

  get sizes(): TaskSizes<Request> {
    return (this.knownSizes ??= new TaskSizes(this.demand));
  }

  private index(): Map<string, CountedOffer[]> {
    const byAgent = (this.byAgent ??= new Map<string, CountedOffer[]>());
    if (this.recent.length === 0) return byAgent;

    for (const offer of this.recent) {
      const offers = byAgent.get(offer.agentId);
      if (offers === undefined) byAgent.set(offer.agentId, [offer]);
      else if (offers.push(offer) % PRUNE_STEP === 0) this.prune(offer.agentId, offers);
    }
    this.recent = [];
    return byAgent;
  }

  /**
   * A caller that reports no launches never mentions an offer that it has used up. Such an offer is certainly over when
   * the agent has no room for it beside the later ones.
   */
  private prune(agentId: string, offers: readonly CountedOffer[]): void {
    if (this.isReported) return;

    let room = this.agents.get(agentId)?.total ?? Resources.EMPTY;
    const kept = [...offers].reverse().filter((offer) => {
      const fits = room.contains(offer.resources);
      if (fits) room = room.minus(offer.resources);
      return fits;
    });
    this.byAgent!.set(agentId, kept.reverse());
  }
}
