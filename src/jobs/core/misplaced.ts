/** Instances whose agent has returned with attributes that violate their constraints. They keep running. */
import { mayRunOn } from '../../framework/task/core/template.js';
import type { AgentList } from './agent-watch.js';
import type { ControllerEffects } from './events.js';
import type { ControllerState, Job, LaunchedInstance } from './state.js';
import { templateOf } from './task.js';

function isMisplaced({ agents }: ControllerState, { job, task }: LaunchedInstance): boolean {
  const facts = agents?.get(task.agentId);
  return facts !== undefined && !mayRunOn(templateOf(job.stored.spec), facts);
}

/** Attributes change only with a registration, so only the tasks that agents have reported are checked. */
export function noteMisplaced(state: ControllerState, { tasks }: AgentList, effects: ControllerEffects): void {
  for (const { taskId, agentId } of tasks) {
    const instance = state.byTask.get(taskId);
    if (instance === undefined || !isMisplaced(state, instance)) continue;

    const { job, index } = instance;
    (job.misplaced ??= new Set()).add(index);
    const fields = { job: job.stored.spec.name, index, agentId };
    effects.push({
      type: 'Log',
      level: 'warn',
      text: 'an agent does not match the constraints of an instance',
      fields,
    });
  }
}

/** Empty if all running instances match. */
export function misplacedText(state: ControllerState, { misplaced, instances, stored }: Job): string {
  for (const index of misplaced ?? []) {
    const instance = instances.get(index);
    if (instance?.phase !== 'running' || !isMisplaced(state, instance)) continue;

    return `instance ${index} runs on an agent that no longer matches its constraints; mete restart ${stored.spec.name} moves it`;
  }
  return '';
}
