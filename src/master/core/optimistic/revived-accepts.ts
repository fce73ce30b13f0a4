/**
 * Mesos handles the calls of a framework in their order, so a REVIVE removes the filter of an earlier ACCEPT. An ACCEPT
 * that waits (accepts.ts) has not set its filter yet. So whatever removes filters must cancel that one, too.
 */
import type { MessageOf } from '../../../protocol/messages/messages.js';
import { findAcceptable } from '../offers/offer-table.js';
import type { Framework, MasterState } from '../state.js';

export function withoutFilter(call: MessageOf<'ACCEPT'>): MessageOf<'ACCEPT'> {
  return { ...call, filters: { refuseSeconds: 0 } };
}

/** Cancels the filters of the framework's waiting ACCEPT calls in these roles, and of those that wait behind them. */
export function cancelWaitingFilters(state: MasterState, framework: Framework, roles: readonly string[]): void {
  const isInRoles = ({ offerIds }: MessageOf<'ACCEPT'>): boolean => {
    const offer = offerIds.length > 0 ? findAcceptable(state, offerIds[0]!) : undefined;
    return offer !== undefined && roles.includes(offer.role);
  };

  for (const accept of framework.offerState.accepts) {
    if (roles.includes(accept.offer.role)) accept.call = withoutFilter(accept.call);

    accept.laterCalls.forEach((call, at, calls) => {
      if (call.type === 'ACCEPT' && isInRoles(call)) calls[at] = withoutFilter(call);
    });
  }
}
