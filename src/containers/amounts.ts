/** What a container may use, from its resources. */
import type { Resource } from '../protocol/messages/common.js';

/** Docker's default. */
const LEAST_SHARED_MB = 64;

export function amountOf(resources: readonly Resource[], name: string): number {
  return resources.reduce((sum, resource) => sum + (resource.name === name ? (resource.scalar ?? 0) : 0), 0);
}

/** The size of /dev/shm, through which PyTorch's loaders pass whole batches. Its files count towards the memory limit. */
export function sharedMemoryMb(resources: readonly Resource[]): number {
  return Math.max(LEAST_SHARED_MB, Math.floor(amountOf(resources, 'mem')));
}
