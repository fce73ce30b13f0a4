/**
 * The tasks of a framework by id, in insertion order.
 *
 * Since Node 26, a Map adds each new string key to V8's table of all strings, which costs more than the rest of a
 * launch. So the key of a task is a hash of its id. Only a task whose hash is taken has its id as the key.
 */
import type { TaskId } from '../../../protocol/schema/schema.js';

/** A multiplicative hash constant. */
const SPREAD = 0x9e3779b1;

/** A hash of 30 bits, which V8 stores without an allocation. */
export function hashOfId(id: string, seed: number): number {
  let hash = seed;
  for (let i = 0; i < id.length; i++) {
    hash = Math.imul(hash ^ id.charCodeAt(i), SPREAD);
    hash ^= hash >>> 15;
  }
  return hash >>> 2;
}

export class TaskTable<T extends { readonly id: TaskId }> {
  private readonly tasks = new Map<number | TaskId, T>();
  /** For each hash, the number of tasks that have their id as the key. */
  private readonly collisions = new Map<number, number>();

  /** `seed` must be secret, or a framework could choose ids that share a bucket of the Map. It changes no result. */
  constructor(private readonly seed: number) {}

  get size(): number {
    return this.tasks.size;
  }

  get(id: TaskId): T | undefined {
    const hash = hashOfId(id, this.seed);
    const task = this.tasks.get(hash);
    if (task?.id === id) return task;
    return this.collisions.has(hash) ? this.tasks.get(id) : undefined;
  }

  has(id: TaskId): boolean {
    return this.get(id) !== undefined;
  }

  /** Adds a task, unless the table has one with its id. Returns whether it was added. */
  add(task: T): boolean {
    const { tasks, collisions } = this;
    const { id } = task;
    const hash = hashOfId(id, this.seed);
    const other = tasks.get(hash);
    if (other?.id === id || (collisions.has(hash) && tasks.has(id))) return false;

    tasks.set(other === undefined ? hash : id, task);
    if (other !== undefined) collisions.set(hash, (collisions.get(hash) ?? 0) + 1);
    return true;
  }

  delete(id: TaskId): boolean {
    const { tasks, collisions } = this;
    const hash = hashOfId(id, this.seed);
    if (tasks.get(hash)?.id === id) return tasks.delete(hash);

    const count = collisions.get(hash);
    if (count === undefined || !tasks.delete(id)) return false;
    if (count === 1) collisions.delete(hash);
    else collisions.set(hash, count - 1);
    return true;
  }

  values(): MapIterator<T> {
    return this.tasks.values();
  }
}
