/** Asks the master why the tasks of a load test wait, as `mete why` does. */
import { setTimeout as delay } from 'node:timers/promises';
import type { ExplanationJson } from '../../protocol/master-responses.js';
import type { FrameworkPlan } from '../workloads/model/workload.js';

/** An explanation costs the master a pass over all agents. */
const MOST_ROLES = 10;
/** The timeout for `/why`, which can take seconds with quotas. The load test keeps submitting tasks until it ends. */
const TIMEOUT_MS = 2000;

/** The reason of the role whose last offer is oldest. Undefined if the master gives none in time; it never rejects. */
export async function readWaitReason(
  request: (path: string) => Promise<unknown>,
  frameworks: readonly Pick<FrameworkPlan, 'role'>[],
): Promise<string | undefined> {
  const roles = [...new Set(frameworks.map(({ role }) => role))].slice(0, MOST_ROLES);
  const late = delay(TIMEOUT_MS, [], { ref: false });
  // The test has its result also if the master is older, or denies the request.
  const results = await Promise.allSettled(
    roles.map((role) => Promise.race([request(`/why?${new URLSearchParams({ role }).toString()}`), late])),
  );
  return results
    .flatMap((result) => (result.status === 'fulfilled' ? (result.value as ExplanationJson) : []))
    .filter(({ reasons }) => !reasons.some(({ reason }) => reason === 'suppressed' || reason === 'not-subscribed'))
    .sort((a, b) => (a.last_offer_time ?? 0) - (b.last_offer_time ?? 0))[0]?.summary;
}
