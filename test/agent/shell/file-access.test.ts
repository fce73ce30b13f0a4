/** Authorization of file access, for all spellings of a path. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { mayReadPath } from '../../../src/agent/shell/file-access.js';
import { readAcls } from '../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../src/authorizer/authorizer.js';
import { FRAMEWORK, frameworkInfo, Harness, task } from '../core/harness.js';

test('alternative spellings of a path do not bypass the rules', () => {
  const agent = Harness.registered();
  agent.run(task('t1'));
  const noPrincipals = { principals: { type: 'NONE' } };
  const authorizer = createAuthorizer(
    readAcls({
      permissive: true,
      access_mesos_logs: [{ ...noPrincipals, logs: { type: 'ANY' } }],
      access_sandboxes: [{ ...noPrincipals, users: { values: [frameworkInfo().user] } }],
    }),
  );
  const where = { state: agent.state, workDir: '/var/agent' };
  const may = (path: string): boolean => mayReadPath(authorizer, 'dev', where, path);
  const sandbox = `frameworks/${FRAMEWORK}/executors/e1/runs/latest/stdout`;
  assert.equal(may('/frameworks/another/executors/e1/runs/latest/stdout'), true);
  for (const path of ['/slave/log', 'slave/log', '/slave/log/', '//slave//log', '/x/../slave/log']) {
    assert.equal(may(path), false, path);
  }
  for (const path of [`/${sandbox}`, `//${sandbox}`, `/./${sandbox}`, `/var/../${sandbox}`]) {
    assert.equal(may(path), false, path);
  }
});
