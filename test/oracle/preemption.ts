/**
 * Preemption by priority as docs/run/preemption.md states it, for tasks that need only cpus. It knows no jobs: each
 * waiting task, in the order, gets the room that costs least of all sets of victims on all agents.
 */
function sum(items, valueOf) {
  return items.reduce((total, item) => total + valueOf(item), 0);
}

function subsetsOf(items) {
  return items.reduce((sets, item) => [...sets, ...sets.map((set) => [...set, item])], [[]]);
}

/**
 * `running`: `{ agent, cpus, priority, startMs, isPreemptible }`, on agents that are full. `waiting`: groups of equal
 * tasks in their order, `{ count, cpus, priority }`. Returns the victims, and how many tasks of each group start.
 */
export function preempt(running, waiting, nowMs) {
  const lowest = Math.min(...running.map(({ priority }) => priority));
  const classOf = (tasks) => Number(tasks.some(({ priority }) => priority > lowest));
  const lossOf = (tasks) => sum(tasks, ({ cpus, startMs }) => cpus * (nowMs - startMs));
  const byPrice = (a, b) => classOf(a) - classOf(b) || lossOf(a) - lossOf(b);

  const free = new Map<string, number>(running.map(({ agent }) => [agent, 0]));
  const victims = new Set();

  const cheapestRoom = ({ cpus, priority }) => {
    const lower = running.filter((task) => task.priority < priority && task.isPreemptible && !victims.has(task));
    const rooms = [...free].flatMap(([agent, spare]) => {
      const sets = subsetsOf(lower.filter((task) => task.agent === agent));
      return sets.map((tasks) => ({ agent, tasks, left: spare + sum(tasks, (task) => task.cpus) - cpus }));
    });
    return rooms.filter(({ left }) => left >= 0).sort((a, b) => byPrice(a.tasks, b.tasks))[0];
  };

  const starts = waiting.map((group) => {
    const rooms = [];
    for (let room = cheapestRoom(group); room !== undefined && rooms.length < group.count; room = cheapestRoom(group)) {
      rooms.push(room);
      free.set(room.agent, room.left);
      for (const task of room.tasks) victims.add(task);
    }

    // A large victim may have made an earlier small one unnecessary.
    for (const task of rooms.flatMap(({ tasks }) => tasks).sort((a, b) => byPrice([b], [a]))) {
      if (free.get(task.agent) < task.cpus) continue;

      free.set(task.agent, free.get(task.agent) - task.cpus);
      victims.delete(task);
    }
    return rooms.length;
  });
  return { victims: [...victims], starts };
}
