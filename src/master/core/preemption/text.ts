/** The texts that describe a preemption in statuses, logs and `mete why`. */
import type { WaitingRequest } from '../../../allocator/preemption/shortages.js';
import { workNameOf } from '../../../protocol/messages/command-framework.js';
import type { DemandRequestMessage } from '../../../protocol/messages/demand.js';
import { jobOfRequest } from '../../../base/request-id.js';
import type { Framework, Task } from '../state.js';
import { cutName, nameOf } from '../views/why/text.js';
import type { Cause, PreemptionState } from './model.js';

const UNITS = [
  ['hours', 3600],
  ['minutes', 60],
] as const;

/** Records the names that a framework has given its requests in a role, for use in preemption messages. */
export function noteNames(
  { names }: PreemptionState,
  framework: Framework,
  role: string,
  requests: readonly DemandRequestMessage[],
): void {
  const own = requests.map(({ name = '' }) => (name === '' ? undefined : cutName(name)));
  if (own.every((name) => name === undefined)) names.get(framework)?.delete(role);
  else names.set(framework, (names.get(framework) ?? new Map<string, typeof own>()).set(role, own));
}

/** The name to show for a waiting request: its job's name, or else the name that its framework has given it. */
export function nameOfRequest(
  { names }: PreemptionState,
  { framework, role }: Pick<Cause, 'framework' | 'role'>,
  { id, index, sinceMs }: WaitingRequest,
): string | undefined {
  return sinceMs === undefined ? names.get(framework)?.get(role)?.[index] : jobOfRequest(id!);
}

/** Describes the cause of a preemption: `for ads/report by priority 10`. */
export function causeText({ role, framework, trigger, request, name: given }: Cause): string {
  const why = { priority: `priority ${request.priority ?? 0}`, quota: 'quota', share: 'fair share' }[trigger];
  const name = given ?? (cutName(workNameOf(framework.info)) || nameOf(framework));
  return `for ${role === '*' ? '' : `${cutName(role)}/`}${name} by ${why}`;
}

/** Formats an amount of work: `14 cpu-minutes`. */
export function workText(resource: 'cpu' | 'gpu', seconds: number): string {
  const [unit, size] = UNITS.find(([, length]) => seconds >= 2 * length) ?? ['seconds', 1];
  const count = Math.round(seconds / size);
  return `${count} ${resource}-${count === 1 ? unit.slice(0, -1) : unit}`;
}

/** The message of a preempted task: `preempted for ads/report by priority 10; 14 cpu-minutes lost`. */
export function preemptedText(cause: Cause, { resources }: Task, lostMs: number): string {
  const resource = resources.get('gpus') > 0 ? 'gpu' : 'cpu';
  const seconds = (resources.amount(`${resource}s`) * lostMs) / 1000;
  return `preempted ${causeText(cause)}; ${workText(resource, seconds)} lost`;
}
