/** What a container may use, from its resources. */
import { MIB } from '../base/size.js';
import type { Resource } from '../protocol/messages/common.js';
import type { TaskInfo } from '../protocol/messages/task.js';
import type { ResourceLimits } from './cgroups/cgroup-files.js';

/** Docker's default. */
const LEAST_SHARED_MB = 64;

export function amountOf(resources: readonly Resource[], name: string): number {
  return resources.reduce((sum, resource) => sum + (resource.name === name ? (resource.scalar ?? 0) : 0), 0);
}

export function resourceLimits(resources: readonly Resource[], { cpus, mem }: TaskInfo['limits'] = {}): ResourceLimits {
  return {
    cpus: amountOf(resources, 'cpus'),
    memoryBytes: amountOf(resources, 'mem') * MIB,
    ...(cpus === undefined ? {} : { maxCpus: cpus, needsQuota: true }),
    ...(mem === undefined ? {} : { maxMemoryBytes: mem * MIB }),
  };
}

/** The size of /dev/shm, through which PyTorch's loaders pass whole batches. Its files count towards the memory limit. */
export function sharedMemoryMb(resources: readonly Resource[]): number {
  return Math.max(LEAST_SHARED_MB, Math.floor(amountOf(resources, 'mem')));
}
