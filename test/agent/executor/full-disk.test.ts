/** The output of commands whose disk is full: a command that ends well does not know that its output is incomplete. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test, type TestContext } from 'node:test';
import { NativeLauncher } from '../../../src/containers/launch/native-launcher.js';
import type { Launcher } from '../../../src/containers/launch/launcher.js';
import { findLauncher } from '../../../src/containers/launch/program.js';
import { SpawnLauncher } from '../../../src/containers/launch/spawn-launcher.js';
import { type CommandContext, startCommandTask } from '../../../src/agent/executor/command-task.js';
import type { AgentId, TaskId } from '../../../src/protocol/schema/schema.js';
import type { TaskReport } from '../../../src/agent/executor/updates.js';
import { Place, temporaryDirectory } from '../../containers/launch/launcher-cases.js';

const program = findLauncher();

/** False if this machine does not permit mounts. */
function mountSmall(t: TestContext, directory: string): boolean {
  try {
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=64k', 'tmpfs', directory], { stdio: 'ignore' });
  } catch {
    return false;
  }
  t.after(() => execFileSync('umount', ['--lazy', directory]));
  return true;
}

/** Runs commands whose output goes to a small disk. Null: this machine does not permit mounts. */
function runnerOn(t: TestContext, launcher: Launcher): ((text: string) => Promise<TaskReport>) | null {
  t.after(() => launcher.close());
  const place = new Place();
  if (!mountSmall(t, place.root)) return null;
  return (text) => {
    const launch = place.shell(text);
    const context: CommandContext = {
      launcher,
      prepare: () => Promise.resolve(launch),
      started: () => undefined,
      ended: (process) => process.acknowledge(),
    };
    const info = { name: 'a', taskId: 'a' as TaskId, agentId: 'a' as AgentId, command: { value: text } };
    return new Promise((ended) => void startCommandTask(info, context, { running: () => undefined, ended }));
  };
}

const SMALL = { state: 'TASK_FINISHED', message: 'Command exited with status 0', exitCode: 0 };

test('a command with incomplete output fails', { skip: program === null && 'there is no launcher' }, async (t) => {
  const directory = temporaryDirectory();
  const run = runnerOn(t, await NativeLauncher.open({ directory, program: program!, log: () => undefined }));
  if (run === null) return t.skip('this machine does not permit mounts');
  assert.deepEqual(await run('echo small'), SMALL);
  const { state, message = '' } = await run('head -c 100000 /dev/zero');
  assert.equal(state, 'TASK_FAILED');
  const missing = /^Command exited with status 0, but (\d+) bytes of its output are missing/.exec(message)?.[1];
  assert.ok(Number(missing) >= 100_000 - 65_536, message);
  const killed = await run('head -c 100000 /dev/zero; kill -9 $$');
  assert.equal(killed.signal, 9);
});

test('a command with incomplete output fails also without the native launcher', async (t) => {
  const run = runnerOn(t, new SpawnLauncher());
  if (run === null) return t.skip('this machine does not permit mounts');
  assert.deepEqual(await run('echo small'), SMALL);
  const message =
    'Command exited with status 0, but some bytes of its output are missing, since the disk of the ' + 'agent was full';
  assert.deepEqual(await run('head -c 1000000 /dev/zero'), { state: 'TASK_FAILED', message, exitCode: 0 });
});
