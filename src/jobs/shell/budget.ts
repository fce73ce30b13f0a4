/** The budget of jobs: how much of the registry they may take, in all and for each principal. */
import { MIB, printBytes } from '../../base/size.js';
import type { RegistrySpace } from '../../platform/storage/registrar.js';
import type { JobSpec } from '../../protocol/messages/job.js';

export interface JobBudget {
  readonly totalBytes: number;
  readonly principalBytes: number;
}

/** The total fits a default etcd. */
export const DEFAULT_JOB_BUDGET: JobBudget = { totalBytes: 384 * MIB, principalBytes: 192 * MIB };

/** Existing jobs may be changed until the budget is exceeded by this factor, so that a fix can be shipped. */
const FOR_CHANGES = 1.1;

/** A submission, with those that are accepted but not stored yet. */
export interface Claim {
  readonly principal: string | null;
  readonly bytes: number;
  /** The part of `bytes` that is of this principal. */
  readonly ownBytes: number;
  readonly addsJobs: boolean;
}

/** An upper bound of what descriptions take: their environments and scripts may be stored already. */
export function bytesOfSpecs(specs: readonly JobSpec[]): number {
  return specs.reduce((sum, spec) => sum + Buffer.byteLength(JSON.stringify(spec)), 0);
}

/** The budget of all jobs in this storage. */
export function totalBudgetBytes({ totalBytes }: JobBudget, { capacityBytes }: RegistrySpace): number {
  return Math.min(totalBytes, capacityBytes);
}

/** Why a submission is refused; null if it fits. */
export function budgetRefusal(budget: JobBudget, space: RegistrySpace, claim: Claim): string | null {
  if (space.isFull)
    return 'the storage of the registry is full; an operator must free space, see the log of the master';

  const factor = claim.addsJobs ? 1 : FOR_CHANGES;
  const totalBytes = totalBudgetBytes(budget, space);
  const exceeds = (who: string, usedBytes: number, limitBytes: number, limit: string): string =>
    `${who} take ${printBytes(usedBytes)} of the registry, and this submission would exceed their budget of ` +
    `${printBytes(limitBytes)}; delete some (ended jobs count, too), or ask an operator to raise ${limit}`;

  // A small storage reduces both budgets alike, so that one principal cannot take all of it.
  const principalBytes = Math.floor((budget.principalBytes * totalBytes) / budget.totalBytes);
  const quota = totalBytes < budget.totalBytes ? "etcd's --quota-backend-bytes" : null;
  const ownBytes = space.bytesOf(claim.principal);
  if (claim.principal !== null && ownBytes + claim.ownBytes > factor * principalBytes) {
    return exceeds(
      `the jobs of ${claim.principal}`,
      ownBytes,
      principalBytes,
      quota ?? '--jobs-max-size-per-principal',
    );
  }
  if (space.usedBytes + claim.bytes <= factor * totalBytes) return null;
  return exceeds('jobs', space.usedBytes, totalBytes, quota ?? '--jobs-max-size');
}
