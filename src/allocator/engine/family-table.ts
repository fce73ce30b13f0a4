/**
 * The families of an engine's agents, and which of them is nearest to a task. Twin of native/core/family_table. The
 * caller sorts the agents into families. Agents that are used later than others form families of a higher tier.
 */
import { compareFamilies, ratioOf, type TieredFamily } from '../agents/families.js';
import { type EngineRequest, needOf } from './request.js';
import { grown } from './grown.js';

export const NO_FAMILY = -1;

export class FamilyTable {
  list: readonly TieredFamily[] = [];
  cpusKind = 0;
  memKind = 0;
  private familyOfAgent = new Int32Array(0);
  /** For each family and kind, an upper bound of what one agent has free. */
  private mostFree = new Float64Array(0);

  constructor(private readonly kinds: number) {}

  set(list: readonly TieredFamily[], cpusKind: number, memKind: number): void {
    this.list = list;
    this.cpusKind = cpusKind;
    this.memKind = memKind;
    this.mostFree = new Float64Array(list.length * this.kinds).fill(Infinity);
  }

  assign(agent: number, family: number): void {
    if (agent >= this.familyOfAgent.length) this.familyOfAgent = grown(Int32Array, this.familyOfAgent, 2 * agent + 16);
    this.familyOfAgent[agent] = family;
    this.mostFree.fill(Infinity, family * this.kinds, (family + 1) * this.kinds);
  }

  /** An agent without a valid family is in the first one. REQUIRES: there is a family. */
  of(agent: number): number {
    const family = agent < this.familyOfAgent.length ? this.familyOfAgent[agent]! : 0;
    return family < this.list.length ? family : 0;
  }

  /** Call it when an agent gains resources. `free` has a column for each kind. */
  noteFree(agent: number, free: readonly Float64Array[]): void {
    const { kinds, mostFree } = this;
    for (let k = 0, at = this.of(agent) * kinds; k < kinds; k++, at++) {
      if (free[k]![agent]! > mostFree[at]!) mostFree[at] = free[k]![agent]!;
    }
  }

  /** Forgets the bounds. Call `noteFree` next, for all agents that have something. */
  forgetFree(): void {
    this.mostFree.fill(0);
  }

  /** False only if a task of the request fits on no agent of the family. */
  private mayFit(family: number, { entries }: EngineRequest): boolean {
    for (const { kind, amount } of entries) if (this.mostFree[family * this.kinds + kind]! < amount) return false;
    return true;
  }

  ratioOf(request: EngineRequest): number {
    return ratioOf({ cpus: needOf(request, this.cpusKind), mem: needOf(request, this.memKind) });
  }

  /**
   * The family that the request tries after `previous` (`NO_FAMILY`: first); `NO_FAMILY` after the last. Families in
   * which it cannot fit are left out.
   */
  next(request: EngineRequest, previous: number): number {
    const ratio = this.ratioOf(request);
    let next = NO_FAMILY;
    for (let family = 0; family < this.list.length; family++) {
      if (!this.mayFit(family, request)) continue;
      if (previous !== NO_FAMILY && !this.isBefore(previous, family, ratio)) continue;
      if (next === NO_FAMILY || this.isBefore(family, next, ratio)) next = family;
    }
    return next;
  }

  /** Families are tried by tier, then by distance, then by number. */
  private isBefore(one: number, other: number, ratio: number): boolean {
    const order = compareFamilies(this.list[one]!, this.list[other]!, ratio);
    return order === 0 ? one < other : order < 0;
  }
}
