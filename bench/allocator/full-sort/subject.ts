/** The sorter interface of the contenders, and mete's fair sorter behind it. */
import { DRFSorter } from '../../../src/allocator/roles/sorter.js';
import type { Quantities } from '../../../src/resources/quantities.js';
import type { Resources } from '../../../src/resources/resources.js';
import { engineFactory } from '../../harness/contenders.js';
import type { ContenderName } from '../../harness/problem.js';

export interface SortingSubject {
  add(client: string): void;
  activate(client: string): void;
  addAgent(agentId: string, total: Quantities): void;
  allocated(client: string, agentId: string, resources: Resources): void;
  unallocated(client: string, agentId: string, resources: Resources): void;
  sort(): string[];
  /** The order as numbers, if supported. */
  sortNodes?(): Int32Array;
  removeAgent(agentId: string): void;
  remove(client: string): void;
  /** Applies pending changes, so that only sorting is timed. */
  settle(): void;
  close(): void;
}

class SettlingSorter extends DRFSorter implements SortingSubject {
  settle(): void {
    this.allocationQuantities(null);
  }
}

export function engineSorter(contender: ContenderName): SortingSubject {
  return new SettlingSorter({ engine: engineFactory(contender) });
}
