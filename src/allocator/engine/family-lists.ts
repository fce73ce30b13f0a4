/**
 * The candidates of a stage by family, each list in the order of the stage. Twin of native/core/family_lists.
 *
 * The lists grow on demand, so a matching that ends early reads few agents.
 */
import type { AgentTable } from './agent-table.js';
import type { VisitOrder } from './visit-order.js';

/** The part of a visit used here. */
interface Visit {
  isWanted(agent: number): boolean;
}

/** In place of a family: the candidates of all families, and those that may have reservations. */
export const ALL_FAMILIES = -2;
export const RESERVED_AGENTS = -3;

export const NO_AGENT = -1;

/** Renewing the bounds of the families reads all agents. It pays if at least one in so many was listed. */
const WORTH_RENEWING = 64;

export class FamilyLists {
  private readonly all: number[] = [];
  private readonly reserved: number[] = [];
  private readonly byFamily: number[][] = [];
  /** The number of listed agents on which a task may still fit. */
  private wanted = 0;
  private isComplete = false;

  constructor(
    private readonly agents: AgentTable,
    private readonly order: VisitOrder,
    private readonly visit: Visit,
  ) {}

  /** REQUIRES: the order has returned `first`, and no other agent. */
  begin(first: number): void {
    while (this.byFamily.length < this.agents.families.list.length) this.byFamily.push([]);
    this.wanted = 0;
    this.isComplete = false;
    this.add(first);
  }

  /** The agent at a position of a family's list; `NO_AGENT` after the last one. */
  at(family: number, position: number): number {
    const list = family >= 0 ? this.byFamily[family]! : family === ALL_FAMILIES ? this.all : this.reserved;
    while (position >= list.length) if (!this.extend()) return NO_AGENT;
    return list[position]!;
  }

  /** Call it after a step on an agent that was wanted. */
  noteStep(agent: number): void {
    if (!this.visit.isWanted(agent)) this.wanted--;
  }

  /** False if no task fits on any candidate. */
  isAnyWanted(): boolean {
    while (this.wanted === 0) if (!this.extend()) return false;
    return true;
  }

  /** Empties the lists. If a search has read them to the end, the next one should know which families are full. */
  end(): void {
    const { agents, all } = this;
    if (this.isComplete && all.length * WORTH_RENEWING > agents.all.size) agents.renewFamilyBounds();

    // Setting the lengths would release the storage of the lists.
    while (all.length > 0) this.byFamily[agents.families.of(all.pop()!)]!.pop();
    while (this.reserved.length > 0) this.reserved.pop();
  }

  private extend(): boolean {
    const agent = this.isComplete ? NO_AGENT : this.order.next();
    this.isComplete = agent < 0;
    if (agent >= 0) this.add(agent);
    return agent >= 0;
  }

  private add(agent: number): void {
    if (!this.visit.isWanted(agent)) return;

    this.all.push(agent);
    this.byFamily[this.agents.families.of(agent)]!.push(agent);
    if (!this.agents.isUniform(agent)) this.reserved.push(agent);
    this.wanted++;
  }
}
