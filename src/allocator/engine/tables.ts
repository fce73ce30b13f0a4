/** The tables that hold the state of an engine. Their twin is `EngineTables` in native/core/visit.h. */
import type { AgentSet } from './agent-set.js';
import type { AgentTable } from './agent-table.js';
import type { DemandTable } from './demand.js';
import type { GrantList } from './grants.js';
import type { HoldingTable } from './holdings.js';
import type { Ledger } from './ledger.js';
import type { Output } from './output.js';
import type { QuotaHeadroom } from './quota-headroom.js';
import type { ReadyClients } from './ready-clients.js';
import type { RefusalTable } from './refusals.js';
import type { RoleTable } from './role-table.js';
import type { SharedHolds } from './shared-holds.js';
import type { SorterForest } from './sorter-forest.js';
import type { ValueStore } from './values.js';

export interface EngineTables {
  readonly forest: SorterForest;
  readonly roles: RoleTable;
  readonly agents: AgentTable;
  readonly demands: DemandTable;
  readonly ready: ReadyClients;
  readonly refusals: RefusalTable;
  readonly values: ValueStore;
  readonly holdings: HoldingTable;
  readonly ledger: Ledger;
  readonly holds: SharedHolds;
  readonly headroom: QuotaHeadroom;
  readonly grants: GrantList;
  readonly output: Output;
  /** For each constraint, the agents that it excludes. */
  readonly excluded: AgentSet[];
}
