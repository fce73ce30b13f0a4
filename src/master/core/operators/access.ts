/** Applies reloaded ACLs and certificate revocations to the connected frameworks and agents. */
import { closeLink, disconnectAgent } from '../agents/agents.js';
import {
  accessForAgent,
  agentAccessRefusal,
  frameworkUserRefusal,
  isOfJobs,
  registrationRefusal,
} from '../authorization.js';
import type { MasterEffect } from '../events.js';
import { disconnectFramework } from '../frameworks/frameworks.js';
import { toAgent, warn } from '../send.js';
import type { Framework, LinkRecord, MasterState } from '../state.js';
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

function frameworkRefusal(state: MasterState, link: LinkRecord, { info }: Framework): string | null {
  return (frameworkUserRefusal(state, link, info) ?? registrationRefusal(state, info))?.message ?? null;
}

/**
 * Disconnects a framework or agent that the new ACLs forbid; it learns the reason when it reconnects. Job controllers
 * are exempt, since they authorize each job themselves.
 */
function closeIfForbidden(state: MasterState, link: LinkRecord, effects: MasterEffect[]): void {
  const { owner } = link;
  if (owner === null || isOfJobs(link)) return;
  const reason =
    owner.type === 'agent'
      ? agentAccessRefusal(state, link, owner.agent.info, 'reregister')
      : frameworkRefusal(state, link, owner.framework);
  if (reason === null) return;

  warn(effects, 'closing a connection that the new ACLs forbid', { remote: link.remote, reason });
  closeLink(state, link.id, 'the ACLs have changed', effects);
  if (owner.type === 'agent') disconnectAgent(state, owner.agent, effects);
  else disconnectFramework(state, owner.framework, effects);
}
