/** What a replay must have in common with the master that wrote its journal, as sorted lines. */

export function outcomeOf({ agents, frameworks, completedFrameworks }) {
  const lines: string[] = [];
  for (const { id, total, executors } of agents.values()) {
    const running = [...executors.values()].flatMap((own) => [...own.keys()]);
    lines.push(['agent', id, total, ...running].join(' '));
  }

  for (const framework of [...frameworks.values(), ...completedFrameworks.values()]) {
    const { info, tasks, unreachableTasks, completedTasks } = framework;
    for (const task of [...tasks.values(), ...unreachableTasks.values(), ...completedTasks.toArray()]) {
      lines.push(['task', info.name, task.id, task.state, task.agentId, task.role, task.resources].join(' '));
    }
  }
  return lines.sort();
}
