/** The environment of commands. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loginVariables } from '../../../../src/containers/launch/login-variables.js';
import { launchOf } from '../../../../src/agent/executor/host/hosted-launch.js';
import type { HostedContainer } from '../../../../src/agent/executor/protocol/messages.js';
import type { AgentId, TaskId } from '../../../../src/protocol/schema/schema.js';

const USER = { name: 'ann', uid: 1000, gid: 1000, groups: [1000], home: '/tmp' };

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
  assert.deepEqual([HOME, user, LOGNAME, language], ['/tmp', 'other', 'mine', 'de_DE.UTF-8']);

  delete process.env['LANG'];
  if (process.platform === 'linux') assert.equal(loginVariables(USER, '/sandbox')['LANG'], 'C.UTF-8');
});

test('the sandbox is the home directory of a user who cannot write to another one', () => {
  const homeOf = (user: object) => loginVariables({ ...USER, ...user }, '/sandbox')['HOME'];
  for (const home of ['/', '', '/nonexistent', '/usr', '/dev/null']) assert.equal(homeOf({ home }), '/sandbox', home);
  assert.equal(homeOf({ home: '/usr', uid: 0 }), '/usr');
});

test('a user without a login shell gets a working SHELL; others keep that of their account', () => {
  const shellOf = (user: object) => loginVariables({ ...USER, ...user }, '/sandbox')['SHELL'];

  assert.deepEqual([{ login: 'mete-task-60578' }, { lacksShell: true }, {}].map(shellOf), [
    '/bin/sh',
    '/bin/sh',
    undefined,
  ]);
});
