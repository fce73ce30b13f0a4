/** Contender `objects` of full-sort: the flat sorter of bench/allocator/naive. */
import { ObjectSorter } from '../naive/drf-sorter.js';
import type { SortingSubject } from './subject.js';

class ObjectSubject extends ObjectSorter implements SortingSubject {
  settle(): void {
    return; // it has no pending changes
  }

  close(): void {
    return; // it has no resources besides memory
  }
}

export function objectSorter(): SortingSubject {
  return new ObjectSubject();
}
