/** avmesos from PyPI, the library under tfmesos2 and the Mesos provider of Airflow. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { startCluster } from '../../e2e/cluster.js';
import { type Client, type Context, KIND, lastLines, runTool } from './client.js';
import { installWithPip } from './python.js';

const VERSION = '0.4.2';
const PROGRAM = fileURLToPath(new URL('avmesos/run_commands.py', import.meta.url));
const LIMIT_MS = 240_000;

async function commands({ ground }: Context, python: string): Promise<void> {
  const cluster = await startCluster(ground, KIND, { agents: 1 });
  const ended = await runTool(python, [PROGRAM, cluster.master], { limitMs: LIMIT_MS });
  const states = new Map(
    ended.stdout
      .trim()
      .split('\n')
      .map((line) => line.split(' ') as [string, string]),
  );
  const wanted = { one: 'TASK_FINISHED', two: 'TASK_FINISHED', bad: 'TASK_FAILED', long: 'TASK_KILLED' };
  assert.deepEqual(Object.fromEntries(states), wanted, lastLines(ended));
  await cluster.isIdle();
}

export const AVMESOS: Client = {
  name: 'avmesos',
  version: VERSION,
  registry: 'PyPI',
  async run(context) {
    const python = await installWithPip(join(context.directory, 'python'), [`avmesos==${VERSION}`]);
    await context.check({ program: 'a framework', what: 'commands that succeed, fail and are killed' }, () =>
      commands(context, python),
    );
  },
};
