/**
 * Wraps the engine's ledger, which records the free, held and filtered resources of agents, in terms of `Resources`.
 * Agents and clients are given by number. Changes are buffered, and each query flushes them.
 *
 * Every change of the ledger passes through here, or is reported with `noteChange` or `noteGrant`. So an agent's free
 * resources and holdings can be cached until that agent changes.
 */
import { MeteError } from '../../base/errors.js';
import { Resources } from '../../resources/resources.js';
import { grown } from '../engine/grown.js';
import { UNCLAIMED } from '../engine/holdings.js';
import { Op, ReleaseVerdict } from '../engine/opcodes.js';
import type { Client } from '../model.js';
import type { ClientColumns } from '../roles/client-columns.js';
import type { EngineProgram } from './program.js';
import { type ValueCodec, valueEnd } from './value-codec.js';

/** The clients that hold resources on an agent, oldest first; `holdings[i]` belongs to `holders[i]`. */
export interface AgentHoldings {
  readonly holders: readonly Client[];
  readonly holdings: readonly Resources[];
}

export interface AgentResources {
  readonly agent: number;
  readonly resources: Resources;
}

const NO_HOLDINGS: AgentHoldings = { holders: [], holdings: [] };

/** Flags for what is cached about an agent. Any change of the agent clears them. */
const Known = { FREE: 1, OVERCOMMITTED: 2, UNCHANGED_SINCE_GRANT: 4, HOLDINGS: 8 } as const;

export class EngineLedger {
  private known = new Uint8Array(0);
  private readonly free: Resources[] = [];
  private readonly held: AgentHoldings[] = [];

  constructor(
    readonly program: EngineProgram,
    readonly codec: ValueCodec,
    private readonly clients: ClientColumns,
  ) {}

  /** Invalidates the cache for an agent. Call it when `Op.RELEASE` changes the agent, or when it is removed. */
  noteChange(agent: number): void {
    if (agent < this.known.length) this.known[agent] = 0;
  }

  /** Invalidates the cache for an agent, and marks it as just granted. Call it for each grant of a cycle. */
  noteGrant(agent: number): void {
    this.reserve(agent);
    this.known[agent] = Known.UNCHANGED_SINCE_GRANT;
  }

  /** As `noteChange`, for the return of an open row. The other offers on the agent stay open. */
  noteAnswer(agent: number): void {
    this.known[agent]! &= Known.UNCHANGED_SINCE_GRANT;
  }

  isUnchangedSinceGrant(agent: number): boolean {
    return agent < this.known.length && (this.known[agent]! & Known.UNCHANGED_SINCE_GRANT) !== 0;
  }

  setTotals(agents: readonly number[], total: Resources): void {
    this.program.setAgentTotals(this.pack(total), agents);
    for (let at = 0; at < agents.length; at++) this.noteChange(agents[at]!);
  }

  /** Gives resources to a client, and adds `grants` to its count of grants in the sorters. */
  hold(client: number, agent: number, resources: Resources, grants: number): void {
    this.program.addHolding(client, agent, grants, this.pack(resources), resources);
    this.noteChange(agent);
  }

  /** Replaces the resources on an agent that are held by frameworks that have not been added yet. */
  setUnclaimed(agent: number, holdings: readonly { readonly resources: Resources }[]): void {
    this.program.dropUnclaimed(agent);
    for (const { resources } of holdings) this.program.addUnclaimed(agent, this.pack(resources));
    this.noteChange(agent);
  }

  /** Replaces the resources that cycles must not offer on an agent. They stay free. */
  withhold(agent: number, resources: Resources): void {
    this.program.withhold(agent, this.pack(resources));
  }

  /** REQUIRES: the client holds the resources, and nothing is staged. */
  release(client: number, agent: number, resources: Resources): void {
    const { program } = this;
    program.stageValue(this.pack(resources), 0);
    program.stageReturn(client, agent, 0, false);
    if (program.release(false)[0] !== ReleaseVerdict.VALID) throw bug(resources, 'its client does not hold it');
    this.noteChange(agent);
  }

  /** Releases all that a client holds, and returns the numbers of the affected agents. */
  releaseClient(client: number): number[] {
    const output = this.program.ask(Op.RELEASE_CLIENT, client);
    const agents = Array.from(output.subarray(1, 1 + output[0]!));
    for (const agent of agents) this.noteChange(agent);
    return agents;
  }

  /** The agent's total minus all holdings. Shared lots are free while they are held. */
  freeOn(agent: number): Resources {
    this.readFree(agent);
    return this.free[agent]!;
  }

  /** Whether more is held on the agent than its total contains. Released resources may then not become free. */
  isOvercommitted(agent: number): boolean {
    return (this.readFree(agent) & Known.OVERCOMMITTED) !== 0;
  }

  holding(client: number, agent: number): Resources {
    return this.codec.unpack(this.program.ask(Op.READ_HOLDING, client, agent), 0);
  }

  holdingsOn(agent: number): AgentHoldings {
    this.reserve(agent);
    if ((this.known[agent]! & Known.HOLDINGS) !== 0) return this.held[agent]!;

    const output = this.program.ask(Op.READ_HOLDINGS, agent);
    const holders: Client[] = [];
    const holdings: Resources[] = [];
    for (let left = output[0]!, at = 1; left > 0; left--, at = valueEnd(output, at + 1)) {
      if (output[at] === UNCLAIMED) continue;
      holders.push(this.clients.records[output[at]!]!);
      holdings.push(this.codec.unpack(output, at + 1));
    }

    while (this.held.length <= agent) this.held.push(NO_HOLDINGS);
    this.held[agent] = holders.length === 0 ? NO_HOLDINGS : { holders, holdings };
    this.known[agent]! |= Known.HOLDINGS;
    return this.held[agent];
  }

  /** The holdings of a client, in the order of the agents' numbers. */
  holdingsOf(client: number): AgentResources[] {
    const output = this.program.ask(Op.READ_CLIENT, client);
    const holdings: AgentResources[] = [];
    for (let left = output[0]!, at = 1; left > 0; left--, at = valueEnd(output, at + 1)) {
      holdings.push({ agent: output[at]!, resources: this.codec.unpack(output, at + 1) });
    }
    return holdings;
  }

  holdsAnything(client: number): boolean {
    return this.program.ask(Op.COUNT_HOLDINGS, client)[0]! > 0;
  }

  /** Adds a filter, and returns the number of its refusal. */
  addFilter(client: number, agent: number, resources: Resources): number {
    return this.program.addFilter(client, agent, this.pack(resources))[0]!;
  }

  /** The refusals on an agent that contain these resources. */
  refusalsOn(agent: number, resources: Resources): Set<number> {
    const refusals = new Set<number>();
    const value = this.codec.pack(resources);
    if (value === null) return refusals;

    const output = this.program.findRefusals(agent, value);
    for (let at = 0; output[at]! >= 0; at++) refusals.add(output[at]!);
    return refusals;
  }

  /** Whether one of the client's filters covers all that is free on the agent. */
  refusesFree(client: number, agent: number): boolean {
    return this.program.ask(Op.REFUSES_FREE, client, agent)[0] === 1;
  }

  refusal(refusal: number): AgentResources {
    const output = this.program.ask(Op.READ_REFUSAL, refusal);
    return { agent: output[0]!, resources: this.codec.unpack(output, 1) };
  }

  /** Reads the agent's free resources from the engine unless they are cached. Returns the agent's `Known` flags. */
  private readFree(agent: number): number {
    this.reserve(agent);
    if ((this.known[agent]! & Known.FREE) !== 0) return this.known[agent]!;

    const output = this.program.ask(Op.READ_FREE, agent);
    while (this.free.length <= agent) this.free.push(Resources.EMPTY);
    this.free[agent] = this.codec.unpack(output, 1);
    this.known[agent]! |= output[0] === 1 ? Known.FREE | Known.OVERCOMMITTED : Known.FREE;
    return this.known[agent]!;
  }

  private reserve(agent: number): void {
    if (agent >= this.known.length) this.known = grown(Uint8Array, this.known, 2 * agent + 64);
  }

  /** REQUIRES: `ensureKinds` has given numbers to the names. */
  private pack(resources: Resources): Float64Array {
    const value = this.codec.pack(resources);
    if (value === null) throw bug(resources, 'the engine does not know one of its names');
    return value;
  }
}

function bug(resources: Resources, reason: string): MeteError {
  return new MeteError('INTERNAL', {
    field: 'resources',
    value: resources.toString(),
    reason,
    hint: 'report this bug',
  });
}
