/**
 * Roles with their quota, clients (a framework in a role) with their capabilities, and minimum allocatable sets. Twin
 * of native/core/role_table.
 *
 * Quota belongs to top-level roles; `consumed` of a top-level role counts its whole subtree: reservations plus
 * unreserved non-revocable amounts offered or allocated. A node belongs to at most one role and to at most one client:
 * `roleOfNode` is the inverse of `roleNode`, `clientOfNode` of `clientNode`. Assigning a node again, or removing it
 * (`dropNode`), clears the previous owner.
 */
import { grown } from './grown.js';

/** A minimum for offers, as a list of alternatives. An offer must reach every amount of at least one alternative. */
export type Minimum = readonly (readonly { kind: number; amount: number }[])[];

export class RoleTable {
  readonly kinds: number;
  /** The role's leaf in the tree of roles; -1 if it has none. */
  roleNode = new Int32Array(0);
  frameworkRoot = new Int32Array(0);
  parentRole = new Int32Array(0);
  topRole = new Int32Array(0);
  treeSalt = new Float64Array(0);
  known = new Uint8Array(0);
  hasGuarantees = new Uint8Array(0);
  hasLimits = new Uint8Array(0);
  guarantees = new Float64Array(0);
  limits = new Float64Array(0);
  consumed = new Float64Array(0);
  private roleOfNode = new Int32Array(0);
  /** The roles that have guarantees, in no particular order. */
  readonly guaranteed: number[] = [];
  limitedCount = 0;
  /** Top-level roles for which `relax` was called since `forgetRelaxed`. */
  readonly relaxed: number[] = [];
  private isRelaxed = new Uint8Array(0);

  private clientKnown = new Uint8Array(0);
  /** The client's leaf in the framework tree of its role; -1 after the leaf's removal. */
  clientNode = new Int32Array(0);
  clientRole = new Int32Array(0);
  clientLacks = new Uint8Array(0);
  clientCan = new Uint8Array(0);
  clientMinimum = new Int32Array(0);
  clientConstraint = new Int32Array(0);
  /** The grant limit: how many more grants the client may get; -1 means no limit. */
  clientRoom = new Int32Array(0);
  /** How many grants the client may get beyond its grant limit, in cycles that allow overdrafts. */
  clientOverdraft = new Int32Array(0);
  /** Number of clients with a limit on grants. */
  boundedCount = 0;
  /** Set when the clients below a node, or their constraints, may have changed. `EligibleNodes` clears it. */
  areClientsChanged = false;
  private clientOfNode = new Int32Array(0);
  readonly minimums: Minimum[] = [];

  constructor(kinds: number) {
    this.kinds = kinds;
  }

  private reserveRole(role: number): void {
    if (role < this.known.length) return;
    const old = this.known.length;
    const size = Math.max(16, old * 2, role + 1);
    this.roleNode = grown(Int32Array, this.roleNode, size);
    this.roleNode.fill(-1, old);
    this.frameworkRoot = grown(Int32Array, this.frameworkRoot, size);
    this.parentRole = grown(Int32Array, this.parentRole, size);
    this.topRole = grown(Int32Array, this.topRole, size);
    this.treeSalt = grown(Float64Array, this.treeSalt, size);
    this.known = grown(Uint8Array, this.known, size);
    this.hasGuarantees = grown(Uint8Array, this.hasGuarantees, size);
    this.hasLimits = grown(Uint8Array, this.hasLimits, size);
    this.isRelaxed = grown(Uint8Array, this.isRelaxed, size);
    this.guarantees = grown(Float64Array, this.guarantees, size * this.kinds);
    this.limits = grown(Float64Array, this.limits, size * this.kinds);
    this.consumed = grown(Float64Array, this.consumed, size * this.kinds);
  }

  roleExists(role: number): boolean {
    return role >= 0 && role < this.known.length && this.known[role] === 1;
  }

  /** All role ids are below the capacity. */
  get capacity(): number {
    return this.known.length;
  }

  clientExists(client: number): boolean {
    return client >= 0 && client < this.clientNode.length && this.clientKnown[client] === 1;
  }

  /** All client ids are below this capacity. */
  get clientCapacity(): number {
    return this.clientNode.length;
  }

  /** The role that owns a leaf of the tree of roles, or -1. */
  roleAt(node: number): number {
    return node < this.roleOfNode.length ? this.roleOfNode[node]! : -1;
  }

  /** The client that owns a leaf, or -1. */
  clientAt(node: number): number {
    return node < this.clientOfNode.length ? this.clientOfNode[node]! : -1;
  }

  /** Assigns a node (-1 for none) to a role. A role that had the node before loses it. */
  private bindRole(role: number, node: number): void {
    const old = this.roleNode[role]!;
    if (old >= 0) this.roleOfNode[old] = -1;
    const other = node < 0 ? -1 : this.roleAt(node);
    if (other >= 0) this.roleNode[other] = -1;
    this.roleNode[role] = node;
    if (node < 0) return;
    this.roleOfNode = withRoom(this.roleOfNode, node);
    this.roleOfNode[node] = role;
  }

  private bindClient(client: number, node: number): void {
    const old = this.clientNode[client]!;
    if (old >= 0) this.clientOfNode[old] = -1;
    const other = node < 0 ? -1 : this.clientAt(node);
    if (other >= 0) this.clientNode[other] = -1;
    this.clientNode[client] = node;
    if (node < 0) return;
    this.clientOfNode = withRoom(this.clientOfNode, node);
    this.clientOfNode[node] = client;
  }

  /** Clears the owner of a removed node. */
  dropNode(node: number): void {
    const role = this.roleAt(node);
    if (role >= 0) this.bindRole(role, -1);
    const client = this.clientAt(node);
    if (client >= 0) this.bindClient(client, -1);
  }

  setRole(role: number, roleNode: number, frameworkRoot: number, parentRole: number, treeSalt: number): void {
    this.areClientsChanged = true;
    this.reserveRole(role);
    if (this.known[role] === 0) {
      this.known[role] = 1;
      this.hasGuarantees[role] = 0;
      this.hasLimits[role] = 0;
      const from = role * this.kinds;
      this.guarantees.fill(0, from, from + this.kinds);
      this.limits.fill(Infinity, from, from + this.kinds);
      this.consumed.fill(0, from, from + this.kinds);
    }
    this.bindRole(role, roleNode);
    this.frameworkRoot[role] = frameworkRoot;
    this.parentRole[role] = parentRole;
    this.topRole[role] = parentRole < 0 ? role : this.topRole[parentRole]!;
    this.treeSalt[role] = treeSalt;
  }

  /**
   * Adds `kinds` amounts, from the index `at` on, to the consumption of the role's top-level role. Returns whether the
   * top-level role has a quota.
   */
  consume(role: number, vector: Float64Array, at: number): boolean {
    const top = this.topRole[role]!;
    const hasQuota = this.hasLimits[top] === 1 || this.hasGuarantees[top] === 1;
    for (let k = 0, i = top * this.kinds; k < this.kinds; k++, i++) {
      const amount = vector[at + k]!;
      this.consumed[i]! += amount;
      if (amount < 0 && hasQuota) this.relax(role);
    }
    return hasQuota;
  }

  /** Records that the clients below the role's top-level role may accept more than in the last cycle. */
  relax(role: number): void {
    const top = this.topRole[role]!;
    if (this.isRelaxed[top] === 0) this.relaxed.push(top);
    this.isRelaxed[top] = 1;
  }

  forgetRelaxed(): void {
    while (this.relaxed.length > 0) this.isRelaxed[this.relaxed.pop()!] = 0;
  }

  private dropQuota(role: number): void {
    if (this.hasGuarantees[role] === 1) this.guaranteed.splice(this.guaranteed.indexOf(role), 1);
    if (this.hasLimits[role] === 1) this.limitedCount--;
    this.hasGuarantees[role] = 0;
    this.hasLimits[role] = 0;
  }

  /** Sets the role's quota. From the index `at` on, `vector` has `kinds` guarantees, then `kinds` limits. */
  setQuota(role: number, vector: Float64Array, at: number): void {
    this.dropQuota(role);
    const { kinds } = this;
    for (let k = 0, i = role * kinds; k < kinds; k++, i++) {
      this.guarantees[i] = vector[at + k]!;
      this.limits[i] = vector[at + kinds + k]!;
      if (this.guarantees[i]! > 0) this.hasGuarantees[role] = 1;
      if (this.limits[i]! !== Infinity) this.hasLimits[role] = 1;
    }
    if (this.hasGuarantees[role] === 1) this.guaranteed.push(role);
    if (this.hasLimits[role] === 1) this.limitedCount++;
  }

  setClient(
    client: number,
    node: number,
    role: number,
    lacks: number,
    can: number,
    minimum: number,
    constraint: number,
  ): void {
    const old = this.clientNode.length;
    if (client >= old) {
      const size = Math.max(32, old * 2, client + 1);
      this.clientNode = grown(Int32Array, this.clientNode, size);
      this.clientNode.fill(-1, old);
      this.clientKnown = grown(Uint8Array, this.clientKnown, size);
      this.clientRole = grown(Int32Array, this.clientRole, size);
      this.clientLacks = grown(Uint8Array, this.clientLacks, size);
      this.clientCan = grown(Uint8Array, this.clientCan, size);
      this.clientMinimum = grown(Int32Array, this.clientMinimum, size);
      this.clientConstraint = grown(Int32Array, this.clientConstraint, size);
      this.clientRoom = grown(Int32Array, this.clientRoom, size);
      this.clientRoom.fill(-1, old);
      this.clientOverdraft = grown(Int32Array, this.clientOverdraft, size);
    }
    this.clientKnown[client] = 1;
    this.bindClient(client, node);
    this.clientRole[client] = role;
    this.clientLacks[client] = lacks;
    this.clientCan[client] = can;
    this.clientMinimum[client] = minimum;
    this.clientConstraint[client] = constraint;
    this.areClientsChanged = true;
  }

  setRoom(client: number, room: number): void {
    this.boundedCount += (room < 0 ? 0 : 1) - (this.clientRoom[client]! < 0 ? 0 : 1);
    this.clientRoom[client] = room;
  }

  /**
   * Counts a grant against the client's grant limit, or against its overdraft once the limit is reached.
   * REQUIRES: the client is ready.
   */
  useRoom(client: number): void {
    if (this.clientRoom[client]! > 0) this.clientRoom[client]!--;
    else if (this.clientRoom[client] === 0) this.clientOverdraft[client]!--;
  }

  removeClient(client: number): void {
    this.areClientsChanged = true;
    this.setRoom(client, -1);
    this.clientOverdraft[client] = 0;
    this.bindClient(client, -1);
    this.clientKnown[client] = 0;
  }

  /**
   * Whether `role` may use resources that are reserved for the role `reserved`: it must be that role or a descendant.
   */
  mayUse(role: number, reserved: number): boolean {
    for (let r = role; r >= 0; r = this.parentRole[r]!) if (r === reserved) return true;
    return false;
  }

  /** Whether an offer reaches a minimum. `sums` has the offer's total amount of each kind. */
  reachesMinimum(minimum: number, sums: Float64Array, at = 0): boolean {
    const alternatives = this.minimums[minimum]!;
    if (alternatives.length === 0) return true;
    for (const alternative of alternatives) {
      let reached = true;
      for (const entry of alternative) {
        if (sums[at + entry.kind]! < entry.amount) {
          reached = false;
          break;
        }
      }
      if (reached) return true;
    }
    return false;
  }

  /** Writes the sum of all unmet guarantees into `out`. Returns false if all guarantees are met. */
  requiredHeadroom(out: Float64Array): boolean {
    out.fill(0);
    let any = false;
    for (const role of this.guaranteed) {
      for (let k = 0, i = role * this.kinds; k < this.kinds; k++, i++) {
        const unmet = this.guarantees[i]! - this.consumed[i]!;
        if (unmet > 0) {
          out[k]! += unmet;
          any = true;
        }
      }
    }
    return any;
  }

  /** Whether a guarantee of the role is unmet. */
  isUnmet(role: number): boolean {
    for (let k = 0, i = role * this.kinds; k < this.kinds; k++, i++) {
      if (this.guarantees[i]! > this.consumed[i]!) return true;
    }
    return false;
  }
}

/** Extends a map from nodes to roles or clients, so that it has an entry for `node`. New entries are -1. */
function withRoom(map: Int32Array<ArrayBuffer>, node: number): Int32Array<ArrayBuffer> {
  return node < map.length ? map : grown(Int32Array, map, Math.max(16, node * 2)).fill(-1, map.length);
}
