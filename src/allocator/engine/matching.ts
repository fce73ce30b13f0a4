/**
 * Matches tasks to the agents that suit them, in a loaded cluster with several families
 * (docs/internals/allocator/families.md). Twin of native/core/matching.
 *
 * A visit chooses a client for an agent. The matching goes the other way: DRF chooses a client, and its task gets an
 * agent of the nearest family with room. A dry run books these steps, and is rolled back. The steps of a client on one
 * agent are a piece, which is then granted as a whole.
 */
import { FAMILY_LOAD } from '../agents/families.js';
import type { Candidates } from './candidates.js';
import { NOT_FOR_TASKS } from './demand.js';
import { type EngineRequest, needOf } from './request.js';
import type { EngineOptions } from './engine.js';
import { ALL_FAMILIES, FamilyLists, NO_AGENT, RESERVED_AGENTS } from './family-lists.js';
import { NO_FAMILY } from './family-table.js';
import { FirstClient, NO_CLIENT } from './first-client.js';
import { Reach } from './reach.js';
import type { EngineTables } from './tables.js';
import type { Visit } from './visit.js';
import type { VisitOrder } from './visit-order.js';

/** After so many agents without a step, a search finds out where quota and constraints still allow one. */
const VAIN_TRIES = 8;

/** A task is wide if fewer than so many fill an average agent. */
const WIDE = 3;

/** Bits for a task's ratio beside that of a family. A wide task counts as both. */
const Side = { LOWER: 1, HIGHER: 2, BOTH: 3 } as const;

/** The exclusive upper bound of the numbers of agents. */
const AGENTS = 2 ** 24;

interface Piece {
  readonly client: number;
  readonly agent: number;
  /** The tasks of each request, by its position in the demand. */
  readonly tasks: number[];
}

/** Where a client looks for its next step. Nothing becomes free in a dry run, so a search goes back only for ports. */
interface Search {
  readonly client: number;
  /** The position of the request in the demand, and the family that it tries. */
  request: number;
  family: number;
  /** Whether it passes the agents whose ports another client has got. If none is left, it starts again. */
  seeksFreePorts: boolean;
  /** The next positions in the family's list: among the agents without steps, and among all. */
  untouchedAt: number;
  anyAt: number;
  /** The number of the client's pieces, and the one of its last step. */
  pieces: number;
  last: Piece | null;
  /** Whether the client can take no further step. */
  isOver: boolean;
}

export class Matching {
  /**
   * The agents on which the last matching could not grant all of a piece, since an earlier piece has got all ports. The
   * stage does not visit them, so the room stays free until the unused ports return. No room is kept for a client that
   * has declined its last offer.
   */
  readonly kept = new Set<number>();
  private readonly lists: FamilyLists;
  private readonly first: FirstClient;
  private readonly reach: Reach;
  /** By client, and the clients whose search has begun. */
  private readonly searches: (Search | null)[] = [];
  private readonly searchers: number[] = [];
  private readonly pieces: Piece[] = [];
  /** The pieces that their client has left, by client and agent. */
  private readonly leftPieces = new Map<number, Piece>();
  /** The client that gets an agent's ports, and its other resources that are offered whole. */
  private readonly portOwners = new Map<number, number>();
  /** For each family, the sides of its ratio on which its tasks have been. */
  private readonly sides: number[] = [];
  private stage = 2;
  /** The clients with divisible demand whose search is not over. */
  private searching = 0;
  /** The number of pieces, without the first one of each client. */
  private laterPieces = 0;
  private vainTries = 0;
  private hasNarrowed = false;

  constructor(
    private readonly tables: EngineTables,
    private readonly options: EngineOptions,
    private readonly visit: Visit,
    private readonly candidates: Candidates,
    order: VisitOrder,
  ) {
    this.lists = new FamilyLists(tables.agents, order, visit);
    this.first = new FirstClient(tables, options, this);
    this.reach = new Reach(tables);
  }

  /** Whether families count in the cycle that begins. */
  applies(): boolean {
    const { families } = this.tables.agents;
    if (families.list.length < 2 || this.visit.contention.waiting.length === 0) return false;
    return this.isLoaded(families.cpusKind) || this.isLoaded(families.memKind);
  }

  /** A task that needs more than the whole cluster has is no waiting work. */
  private isLoaded(kind: number): boolean {
    const { demands, forest, ready } = this.tables;
    const total = forest.totals[kind]!;
    let needed = forest.exists(0) ? forest.allocation[kind]! : 0;
    if (needed >= FAMILY_LOAD * total) return total > 0;

    ready.forEachStated((client) => {
      for (const { entries, wanted } of demands.of(client)) {
        for (const entry of entries) if (entry.kind === kind && entry.amount <= total) needed += wanted * entry.amount;
      }
    });
    return needed >= FAMILY_LOAD * total;
  }

  /** Makes at most `mostGrants` grants. REQUIRES: the order has returned `firstAgent`, and no other agent. */
  run(stage: number, salt: number, firstAgent: number, mostGrants: number): void {
    const { division } = this.visit;
    this.begin(stage, firstAgent);
    this.bookSteps(salt, mostGrants);

    if (division.steps > 0) division.rollBack();
    division.end();
    this.grantPieces(mostGrants);
    this.lists.end();
  }

  private begin(stage: number, firstAgent: number): void {
    this.stage = stage;
    this.laterPieces = 0;
    this.hasNarrowed = false;
    while (this.pieces.length > 0) this.pieces.pop();
    if (this.kept.size > 0) this.kept.clear();
    if (this.leftPieces.size > 0) this.leftPieces.clear();
    if (this.portOwners.size > 0) this.portOwners.clear();
    for (let family = 0; family < this.tables.agents.families.list.length; family++) this.sides[family] = 0;

    while (this.searchers.length > 0) this.searches[this.searchers.pop()!] = null;
    while (this.searches.length < this.tables.roles.clientCapacity) this.searches.push(null);

    this.searching = 0;
    for (const client of this.visit.contention.waiting) if (this.canStep(client)) this.searching++;

    this.visit.division.begin();
    this.first.begin();
    this.lists.begin(firstAgent);
  }

  /** Whether the client takes part, and has not dropped out. */
  canStep(client: number): boolean {
    const { ready, roles } = this.tables;
    if (!ready.has(client) || this.searches[client]?.isOver === true) return false;
    return roles.roleNode[roles.clientRole[client]!]! >= 0;
  }

  private bookSteps(salt: number, mostGrants: number): void {
    const { demands, forest, headroom } = this.tables;
    const { division } = this.visit;
    if (!forest.exists(0)) return;

    while (this.searching > 0 && this.laterPieces < mostGrants && this.lists.isAnyWanted()) {
      if (this.stage === 1 && !headroom.requiredAny) return;

      const client = this.first.find((salt + division.steps) | 0);
      if (client === NO_CLIENT) return;

      const search = this.searchOf(client);
      search.isOver = !this.takesStep(search) || !this.wantsMore(client);
      if (search.isOver && demands.isDivisible(client)) this.searching--;
    }
  }

  private searchOf(client: number): Search {
    const begun = this.searches[client];
    if (begun) return begun;

    const search = {
      client,
      request: 0,
      family: NO_FAMILY,
      seeksFreePorts: false,
      untouchedAt: 0,
      anyAt: 0,
      pieces: 0,
      last: null,
      isOver: false,
    };
    this.searches[client] = search;
    this.searchers.push(client);
    return search;
  }

  private wantsMore(client: number): boolean {
    const { demands } = this.tables;
    return !demands.states(client) || demands.of(client).some(({ wanted, portion }) => wanted > portion);
  }

  /** Books the client's next step; false if there is none. */
  private takesStep(search: Search): boolean {
    const { demands, roles } = this.tables;
    const { client } = search;
    const role = roles.clientRole[client]!;
    if (this.stage === 1 && !(roles.hasGuarantees[role] === 1 && roles.isUnmet(role))) return false;

    this.vainTries = 0;
    this.reach.isEverywhere = true;
    if (!demands.isDivisible(client)) return this.takesAgent(search);

    for (const requests = demands.of(client); search.request < requests.length; search.request++) {
      const request = requests[search.request]!;
      if (request.wanted > request.portion && this.placesTask(search, request)) return true;
      search.family = NO_FAMILY;
    }
    return false;
  }

  /** A gang, or a client without stated demand, takes what a visit would give it on the next agent. */
  private takesAgent(search: Search): boolean {
    while (search.pieces < this.tables.ready.grantsLeft(search.client) && this.mayReachAny()) {
      const agent = this.lists.at(ALL_FAMILIES, search.anyAt++);
      if (agent === NO_AGENT) return false;
      if (this.stepsOn(search, null, agent)) return true;
    }
    return false;
  }

  /** A request with ports first tries the agents whose ports it can have in this cycle, and then all. */
  private placesTask(search: Search, request: EngineRequest): boolean {
    if (search.family === NO_FAMILY) search.seeksFreePorts = this.needsPorts(request);
    if (this.placesInTurn(search, request)) return true;
    if (!search.seeksFreePorts) return false;

    search.seeksFreePorts = false;
    return this.placesInTurn(search, request);
  }

  private placesInTurn(search: Search, request: EngineRequest): boolean {
    if (search.family === NO_FAMILY) this.enterNextFamily(search, request);

    while (search.family !== NO_FAMILY && this.mayReachAny()) {
      const { family } = search;
      if (family < 0 ? this.placesInList(search, request, false) : this.placesInFamily(search, request)) return true;
      this.enterNextFamily(search, request);
    }
    return false;
  }

  /** A request tries the reservations of its role, and then the families; after a decline, all agents instead. */
  private enterNextFamily(search: Search, request: EngineRequest): void {
    const { agents, demands } = this.tables;
    const { client, family } = search;
    search.untouchedAt = 0;
    search.anyAt = 0;

    if (family === NO_FAMILY && this.mayHaveReservations(client)) search.family = RESERVED_AGENTS;
    else if (family === ALL_FAMILIES) search.family = NO_FAMILY;
    else if (demands.declined.has(client)) search.family = ALL_FAMILIES;
    else search.family = agents.families.next(request, Math.max(family, NO_FAMILY));
  }

  /** Whether the request needs ports, or another resource that is offered whole. */
  private needsPorts({ entries }: EngineRequest): boolean {
    for (const { kind } of entries) if (this.tables.agents.isNonScalar[kind] === 1) return true;
    return false;
  }

  private mayHaveReservations(client: number): boolean {
    const { roles, values } = this.tables;
    for (let role = roles.clientRole[client]!; role >= 0; role = roles.parentRole[role]!) {
      if (values.descriptors.reservedRoles.has(role)) return true;
    }
    return false;
  }

  /** Whether the agent has a resource left that the request needs, and that is reserved for the client's role. */
  private hasReservation(client: number, request: EngineRequest, agent: number): boolean {
    const { agents, roles } = this.tables;
    return agents.lots(agent).some(({ amount, flags, kind, role }) => {
      const isNeeded = amount > 0 && (flags & NOT_FOR_TASKS) === 0 && needOf(request, kind) > 0;
      return isNeeded && role >= 0 && roles.mayUse(roles.clientRole[client]!, role);
    });
  }

  private placesInFamily(search: Search, request: EngineRequest): boolean {
    const { families } = this.tables.agents;
    const { family } = search;
    const ratio = families.ratioOf(request);
    const familyRatio = families.list[family]!.ratio;
    const side = ratio < familyRatio ? Side.LOWER : ratio > familyRatio ? Side.HIGHER : 0;
    const sides = this.fillsAgent(request, WIDE) ? Side.BOTH : this.sides[family]! | side;
    if (!this.placesInList(search, request, sides === Side.BOTH)) return false;

    this.sides[family] = sides;
    return true;
  }

  /** Whether so many tasks of the request need more cpus, or more memory, than an average agent has. */
  private fillsAgent(request: EngineRequest, tasks: number): boolean {
    const { agents, forest } = this.tables;
    const exceeds = (kind: number): boolean => tasks * needOf(request, kind) * agents.all.size > forest.totals[kind]!;
    return exceeds(agents.families.cpusKind) || exceeds(agents.families.memKind);
  }

  /**
   * Each client on an agent costs an offer. So a client stays on its agent, and then prefers one without steps, if it can
   * fill that. But complementary tasks fill an agent only together, and wide ones need unused agents; so their families
   * share agents.
   */
  private placesInList(search: Search, request: EngineRequest, isShared: boolean): boolean {
    const { agents } = this.tables;
    const { family, last } = search;
    const isLastListed = last !== null && (family < 0 || agents.families.of(last.agent) === family);
    if (isLastListed && this.stepsOn(search, request, last.agent)) return true;

    const prefersUntouched = !isShared && this.fillsAgent(request, request.wanted - request.portion);
    while (prefersUntouched && this.mayReachAny()) {
      const agent = this.lists.at(family, search.untouchedAt++);
      if (agent === NO_AGENT) break;
      if (!agents.isInDryRun(agent) && this.stepsOn(search, request, agent)) return true;
    }

    while (this.mayReachAny()) {
      const agent = this.lists.at(family, search.anyAt++);
      if (agent === NO_AGENT) return false;
      if (this.stepsOn(search, request, agent)) return true;
    }
    return false;
  }

  private mayReachAny(): boolean {
    return this.reach.isEverywhere || this.reach.agents.size > 0;
  }

  /**
   * Books tasks of the request on the agent in the dry run, and returns whether any fit. The request is null for a
   * gang and for a client without stated demand, which take what a visit of the agent would give them.
   */
  private stepsOn(search: Search, request: EngineRequest | null, agent: number): boolean {
    const { agents, ready } = this.tables;
    const { client, last } = search;
    if (request !== null && !agents.hasRoomFor(agent, request)) return false;
    if (!this.reach.has(agent) || !this.visit.isWanted(agent)) return false;
    if (search.seeksFreePorts && (this.portOwners.get(agent) ?? client) !== client) return false;
    if (search.family === RESERVED_AGENTS && !this.hasReservation(client, request!, agent)) return false;

    const piece = last?.agent === agent ? last : this.leftPieces.get(client * AGENTS + agent);
    const mayStart = piece !== undefined || search.pieces < ready.grantsLeft(client);
    if (!mayStart || !this.visit.booksStep(agent, client, request, piece === undefined)) {
      this.noteVainTry(client);
      return false;
    }

    if (last !== null && piece !== last) this.leftPieces.set(client * AGENTS + last.agent, last);
    search.last = piece ?? this.startPiece(search, agent);
    if (search.seeksFreePorts) this.portOwners.set(agent, client);
    this.lists.noteStep(agent);
    if (request !== null) search.last.tasks[search.request]! += this.visit.taskCut.tasks[search.request]!;
    return true;
  }

  private startPiece(search: Search, agent: number): Piece {
    const { client } = search;
    const piece = { client, agent, tasks: this.tables.demands.of(client).map(() => 0) };
    if (search.pieces > 0) this.laterPieces++;
    search.pieces++;
    this.pieces.push(piece);
    return piece;
  }

  private noteVainTry(client: number): void {
    if (++this.vainTries !== VAIN_TRIES || !this.options.incremental) return;

    this.reach.clear();
    this.reach.addClient(client, this.stage);
    if (!this.hasNarrowed) this.candidates.narrow();
    this.hasNarrowed = true;
  }

  private grantPieces(mostGrants: number): void {
    const { agents, demands, grants } = this.tables;
    const end = grants.count + mostGrants;
    for (const { client, agent, tasks } of this.pieces) {
      if (grants.count >= end) return;

      const requests = demands.of(client);
      for (let r = 0; r < requests.length; r++) requests[r]!.portion = tasks[r]!;
      const wanted = demands.wantedBy(client);
      this.visit.grantPortions(agent, client);
      for (const request of requests) request.portion = 0;

      const booked = tasks.reduce((sum, count) => sum + count, 0);
      const isShort = wanted - demands.wantedBy(client) < booked;
      if (isShort && !demands.declined.has(client)) this.kept.add(agent);

      // The rest of a closed agent may now suit a client that has declined the whole.
      agents.openAgent(agent);
    }
  }
}
