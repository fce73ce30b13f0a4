/** New ACLs and revocations apply to the frameworks and agents that are connected. */
import { closeLink, disconnectAgent } from '../agents/agents.js';
import { accessForAgent, agentAccessRefusal, isOfJobs, registrationRefusal } from '../authorization.js';
import type { MasterEffect } from '../events.js';
import { disconnectFramework } from '../frameworks/frameworks.js';
import { toAgent, warn } from '../send.js';
import type { LinkRecord, MasterState } from '../state.js';
import { type CallOf, DONE, type OperatorHandler } from './handler.js';

export const UPDATE_ACCESS: OperatorHandler<CallOf<'UPDATE_ACCESS'>> = {
  act(state, { acls, revoked = [] }, effects) {
    for (const id of revoked) state.revokedCertificates.add(id);
    if (acls !== undefined) {
      state.authorizer?.replace(acls);
      for (const link of state.links.values()) closeIfForbidden(state, link, effects);
    }

    const message = { type: 'UPDATE_ACCESS', ...accessForAgent(state) } as const;
    for (const agent of state.agents.values()) toAgent(agent, message, effects);
    return DONE;
  },
};

/** The client gets the reason when it connects again. Job controllers check each of their jobs by themselves. */
function closeIfForbidden(state: MasterState, link: LinkRecord, effects: MasterEffect[]): void {
  const { owner } = link;
  if (owner === null || isOfJobs(link)) return;
  const reason =
    owner.type === 'agent'
      ? agentAccessRefusal(state, link, owner.agent.info, 'reregister')
      : (registrationRefusal(state, owner.framework.info)?.message ?? null);
  if (reason === null) return;

  warn(effects, 'closing a connection that the new ACLs forbid', { remote: link.remote, reason });
  closeLink(state, link.id, 'the ACLs have changed', effects);
  if (owner.type === 'agent') disconnectAgent(state, owner.agent, effects);
  else disconnectFramework(state, owner.framework, effects);
}
