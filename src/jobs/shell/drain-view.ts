/** What a drain does to the tasks of an agent, before it begins or while it lasts. */
import type { DrainedTask, DrainView } from '../../protocol/job-responses.js';
import { isTerminal } from '../../protocol/messages/task.js';
import type { AgentId } from '../../protocol/schema/schema.js';
import { moveDeadlineMs, movesItself } from '../../master/core/agents/drain.js';
import type { MasterState, Task } from '../../master/core/state.js';
import type { JobControllers } from './job-controllers.js';
import { isKnownAgent } from '../../master/core/agents/record.js';

type Jobs = Pick<JobControllers, 'findByTask'> | null;

function viewTask(task: Task, jobs: Jobs): DrainedTask {
  const found = jobs?.findByTask(task.id);
  const isInstance = found !== undefined && task.framework.info.runsJobs === true;
  const startsAgain = isInstance && found.job.stored.spec.requeue !== false && found.job.refusal === '';
  return {
    task_id: task.id,
    name: task.name,
    framework_id: task.framework.id,
    job: isInstance ? found.job.stored.spec.name : null,
    fate: !startsAgain ? 'LOST' : movesItself(task) ? 'MOVES' : 'RESTARTS',
  };
}

/** Null: the agent is unknown. */
export function viewDrain(
  state: MasterState,
  jobs: Jobs,
  agentId: AgentId,
  mayView: (task: Task) => boolean = () => true,
): DrainView | null {
  if (!isKnownAgent(state, agentId)) return null;
  const draining = state.draining.get(agentId);
  const isDraining = draining?.info.state === 'DRAINING';
  const tasks = [...(state.agents.get(agentId)?.tasks ?? [])].filter((one) => !isTerminal(one.state) && mayView(one));
  return {
    agent_id: agentId,
    state: draining === undefined ? null : isDraining ? 'DRAINING' : 'DRAINED',
    deadline: isDraining ? moveDeadlineMs(state, draining) / 1000 : null,
    tasks: tasks.map((task) => viewTask(task, jobs)),
  };
}
