/** The limits of the logs and sandboxes of services. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { AgentState } from '../../../src/agent/core/state.js';
import { rotateLogs } from '../../../src/agent/shell/log-rotation.js';
import { createSurplusFinder } from '../../../src/agent/shell/service-sandboxes.js';
import { SERVICE_LABEL } from '../../../src/protocol/messages/service-label.js';

test('of a burst of output, only the end is kept', async (t) => {
  const sandbox = mkdtempSync(join(tmpdir(), 'mete-logs-'));
  t.after(() => rmSync(sandbox, { recursive: true }));
  writeFileSync(join(sandbox, 'stdout'), '0123456789');

  await rotateLogs(sandbox, { maxBytes: 2, files: 1, maxCopyBytes: 4 });
  assert.deepEqual(
    ['stdout', 'stdout.1'].map((name) => readFileSync(join(sandbox, name), 'utf8')),
    ['', '6789'],
  );
});

test('an instance of a service keeps its last ten sandboxes; other jobs keep all', () => {
  const framework = { id: 'F', info: { runsJobs: true }, completedExecutors: [] as object[] };
  const state = { frameworks: new Map([['F', framework]]), completedFrameworks: new Map() };
  const findSurplus = createSurplusFinder(state as unknown as AgentState);
  const end = (name: string, run: number): void => {
    const info = { name, labels: name.startsWith('web') ? [{ key: SERVICE_LABEL, value: 'web' }] : [] };
    // The first run was restarted in place, so the second shares its executor's directory.
    const own = run === 0 ? { completed: [], restartedTask: { info } } : { completed: [{ info }] };
    const tasks = { launched: new Map(), terminated: new Map(), ...own };
    framework.completedExecutors.push({ framework, directory: `${name}.${run || 1}/runs/${run}`, ...tasks });
  };

  for (let run = 0; run < 12; run++) for (const name of ['web.0', 'batch.0']) end(name, run);
  end('web.1', 0);
  assert.deepEqual(findSurplus(), [
    { sandbox: 'web.0.1/runs/0', tree: 'web.0.1/runs/0' },
    { sandbox: 'web.0.1/runs/1', tree: 'web.0.1' },
  ]);
  end('web.0', 12);
  assert.deepEqual(findSurplus(), [{ sandbox: 'web.0.2/runs/2', tree: 'web.0.2' }]);
});

test('a file of the task with the name of a log is not rotated', async (t) => {
  const run = mkdtempSync(join(tmpdir(), 'mete-logs-'));
  t.after(() => rmSync(run, { recursive: true }));
  const folders = ['sandbox', 'sandbox.mete-logs'].map((name) => join(run, name));
  for (const folder of folders) {
    mkdirSync(folder);
    writeFileSync(join(folder, 'stdout'), 'text');
  }

  await rotateLogs(folders[0]!, { maxBytes: 2, files: 1 });
  assert.deepEqual(
    folders.map((folder) => readFileSync(join(folder, 'stdout'), 'utf8')),
    ['text', ''],
  );
});
