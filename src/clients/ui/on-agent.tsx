/** Pages below an agent: looks up the agent's address at the master. */
import type { AgentJson, AgentListJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { requestJson } from './http-client.js';
import { agentName } from './format.js';
import { FactList, type ParentPages, Page, Status, Time } from './components.jsx';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { ErrorNotice } from './error-notice.jsx';
import { agentState } from '../columns/agents.js';
import { knownAgents } from '../columns/known-agents.js';
import { AgentActions } from './actions.jsx';

const AGENTS = ['Agents', link(['agents'])] as const;

interface Props {
  readonly agentId: string;
  /** The heading while the agent is loading. */
  readonly title: string;
  /** Renders the page; `parents` are its parent pages, including that of the agent. */
  readonly show: (agent: AgentJson, parents: ParentPages) => JSX.Element;
}

export function OnAgent({ agentId, title, show }: Props): JSX.Element {
  const query = new URLSearchParams({ slave_id: agentId });
  const { data, error } = usePoll<AgentListJson>(`slaves?${query}`, requestJson);
  const agent = data?.slaves[0];
  const awaited = data?.recovered_slaves?.[0];
  const lost = data?.unreachable_agents?.[0];
  if (agent !== undefined) return show(agent, [AGENTS, [agentName(agent), link(['agents', agentId])]]);
  const [absent] = data === null ? [] : knownAgents(data);
  return (
    <Page title={title} parents={[AGENTS]}>
      <ErrorNotice error={error} />
      {absent === undefined ? null : (
        <FactList of={[{ name: 'State', value: <Status tone="bad">{agentState(absent)}</Status> }]} />
      )}
      {awaited === undefined ? null : (
        <p>Agent {agentName(awaited)} has not reregistered since the last failover. The master awaits it.</p>
      )}
      {lost === undefined ? null : (
        <p>
          Agent {lost.hostname ?? lost.id} became unreachable <Time at={lost.unreachable_time} />. Its executors and
          files are only available from the agent.
        </p>
      )}
      {absent === undefined ? null : <AgentActions agent={absent} />}
      {data === null || absent !== undefined ? null : (
        <p>Agent not found. It may have been removed. Its executors and files are only available from the agent.</p>
      )}
      {data === null && error === null ? <p>Loading…</p> : null}
    </Page>
  );
}
