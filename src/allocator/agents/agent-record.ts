/**
 * The record of one agent. It reads most fields from the agent columns and from the engine's ledger, and itself stores
 * only the state that few agents have.
 */
import type { Attribute } from '../../resources/attributes.js';
import type { Resources } from '../../resources/resources.js';
import type { Client, FaultDomain, Maintenance, Used } from '../model.js';
import type { EngineLedger } from '../program/ledger.js';

const NOTHING_USED: readonly Used[] = [];

/** The properties that the agents of a batch have in common. These agents share one profile object. */
export interface AgentProfile {
  readonly total: Resources;
  readonly attributes: readonly Attribute[];
  readonly capabilities: ReadonlySet<string> | 'all';
  readonly domain: FaultDomain | null;
  readonly active: boolean;
}

/** The part of `AgentColumns` that a record uses. */
interface RecordColumns {
  readonly ledger: EngineLedger;
  readonly ids: readonly string[];
  readonly hostnames: readonly string[];
  readonly ordinals: Float64Array;
  readonly profiles: AgentProfile[];
}

export class AgentRecord implements AgentProfile {
  readonly id: string;
  readonly ordinal: number;
  maintenance: Maintenance | null = null;
  /** The resources on this agent that are held by frameworks that have not been added yet. */
  unclaimed: readonly Used[] = NOTHING_USED;

  constructor(
    private readonly columns: RecordColumns,
    readonly index: number,
  ) {
    this.id = columns.ids[index]!;
    this.ordinal = columns.ordinals[index]!;
  }

  private get profile(): AgentProfile {
    return this.columns.profiles[this.index]!;
  }

  /** Changes fields of the agent's profile. The profile is copied first, because other agents may share it. */
  change(fields: Partial<AgentProfile>): void {
    this.columns.profiles[this.index] = { ...this.profile, ...fields };
  }

  get hostname(): string {
    return this.columns.hostnames[this.index]!;
  }

  get total(): Resources {
    return this.profile.total;
  }

  get attributes(): readonly Attribute[] {
    return this.profile.attributes;
  }

  get capabilities(): ReadonlySet<string> | 'all' {
    return this.profile.capabilities;
  }

  get domain(): FaultDomain | null {
    return this.profile.domain;
  }

  get active(): boolean {
    return this.profile.active;
  }

  get available(): Resources {
    return this.columns.ledger.freeOn(this.index);
  }

  get overcommitted(): boolean {
    return this.columns.ledger.isOvercommitted(this.index);
  }

  /** The clients that hold resources here; `holdings[i]` belongs to `holders[i]`. */
  get holders(): readonly Client[] {
    return this.columns.ledger.holdingsOn(this.index).holders;
  }

  get holdings(): readonly Resources[] {
    return this.columns.ledger.holdingsOn(this.index).holdings;
  }

  /** Returns the resources that a client holds on this agent, which may be none. */
  heldBy(client: Client): Resources {
    return this.columns.ledger.holding(client.index, this.index);
  }
}
