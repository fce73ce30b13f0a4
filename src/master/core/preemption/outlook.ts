/**
 * The outlook predicts the resources that running preemptions will free and take on each agent. A victim may free more
 * than its preemption needs, and later preemptions use that surplus. Eight small jobs can thus share the resources of
 * one large victim, instead of killing one victim each.
 */
import type { OfRole } from '../../../allocator/preemption/trial.js';
import { Resources } from '../../../resources/resources.js';
import type { Agent, Task } from '../state.js';
import type { Preemption, Room, Victim } from './model.js';
import { isLive, sumOf } from './task-facts.js';

function missingIn({ resources, held }: Room): Resources {
  return resources.minus(held);
}

export class Outlook {
  /** The tasks that the running preemptions will kill. */
  readonly released = new Set<Task>();
  /** The resources that the preemptors have yet to collect, each with the preemptor's role. */
  readonly taken: OfRole[] = [];
  private readonly surplus = new Map<Agent, Resources>();

  /** Starts with the victims that are already being killed, whose resources count as released. */
  constructor(killed: readonly Task[]) {
    for (const task of killed) this.release(task);
  }

  /** The resources that the victims on an agent will free, minus the resources that their preemptors need. */
  surplusOn(agent: Agent): Resources {
    return this.surplus.get(agent) ?? Resources.EMPTY;
  }

  add({ cause: { role }, rooms, victims }: Preemption): void {
    for (const task of this.furtherTasks(victims)) this.release(task);

    for (const room of rooms) {
      const resources = missingIn(room);
      this.taken.push({ role, resources });
      this.surplus.set(room.agent, this.surplusOn(room.agent).minus(resources));
    }
  }

  /**
   * Returns the preemption's rooms (the resources to collect on each agent) that can no longer be filled. This happens
   * if the preemption relied on victims that will not be killed after all.
   */
  hopelessRooms(preemption: Preemption): Room[] {
    const coming = this.comingFor(preemption);
    return preemption.rooms.filter((room) => !coming.get(room.agent)!.contains(missingIn(room)));
  }

  /**
   * The victims that a preemption still has to kill. It may need fewer than it selected, because other tasks have ended
   * meanwhile. The victims that would lose the most work are dropped from the list first.
   */
  neededVictims(preemption: Preemption): Victim[] {
    const coming = this.comingFor(preemption);
    const missing = new Map(preemption.rooms.map((room) => [room.agent, missingIn(room)]));

    const needed: Victim[] = [];
    for (const victim of preemption.victims.toSorted((a, b) => b.cost - a.cost)) {
      const parts = [...this.tasksByAgent([victim])].filter(([agent]) => coming.has(agent));
      const without = parts.map(([agent, tasks]) => ({ agent, rest: coming.get(agent)!.minus(sumOf(tasks)) }));

      if (without.some(({ agent, rest }) => !rest.contains(missing.get(agent)!))) needed.push(victim);
      else for (const { agent, rest } of without) coming.set(agent, rest);
    }
    return needed;
  }

  private comingFor({ rooms, victims }: Preemption): Map<Agent, Resources> {
    const tasksOn = this.tasksByAgent(victims);
    return new Map(rooms.map(({ agent }) => [agent, this.surplusOn(agent).plus(sumOf(tasksOn.get(agent) ?? []))]));
  }

  private tasksByAgent(victims: readonly Victim[]): Map<Agent, Task[]> {
    return Map.groupBy(this.furtherTasks(victims), ({ agent }) => agent!);
  }

  private furtherTasks(victims: readonly Victim[]): Task[] {
    return victims.flatMap(({ tasks }) => tasks).filter((task) => isLive(task) && !this.released.has(task));
  }

  private release(task: Task): void {
    this.released.add(task);
    this.surplus.set(task.agent!, this.surplusOn(task.agent!).plus(task.resources.nonShared()));
  }
}
