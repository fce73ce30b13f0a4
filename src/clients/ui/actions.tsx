/** The changes that operators can make to tasks, frameworks and agents: the requests of `mete kill` and `mete agent`. */
import type { FrameworkJson, TaskJson, TaskListJson } from '../../protocol/master-responses.js';
import type { JSX } from 'preact';
import { fateCounts } from '../columns/jobs.js';
import type { DrainView } from '../../protocol/job-responses.js';
import { ConfirmButton } from './confirm.jsx';
import { ErrorNotice } from './error-notice.jsx';
import { agentName, count } from './format.js';
import { requestChange, requestJson } from './http-client.js';
import { usePoll } from './poll.js';
import { link } from './route.js';
import { type KnownAgent, volumesOf, volumeText } from '../columns/known-agents.js';

/** A call of the operator API: `{"type": "DRAIN_AGENT", "drain_agent": {…}}`. */
export function operate(type: string, body: object, nextPage?: string): Promise<void> {
  return requestChange('api/v1', { type, [type.toLowerCase()]: body }, nextPage);
}

export function KillTask({ task }: { readonly task: TaskJson }): JSX.Element {
  const form = new URLSearchParams({ frameworkId: task.framework_id, taskId: task.id });
  return (
    <ConfirmButton
      name="Kill"
      question={`Kill task ${task.name === '' ? task.id : task.name}?`}
      run={() => requestChange('tasks/kill', form)}
    >
      <p>Its framework {task.framework_name} may start it again.</p>
    </ConfirmButton>
  );
}

export function TearDown({
  framework,
  live,
}: {
  readonly framework: FrameworkJson;
  readonly live: number;
}): JSX.Element {
  const { id, name } = framework;
  return (
    <ConfirmButton
      name="Tear down"
      question={`Tear down framework ${name === '' ? id : name}?`}
      run={() => requestChange('teardown', new URLSearchParams({ frameworkId: id }))}
    >
      <p>
        {live === 0 ? 'It has no tasks now.' : `Its ${count(live)} ${live === 1 ? 'task is' : 'tasks are'} killed.`} It
        cannot connect again.
      </p>
    </ConfirmButton>
  );
}

/** Number of tasks that a dialog lists. */
const MAX_LISTED = 8;

/** What a drain ends. */
function KilledTasks({ agentId }: { readonly agentId: string }): JSX.Element {
  const query = new URLSearchParams({ slave_id: agentId, limit: String(MAX_LISTED) });
  const { data, error } = usePoll<TaskListJson>(`tasks/active?${query}`, requestJson);
  const { tasks, total } = data ?? { tasks: [], total: 0 };
  const more = total - tasks.length;
  const fates = usePoll<DrainView>(`drains/${encodeURIComponent(agentId)}`, requestJson).data?.tasks ?? [];
  return (
    <>
      <p>
        Its {total === 0 ? 'tasks are' : `${count(total)} ${total === 1 ? 'task is' : 'tasks are'}`} ended, and it gets
        no new ones until it is reactivated.
      </p>
      <ErrorNotice error={error} />
      {tasks.length === 0 ? null : (
        <ul class="killed">
          {tasks.map(({ id, name, framework_id: framework, framework_name: owner }) => (
            <li key={`${framework} ${id}`}>
              {name === '' ? id : name} <span class="soft">of {owner}</span>
            </li>
          ))}
          {more > 0 ? <li class="soft">and {count(more)} more</li> : null}
        </ul>
      )}
      {fateCounts(fates).map((line) => (
        <p key={line}>{line}.</p>
      ))}
    </>
  );
}

export function AgentActions({ agent }: { readonly agent: KnownAgent }): JSX.Element {
  const { id, connected, silent, deactivated, drain_info: drain } = agent;
  const name = agent.hostname === '' ? id : agentName(agent);
  // A drain ends only when the agent confirms it, which a dead one never does.
  const responds = connected && silent !== true;
  const agentId = { agent_id: { value: id } };
  const drainAgent = (fields: FormData): Promise<void> => {
    const minutes = fields.get('minutes') as string;
    const grace = minutes === '' ? {} : { max_grace_period: { seconds: Math.round(60 * Number(minutes)) } };
    return operate('DRAIN_AGENT', { ...agentId, ...grace, mark_gone: fields.has('gone') });
  };
  const volumes = volumesOf(agent).map(volumeText).join(', ');
  const loss = volumes === '' ? null : ` This gives up its volumes: ${volumes}.`;
  const isAway = deactivated || drain !== undefined;
  return (
    <p class="actions">
      {drain === undefined ? (
        <ConfirmButton name="Drain" question={`Drain agent ${name}?`} run={drainAgent}>
          <KilledTasks agentId={id} />
          <label class="field">
            Maximum grace period for tasks, in minutes
            <input name="minutes" type="number" min="0" step="any" placeholder="no limit" />
          </label>
          {responds ? (
            <label>
              <input name="gone" type="checkbox" /> Then mark the agent as gone. It cannot return.{loss}
            </label>
          ) : (
            <p>It does not respond, so the drain begins only when it returns.</p>
          )}
        </ConfirmButton>
      ) : null}
      {responds ? null : (
        <ConfirmButton
          name="Mark as gone"
          question={`Mark agent ${name} as gone?`}
          run={() => operate('MARK_AGENT_GONE', agentId, link(['agents']))}
        >
          <p>Its tasks count as ended at once, and may start elsewhere. It cannot return.{loss}</p>
        </ConfirmButton>
      )}
      {isAway ? null : (
        <ConfirmButton
          name="Deactivate"
          question={`Deactivate agent ${name}?`}
          run={() => operate('DEACTIVATE_AGENT', agentId)}
        >
          <p>Its resources are no longer offered. Its tasks keep running.</p>
        </ConfirmButton>
      )}
      {isAway ? (
        <ConfirmButton
          name="Reactivate"
          question={`Reactivate agent ${name}?`}
          run={() => requestChange('slaves/undrain', new URLSearchParams({ slaveId: id }))}
        >
          <p>Its resources are offered again.{drain?.state === 'DRAINING' ? ' Its drain is cancelled.' : null}</p>
        </ConfirmButton>
      ) : null}
    </p>
  );
}
