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
export interface SpaceRequest {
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

/** A small storage reduces both budgets alike, so that one principal cannot take all of it. */
export function principalBudgetBytes(budget: JobBudget, space: RegistrySpace): number {
  return Math.floor((budget.principalBytes * totalBudgetBytes(budget, space)) / budget.totalBytes);
}

/** Why a submission does not fit. */
export interface Excess {
  readonly message: string;
  /** The removal of jobs of this size would make it fit; 0 if no removal would. */
  readonly bytes: number;
  /** Only the jobs of its own principal matter. */
  readonly isOwn: boolean;
}

/** Null if the submission fits. */
export function budgetExcess(budget: JobBudget, space: RegistrySpace, request: SpaceRequest): Excess | null {
  if (request.bytes > space.roomBytes) {
    const message = "the disk of the master's work directory is full; an operator must free space";
    return { message, bytes: 0, isOwn: false };
  }
  if (space.isFull) {
    const message = 'the storage of the registry is full; an operator must free space, see the log of the master';
    return { message, bytes: 0, isOwn: false };
  }

  const factor = request.addsJobs ? 1 : FOR_CHANGES;
  const totalBytes = totalBudgetBytes(budget, space);
  const check = (isOwn: boolean, usedBytes: number, requestedBytes: number, limitBytes: number): Excess | null => {
    const bytes = usedBytes + requestedBytes - factor * limitBytes;
    if (bytes <= 0) return null;

    const who = isOwn ? `the jobs of ${request.principal}` : 'jobs';
    const flag = isOwn ? '--jobs-max-size-per-principal' : '--jobs-max-size';
    const limit = totalBytes < budget.totalBytes ? "etcd's --quota-backend-bytes" : flag;
    const message =
      `${who} take ${printBytes(usedBytes)} of the registry, and this submission would exceed their budget of ` +
      `${printBytes(limitBytes)}; delete some, or ask an operator to raise ${limit}`;
    return { message, bytes: bytes > usedBytes ? 0 : bytes, isOwn };
  };

  const { principal, ownBytes } = request;
  const own =
    principal === null ? null : check(true, space.bytesOf(principal), ownBytes, principalBudgetBytes(budget, space));
  return own ?? check(false, space.usedBytes, request.bytes, totalBytes);
}
