/** Handles ACCEPT and validates its offers. They must all have the same agent and role, or form one whole gang. */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import type { MasterEffect } from '../events.js';
import { acceptOrWait } from '../optimistic/accepts.js';
import type { Framework, MasterState } from '../state.js';
import { awaitsId, noteLaunch } from '../tasks/lost-tasks.js';
import { repeatStarts } from '../tasks/reconcile.js';
import { upgradeOperation, validateOffers } from '../validation/index.js';
import { mergeOffers, performAccept, refuseAll, tasksOf } from './accept.js';
import { acceptGang, gangOf } from './gang.js';
import { findAcceptable } from './offer-table.js';

export function acceptOffers(
  state: MasterState,
  framework: Framework,
  received: MessageOf<'ACCEPT'>,
  effects: MasterEffect[],
): void {
  const call = { ...received, operations: (received.operations ?? []).map(upgradeOperation) };
  const tasks = call.operations.flatMap(tasksOf);
  const revealed = tasks.length > 0 ? noteLaunch(state, framework, tasks, effects) : [];
  dispatchAccept(state, framework, call, awaitsId(state, framework, tasks), effects);
  repeatStarts(state, revealed, effects);
}

function dispatchAccept(
  state: MasterState,
  framework: Framework,
  call: MessageOf<'ACCEPT'>,
  mustWait: boolean,
  effects: MasterEffect[],
): void {
  const gang = gangOf(state, call.offerIds);
  if (gang !== null) return acceptGang(state, framework, call, [...gang.offers], effects);

  for (const { type, launch } of call.operations ?? []) {
    if (type !== 'LAUNCH') continue;
    if (launch !== undefined && launch.taskInfos.length > 0) state.counters.plain.messages_launch_tasks++;
    else state.counters.plain.messages_decline_offers++;
  }

  const refusal = validateOffers(call.offerIds, framework.id, (id) => findAcceptable(state, id));
  if (refusal !== null) return refuseAll(state, framework, call, refusal, effects);

  const offers = call.offerIds.map((id) => findAcceptable(state, id)!);
  if (mustWait || offers.some(({ isOptimistic }) => isOptimistic)) acceptOrWait(state, call, offers, effects);
  else performAccept(state, mergeOffers(state, framework, offers), offers[0]!, call, effects);
}
