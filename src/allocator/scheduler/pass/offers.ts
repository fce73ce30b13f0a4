/**
 * Turns the scheduler's placements into offers. Each offer serves one request, and its resources count as held by the
 * requesting framework.
 */
import type { Resources } from '../../../resources/resources.js';
import { isPlanned, sendDemand } from '../../demand/demand.js';
import { countOfferFor } from '../../demand/new-offers.js';
import { refreshGang } from '../../demand/gangs.js';
import { updatePriority } from '../../demand/priorities.js';
import type { Client, Offer, PlannedOffer } from '../../model.js';
import { hold } from '../../offers/holdings.js';
import type { AllocatorState } from '../../state.js';
import { addEnd } from '../cluster/ends.js';
import { amountAt, keyOf, keyOfLot, lastOf, plannedAmounts, sumOfSections } from '../cluster/sections.js';
import { type SchedulerCache, type Claim, type Entry, type Placement, type Host, START_MARGIN_MS } from '../model.js';
import { noteServed } from '../requests/changes.js';
import { isQueued } from '../requests/records.js';
import { leavePorts, type PortNeed } from '../cluster/ports.js';

/**
 * The master's work for making one offer, where starting one task counts as 1. A pass adds up its work in this unit
 * (`Starts.work`), and stops when the sum reaches the setting `offersPerRun`.
 */
const TASKS_PER_OFFER = 4;
/** Starting a job costs the master about as much work as starting this many tasks. */
const TASKS_PER_REQUEST = 6;

/** The start time of a claim as it is shown to users. It includes a margin for running tasks to exit. */
export function withMargin({ fromMs }: Pick<Claim, 'fromMs'>): number {
  return fromMs + START_MARGIN_MS;
}

/** The tasks of one request that start on one agent in one scan. */
interface Start {
  readonly entry: Entry;
  readonly host: Host;
  tasks: number;
  /** The resources that the tasks take on the agent. Indexed like `Host.free`. */
  readonly amounts: number[];
}

export class Starts {
  readonly offers: Offer[] = [];
  /**
   * Whether the pass placed tasks that it could not offer. That happens if all ports of their agent are in an earlier
   * offer that has not been answered.
   */
  isAnyLeft = false;
  /** An estimate of the master's work to start everything placed so far. One unit is the cost of starting one task. */
  work = 0;
  private readonly byEntry = new Map<Entry, Start[]>();
  private readonly byHost = new Map<Host, Start[]>();
  private readonly clients = new Set<Client>();

  constructor(
    private readonly state: AllocatorState,
    private readonly cache: SchedulerCache,
  ) {}

  add(entry: Entry, { host, tasks }: Placement, amounts: readonly number[]): void {
    this.work += tasks;

    const onHost = this.byHost.get(host) ?? [];
    const known = onHost.find((start) => start.entry === entry);
    if (known !== undefined) {
      known.tasks += tasks;
      amounts.forEach((amount, at) => (known.amounts[at]! += amount));
      return;
    }

    const start = { entry, host, tasks, amounts: [...amounts] };
    this.work += TASKS_PER_OFFER + (this.byEntry.has(entry) ? 0 : TASKS_PER_REQUEST);
    onHost.push(start);
    this.byHost.set(host, onHost);
    if (!this.byEntry.has(entry)) this.byEntry.set(entry, []);
    this.byEntry.get(entry)!.push(start);
  }

  /**
   * Makes offers for the tasks that were placed since the last call. From then on, the offered resources count towards
   * the dominant shares of the frameworks that receive them.
   */
  book(): void {
    for (const [entry, starts] of this.byEntry) this.offer(entry, starts);
    this.byEntry.clear();
    this.byHost.clear();
  }

  private offer(entry: Entry, starts: readonly Start[]): void {
    const { state } = this;
    const { client, record, shape } = entry;
    const parts = starts.map((start) => this.resourcesFor(start));
    this.clients.add(client);

    if (parts.includes(null)) {
      this.isAnyLeft = true;
      for (const { host } of starts) state.scheduler.touchAgent(host.agent.index);
      if (isQueued(record)) state.scheduler.queues.changed.add(record);
      if (record.gang === true) return;
    }

    const gang = record.gang === true ? ++state.gangs.offered : undefined;
    const endMs = state.clockMs + shape.durationMs;
    starts.forEach(({ host, tasks }, at) => {
      const resources = parts[at]!;
      if (resources === null) return;

      const { agent } = host;
      hold(state, client, agent, resources, 1);
      addEnd(state.scheduler, agent, { client, endMs, isEstimate: false, amounts: plannedAmounts(resources) });

      const offer = offerOf(entry, host, resources, endMs);
      this.offers.push(gang === undefined ? offer : { ...offer, gang });
      if (isQueued(record)) noteServed(state, record, offer, tasks);
      else countOfferFor(state, client, record, offer, tasks);
      record.identity!.servedUntilMs = Math.min(endMs, Number.MAX_SAFE_INTEGER);
    });
  }

  /**
   * Reports the remaining demand of each served framework to the engine (the code that makes ordinary offers). Call
   * this after the last offer of the pass.
   */
  finish(): void {
    const { state } = this;
    for (const client of this.clients) {
      if (state.scheduler.queues.byClient.has(client)) continue;

      if (state.scheduler.onlyPlanned.has(client)) {
        // This framework gets all its offers from the scheduler. The allocation cycle never serves it, and so does not
        // need its updated demand.
        updatePriority(state, client);
        state.scheduler.touchClient(client);
        continue;
      }

      refreshGang(state, client);
      sendDemand(state, client);
      if (client.demand!.some((request) => request.wanted > 0 && !isPlanned(request))) state.needsAnotherRun = true;
    }
  }

  /** The resources to offer for these starting tasks; null if the agent no longer has them available. */
  private resourcesFor(start: Start): Resources | null {
    const { host, amounts } = start;
    const { names } = this.cache;
    const { available } = host.agent;
    const others = this.byHost.get(host)!;
    others.splice(others.indexOf(start), 1);

    const taken = new Map<string, number>();
    const spared = new Map<string, number>();
    for (let at = 0; at < amounts.length; at++) {
      const needed = amounts[at]!;
      if (needed === 0) continue;

      const key = keyOf(host.sections[Math.floor(at / names.length)]!, names[at % names.length]!);
      const free = amountAt(available, key);
      if (free < needed) return null;

      const isScalar = available.lots.find((lot) => keyOfLot(lot) === key)!.descriptor.type === 'SCALAR';
      taken.set(key, isScalar ? needed : free);
      if (isScalar || names[at % names.length] === 'ports') continue;

      // For a set or range resource, the scheduler does not know which items the task wants. So offer as many free
      // items as possible, leaving just enough for the agent's claims and other starting tasks.
      const wanted = [...others.map((other) => other.amounts[at]!), ...host.parts.map(({ kept }) => kept[at]!)];
      const sum = wanted.reduce((a, b) => a + b, 0);
      if (sum > 0) spared.set(key, Math.min(sum, free - 1000 * Math.ceil(needed / 1000)));
    }

    const resources = this.withoutPortsOfOthers(lastOf(available.lots, taken), start, others);
    return this.state.sharedValues.of(spared.size === 0 ? resources : resources.minus(lastOf(available.lots, spared)));
  }

  /**
   * Removes the ports needed by other work from an offer. This covers the agent's claims, its other starting tasks, and
   * the fixed ports of other jobs. All remaining free ports stay in the offer.
   */
  private withoutPortsOfOthers(resources: Resources, start: Start, others: readonly Start[]): Resources {
    const { entry, host } = start;
    const { names } = this.cache;
    const kind = names.indexOf('ports');
    if (!entry.shape.kinds!.includes(kind)) return resources;

    const needOf = ({ shape }: Entry, amounts: readonly number[]): PortNeed => {
      const count = Math.ceil(sumOfSections(amounts, kind, names.length) / 1000);
      return { any: Math.max(0, count - shape.ports.length), fixed: shape.ports };
    };
    const here = [
      ...others.map((other) => needOf(other.entry, other.amounts)),
      ...host.parts.map(({ claim, kept }) => needOf(claim.owner, kept)),
    ];

    // If any job requires a fixed port, such as 8080, keep that port out of the offers to other jobs, on every agent.
    // Offers for a framework's stated demand still include the port: a framework cannot request a port by number, so it
    // might need exactly this one.
    const anywhere = isQueued(entry.record) ? this.state.scheduler.queues.fixedPorts.keys() : [];
    const fixed = [...here.flatMap((need) => need.fixed), ...anywhere];
    const any = here.reduce((sum, need) => sum + need.any, 0);
    return leavePorts(resources, needOf(entry, start.amounts), { any, fixed });
  }
}

/**
 * Builds an offer. If the offer uses claimed resources (backfill), it carries a deadline: its tasks must end by the
 * claim's start time, even if the framework launches them late.
 */
function offerOf({ serial, client, record, shape }: Entry, host: Host, resources: Resources, endMs: number): Offer {
  const claim = host.parts.find((part) => part.claim.fromMs < Infinity && part.claim.fromMs >= endMs)?.claim;
  const untilMs = claim === undefined ? Infinity : withMargin(claim);
  const { maintenance } = host;

  const planned: { -readonly [Key in keyof PlannedOffer]: PlannedOffer[Key] } = {
    serial,
    durationMs: shape.durationMs,
    endMs,
  };
  if (record.id !== undefined) planned.request = record.id;
  if (untilMs < Infinity) planned.untilMs = untilMs;

  return {
    frameworkId: client.framework.id,
    role: client.role.name,
    agentId: host.agent.id,
    resources,
    unavailability: untilMs < (maintenance?.startMs ?? Infinity) ? { startMs: untilMs } : maintenance,
    planned,
  };
}
