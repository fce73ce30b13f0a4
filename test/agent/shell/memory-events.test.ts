/**
 * Memory limits in control groups of version 2: an agent with a directory in place of the kernel's, whose files the
 * tasks write as the kernel would when it kills a process. Their format: cgroup-v2 in the kernel documentation.
 */
import assert from 'node:assert/strict';
import { existsSync, type FSWatcher, mkdirSync, symlinkSync, watch, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { agentRuntimeDir } from '../../../src/agent/shell/runtime-dir.js';
import { findLauncher } from '../../../src/containers/launch/program.js';
import type { TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskState, TaskStatus } from '../../../src/protocol/messages/task.js';
import { until } from '../../wait.js';
import { startCluster, type TestCluster, type TestScheduler } from './cluster.js';

const MIB = 2 ** 20;
const EVENTS = { low: 0, high: 0, max: 31, oom: 1, oom_kill: 1, oom_group_kill: 1 };
const skip = process.getuid?.() !== 0 ? 'only root can use control groups' : findLauncher() === null && 'no launcher';

let cluster: TestCluster;
let scheduler: TestScheduler;
let groups: string;
let watcher: FSWatcher | undefined;

before(async () => {
  if (skip !== false) return;
  cluster = await startCluster();
  const tree = join(cluster.root, 'cgroup');
  const workDir = join(cluster.root, 'agent');
  groups = join(tree, 'mete', basename(agentRuntimeDir(undefined, workDir)));
  mkdirSync(groups, { recursive: true });
  // The kernel creates this file with each group; the agent reads which controllers it has to enable.
  for (const group of [tree, join(tree, 'mete'), groups]) writeFileSync(join(group, 'cgroup.subtree_control'), '');
  writeFileSync(join(tree, 'cgroup.controllers'), 'cpu memory\n');
  const mountInfo = `30 23 0:26 / ${tree} rw - cgroup2 cgroup2 rw`;
  const rules = { enforcesCpus: false, limitsSwap: false };
  await cluster.addAgent({ workDir, isolation: { controllers: ['memory'], directory: 'mete', mountInfo, ...rules } });
  // The kernel creates this file with each group; processes write their ids to it.
  watcher = watch(groups, (_event, name) => {
    try {
      symlinkSync('/dev/null', join(groups, name!, 'cgroup.procs'));
    } catch {
      // It exists, or the group was removed.
    }
  });
  scheduler = await cluster.addFramework();
});
after(async () => {
  if (skip !== false) return;
  watcher?.close();
  await cluster.close();
});

/** Writes the files of the task's group, then ends as the command does. */
async function run(taskId: string, events: Partial<typeof EVENTS>, end: string, peak = 70): Promise<TaskStatus> {
  const text = Object.entries({ ...EVENTS, ...events })
    .map(([name, count]) => `${name} ${count}\n`)
    .join('');
  const write = 'cd "$GROUP/${METE_TASK_ID%%/*}"; echo "$PEAK" > memory.peak; echo "$EVENTS" > memory.events';
  const ready = join(cluster.root, `${taskId}-ready`);
  const untilKilled = `note() { ${write}; exit 0; }; trap note TERM; touch "$READY"; while :; do sleep 0.1; done`;
  const value = end === 'kill' ? untilKilled : `${write}; ${end}`;
  const variables = Object.entries({ GROUP: groups, PEAK: peak * MIB, EVENTS: text, READY: ready });
  const environment = { variables: variables.map(([name, given]) => ({ name, value: String(given) })) };
  await scheduler.launch([{ taskId: taskId as TaskId, command: { value, environment } }]);

  if (end === 'kill') {
    await until(() => existsSync(ready));
    scheduler.send({ type: 'KILL', taskId: taskId as TaskId });
  }

  // TASK_RUNNING may never come: the agent can see the exceeded limit before the executor's first update.
  return scheduler.ended(taskId);
}

test('[C77] a task with a process killed by the memory limit fails, however it ends', { skip }, async () => {
  for (const end of ['exit 0', 'exit 3', 'kill -9 $$', 'kill']) {
    const { state, reason, message } = await run(`ends-${end.replace(/\W+/g, '-')}`, {}, end);
    assert.deepEqual([state, reason], ['TASK_FAILED', 'REASON_CONTAINER_LIMITATION_MEMORY'], end);
    assert.match(message!, /^Memory limit exceeded: Requested: \d+MB Maximum Used: 70MB$/);
  }
});

test('a task is not blamed if the whole machine ran out of memory, or nothing was killed', { skip }, async () => {
  const states: TaskState[] = [];
  for (const events of [{ oom: 0 }, { oom: 3, oom_kill: 0, oom_group_kill: 0 }]) {
    states.push((await run(`innocent-${states.length}`, events, 'exit 0', 1)).state);
  }
  assert.deepEqual(states, ['TASK_FINISHED', 'TASK_FINISHED']);
});
