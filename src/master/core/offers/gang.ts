/**
 * Handles the offers for a gang, a group of tasks that must launch together or not at all. These offers are sent in one
 * event and accepted in one ACCEPT. They are also declined or rescinded together.
 */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { OfferId } from '../../../protocol/schema/schema.js';
import type { TaskInfo } from '../../../protocol/messages/task.js';
import { mergeOffers, recoverRemaining, refuseAll, tasksOf } from './accept.js';
import type { MasterEffect } from '../events.js';
import { rescindOffer } from './offers.js';
import { withLimits } from './time-limits.js';
import type { Framework, Gang, MasterState, Offer } from '../state.js';
import { launchRefusalOf } from '../tasks/dry-run.js';
import { countFailedLaunch, refuseTask } from '../tasks/failed-launches.js';
import { launch } from '../tasks/launch.js';
import type { Refusal } from '../validation/index.js';

export function gangOf({ offers }: MasterState, ids: readonly OfferId[]): Gang | null {
  for (const id of ids) {
    const gang = offers.get(id)?.gang ?? null;
    if (gang !== null) return gang;
  }
  return null;
}

export function acceptGang(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT'>,
  offers: readonly Offer[],
  effects: MasterEffect[],
): void {
  const refusal = validateGang(state, framework, call, offers);
  if (refusal !== null) {
    refuseAll(state, framework, call, refusal, effects);
    const [left] = offers.filter((offer) => state.offers.has(offer.id) && offer.framework === framework);
    if (left !== undefined) rescindOffer(state, left, effects);
    return;
  }
  state.counters.plain.messages_launch_tasks++;
  const tasks = (call.operations ?? []).flatMap(tasksOf);
  const parts = offers.map((offer) => ({
    acceptance: mergeOffers(state, framework, [offer]),
    tasks: tasks.filter(({ agentId }) => agentId === offer.agentId),
  }));
  const [invalid] = parts.flatMap((part) => {
    return launchRefusalOf(state, part.acceptance, part.acceptance.offered, part.tasks) ?? [];
  });
  for (const part of parts) {
    if (invalid === undefined) launch(state, part.acceptance, withLimits(part.acceptance, part.tasks), effects);
    else for (const task of part.tasks) countFailedLaunch(state, part.acceptance, [task]);
    recoverRemaining(state, part.acceptance, call.filters ?? {});
  }
  if (invalid !== undefined) refuseTasks(state, framework, tasks, `A task of the gang is invalid: ${invalid}`, effects);
}

function refuseTasks(
  state: MasterState,
  framework: Framework,
  tasks: readonly TaskInfo[],
  message: string,
  effects: MasterEffect[],
): void {
  const reason = 'REASON_TASK_INVALID';
  for (const { taskId, agentId } of tasks) {
    refuseTask(state, framework, { taskId, agentId, state: 'TASK_ERROR', reason, message }, effects);
  }
}

function validateGang(
  state: MasterState,
  framework: Framework,
  { offerIds, operations = [] }: MessageOf<'ACCEPT'>,
  offers: readonly Offer[],
): Refusal {
  const given = new Set<OfferId>(offerIds);
  const own = new Set(offers.map(({ id }) => id));
  const foreign = offerIds.find((id) => !own.has(id));
  if (foreign !== undefined) {
    return `Offer ${foreign} ${state.offers.has(foreign) ? 'is not in the gang of the others' : 'is no longer valid'}`;
  }
  if (given.size < offerIds.length) return 'Duplicate offer in offer list';
  const missing = offers.find(({ id }) => !given.has(id));
  if (missing !== undefined) return `Offers of a gang must be accepted together: ${missing.id} is missing`;
  if (offers.some((offer) => offer.framework !== framework)) return 'The offers belong to another framework';
  const other = operations.find(({ type }) => type !== 'LAUNCH');
  if (other !== undefined) return `Offers of a gang allow only LAUNCH, not ${other.type}`;
  const agents = new Set(offers.map(({ agentId }) => agentId));
  const stray = operations.flatMap(tasksOf).find(({ agentId }) => !agents.has(agentId));
  return stray === undefined ? null : `Task ${stray.taskId} is for agent ${stray.agentId}, which is not in the gang`;
}
