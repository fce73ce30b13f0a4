/** The frameworks in docs/examples run, and docs/mesos/driver.md shows the current one. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { startCluster } from '../agent/shell/cluster.js';

const ROOT = fileURLToPath(new URL('../../', import.meta.url));
const page = readFileSync(`${ROOT}docs/mesos/driver.md`, 'utf8');
const run = promisify(execFile);

/** The output of an example framework on a cluster of its own. */
async function printed(program: string, flags: readonly string[] = []): Promise<string> {
  const cluster = await startCluster();
  try {
    await cluster.addAgent();
    const path = `${ROOT}docs/examples/${program}`;
    const options = { cwd: program.endsWith('.ts') ? ROOT : cluster.root, timeout: 60_000 };
    return (await run(process.execPath, [...flags, path, cluster.master.address], options)).stdout;
  } finally {
    await cluster.close();
  }
}

test('docs/mesos/driver.md shows the current scheduler.ts', () => {
  const at = page.indexOf('<!-- docs/examples/scheduler.ts -->');
  const start = page.indexOf('\n', page.indexOf('```', at)) + 1;
  const source = readFileSync(`${ROOT}docs/examples/scheduler.ts`, 'utf8');
  assert.ok(at > 0);
  assert.equal(page.slice(start, page.indexOf('```', start)), source.slice(source.indexOf('*/\n') + 3).trimStart());
});

test("a framework on mete's own driver runs its commands", async () => {
  const lines = (await printed('scheduler.ts', ['--import', 'tsx'])).split('\n');
  assert.equal(lines.filter((line) => line.includes(' TASK_FINISHED')).length, 10);
});

test('a framework that states its demand runs its tasks, and uses every offer', async () => {
  const lines = (await printed('demand.ts', ['--import', 'tsx'])).split('\n');
  assert.equal(lines.filter((line) => line.includes(' TASK_FINISHED')).length, 12);
  assert.ok(
    lines.every((line) => !line.startsWith('0 tasks')),
    lines.join('\n'),
  );
});

test('a framework on mesos-framework runs its tasks', async () => {
  const lines = (await printed('mesos-framework.mjs')).split('\n');
  assert.equal(lines.filter((line) => line.includes(' TASK_FINISHED')).length, 3);
});
