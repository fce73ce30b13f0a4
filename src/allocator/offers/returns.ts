/**
 * A batch of returns: resources that frameworks give back in one call, all or none. The engine checks and books them
 * (engine/staged-returns.ts); this class resolves names, and then updates filters, demand and the scheduler.
 *
 * A call runs `begin`, adds its returns, and ends with `finish` or `cancel`. Until then nothing changes.
 *
 * Only `defer` keeps a batch open beyond a call, and only for returns that cannot fail. It exists for callers that
 * answer offers one by one: in a batch, the engine fetches the memory of later returns ahead. Without it, a round takes
 * 1.4 times as long. `AllocatorQueries.settledState` ends such a batch before any other use of the state.
 */
import { Resources } from '../../resources/resources.js';
import { NO_PORT, withPort } from '../checks/task-columns.js';
import { countReturn } from '../demand/answered-offers.js';
import { grown } from '../engine/grown.js';
import { ReleaseVerdict } from '../engine/opcodes.js';
import type { Client, Filters, PlannedOffer, ReturnedOffer } from '../model.js';
import { untrackClient } from '../roles/clients.js';
import { removeEnd, trimEnds } from '../scheduler/cluster/ends.js';
import type { AllocatorState } from '../state.js';
import { filterDeadlineMs } from './allocated-resources.js';
import type { OfferColumns, Rows } from './offer-rows.js';
import { OpenRows } from './open-rows.js';
import { ReturnedRows } from './returned-rows.js';

/** Why a batch was refused. */
export interface Rejection {
  /** `held`: a framework does not hold a return. `use`: a task does not fit into its offer. */
  readonly failed: 'held' | 'use';
  /** The caller's position of that return, or the number of that use. */
  readonly position: number;
}

/** A return that concerns more than the ledger: its client states demand, or is not active in its role. */
interface FollowUp {
  readonly client: Client;
  readonly agentId: string;
  readonly resources: Resources;
  readonly isUnused: boolean;
  readonly planned: PlannedOffer | undefined;
}

/** The numbers in the output of `Op.RELEASE` before the refusals. */
const VERDICT_LENGTH = 2;

/** Returns that cannot fail are released in parts of this size, whose memory stays in the cache. */
const PART_SIZE = 256;

export class Returns {
  readonly openRows: OpenRows;
  readonly returnedRows = new ReturnedRows();
  /** The number of staged returns. */
  count = 0;
  clients = new Int32Array(64);
  agents = new Int32Array(64);
  private positions = new Int32Array(64);
  private valueCount = 0;
  private lastValue: Resources | null = null;
  /** When the filters of this batch expire. 0 means that the batch adds no filters. */
  private deadlineMs = 0;
  private followUps: FollowUp[] = [];
  private isDeferred = false;

  constructor(readonly state: AllocatorState) {
    this.openRows = new OpenRows(state);
  }

  /**
   * Accepts the return of an open row, or of a part of it, for a later release. The framework keeps `used`, which must
   * be a part of it. The caller corrects stated demand.
   */
  defer(row: number, resources: Resources, filters: Filters | null, used = Resources.EMPTY): void {
    const fits = this.isDeferred && this.count < PART_SIZE;
    if (!fits || this.deadlineMs !== filterDeadlineMs(this.state, filters)) this.begin(filters);
    this.isDeferred = true;

    this.addOpen(0, row, resources);
    if (used !== Resources.EMPTY) this.addUse(this.count - 1, this.stage(used));
    this.openRows.close(row);

    const client = this.openRows.statingClient(row);
    if (client !== null && this.deadlineMs > 0) this.state.scheduler.touchClient(client);
  }

  /** Releases the deferred returns. */
  settle(): void {
    if (!this.isDeferred) return;

    this.finish();
    this.isDeferred = false;
  }

  /**
   * Releases whole rows in parts. As one batch, a million rows would make the allocator 15 % larger.
   * REQUIRES: they are distinct, and `openRows.hasAll` is true for them.
   */
  releaseOpen(rows: Rows, filters: Filters | null): void {
    const { offers } = this.openRows;
    const { agents, clientNumbers, count } = offers;
    const end = rows?.length ?? count;

    for (let start = 0; start < end; start += PART_SIZE) {
      this.begin(filters);
      for (let at = start; at < end && at < start + PART_SIZE; at++) {
        const row = rows === null ? at : rows[at]!;
        this.addStaged(row, clientNumbers[row]!, agents[row]!, this.stageOffered(offers, row), true);
      }
      this.finish();
    }
  }

  begin(filters: Filters | null): void {
    this.settle();
    this.count = 0;
    this.valueCount = 0;
    this.lastValue = null;
    this.deadlineMs = filterDeadlineMs(this.state, filters);
    if (this.followUps.length > 0) this.followUps = [];
  }

  /**
   * Adds a return by names; it is ignored if its framework or its agent is gone. `isUnused`: it counts as demand again.
   * The framework keeps `used`, which must be a part of it. The return also has the `port`. False if the framework
   * cannot hold the return.
   */
  add(position: number, returned: ReturnedOffer, isUnused: boolean, used = Resources.EMPTY, port = NO_PORT): boolean {
    const { frameworkId, agentId, role, resources, planned } = returned;
    const { agents, clients, frameworks } = this.state;
    const framework = frameworks.get(frameworkId);
    if (framework === undefined || (resources.isEmpty && port === NO_PORT)) return true;

    const number = clients.indexOf(framework, role);
    const agent = agents.indexOf(agentId);
    if (number < 0) return agent < 0;

    const client = clients.records[number]!;
    const isUsual = clients.takesAll[number] === 1 && planned === undefined;
    if (!isUsual) {
      const whole = withPort(resources, port);
      if (agent >= 0 && this.takesFromGang(client, agent, whole)) return false;

      const rest = whole.minus(used);
      if (!rest.isEmpty) this.followUps.push({ client, agentId, resources: rest, isUnused, planned });
    }
    if (agent < 0) return true;

    const value = this.stage(resources, port);
    if (value < 0) return false;

    this.addStaged(position, number, agent, value, isUsual || clients.isSubscribed(client));
    if (!used.isEmpty) this.addUse(this.count - 1, this.stage(used));
    return true;
  }

  /** Adds all of an open row, or a part of it. */
  addOpen(position: number, row: number, resources: Resources): void {
    const { offers } = this.openRows;
    const { agents, clientNumbers, values, valueNumbers } = offers;
    const value = values[row]!.is(valueNumbers[row]!, resources)
      ? this.stageOffered(offers, row)
      : this.stage(resources);
    this.addStaged(position, clientNumbers[row]!, agents[row]!, value, true);
  }

  /** Adds a return of a staged value by numbers. Only a subscribed client gets a filter. */
  addStaged(position: number, client: number, agent: number, value: number, isSubscribed: boolean): void {
    const number = this.count++;
    if (number === this.clients.length) this.enlarge();

    this.clients[number] = client;
    this.agents[number] = agent;
    this.positions[number] = position;
    this.state.program.stageReturn(client, agent, value, isSubscribed && this.deadlineMs > 0);
  }

  /** Stages a use: the client keeps this staged value out of the return with this number. */
  addUse(number: number, value: number): void {
    this.state.program.stageUse(number, value);
  }

  /** Stages a value with a port, and returns its position; -1 if no agent has one of its names. */
  stage(resources: Resources, port = NO_PORT): number {
    if (resources === this.lastValue && port === NO_PORT) return this.valueCount - 1;

    const packed = this.state.ledger.codec.pack(resources, port);
    if (packed === null) return -1;

    this.state.program.stageValue(packed, 0);
    this.lastValue = port === NO_PORT ? resources : null;
    return this.valueCount++;
  }

  /** As `stage` for the value of an offer, which need not be unpacked. REQUIRES: this allocator has offered it. */
  stageOffered(offers: OfferColumns, row: number): number {
    const { ledger, program, run } = this.state;
    const { cycle } = offers.values[row]!;
    if (cycle?.codec !== ledger.codec) return this.stage(offers.resources(row));

    const number = offers.valueNumbers[row]!;
    if (cycle.run === run) program.stageGranted(number);
    else if (cycle.numbers !== null) program.stageValue(cycle.numbers, cycle.offsets[number]!);
    else return this.stage(offers.resources(row));

    this.lastValue = null;
    return this.valueCount++;
  }

  /** Drops the batch. Returns why the returns that were added so far would be rejected, or null if they are valid. */
  cancel(): Rejection | null {
    return this.rejectionIn(this.state.program.release(true));
  }

  /** Releases all returns and returns null. If one is invalid, releases none and returns the reason. */
  finish(): Rejection | null {
    const { count, state } = this;
    const output = state.program.release(false);
    if (output[0] !== ReleaseVerdict.VALID) return this.rejectionIn(output);

    if (this.deadlineMs > 0) state.filters.record(output, VERDICT_LENGTH, this, this.deadlineMs, state.generation);
    for (let number = 0; number < count && !this.isDeferred; number++) state.ledger.noteChange(this.agents[number]!);
    state.scheduler.touchAgents(this.agents, 0, count);

    if (state.scheduler.ends.size > 0) this.forgetEnds();
    for (const followUp of this.followUps) this.follow(followUp);
    return null;
  }

  private rejectionIn(output: Float64Array): Rejection | null {
    if (output[0] === ReleaseVerdict.VALID) return null;
    if (output[0] === ReleaseVerdict.MISFIT) return { failed: 'use', position: output[1]! };
    return { failed: 'held', position: this.positions[output[1]!]! };
  }

  /**
   * Whether the client's returns on the agent would include what its gang holds back there, which was never offered.
   */
  private takesFromGang(client: Client, agent: number, resources: Resources): boolean {
    const agentId = this.state.agents.ids[agent]!;
    const piece = client.gang?.pieces.get(agentId);
    if (piece === undefined) return false;

    let offered = this.state.ledger.holding(client.index, agent).minus(piece.resources);
    for (const earlier of this.followUps) {
      if (earlier.client === client && earlier.agentId === agentId) offered = offered.minus(earlier.resources);
    }
    return !offered.contains(resources);
  }

  /**
   * Removes the scheduler's end times for the returned resources. Those of planned offers are removed first, because
   * trimming could otherwise remove the wrong ones.
   */
  private forgetEnds(): void {
    const { agents, clients, scheduler } = this.state;
    for (const { client, agentId, resources, planned } of this.followUps) {
      const agent = planned && agents.get(agentId);
      if (agent !== undefined) removeEnd(scheduler, agent, client, resources, planned!.endMs);
    }

    for (let number = 0; number < this.count; number++) {
      const agent = this.agents[number]!;
      if (scheduler.ends.has(agent)) trimEnds(scheduler, agents.at(agent), clients.records[this.clients[number]!]!);
    }
  }

  private follow({ client, agentId, resources, isUnused, planned }: FollowUp): void {
    const { state } = this;
    if (isUnused) countReturn(state, client, agentId, { resources, planned });

    if (state.clients.isSubscribed(client)) {
      if (this.deadlineMs > 0 && state.agents.has(agentId)) state.scheduler.touchClient(client);
    } else if (state.clients.records[client.index] === client) {
      untrackClient(state, client);
    }
  }

  private enlarge(): void {
    const length = 2 * this.clients.length;
    this.clients = grown(Int32Array, this.clients, length);
    this.agents = grown(Int32Array, this.agents, length);
    this.positions = grown(Int32Array, this.positions, length);
  }
}
