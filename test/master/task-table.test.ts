/** The table of a framework's tasks, compared with a Map. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hashOfId, TaskTable } from '../../src/master/core/tasks/task-table.js';
import type { TaskId } from '../../src/protocol/schema/schema.js';
import fc from '../property.js';

const SEED = 7;

/** Two pairs of ids with equal hashes. */
function collidingIds(): TaskId[] {
  const byHash = new Map<number, string>();
  const ids: string[] = [];
  for (let i = 0; ids.length < 4; i++) {
    const id = `task-${i}`;
    const other = byHash.get(hashOfId(id, SEED));
    if (other === undefined) byHash.set(hashOfId(id, SEED), id);
    else ids.push(other, id);
  }
  return ids as TaskId[];
}

test('a table of tasks acts as a Map, also for ids with equal hashes', async () => {
  const ids = collidingIds();
  const steps = fc.array(fc.tuple(fc.boolean(), fc.constantFrom(...ids)), { minLength: 30, maxLength: 60 });
  const play = fc.property(steps, (changes) => {
    const table = new TaskTable<{ id: TaskId }>(SEED);
    const map = new Map<TaskId, { id: TaskId }>();
    for (const [isAdded, id] of changes) {
      const task = { id };
      if (isAdded) assert.equal(table.add(task), !map.has(id));
      else assert.equal(table.delete(id), map.delete(id));
      if (isAdded && !map.has(id)) map.set(id, task);

      for (const other of ids) assert.equal(table.get(other), map.get(other));
      assert.deepEqual([table.size, ...table.values()], [map.size, ...map.values()]);
    }
  });
  await fc.assert(play);
});
