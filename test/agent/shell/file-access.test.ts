/** Who may read the sandbox of a job's task that the agent has forgotten. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { LaunchExecutor } from '../../../src/agent/core/events.js';
import { mayReadPath } from '../../../src/agent/shell/file-access.js';
import { noteOwner, OWNER_FILE } from '../../../src/agent/shell/sandbox-owners.js';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { AGENT, executorInfo, frameworkInfo, Harness } from '../core/harness.js';

test('read_jobs opens a forgotten sandbox if it covers all roles of the jobs of its principal', (t) => {
  const workDir = mkdtempSync(join(tmpdir(), 'mete-owners-'));
  t.after(() => rmSync(workDir, { recursive: true }));
  const rule = (principal: string, ...roles: string[]) => ({
    principals: { values: [principal] },
    roles: { values: roles },
  });
  const authorizer = createAuthorizer(
    readAcls({ permissive: false, read_jobs: [rule('bob', 'ads'), rule('eve', 'ads', 'web')] }),
  );
  const place = { state: new Harness().state, workDir };
  const readersOf = (id: string): string[] =>
    ['bob', 'eve'].filter((name) => mayReadPath(authorizer, name, place, `/frameworks/${id}/executors/e/runs/latest`));
  const directoryOf = (id: string): string => join(workDir, 'slaves', AGENT, 'frameworks', id);
  const launch = (id: string, role: string, runsJobs = true): void => {
    const resources = [{ name: 'cpus', type: 'SCALAR', scalar: 1, allocationInfo: { role } } as const];
    const effect = {
      frameworkInfo: { ...frameworkInfo(id), principal: 'ann', runsJobs },
      executorInfo: executorInfo('e', { resources }),
      directory: join(directoryOf(id), 'executors/e/runs/c'),
    };
    noteOwner(effect as LaunchExecutor, workDir);
  };

  launch('jobs', 'ads');
  assert.deepEqual(readersOf('jobs'), ['bob', 'eve']);
  launch('jobs', 'web');
  assert.deepEqual(readersOf('jobs'), ['eve']);

  launch('spark', 'ads', false);
  assert.deepEqual(readersOf('spark'), []);

  // The note of an older agent has no roles.
  writeFileSync(
    join(directoryOf('jobs'), OWNER_FILE),
    JSON.stringify({ name: 'mete jobs', user: 'root', runsJobs: true }),
  );
  launch('jobs', 'ads');
  assert.deepEqual(readersOf('jobs'), []);
});
