/** Users of principals and roles in ACLs: `mete-task` permits one's own, and no other. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { TaskUsersBy } from '../../../../src/agent/core/config.js';
import { nestedRefusal } from '../../../../src/agent/shell/v1/container-permissions.js';
import { readAcls } from '../../../../src/authorizer/acls.js';
import { createAuthorizer } from '../../../../src/authorizer/authorizer.js';
import { createAccess } from '../../../../src/platform/http/access.js';
import type { ContainerId } from '../../../../src/protocol/schema/schema.js';
import { frameworkInfo, Harness, task } from '../../core/harness.js';

const OWN = { run_tasks: [{ principals: { type: 'ANY' }, users: { values: ['mete-task'] } }], permissive: false };
const ANY = [{ principals: { type: 'ANY' }, roles: { type: 'ANY' } }];
const ALL = [{ principals: { type: 'ANY' }, users: { type: 'ANY' } }];

/** Who may run a command as a user in the container of a task of the principal jobs in the role dev. */
function allowed(taskUsersBy: TaskUsersBy, requests: readonly (readonly [who: string, user?: string])[]): boolean[] {
  const acls = { ...OWN, run_commands: ANY, launch_nested_container_sessions_under_parent_with_user: ALL };
  const access = createAccess({ authorizer: createAuthorizer(readAcls(acls)) });
  const agent = Harness.registered({ taskUsersBy });
  agent.run(task('t1'), { frameworkInfo: { ...frameworkInfo(), user: 'root', principal: 'jobs' } });
  const executor = agent.executor();
  const parent = { value: executor.containerId };
  return requests.map(([who, user]) => {
    const launch = { containerId: { value: 'x' as ContainerId, parent }, command: user === undefined ? {} : { user } };
    return nestedRefusal(access, who, executor, launch, 'LAUNCH_NESTED_CONTAINER_SESSION') === null;
  });
}

test('a principal may run commands as its own user, but not as that of another', () => {
  const requests = [['jobs'], ['guest'], ['jobs', 'mete-task/principal/guest'], ['jobs', 'root']] as const;
  assert.deepEqual(allowed('principal', requests), [true, false, false, false]);
});

test('the members of a role share its user, but not that of another role', () => {
  const requests = [['jobs'], ['guest'], ['jobs', 'mete-task/role/payroll'], ['jobs', 'root']] as const;
  assert.deepEqual(allowed('role', requests), [true, true, false, false]);
});
