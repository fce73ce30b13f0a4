/** The tasks of an agent in insertion order. It is an intrusive doubly linked list, which is cheaper than a Set. */

/** The linked-list pointers inside a task. Only `TaskList` changes them. A task is in one list at most. */
export interface Listed<T> {
  previousOnAgent: T | null;
  nextOnAgent: T | null;
}

export class TaskList<T extends Listed<T>> implements Iterable<T> {
  size = 0;
  private first: T | null = null;
  private last: T | null = null;

  add(task: T): void {
    task.previousOnAgent = this.last;
    if (this.last === null) this.first = task;
    else this.last.nextOnAgent = task;
    this.last = task;
    this.size++;
  }

  /** Removes a task, and returns whether it was in this list. REQUIRES: the task is not in another list. */
  delete(task: T): boolean {
    const { previousOnAgent: previous, nextOnAgent: next } = task;
    if (previous === null && this.first !== task) return false;
    if (previous === null) this.first = next;
    else previous.nextOnAgent = next;
    if (next === null) this.last = previous;
    else next.previousOnAgent = previous;
    task.previousOnAgent = null;
    task.nextOnAgent = null;
    this.size--;
    return true;
  }

  /** Whether the task is in this list. Takes linear time. */
  has(task: T): boolean {
    let other = this.first;
    while (other !== null && other !== task) other = other.nextOnAgent;
    return other !== null;
  }

  /** Iterates over a copy, so tasks may be removed meanwhile. */
  [Symbol.iterator](): Iterator<T> {
    const tasks: T[] = [];
    for (let task = this.first; task !== null; task = task.nextOnAgent) tasks.push(task);
    return tasks.values();
  }
}
