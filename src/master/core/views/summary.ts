/** /state-summary: agents and frameworks with their number of tasks by state. */
import type { TaskState } from '../../../protocol/messages/task.js';
import type { Agent, Framework, MasterState, Task } from '../state.js';
import { agentPrinter } from './agents.js';
import { frameworkFields } from './frameworks.js';
import { printInside, printItems, printWithLists } from './print.js';
import { type Visibility, visibleItems } from './visibility.js';

const SHOWN: readonly TaskState[] = [
  'TASK_STAGING',
  'TASK_STARTING',
  'TASK_RUNNING',
  'TASK_KILLING',
  'TASK_FINISHED',
  'TASK_KILLED',
  'TASK_FAILED',
  'TASK_LOST',
  'TASK_ERROR',
  'TASK_UNREACHABLE',
];

/**
 * Counts the tasks of one agent, or of one framework, by state. For an agent, `others` has the ids of the frameworks
 * that own these tasks. For a framework, it has the ids of the tasks' agents.
 */
class Tally {
  /** The number of tasks in each state of `SHOWN`. */
  private readonly counts = SHOWN.map(() => 0);
  readonly others: string[] = [];

  add({ state }: Task): void {
    const at = SHOWN.indexOf(state);
    if (at >= 0) this.counts[at]!++;
  }

  print(nameOfOthers: string): string {
    let text = '';
    for (let at = 0; at < SHOWN.length; at++) text += `"${SHOWN[at]}":${this.counts[at]},`;
    return `${text}"${nameOfOthers}":${JSON.stringify(this.others)}`;
  }
}

function tallyOf<K>(tallies: Map<K, Tally>, key: K): Tally {
  let tally = tallies.get(key);
  if (tally === undefined) tallies.set(key, (tally = new Tally()));
  return tally;
}

/** How many tasks are counted before the generator yields. */
const TASKS_PER_PAUSE = 4096;

/** Prints the response of /state-summary in chunks. Tasks are recounted for each request. */
export function* printSummary(state: MasterState, visibility: Visibility = null): Generator<string> {
  const byAgent = new Map<string, Tally>();
  const byFramework = new Map<Framework, Tally>();
  const visible = visibleItems(visibility, 'framework', state.frameworks.values());
  let count = 0;
  for (const framework of visible) {
    const own = tallyOf(byFramework, framework);
    const { tasks, unreachableTasks, completedTasks } = framework;
    for (const task of [...tasks.values(), ...unreachableTasks.values(), ...completedTasks.toArray()]) {
      const ofAgent = tallyOf(byAgent, task.agentId as string);
      own.add(task);
      ofAgent.add(task);

      // List each framework only once per agent. The loop visits a framework's tasks consecutively, so a duplicate can
      // only be the last entry.
      if (ofAgent.others.at(-1) !== framework.id) {
        ofAgent.others.push(framework.id);
        own.others.push(task.agentId);
      }
      if (++count % TASKS_PER_PAUSE === 0) yield '';
    }
  }

  const agentFields = agentPrinter(state, visibility);
  const printAgent = (agent: Agent): string =>
    `{${agentFields(agent)},${tallyOf(byAgent, agent.id as string).print('framework_ids')}}`;
  const printFramework = (framework: Framework): string =>
    `{${printInside(frameworkFields(framework))},${tallyOf(byFramework, framework).print('slave_ids')}}`;

  const { masterInfo, cluster } = state.settings;
  const head = { hostname: masterInfo.hostname ?? '', ...(cluster === undefined ? {} : { cluster }) };
  yield* printWithLists(() => JSON.stringify(head), {
    slaves: printItems([...state.agents.values()], printAgent),
    frameworks: printItems(visible, printFramework),
  });
}
