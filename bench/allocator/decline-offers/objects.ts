/** Contender `objects` of decline-offers: the same rounds with the allocator of bench/allocator/naive. */
import { addCluster, declineRounds } from '../../harness/declining.js';
import type { Benchmark } from '../../harness/problem.js';
import { ObjectAllocator } from '../naive/allocator.js';

export const objectsContender: Benchmark<{ agents: number; frameworks: number; rounds: number }> = (run, size) => {
  const allocator = new ObjectAllocator();
  declineRounds(run, allocator, addCluster(run, allocator, size), size.rounds);
  allocator.close();
};
