/** The environment of commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loginVariables } from '../../../../src/containers/launch/login-variables.js';
import { launchOf } from '../../../../src/agent/executor/host/hosted-launch.js';
import type { HostedContainer } from '../../../../src/agent/executor/protocol/messages.js';
import type { AgentId, TaskId } from '../../../../src/protocol/schema/schema.js';

const USER = { name: 'ann', uid: 1000, gid: 1000, groups: [1000], home: '/users/ann' };

test('commands have the variables of a login, which executor and task may change', (t) => {
  const { LANG } = process.env;
  process.env['LANG'] = 'de_DE.UTF-8';
  t.after(() => {
    if (LANG === undefined) delete process.env['LANG'];
    else process.env['LANG'] = LANG;
  });
  const container: HostedContainer = {
    containerId: 'c',
    directory: '/sandbox',
    environment: { USER: 'other' },
    user: USER,
    openFiles: null,
    entrances: [],
  };
  const variables = [{ name: 'LOGNAME', value: 'mine' }];
  const command = { value: 'env', environment: { variables } };
  const info = { name: 't', taskId: 't' as TaskId, agentId: 'a' as AgentId, command };
  const { environment } = launchOf(info, container, null);
  const { HOME, USER: user, LOGNAME, LANG: language } = environment;
  assert.deepEqual([HOME, user, LOGNAME, language], ['/users/ann', 'other', 'mine', 'de_DE.UTF-8']);
  // The directory of users in LDAP is not known.
  assert.equal('HOME' in loginVariables({ ...USER, home: '/' }), false);
});
