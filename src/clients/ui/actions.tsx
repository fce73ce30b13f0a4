/** The changes that operators can make: the requests of `mete kill`, `agent`, `weight` and `quota`. */
import type {
  AgentJson,
  FrameworkJson,
  ResourceMap,
  RoleJson,
  TaskJson,
  TaskListJson,
} from '../../protocol/master-responses.js';
import { Fragment, type JSX } from 'preact';
import { fateCounts } from '../columns/jobs.js';
import type { DrainView } from '../../protocol/job-responses.js';
import { ConfirmButton, Field } from './confirm.jsx';
import { agentName, count, kindName } from './format.js';
import { requestChange, requestJson } from './http-client.js';
import { usePoll } from './poll.js';
import { volumesOf, volumeText } from '../columns/known-agents.js';

/** A call of the operator API: `{"type": "DRAIN_AGENT", "drain_agent": {…}}`. */
function operate(type: string, body: object): Promise<void> {
  return requestChange('api/v1', { type, [type.toLowerCase()]: body });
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
  const { data } = usePoll<TaskListJson>(`tasks/active?${query}`, requestJson);
  const { tasks, total } = data ?? { tasks: [], total: 0 };
  const more = total - tasks.length;
  const fates = usePoll<DrainView>(`drains/${encodeURIComponent(agentId)}`, requestJson).data?.tasks ?? [];
  return (
    <>
      <p>
        Its {total === 0 ? 'tasks are' : `${count(total)} ${total === 1 ? 'task is' : 'tasks are'}`} ended, and it gets
        no new ones until it is reactivated.
      </p>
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

export function AgentActions({ agent }: { readonly agent: AgentJson }): JSX.Element {
  const { id, deactivated, drain_info: drain } = agent;
  const name = agentName(agent);
  const agentId = { agent_id: { value: id } };
  const drainAgent = (fields: FormData): Promise<void> => {
    const minutes = fields.get('minutes') as string;
    const grace = minutes === '' ? {} : { max_grace_period: { seconds: Math.round(60 * Number(minutes)) } };
    return operate('DRAIN_AGENT', { ...agentId, ...grace, mark_gone: fields.has('gone') });
  };
  const volumes = volumesOf(agent).map(volumeText).join(', ');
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
          <label>
            <input name="gone" type="checkbox" /> Then mark the agent as gone. It cannot return.
            {volumes === '' ? null : ` This gives up its volumes: ${volumes}.`}
          </label>
        </ConfirmButton>
      ) : null}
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

const KINDS = ['cpus', 'mem', 'disk', 'gpus'];
const SIDES = ['guarantee', 'limit'] as const;
type Quota = Readonly<Record<(typeof SIDES)[number], ResourceMap>>;
const UNITS: Readonly<Record<string, string>> = { mem: ' (MB)', disk: ' (MB)' };

/** The amounts of the fields `limit cpus`, `limit mem` …; empty fields are omitted. */
function amountsIn(fields: FormData, side: string): Record<string, { value: number }> {
  const own = [...fields].filter(([field, value]) => field.startsWith(`${side} `) && value !== '');
  return Object.fromEntries(own.map(([field, value]) => [field.slice(side.length + 1), { value: Number(value) }]));
}

function QuotaFields({ quota }: { readonly quota: Quota }): JSX.Element {
  const kinds = [...new Set([...KINDS, ...Object.keys(quota.guarantee), ...Object.keys(quota.limit)])];
  return (
    <div class="quota">
      <span />
      <span aria-hidden="true">Guarantee</span>
      <span aria-hidden="true">Limit</span>
      {kinds.map((kind) => (
        <Fragment key={kind}>
          <span>{`${kindName(kind)}${UNITS[kind] ?? ''}`}</span>
          {SIDES.map((side) => (
            <input
              key={side}
              name={`${side} ${kind}`}
              aria-label={`${kindName(kind)} ${side}`}
              type="number"
              min="0"
              step="any"
              placeholder="none"
              defaultValue={String(quota[side][kind] ?? '')}
            />
          ))}
        </Fragment>
      ))}
    </div>
  );
}

interface RoleActionsProps {
  readonly role?: RoleJson;
  /** Existing roles, if the dialog asks for the name. */
  readonly known?: readonly RoleJson[];
}

/** Weight and quota of a role; without one, of a role that the dialog asks for. */
export function RoleActions({ role, known = [] }: RoleActionsProps): JSX.Element {
  const of = role === undefined ? 'a role' : `role ${role.name}`;
  const nameIn = (fields: FormData): string => role?.name ?? (fields.get('role') as string).trim();
  const setWeight = (fields: FormData): Promise<void> =>
    operate('UPDATE_WEIGHTS', { weight_infos: [{ role: nameIn(fields), weight: Number(fields.get('weight')) }] });
  const setQuota = (fields: FormData): Promise<void> => {
    const name = nameIn(fields);
    // The dialog did not show the quota of a role that it asks for, so what is empty stays unchanged.
    const current = known.find((other) => other.name === name)?.quota;
    const [guarantees, limits] = SIDES.map((side) => {
      const given = amountsIn(fields, side);
      if (current === undefined || Object.keys(given).length > 0) return given;
      return Object.fromEntries(Object.entries(current[side]).map(([kind, value]) => [kind, { value }]));
    });
    return operate('UPDATE_QUOTA', { force: fields.has('force'), quota_configs: [{ role: name, guarantees, limits }] });
  };
  const roleField = role === undefined ? <Field label="Role" name="role" required /> : null;
  return (
    <p class="actions">
      <ConfirmButton name="Set weight" question={`Weight of ${of}`} run={setWeight}>
        {roleField}
        <label class="field">
          Weight
          <input name="weight" type="number" min="0" step="any" required defaultValue={String(role?.weight ?? 1)} />
        </label>
        <p>A role with weight 2 gets twice the share of a role with weight 1. Current offers are rescinded.</p>
      </ConfirmButton>
      <ConfirmButton name="Set quota" question={`Quota of ${of}`} run={setQuota}>
        {roleField}
        <QuotaFields quota={role?.quota ?? { guarantee: {}, limit: {} }} />
        <label>
          <input name="force" type="checkbox" /> Force: accept guarantees above the capacity of the cluster, and limits
          below current consumption
        </label>
      </ConfirmButton>
    </p>
  );
}
