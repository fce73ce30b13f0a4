/** Disjoint groups of small integers; a move takes constant time. Twin of native/core/groups. */
import { grown } from './grown.js';

export const NO_GROUP = -1;

/** One empty list, shared by all groups that never had a member. */
const UNUSED: number[] = [];

export class Groups {
  private readonly lists: number[][] = [];
  /** For each item: its group, and its index in that group's list. */
  private group = new Int32Array(0);
  private place = new Int32Array(0);

  groupOf(item: number): number {
    return item < this.group.length ? this.group[item]! : NO_GROUP;
  }

  /** The members of a group, in no particular order. The list is valid until the next change. */
  members(group: number): readonly number[] {
    return group < this.lists.length ? this.lists[group]! : UNUSED;
  }

  /** Moves an item to a group, or to `NO_GROUP`. Returns false if it is there already. */
  move(item: number, group: number): boolean {
    const old = this.groupOf(item);
    if (old === group) return false;

    if (old !== NO_GROUP) this.takeOut(item, this.lists[old]!);
    if (group !== NO_GROUP) this.append(item, group);
    this.group[item] = group;
    return true;
  }

  clear(group: number): void {
    while (this.members(group).length > 0) this.group[this.lists[group]!.pop()!] = NO_GROUP;
  }

  private takeOut(item: number, list: number[]): void {
    const last = list.pop()!;
    if (last === item) return;

    list[this.place[item]!] = last;
    this.place[last] = this.place[item]!;
  }

  private append(item: number, group: number): void {
    const { lists } = this;
    if (item >= this.group.length) {
      const size = Math.max(16, 2 * item);
      this.group = grown(Int32Array, this.group, size).fill(NO_GROUP, this.group.length);
      this.place = grown(Int32Array, this.place, size);
    }
    while (lists.length <= group) lists.push(UNUSED);

    this.place[item] = lists[group]!.length;
    if (lists[group] === UNUSED) lists[group] = [item];
    else lists[group]!.push(item);
  }
}
